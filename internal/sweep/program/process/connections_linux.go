//go:build !portable

package process

import (
	"net/netip"
	"os"
	"slices"
	"strings"
)

func connections(t *tree, remote []netip.AddrPort) (ports []uint16, paths []string) {
	inodes := map[string]bool{}
	for _, m := range t.members() {
		eachSocket(m, func(inode, _ string) { inodes[inode] = true })
	}
	for _, c := range readTCPSockets() {
		if inodes[c.inode] && slices.Contains(remote, c.remote) {
			ports = append(ports, c.local.Port())
		}
	}
	return ports, serverPaths(inodes)
}

// serverPaths returns the path of each unix socket to which one of some sockets is connected.
func serverPaths(inodes map[string]bool) (paths []string) {
	for _, s := range readUnixSockets() { // the server's end has the path
		if s.path != "" && inodes[s.peer] {
			paths = append(paths, s.path)
		}
	}
	return paths
}

// eachSocket calls f with the inode and the link of each open socket of a process.
func eachSocket(m member, f func(inode, link string)) {
	dir := procPath(m.pid, "fd/")
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		target, _ := os.Readlink(dir + e.Name())
		if inode, isSocket := strings.CutPrefix(strings.TrimSuffix(target, "]"), "socket:["); isSocket {
			f(inode, dir+e.Name())
		}
	}
}
