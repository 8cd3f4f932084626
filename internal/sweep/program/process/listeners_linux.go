//go:build !portable

package process

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file finds out who listens at a Destination, without connecting to it.

// Serves reports whether one of the programs, or another process with the tag, listens at a destination.
func (g *Gate) Serves(to Destination) bool {
	return holders(listenersAt(to), &family{unrelated: olderThan(g.tag), selects: func(m member) bool {
		_, isInSession := g.leaders.Load(m.session)
		return isInSession || hasEntry(m.pid, g.tag)
	}}) != nil
}

// ServerName returns the name of a process that listens at a destination, such as redis-server, or "". Only root sees those of other users.
func ServerName(to Destination) string {
	all := holders(listenersAt(to), &family{selects: func(member) bool { return true }})
	if all == nil {
		return ""
	}
	name, _ := os.ReadFile(procPath(all[len(all)-1].pid, "comm")) // the first may be systemd, which has passed the socket on
	return strings.TrimSpace(string(name))
}

// holders returns the members of a family that have one of some sockets open.
func holders(inodes []string, f *family) (all []member) {
	if inodes == nil {
		return nil
	}
	for _, m := range f.members() {
		eachSocket(m, func(inode, _ string) {
			if slices.Contains(inodes, inode) {
				all = append(all, m)
			}
		})
	}
	return all
}

// listenersAt returns the inodes of the sockets that would accept a connection.
func listenersAt(to Destination) (inodes []string) {
	if !to.Address.IsValid() {
		return unixListenersAt(to.Socket)
	}
	switch to.Address.Addr() { // Linux takes these for loopback
	case netip.IPv4Unspecified():
		to.Address = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), to.Address.Port())
	case netip.IPv6Unspecified():
		to.Address = netip.AddrPortFrom(netip.IPv6Loopback(), to.Address.Port())
	}
	for _, c := range readTCPSockets() {
		if !c.listens || c.local.Port() != to.Address.Port() {
			continue
		}
		if c.local == to.Address || c.local.Addr().IsUnspecified() && isOfMachine(to.Address.Addr()) {
			inodes = append(inodes, c.inode)
		}
	}
	return inodes
}

// SocketExists reports whether a unix socket has a file, or has an abstract name that is in use.
func SocketExists(socket string) bool {
	if isAbstract(socket) {
		return unixListenersAt(socket) != nil
	}
	_, err := os.Stat(socket)
	return !os.IsNotExist(err)
}

func isAbstract(socket string) bool { return strings.HasPrefix(socket, "@") }

// unixListenersAt also returns a socket that is only bound, because one for datagrams never listens.
func unixListenersAt(socket string) (inodes []string) {
	file, err := os.Stat(socket)
	if err != nil && !isAbstract(socket) {
		return nil
	}
	isSame := func(bound string) bool {
		if isAbstract(socket) {
			return bound == socket || strings.HasPrefix(bound, socket+"@") // the table has @ for the zeros with which Node pads a name
		}
		if !filepath.IsAbs(bound) { // the table lacks the server's directory
			bound = filepath.Join(filepath.Dir(socket), filepath.Base(bound))
		}
		other, err := os.Stat(bound)
		if os.IsNotExist(err) { // the table has the first name, and a JVM renames .java_pid7.tmp to .java_pid7
			return strings.HasPrefix(filepath.Base(bound), filepath.Base(socket)+".")
		}
		return err == nil && os.SameFile(file, other)
	}
	const inode, path = 6, 7
	table, _ := os.ReadFile("/proc/net/unix")
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > path && isSame(strings.Join(f[path:], " ")) {
			inodes = append(inodes, f[inode])
		}
	}
	return inodes
}

func isOfMachine(ip netip.Addr) bool {
	all, _ := net.InterfaceAddrs()
	return ip.IsLoopback() || slices.ContainsFunc(all, func(a net.Addr) bool { return strings.HasPrefix(a.String(), ip.String()+"/") })
}
