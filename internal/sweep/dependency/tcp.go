package dependency

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// maxSilence ends an exchange that gets no response, because some protocols send none.
	maxSilence = 5 * time.Second
	// The shape of an exchange is its first shapeWords words within shapeBytes. Shorter words occur in binary data by chance.
	shapeWords, shapeBytes     = 3, 512
	minShapeWord, maxShapeWord = 3, 32
)

// reads are the first words of common calls that change nothing.
var reads = []string{"get", "mget", "hget", "hgetall", "hmget", "exists", "hexists", "sismember", "ping", "select", "find", "hello", "ehlo", "auth", "client", "info"}

// chatter are the first words of the calls with which a driver of MongoDB or Redis opens, checks and closes its connections.
var chatter = []string{"hello", "ismaster", "ping", "buildinfo", "saslstart", "saslcontinue", "endsessions", "auth", "client"}

// isChatter reports whether a shape is that of a driver's own call. MongoDB's first call names the collection admin.$cmd before the command.
func isChatter(shape string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(shape, "admin cmd "), " ")
	return slices.Contains(chatter, first)
}

// A tcpServer speaks a protocol that the proxy does not know.
type tcpServer struct{ address address }

func (s tcpServer) host() (host, port string) { return s.address.hostPort() }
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
}

func (h *tcpHandler) close() {}

func (h *tcpHandler) vars(port string) map[string]string {
	a, host := h.server.address, loopback
	if port == "" {
		host, port = h.server.host()
	} else {
		a = a.at(host, port)
	}
	return vars(h.proxy.name(), a, host, port, strings.TrimPrefix(a.path, "/"))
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

// describe returns the words that name an exchange.
func (h *tcpHandler) describe(data []byte) (shape []string) {
	if isTLS := len(data) > 1 && 0x14 <= data[0] && data[0] <= 0x17 && data[1] == 3; isTLS {
		return nil
	}
	ascii := strings.Map(func(r rune) rune {
		if r > '~' {
			return ' '
		}
		return r
	}, string(data[:min(len(data), shapeBytes)]))
	for _, secret := range h.secrets {
		ascii = strings.ReplaceAll(ascii, secret, " ")
	}
	for _, w := range words(ascii) {
		if len(w) < minShapeWord || len(w) > maxShapeWord || !h.proxy.run.isShapeWord(w) {
			continue
		}
		shape = append(shape, w)
		if len(shape) == shapeWords || strings.EqualFold(w, "auth") { // a password follows
			break
		}
	}
	return shape
}

// exchanges finds the calls on one connection. A call is what the client sends until the server responds.
type exchanges struct {
	*link
	handler *tcpHandler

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
	text := strings.Join(e.handler.describe(data), " ")
	shape := strings.ToLower(text)
	first, _, _ := strings.Cut(shape, " ")
	carries := Carries{Inputs: e.run.carries(data).Inputs} // the numbers of an unknown protocol are often lengths
	isOwn := isChatter(shape) && len(carries.Inputs) == 0
	c := e.begin(Call{Instance: e.instance, Shape: shape, Text: text, Writes: !isOwn && !slices.Contains(reads, first), Chatter: isOwn, Carries: carries})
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
	for {
		n, err := e.server.Read(data)
		if err != nil {
			return
		}
		if c := e.take(nil); c != nil {
			passed := c.pass(After, e.ctx.Done())
			if e.end(c, passed); !passed {
				return
			}
		}
		if _, err := e.client.Write(data[:n]); err != nil {
			return
		}
	}
}
