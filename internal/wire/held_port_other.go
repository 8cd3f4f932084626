//go:build !linux || portable

package wire

import "net"

// A HeldPort is the port of a broker that is down. Connections to it are refused. On this system
// another program may get it. A socket that is bound and does not listen would hold it, but macOS and the BSDs
// do not refuse connections to such a socket: they let them time out.
type HeldPort struct{ address *net.TCPAddr }

// HoldPort takes a port whose listener was closed.
func HoldPort(a *net.TCPAddr) (*HeldPort, error) { return &HeldPort{a}, nil }

// Listen accepts connections again.
func (p *HeldPort) Listen() (net.Listener, error) { return net.ListenTCP("tcp", p.address) }

// Close does nothing, because this system cannot hold a port.
func (p *HeldPort) Close() error { return nil }
