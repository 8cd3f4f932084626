//go:build !portable

package process

import (
	"net"
	"path/filepath"
	"slices"
	"testing"
)

func TestUnixSockets(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	isConnected := func() bool {
		all := readUnixSockets()
		return slices.ContainsFunc(all, func(s unixSocket) bool { return s.path == path && s.peer != "" })
	}
	if isConnected() {
		t.Error("a listener counts as a connection")
	}
	for _, open := range []func() (net.Conn, error){func() (net.Conn, error) { return net.Dial("unix", path) }, l.Accept} {
		conn, err := open()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	if !isConnected() {
		t.Errorf("no connection to %s", path)
	}
}

// TestTCPSockets wants the same from the kernel's two lists. It looks at a listener, because a list may skip a connection while others close.
func TestTCPSockets(t *testing.T) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	own := func(all []connection) []connection {
		return slices.Compact(slices.DeleteFunc(all, func(c connection) bool { return !c.listens || c.local.String() != l.Addr().String() }))
	}
	if got, want := own(readTCPSockets()), own(procConnections()); len(want) != 1 || !slices.Equal(got, want) {
		t.Errorf("got %v, and /proc has %v", got, want)
	}
}
