package httpfile

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/cookiejar"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// ErrMissing means that a request needs a value of an earlier response, which did not come, was an error, or lacks the value.
var ErrMissing = errors.New("missing value")

// Options configure a Caller.
type Options struct {
	// Port returns the value of {port:NAME}.
	Port func(name string) int
	// Dial connects to a loopback IP address. The default is a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Seed decides the random values, together with the request and the position in the file.
	Seed uint64
}

// A Caller sends the requests of one run, and has its cookies and named responses. It is safe for concurrent use.
type Caller struct {
	file    *File
	options Options
	cookies *cookiejar.Jar
	closed  context.Context
	close   context.CancelFunc

	mu        sync.Mutex
	responses map[int]*storedResponse // by the index of the request
	secrets   secretSet
}

// NewCaller returns a Caller for one run.
func (f *File) NewCaller(o Options) *Caller {
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	c := &Caller{file: f, options: o, responses: map[int]*storedResponse{}}
	c.cookies, _ = cookiejar.New(nil) // it never fails
	c.closed, c.close = context.WithCancel(context.Background())
	c.secrets.add(f.secrets.values...)
	return c
}

// Close ends the sends in flight. Later ones fail.
func (c *Caller) Close() { c.close() }

// Secrets returns the values to keep out of reports: those of the file, and those of the requests and responses so far.
func (c *Caller) Secrets() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.secrets.values)
}

// Prepare fills in the variables and cookies of the request with index i.
func (c *Caller) Prepare(i int) (*Call, error) {
	call, err := c.prepare(i)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", text.Printable(c.file.Path), c.file.Requests[i].Line, err)
	}
	return call, nil
}

func (c *Caller) prepare(i int) (*Call, error) {
	t, now := &c.file.templates[i], time.Now()
	value := func(p part) (string, error) { return c.value(p, i, now) }
	m := message{method: c.file.Requests[i].Method}
	rawURL, err := t.url.fill(value)
	if err != nil {
		return nil, err
	}
	for _, h := range t.headers {
		s, err := h.value.fill(value)
		if err != nil {
			return nil, err
		}
		if s = strings.TrimSpace(s); strings.ContainsFunc(s, isControl) {
			return nil, fmt.Errorf("the value of the header %s has a line break or another control character", h.name)
		}
		m.headers = append(m.headers, header{h.name, s})
	}
	if m.body, err = t.body.fill(value); err != nil {
		return nil, err
	}
	m.target = c.resolve(t.url, strings.TrimSpace(rawURL), m.header("Host"))
	c.addSecrets(&m, t.secrets, value)
	if err := m.target.check(); err != nil {
		return nil, errors.New(text.NewRedactor(c.Secrets()...).RedactSentences(err.Error()))
	}
	return c.newCall(i, m), nil
}

// newCall adds the cookies to a message.
func (c *Caller) newCall(i int, m message) *Call {
	if !c.file.templates[i].noCookies {
		m.cookies = c.cookies.Cookies(m.target.cookieURL())
	}
	return &Call{message: m, caller: c, index: i, bytes: m.encode()}
}

// Forget drops the response to the request with index i, so that the requests which need its values get ErrMissing.
func (c *Caller) Forget(i int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.responses, i)
}

func isControl(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }

func (c *Caller) value(p part, request int, now time.Time) (string, error) {
	switch {
	case p.port != "" && c.options.Port == nil:
		return "", fmt.Errorf("%s has no value", p.text)
	case p.port != "":
		return strconv.Itoa(c.options.Port(p.port)), nil
	case p.function != nil:
		seed := sha256.Sum256(fmt.Append(nil, c.options.Seed, request, p.position.line, p.position.offset))
		return p.function(rand.New(rand.NewChaCha8(seed)), now), nil
	case p.response == nil:
		return p.text, nil
	}
	response, from := c.response(p.response.request), c.file.Requests[p.response.request]
	if response == nil {
		return "", fmt.Errorf("%w %s: %v got no good response", ErrMissing, text.Printable(p.text), from)
	}
	s, ok := p.response.valueIn(response)
	if !ok && response.redirect != nil {
		s, ok = p.response.valueIn(response.redirect)
	}
	if !ok {
		return "", fmt.Errorf("%w %s: the response to %v does not have it", ErrMissing, text.Printable(p.text), from)
	}
	return s, nil
}

func (c *Caller) response(request int) *storedResponse {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.responses[request]
}

// resolve splits a URL. A path that comes from a response, such as a Location, is on the server of that response.
func (c *Caller) resolve(t template, rawURL, hostHeader string) target {
	if !strings.HasPrefix(rawURL, "/") || t[0].response == nil {
		return splitURL(rawURL, hostHeader)
	}
	base := c.response(t[0].response.request).target
	if strings.HasPrefix(rawURL, "//") {
		return splitURL(base.scheme+":"+rawURL, "")
	}
	return splitURL(rawURL, base.scheme+"://"+base.authority())
}

func (c *Caller) addSecrets(m *message, variables []template, value func(part) (string, error)) {
	var found secretSet
	for _, t := range variables {
		s, _ := t.fill(value) // the request has the same values
		found.add(s)
	}
	found.addURL(m.target)
	for _, h := range m.headers {
		found.addHeader(h.name, h.value)
	}
	if m.target.userinfo != "" {
		found.addAuthorization(basicFromURL(m.target))
	}
	found.addBody(m.body)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.secrets.add(found.values...)
}

func (c *Caller) mask(s string) string { return text.NewRedactor(c.Secrets()...).Redact(s) }
