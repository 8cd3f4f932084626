//go:build !portable

package process

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
)

func TestListenerAtUnspecifiedAddress(t *testing.T) {
	for _, address := range []string{":0", "127.0.0.1:0"} {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		to := netip.AddrPortFrom(netip.IPv4Unspecified(), netip.MustParseAddrPort(l.Addr().String()).Port())
		if listenersAt(Destination{Address: to}) == nil {
			t.Errorf("%s does not lead to %s", to, l.Addr())
		}
	}
}

func TestUnixListeners(t *testing.T) {
	dir := t.TempDir()
	abstract, renamed, datagram := fmt.Sprint("@fencepost-test-", os.Getpid()), filepath.Join(dir, "a"), filepath.Join(dir, "b")
	for _, name := range []string{abstract, renamed + ".tmp"} {
		l, err := net.Listen("unix", name)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
	conn, err := net.ListenPacket("unixgram", datagram)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := os.Rename(renamed+".tmp", renamed); err != nil {
		t.Fatal(err)
	}
	for socket, want := range map[string]bool{abstract: true, renamed: true, datagram: true, abstract + "x": false, datagram + "x": false} {
		if name := ServerName(Destination{Socket: socket}); (name != "") != want || SocketExists(socket) != want {
			t.Errorf("%s: got the server %q, and exists is %v", socket, name, SocketExists(socket))
		}
	}
}
