//go:build !linux || portable

package process

import "net/netip"

type sockets struct{}

func (*sockets) peers(*tree) []netip.AddrPort { return nil }

func (*sockets) paths() []string { return nil }

// ListeningPorts returns the TCP ports at which any process listens. Only Linux knows them.
func ListeningPorts() []uint16 { return nil }

// ClosedConnections returns the local and the remote port of each TCP connection in TIME_WAIT. Only Linux knows them.
func ClosedConnections() map[[2]uint16]bool { return nil }

// HidesUnixSockets reports whether Linux shows the TCP connections of a program, and not its unix sockets.
func HidesUnixSockets() bool { return false }

func (*sockets) listens(*tree) int { return 0 }

func localAddresses(*tree) []netip.AddrPort { return nil }

func connections(*tree, []netip.AddrPort) ([]uint16, []string) { return nil, nil }
