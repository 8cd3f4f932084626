package web

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestMaxConnections(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *harness, l *memListener) {
		var open []net.Conn
		for range maxConnections {
			open = append(open, l.dial())
		}
		dialed := make(chan net.Conn, 1)
		go func() { dialed <- l.dial() }()
		synctest.Wait()
		if len(dialed) != 0 {
			t.Error("the server accepted more than maxConnections")
		}
		open[0].Close()
		open[0] = <-dialed
		for _, c := range open {
			c.Close()
		}
	})
}

func TestTimeouts(t *testing.T) {
	// net/http leaves a connection with an unread body open for so long, so that the client can read the response.
	const linger = 500 * time.Millisecond
	const header = "POST /faults HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nContent-Length: 10\r\n"
	for _, c := range []struct {
		name, sent string
		want       time.Duration
	}{
		{"incomplete header", header, headerTimeout},
		{"incomplete body", header + "\r\ndrop", readTimeout},
		{"no further request", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", idleTimeout},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, _ *harness, l *memListener) {
				start := time.Now()
				conn := l.dial()
				go fmt.Fprint(conn, c.sent)
				io.Copy(io.Discard, conn) // it ends when the server closes the connection
				if took := time.Since(start); took < c.want || took > c.want+linger {
					t.Errorf("the connection was closed after %v, want %v", took, c.want)
				}
			})
		})
	}
}

func TestMaxHeaderBytes(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *harness, l *memListener) {
		conn := l.dial()
		go fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: localhost\r\nX: %s\r\n\r\n", strings.Repeat("x", 2*maxHeaderBytes))
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		if resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
			t.Errorf("got status %d", resp.StatusCode)
		}
		conn.Close()
		time.Sleep(time.Second) // net/http waits before it closes the connection
	})
}

func TestForeignHostOnLoopback(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *harness, l *memListener) {
		for host, want := range map[string]int{"localhost": 200, "evil.example": 403} {
			conn := l.dial()
			go fmt.Fprintf(conn, "GET /healthz HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n", host)
			resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil {
				t.Fatal(err)
			}
			io.Copy(io.Discard, resp.Body) // the server waits for it
			if resp.StatusCode != want {
				t.Errorf("host %s: got status %d, want %d", host, resp.StatusCode, want)
			}
			conn.Close()
		}
	})
}

// startReset sends POST /reset, which waits until finish is closed.
func startReset(t *testing.T) (h *harness, conn net.Conn, finish chan struct{}, served chan error) {
	h, finish, served = newHarness(t), make(chan struct{}), make(chan error, 1)
	h.server.o.OnReset = func() { <-finish }
	l := newMemListener(loopbackAddress)
	go func() { served <- h.server.Serve(l) }()
	conn = l.dial()
	go fmt.Fprint(conn, "POST /reset HTTP/1.1\r\nHost: localhost\r\n\r\n")
	synctest.Wait()
	return h, conn, finish, served
}

func TestShutdown(t *testing.T) {
	t.Run("waits for a request", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			h, conn, finish, served := startReset(t)
			down := make(chan error, 1)
			go func() { down <- h.server.Shutdown(t.Context()) }()
			synctest.Wait()
			if len(down) != 0 {
				t.Fatal("Shutdown did not wait")
			}
			close(finish)
			resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil || resp.StatusCode != http.StatusNoContent {
				t.Errorf("got response %v (%v)", resp, err)
			}
			if err := <-down; err != nil {
				t.Errorf("Shutdown: %v", err)
			}
			if err := <-served; !errors.Is(err, http.ErrServerClosed) {
				t.Errorf("Serve: %v", err)
			}
			if err := h.server.Serve(newMemListener(loopbackAddress)); !errors.Is(err, http.ErrServerClosed) {
				t.Errorf("Serve after Shutdown: %v", err)
			}
		})
	})
	t.Run("closes connections when its context ends", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			h, conn, finish, served := startReset(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := h.server.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Shutdown: %v", err)
			}
			if _, err := io.ReadAll(conn); err != nil {
				t.Errorf("reading the closed connection: %v", err)
			}
			close(finish)
			<-served
		})
	})
}

func TestScenario(t *testing.T) {
	h := newHarness(t)
	wantError(t, h.do(httpCall{method: "POST", path: "/scenario", body: "topics: [orders]"}), 400, Error{Message: "a scenario of 16 bytes"})
	h.server.o.OnScenario = func(context.Context, ScenarioStep, []byte) error { return nil }
	if w := h.do(httpCall{method: "POST", path: "/scenario"}); w.Code != 204 {
		t.Errorf("got status %d: %s", w.Code, w.Body)
	}
}

func TestAdvertise(t *testing.T) {
	w := newHarness(t).do(httpCall{method: "POST", path: "/advertise?address=here"})
	wantError(t, w, 400, Error{Message: `invalid address "here"`})
}

func TestHealthz(t *testing.T) {
	got := decode[Health](t, newHarness(t).get("/healthz"))
	if got.Status != "ok" || got.Version != "v1.2.3" || got.Seed != testSeed || len(got.Kafka) != 1 || got.Kafka[0] != "127.0.0.1:9092" {
		t.Errorf("got %+v", got)
	}
}

func TestReset(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	if w := h.do(httpCall{method: "POST", path: "/reset"}); w.Code != http.StatusNoContent {
		t.Fatalf("got status %d", w.Code)
	}
	if n := len(h.journal.Events()); n != 0 {
		t.Errorf("got %d events, want none", n)
	}
	rules := decode[[]Rule](t, h.get("/faults"))
	if len(rules) != 1 || rules[0].Fired != 0 {
		t.Errorf("got rules %+v, want one with fired 0", rules)
	}
}
