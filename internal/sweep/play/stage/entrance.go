package stage

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

// An Entrance is where the program takes requests. It leads only to the addresses that the user has named, because a response may
// have the address of another server on this computer. It is safe for concurrent use.
type Entrance struct {
	addresses []string
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
}

// A dialer is a Machine with a network of its own.
type dialer interface {
	Dial(ctx context.Context, network, address string) (net.Conn, error)
}

// Entrance returns the entrance with some addresses on loopback, which may have placeholders. The run fails if anything listens there already.
func (s *Stage) Entrance(addresses []string) *Entrance {
	e := &Entrance{dial: new(net.Dialer).DialContext}
	if d, ok := s.Commands.machine.(dialer); ok {
		e.dial = d.Dial
	}
	for _, address := range addresses {
		e.addresses = append(e.addresses, s.Commands.Variables.Expand(address, 0))
	}
	for _, address := range e.addresses {
		if s.Err() == nil && e.accepts(s.Context(), address) {
			s.Fail(fmt.Errorf("something listens at %s before the program has started, and would get its requests: stop that, or use {port:web} in the URLs", address))
		}
	}
	return e
}

// Port returns the value of {port:NAME}.
func (v *Variables) Port(name string) int { return v.port("port:"+name, 0) }

// Dial connects to an address if that has a port of the entrance.
func (e *Entrance) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if !e.hasPort(portOf(address)) {
		return nil, fmt.Errorf("no URL of --requests has port %s", portOf(address))
	}
	return e.dial(ctx, network, address)
}

func (e *Entrance) hasPort(port string) bool {
	return slices.ContainsFunc(e.addresses, func(own string) bool { return portOf(own) == port })
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

func portNumber(address string) int32 {
	n, _ := strconv.ParseInt(portOf(address), 10, 32)
	return int32(n)
}

// Closed returns an address at which nothing listens, or "".
func (e *Entrance) Closed(ctx context.Context) string {
	for _, address := range e.addresses {
		if !e.accepts(ctx, address) {
			return address
		}
	}
	return ""
}

// probeTimeout is how long a connection on loopback may take. It waits only while the server's backlog is full.
const probeTimeout = time.Second

// accepts asks no name server: a name stands for the loopback address of either family.
func (e *Entrance) accepts(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	hosts := []string{"127.0.0.1", "::1"}
	if host, _, _ := net.SplitHostPort(address); net.ParseIP(host).IsLoopback() {
		hosts = []string{host}
	}
	for _, host := range hosts {
		if c, err := e.dial(ctx, "tcp", net.JoinHostPort(host, portOf(address))); err == nil {
			c.Close()
			return true
		}
	}
	return false
}
