//go:build !portable

package process

import (
	"maps"
	"net/netip"
	"slices"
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
	tcp := s.newSockets(t.members())
	if len(tcp) > 0 { // the kernel walks its whole table
		s.record(tcp, readTCPSockets())
	}
	return slices.SortedFunc(maps.Keys(s.remote), netip.AddrPort.Compare)
}

// ListeningPorts returns the TCP ports at which any process listens. Only Linux knows them.
func ListeningPorts() []uint16 {
	ports := []uint16{}
	for _, c := range readTCPSockets() {
		if c.listens {
			ports = append(ports, c.local.Port())
		}
	}
	return ports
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
	for _, c := range readTCPSockets() {
		if inodes[c.inode] {
			all = append(all, c.local)
		}
	}
	return all
}

// newSockets returns the inodes of the open TCP sockets that are not known, and forgets those that were closed.
func (s *sockets) newSockets(all []member) map[string]bool {
	known, tcp := make(map[string]bool), make(map[string]bool)
	for _, m := range all {
		eachSocket(m, func(inode, link string) {
			if !s.known[inode] && mayBeTCP(link) {
				tcp[inode] = true
			} else {
				known[inode] = true
			}
		})
	}
	s.known = known
	return tcp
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
