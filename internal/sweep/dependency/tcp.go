package dependency

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
)

// maxSilence ends an exchange that gets no response, because some protocols send none.
const maxSilence = 5 * time.Second

// A tcpServer speaks a protocol that the proxy does not know.
type tcpServer struct{ address address.Address }

func (s tcpServer) host() (host, port string) { return s.address.HostPort() }
func (s tcpServer) close() error              { return nil }

func (s tcpServer) dial(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(s.host()))
}

func (s tcpServer) start(_ context.Context, p *Proxy) (handler, error) {
	return &tcpHandler{server: s, proxy: p, secrets: p.server.spec.Secrets()}, nil
}

type tcpHandler struct {
	server  tcpServer
	proxy   *Proxy
	secrets []string
	redis   *redisCopy // nil for any other server
}

func (h *tcpHandler) close() {
	if h.redis != nil {
		h.redis.Close()
	}
}

func (h *tcpHandler) vars(port string) map[string]string {
	a, host := h.server.address, loopback
	if port == "" {
		host, port = h.server.host()
	} else {
		a = a.At(host, port)
	}
	return vars(h.proxy.name(), a, host, port, strings.TrimPrefix(a.Path, "/"))
}

func (h *tcpHandler) serve(listener net.Listener, instance int) {
	h.proxy.accept(listener, instance, func(l *link) {
		if l.connect(h.server.dial) == nil {
			e := &exchanges{link: l, handler: h}
			l.relay(e.requests, e.responses)
			e.abandon(nil)
		}
	})
}

// exchanges finds the calls on one connection. A call is what the client sends until the server responds.
type exchanges struct {
	*link
	handler  *tcpHandler
	isMySQL  atomic.Bool // the server's greeting says so
	prepared statements  // of MySQL

	// Only the goroutine for requests uses these.
	isTLS   bool // since some request
	login   mysqlLogin
	session *rediscopy.Session // nil unless the server is a copy of Redis
	number  int                // of that session
	request rediscopy.Request  // in the last bytes

	mu      sync.Mutex
	waiting *call // for its response
	timer   *time.Timer
}

func (e *exchanges) requests() {
	data := make([]byte, bufferSize)
	for {
		n, err := e.fromClient.Read(data)
		if err != nil {
			e.drain()
			return
		}
		e.followRedis(data[:n])
		e.mu.Lock()
		isNew := e.waiting == nil
		e.mu.Unlock()
		if isNew && !e.beginCall(data[:n]) {
			return
		}
		if _, err := e.server.Write(data[:n]); err != nil {
			return
		}
	}
}

func (e *exchanges) beginCall(data []byte) (passed bool) {
	sent, isCall := e.callIn(data)
	if !isCall {
		return true
	}
	sent.Instance = e.instance
	e.completeRedis(&sent)
	c := e.begin(sent)
	if !e.passRequest(c) {
		e.end(c, false)
		return false
	}
	e.deliver(c)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waiting, e.timer = c, time.AfterFunc(maxSilence, func() { e.abandon(c) })
	return true
}

// drain follows the end of the client's data. A client that has only closed its half still gets the response.
func (e *exchanges) drain() {
	e.mu.Lock()
	expected := e.waiting != nil
	e.mu.Unlock()
	if conn, ok := e.server.(*net.TCPConn); ok && conn.CloseWrite() == nil && expected {
		select {
		case <-e.ctx.Done():
		case <-time.After(maxSilence):
		}
	}
}

// take returns the call that waits for a response, which then waits no longer. If only is not nil, it takes no other call.
func (e *exchanges) take(only *call) *call {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.waiting
	if c == nil || only != nil && only != c {
		return nil
	}
	e.timer.Stop()
	e.waiting = nil
	return c
}

func (e *exchanges) abandon(only *call) {
	if c := e.take(only); c != nil {
		e.end(c, false)
	}
}

func (e *exchanges) responses() {
	data := make([]byte, bufferSize)
	for isFirst := true; ; isFirst = false {
		n, err := e.server.Read(data)
		if err != nil {
			return
		}
		e.checkScriptError(data[:n])
		c := e.take(nil)
		if isFirst {
			e.inspect(data[:n], c == nil)
		}
		if c != nil {
			e.prepared.respond(data[:n])
			passed := c.pass(After, e.ctx.Done())
			if !passed && e.handler.redis != nil {
				e.handler.redis.leases.orphan(c.keys)
			}
			if e.end(c, passed); !passed {
				return
			}
		}
		if _, err := e.client.Write(data[:n]); err != nil {
			return
		}
	}
}
