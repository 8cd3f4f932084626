package kfake

import (
	"context"
	"fmt"
	"math"
	"net"
	"strconv"
	"sync"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// A VirtualNetwork connects clients and clusters in memory, so that time can pass under testing/synctest. Give its Listen to ListenFn,
// and its DialContext to kgo.Dialer. Its only host is localhost. The zero value is ready for use, and must not be copied.
type VirtualNetwork struct {
	listeners sync.Map // of *virtualListener, by port
}

// firstFreePort is where Listen begins to look for a free port, as most systems do.
const firstFreePort = 49152

// Listen opens a port, or with port 0 a free one.
func (n *VirtualNetwork) Listen(_, address string) (net.Listener, error) {
	first, err := virtualPort(address)
	if err != nil {
		return nil, err
	}
	last := first
	if first == 0 {
		first, last = firstFreePort, math.MaxUint16
	}
	for port := first; port <= last; port++ {
		l := &virtualListener{network: n, port: port, conns: make(chan net.Conn), closed: make(chan struct{})}
		if _, taken := n.listeners.LoadOrStore(port, l); !taken {
			return l, nil
		}
	}
	return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: virtualAddr(first), Err: syscall.EADDRINUSE}
}

// DialContext connects to a port. If nothing listens there, the error is that of TCP.
func (n *VirtualNetwork) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	port, err := virtualPort(address)
	if err != nil {
		return nil, err
	}
	found, ok := n.listeners.Load(port)
	if !ok {
		return nil, wire.ErrBrokerDown
	}
	l := found.(*virtualListener)
	client, broker := net.Pipe()
	select {
	case l.conns <- broker:
		return client, nil
	case <-l.closed:
		return nil, wire.ErrBrokerDown
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func virtualPort(address string) (int, error) {
	host, digits, _ := net.SplitHostPort(address)
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || !selects([]string{"", "localhost", "127.0.0.1"}, host) {
		return 0, fmt.Errorf("invalid address %q in a VirtualNetwork: want localhost:PORT", address)
	}
	return int(port), nil
}

type virtualListener struct {
	network *VirtualNetwork
	port    int
	conns   chan net.Conn
	closed  chan struct{}
}

func (l *virtualListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *virtualListener) Close() error {
	if l.network.listeners.CompareAndDelete(l.port, l) {
		close(l.closed)
	}
	return nil
}

func (l *virtualListener) Addr() net.Addr { return virtualAddr(l.port) }

// A virtualAddr is a port of a VirtualNetwork.
type virtualAddr int

func (virtualAddr) Network() string  { return "tcp" }
func (a virtualAddr) String() string { return "localhost:" + strconv.Itoa(int(a)) }
