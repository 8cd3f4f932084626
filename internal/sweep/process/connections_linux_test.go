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
		return slices.ContainsFunc(readUnixSockets(), func(s unixSocket) bool { return s.path == path && s.peer != "" })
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
