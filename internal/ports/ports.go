// Package ports reserves ports of loopback for servers that start later.
package ports

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
)

// A portPool has the ports that are in use.
type portPool struct {
	mu    sync.Mutex
	locks map[int]io.Closer // by port
	next  int
}

var ports = portPool{locks: make(map[int]io.Closer), next: os.Getpid() * 64}

// Take returns a free port, which no other process that uses this package gets until Release.
func Take() (int, error) { return ports.take() }

// Release gives back a port of Take.
func Release(port int) { ports.release(port) }

// The ports are below those that systems choose for connections. Otherwise another socket could get the port while its server is down.
const (
	firstPort = 15000
	portCount = 15000
)

func (p *portPool) take() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range portCount {
		p.next++
		port := firstPort + p.next%portCount
		if lock, err := reserve(port); err == nil {
			p.locks[port] = lock
			return port, nil
		}
	}
	return 0, errors.New("there is no free port for {port}")
}

// reserve keeps a free port from all sweeps on this machine, also while the program does not listen on it. The lock is a UDP socket, because
// the system releases that if the sweep is killed. It has another number than the port, which the program may use for UDP.
func reserve(port int) (lock io.Closer, err error) {
	lock, err = net.ListenPacket("udp", loopback(port+portCount))
	if err != nil {
		return nil, err
	}
	if err := checkFree(port); err != nil {
		lock.Close()
		return nil, err
	}
	return lock, nil
}

// checkFree returns an error if a server could not have a port. It binds a socket but never listens: a child process that is being started
// has a copy of all sockets until it runs its program, and would accept connections after this one is closed.
func checkFree(port int) error {
	errFree := errors.New("the port is free")
	config := net.ListenConfig{Control: func(_, _ string, socket syscall.RawConn) error {
		var bindErr error
		err := socket.Control(func(fd uintptr) { bindErr = bindLoopback(syscall.Bind, fd, port) })
		return cmp.Or(err, bindErr, errFree) // any error ends Listen
	}}
	if _, err := config.Listen(context.Background(), "tcp4", loopback(port)); !errors.Is(err, errFree) {
		return err
	}
	return nil
}

// bindLoopback is generic because a socket is an int on Unix and a handle on Windows.
func bindLoopback[Socket ~int | ~uintptr](bind func(Socket, syscall.Sockaddr) error, fd uintptr, port int) error {
	return bind(Socket(fd), &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if lock, ok := p.locks[port]; ok {
		lock.Close()
		delete(p.locks, port)
	}
}
