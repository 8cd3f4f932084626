//go:build !portable

package process

import (
	"net"
	"testing"
)

func TestClosedClientHasNoUser(t *testing.T) {
	l := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	defer l.Close()
	client := must(new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String()))
	conn := must(l.Accept())
	defer conn.Close()
	if !isFromOwnUser(conn) {
		t.Error("this process is taken for another user")
	}
	client.Close()
	if isFromOwnUser(conn) {
		t.Error("a closed client is accepted")
	}
}
