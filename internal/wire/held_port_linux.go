//go:build !portable

package wire

import (
	"net"
	"os"
	"syscall"
)

// A HeldPort is the port of a broker that is down. Connections to it are refused, and the
// system does not give it to a program that asks for any free port.
type HeldPort struct{ socket *os.File }

// HoldPort takes a port whose listener was closed.
func HoldPort(a *net.TCPAddr) (*HeldPort, error) {
	family, address := syscall.AF_INET6, syscall.Sockaddr(&syscall.SockaddrInet6{Port: a.Port, Addr: [16]byte(a.IP.To16())})
	if ip := a.IP.To4(); ip != nil {
		family, address = syscall.AF_INET, &syscall.SockaddrInet4{Port: a.Port, Addr: [4]byte(ip)}
	}
	syscall.ForkLock.RLock() // so that no child process inherits the socket
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	socket := os.NewFile(uintptr(fd), "held port")
	if family == syscall.AF_INET6 && a.IP.IsUnspecified() {
		syscall.SetsockoptInt(fd, syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 0) // then IPv4 is not served
	}
	syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) // then Bind fails
	if err := syscall.Bind(fd, address); err != nil {
		socket.Close()
		return nil, os.NewSyscallError("bind", err)
	}
	return &HeldPort{socket}, nil
}

// Listen accepts connections again.
func (p *HeldPort) Listen() (net.Listener, error) {
	defer p.Close()
	if err := syscall.Listen(int(p.socket.Fd()), syscall.SOMAXCONN); err != nil {
		return nil, os.NewSyscallError("listen", err)
	}
	return net.FileListener(p.socket)
}

// Close gives the port up.
func (p *HeldPort) Close() error { return p.socket.Close() }
