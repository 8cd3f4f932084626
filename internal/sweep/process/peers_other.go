//go:build !linux || portable

package process

import "net/netip"

type sockets struct{}

func (*sockets) peers(*tree) []netip.AddrPort { return nil }

func (*sockets) listens(*tree) int { return 0 }

func localAddresses(*tree) []netip.AddrPort { return nil }

func connections(*tree, []netip.AddrPort) ([]uint16, []string) { return nil, nil }
