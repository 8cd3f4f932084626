package process

import (
	"cmp"
	"net/netip"
)

// A Destination is what a process asks to connect to, or to change. One of its first three fields is set, unless it is unreadable.
type Destination struct {
	Address    netip.AddrPort // of TCP
	Socket     string         // the path of a unix socket
	File       string         // an absolute path without links, which the process wants to create, write, alter or remove
	Unreadable string         // why the address or the path is not known, as a clause
}

// IsServer reports whether the destination is a known address.
func (d Destination) IsServer() bool { return d.Address.IsValid() || d.Socket != "" }

func (d Destination) String() string {
	if d.Address.IsValid() {
		return d.Address.String()
	}
	return cmp.Or(d.Socket, d.File, "an unknown address")
}
