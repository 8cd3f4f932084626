package otherserver

import (
	"context"
	"io"
	"net"
	"net/netip"
	"time"
)

// HTTPProduct is what Probe returns for a web server.
const HTTPProduct = "an HTTP server"

// Probe is Server.Ask for an address to which no program is connected. It also recognizes Redis and HTTP, and reports whether nothing listens.
// 127.0.0.1 stands for ::1, too. It connects to nothing but loopback.
func Probe(ctx context.Context, address netip.AddrPort) (product string, isFree bool) {
	if !address.Addr().IsLoopback() {
		return "", false
	}
	dial := (&net.Dialer{Timeout: askTimeout}).DialContext
	conn, err := dial(ctx, "tcp", address.String())
	if err != nil && address.Addr().String() == "127.0.0.1" {
		return Probe(ctx, netip.AddrPortFrom(netip.IPv6Loopback(), address.Port()))
	}
	if err != nil {
		return "", true
	}
	// After an error, the response matches nothing.
	var response [5]byte
	_ = conn.SetDeadline(time.Now().Add(askTimeout))
	_, _ = io.WriteString(conn, "PING\r\n")
	_, _ = io.ReadFull(conn, response[:])
	conn.Close()
	switch string(response[:]) {
	case "+PONG", "-NOAU", "-NOPE", "-DENI", "-LOAD": // NOAUTH, NOPERM, DENIED and LOADING
		return "Redis", false
	case "HTTP/", "<!DOC", "<html": // some send only the body for such a request
		return HTTPProduct, false
	}
	return Server{Address: address}.Ask(ctx, dial), false
}
