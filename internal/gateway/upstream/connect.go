package upstream

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// timeout is how long to wait for a connection with its TLS handshake, or for the first response. A broker that has just
// started on a busy machine may take more than 5 s for its first client with TLS.
const timeout = 15 * time.Second

// httpTimeout is how long to wait for an HTTP response, and for the first response of a broker until that is tried.
const httpTimeout = time.Second

// Options returns the options of a client that uses fencepost's own credentials.
func (c *Config) Options() []kgo.Opt {
	o := []kgo.Opt{
		kgo.ClientID("fencepost"), kgo.SeedBrokers(c.Seeds...),
		kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) { return c.Dial(ctx, address) }),
	}
	if c.SASL != nil {
		o = append(o, kgo.SASL(c.SASL))
	}
	return o
}

// Dial connects to a broker. It does not authenticate, so that a client can do it with its own credentials.
// An error is an *Error.
func (c *Config) Dial(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := c.dial(ctx, address)
	if err != nil {
		return nil, explain(address, err)
	}
	return conn, nil
}

// DialAdvertised is like Dial for an address that a broker of the cluster advertises. isOwn reports whether this process listens at an
// address. A connection to itself would make another one, and so on.
func (c *Config) DialAdvertised(ctx context.Context, address string, isOwn func(*net.TCPAddr) bool) (net.Conn, error) {
	conn, err := c.Dial(ctx, address)
	if e, ok := errors.AsType[*Error](err); ok {
		return nil, e.asAdvertised()
	}
	from, _ := conn.LocalAddr().(*net.TCPAddr)
	to, _ := conn.RemoteAddr().(*net.TCPAddr)
	if from != nil && to != nil && from.IP.Equal(to.IP) && isOwn(to) {
		conn.Close()
		return nil, &Error{
			Address: address, Problem: "a broker advertises this address, but fencepost itself listens there",
			Try: "another address in advertised.listeners of the broker, or another --listen",
		}
	}
	return conn, nil
}

func (c *Config) dial(ctx context.Context, address string) (net.Conn, error) {
	switch {
	case c.Dialer != nil:
		return c.Dialer(ctx, "tcp", address)
	case c.TLS != nil:
		return (&tls.Dialer{Config: c.tlsFor(address)}).DialContext(ctx, "tcp", address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Connect returns a client with fencepost's own credentials, and the index of the first seed that has responded. Send the first requests to
// that one, because the client may choose a seed that hangs. If none responds, an *Error says why the first one cannot be used.
func (c *Config) Connect(ctx context.Context) (cl *kgo.Client, responded int, err error) {
	cl, err = kgo.NewClient(c.Options()...)
	if err != nil {
		return nil, 0, err
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	seeds := cl.SeedBrokers()
	errs := make([]error, len(seeds))
	done := make(chan int, len(seeds))
	for i, seed := range seeds {
		go func() {
			errs[i] = ping(attempt, seed, c.Seeds[i])
			done <- i
		}()
	}
	for range seeds {
		if i := <-done; errs[i] == nil {
			return cl, i, nil
		}
	}
	cl.Close()
	return nil, 0, c.withHints(c.diagnose(ctx, c.Seeds[0], errs[0]))
}

// ping returns an error if a broker does not respond. It ends early if the address turns out to be that of an HTTP server,
// because some of these wait for the rest of the request.
func ping(ctx context.Context, b *kgo.Broker, address string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(httpTimeout, func() {
		if servesHTTP(ctx, address) {
			cancel()
		}
	}).Stop()
	_, err := b.Request(ctx, kmsg.NewPtrMetadataRequest())
	return err
}
