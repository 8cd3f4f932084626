package dependency

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
)

// FuzzHTTP has requests that a service sends to a stub. The proxy ends each call.
func FuzzHTTP(f *testing.F) {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	io.WriteString(z, `{"order": "o-1"}`)
	z.Close()
	f.Add(fmt.Appendf(nil, "POST /charges HTTP/1.1\r\nHost: a\r\nContent-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%s", zipped.Len(), &zipped))
	f.Add([]byte("PUT /orders/o-1?a=%2 HTTP/1.1\r\nHost: a\r\nContent-Type: application/x-www-form-urlencoded\r\nTransfer-Encoding: chunked\r\n\r\n3\r\na=%\r\n0\r\n\r\n"))
	f.Add([]byte("DELETE http://a/%41 HTTP/1.0\r\nIdempotency-Key: 1\r\n\r\n"))
	f.Fuzz(func(t *testing.T, request []byte) {
		p := start(t, open(t, "API=stub", Options{Calls: []string{"* *"}}), Run{IsInputWord: isOrder})
		address, err := url.Parse(p.Vars(1)["API"])
		check(t, err)
		conn, err := net.Dial("tcp", address.Host)
		check(t, err)
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(time.Minute))
		conn.Write(request)
		conn.(*net.TCPConn).CloseWrite()
		if _, err := io.Copy(io.Discard, conn); err != nil && err.(net.Error).Timeout() {
			t.Error("the proxy keeps the connection open")
		}
		// The server of net/http recovers from a panic, so the readers also run outside it.
		if r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(request))); err == nil {
			body, _ := peekBody(r)
			check(t, newAccepted(Options{Calls: []string{"* *"}}, "/", Run{IsInputWord: isOrder}).add(r, body, http.StatusOK))
		}
	})
}

// FuzzDescribe has the first bytes of an exchange in a protocol that the proxy does not know.
func FuzzDescribe(f *testing.F) {
	f.Add([]byte("*2\r\n$4\r\nAUTH\r\n$5\r\ntiger\r\n"))
	f.Add([]byte("\x16\x03\x01 set tiger"))
	f.Add([]byte("\x05\x00\x00\x00\x19\x01\x00\x00\x00\x0a\x00\x00\x00\x16set tiger"))
	f.Add([]byte(mongo("\x02find\x00\x06\x00\x00\x00tiger\x00")))
	h := &tcpHandler{proxy: &Proxy{server: &Server{warnings: new(noteList)}, run: Run{IsInputWord: isOrder}}, secrets: []string{"tiger"}}
	f.Fuzz(func(t *testing.T, data []byte) {
		if shape := h.describe(data); len(shape) > shapeWords || strings.Contains(strings.Join(shape, " "), "tiger") {
			t.Errorf("got %q", shape)
		}
		for _, isMySQL := range []bool{false, true} {
			e := &exchanges{link: &link{Proxy: h.proxy}, handler: h}
			e.inspect(data, true)
			e.isMySQL.Store(isMySQL)
			if c, _ := e.callIn(data); strings.Contains(c.Text, "tiger") {
				t.Errorf("got %q", c.Text)
			}
		}
	})
}
