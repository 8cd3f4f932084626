//go:build !portable

package process

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// maxPeers is how many addresses Peers returns at most.
const maxPeers = 1000

// sockets is what is known about the sockets of a tree.
type sockets struct {
	mu        sync.Mutex
	known     map[string]bool // inodes of open sockets that need no second look
	listening map[uint16]bool // ports on which the tree has listened
	remote    map[netip.AddrPort]bool
}

func (s *sockets) peers(t *tree) []netip.AddrPort {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.remote == nil {
		s.listening, s.remote = make(map[uint16]bool), make(map[netip.AddrPort]bool)
	}
	if inodes := s.newSockets(t.members()); len(inodes) > 0 { // the kernel needs milliseconds for its table
		s.record(inodes, slices.Concat(readConnections("/proc/net/tcp"), readConnections("/proc/net/tcp6")))
	}
	return slices.SortedFunc(maps.Keys(s.remote), netip.AddrPort.Compare)
}

func (s *sockets) listens(t *tree) int {
	s.peers(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.listening)
}

// localAddresses returns the own address of each TCP socket that a tree has open.
func localAddresses(t *tree) (all []netip.AddrPort) {
	inodes := new(sockets).newSockets(t.members())
	for _, c := range slices.Concat(readConnections("/proc/net/tcp"), readConnections("/proc/net/tcp6")) {
		if inodes[c.inode] {
			all = append(all, c.local)
		}
	}
	return all
}

// newSockets returns the inodes of the open TCP sockets that are not known, and forgets those that were closed.
func (s *sockets) newSockets(all []member) map[string]bool {
	known, inodes := make(map[string]bool), make(map[string]bool)
	for _, m := range all {
		eachSocket(m, func(inode, link string) {
			if s.known[inode] || !mayBeTCP(link) {
				known[inode] = true
			} else {
				inodes[inode] = true
			}
		})
	}
	s.known = known
	return inodes
}

func mayBeTCP(path string) bool {
	var name [32]byte
	n, err := syscall.Getxattr(path, "system.sockprotoname", name[:])
	return err != nil || strings.Contains(string(name[:n]), "TCP")
}

func (s *sockets) record(inodes map[string]bool, table []connection) {
	served := make(map[uint16]bool) // by any process, which may have passed on a connection
	for _, c := range table {
		if c.listens {
			served[c.local.Port()] = true
		}
		if c.listens && inodes[c.inode] {
			s.listening[c.local.Port()] = true
		}
	}
	for _, c := range table {
		if !inodes[c.inode] {
			continue
		}
		s.known[c.inode] = true
		accepted := served[c.local.Port()] || s.listening[c.local.Port()]
		toItself := s.listening[c.remote.Port()] && c.remote.Addr() == c.local.Addr()
		if !accepted && !toItself && len(s.remote) < maxPeers {
			s.remote[c.remote] = true
		}
	}
}

// A connection is a line of /proc/net/tcp.
type connection struct {
	local, remote netip.AddrPort
	listens       bool
	inode         string
}

func readConnections(path string) (all []connection) {
	const local, remote, state, inode, listen = 1, 2, 3, 9, "0A"
	table, _ := os.ReadFile(path)
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > inode && f[inode] != "0" {
			all = append(all, connection{parseAddress(f[local]), parseAddress(f[remote]), f[state] == listen, f[inode]})
		}
	}
	return all
}

// parseAddress parses 0100007F:1F90. The address consists of words of 32 bits in the machine's byte order.
func parseAddress(s string) netip.AddrPort {
	words, portText, _ := strings.Cut(s, ":")
	var ip []byte
	for ; len(words) >= 8; words = words[8:] {
		word, _ := strconv.ParseUint(words[:8], 16, 32)
		ip = binary.NativeEndian.AppendUint32(ip, uint32(word))
	}
	addr, _ := netip.AddrFromSlice(ip)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(addr.Unmap(), uint16(port))
}
