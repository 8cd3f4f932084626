//go:build !linux || portable

package process

import "net/netip"

type sockets struct{}

func (*sockets) peers(*tree) []netip.AddrPort { return nil }

// ListeningPorts returns the TCP ports at which any process listens. Only Linux knows them.
func ListeningPorts() []uint16 { return nil }

func (*sockets) listens(*tree) int { return 0 }

func localAddresses(*tree) []netip.AddrPort { return nil }

func connections(*tree, []netip.AddrPort) ([]uint16, []string) { return nil, nil }
