package web

import (
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
)

// A memListener is a listener in memory, which works in a synctest bubble.
type memListener struct {
	addr    net.Addr
	conns   chan net.Conn
	closed  chan struct{}
	closing sync.Once
}

var loopbackAddress = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9644}

func newMemListener(addr net.Addr) *memListener {
	return &memListener{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

func (l *memListener) Addr() net.Addr { return l.addr }

// dial returns when the connection is accepted.
func (l *memListener) dial() net.Conn {
	client, server := net.Pipe()
	l.conns <- server
	return client
}

// serve serves HTTP on a new memListener until the test ends.
func (h *harness) serve() *memListener {
	l := newMemListener(loopbackAddress)
	done := make(chan error, 1)
	go func() { done <- h.server.Serve(l) }()
	h.t.Cleanup(func() {
		h.server.Shutdown(h.t.Context()) // the context has ended, so it closes all connections
		if err := <-done; err != http.ErrServerClosed {
			h.t.Errorf("Serve returned %v", err)
		}
	})
	return l
}

// inBubble runs a test with a served harness in a synctest bubble.
func inBubble(t *testing.T, f func(t *testing.T, h *harness, l *memListener)) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		f(t, h, h.serve())
	})
}
