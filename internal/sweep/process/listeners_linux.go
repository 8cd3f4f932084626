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

func unixListenersAt(socket string) (inodes []string) {
	file, err := os.Stat(socket)
	if err != nil {
		return nil
	}
	const flags, inode, path, listens = 3, 6, 7, "00010000"
	table, _ := os.ReadFile("/proc/net/unix")
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		if len(f) <= path || f[flags] != listens {
			continue
		}
		bound := strings.Join(f[path:], " ")
		if !filepath.IsAbs(bound) { // the table lacks the server's directory
			bound = filepath.Join(filepath.Dir(socket), filepath.Base(bound))
		}
		if other, err := os.Stat(bound); err == nil && os.SameFile(file, other) {
			inodes = append(inodes, f[inode])
		}
	}
	return inodes
}

func isOfMachine(ip netip.Addr) bool {
	all, _ := net.InterfaceAddrs()
	return ip.IsLoopback() || slices.ContainsFunc(all, func(a net.Addr) bool { return strings.HasPrefix(a.String(), ip.String()+"/") })
}
