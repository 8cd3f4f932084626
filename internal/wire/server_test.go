package wire

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestServe(t *testing.T) {
	s := newTestServer(t, respondEmpty)
	var listeners []net.Listener
	var served []<-chan error
	for range 2 {
		l := listen(t)
		listeners, served = append(listeners, l), append(served, s.serveOn(l, AdvertisedAddr{}))
	}
	for _, l := range listeners {
		c := dial(t, l)
		c.send(metadataFrames(3, 4))
		c.receive(kmsg.NewPtrMetadataResponse(), 9, 3)
	}
	s.Shutdown(context.Background())
	for _, err := range served {
		if err := <-err; !errors.Is(err, ErrClosed) {
			t.Errorf("Serve returned %v, want ErrClosed", err)
		}
	}
	for _, l := range listeners {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) { // a connection could reach a server of another test, which has got the port
			t.Errorf("%v still accepts connections", l.Addr())
		}
	}
}

func TestServeClosedListener(t *testing.T) {
	s := newTestServer(t, respondEmpty)
	l := listen(t)
	served := s.serveOn(l, AdvertisedAddr{})
	c := dial(t, l)
	c.send(metadataFrames(1, 2))
	c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
	l.Close()
	if err := <-served; !errors.Is(err, net.ErrClosed) {
		t.Errorf("Serve returned %v, want net.ErrClosed", err)
	}
	c.send(metadataFrames(2, 3)) // open connections are still served
	c.receive(kmsg.NewPtrMetadataResponse(), 9, 2)
}

// A flakyListener fails a few times, as if there were too many open files.
type flakyListener struct {
	net.Listener
	failures int64 // how often Accept fails
	calls    atomic.Int64
}

func (l *flakyListener) Accept() (net.Conn, error) {
	if l.calls.Add(1) <= l.failures {
		return nil, errors.New("too many open files")
	}
	return l.Listener.Accept()
}

func TestServeAcceptFailure(t *testing.T) {
	t.Run("serves afterwards", func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		l := listen(t)
		s.serveOn(&flakyListener{Listener: l, failures: 3}, AdvertisedAddr{})
		c := dial(t, l)
		c.send(metadataFrames(1, 2))
		c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
		if n := s.logs.FilterMessage("accepting a connection failed").Len(); n != 3 {
			t.Errorf("%d failures were logged, want 3", n)
		}
	})
	t.Run("pauses between attempts", func(t *testing.T) {
		l := &flakyListener{Listener: listen(t), failures: 1e9}
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			served := s.serveOn(l, AdvertisedAddr{})
			<-time.After(time.Minute)
			if n := l.calls.Load(); n > 70 {
				t.Errorf("Accept was called %d times in a minute, want about once a second", n)
			}
			s.Shutdown(context.Background())
			if err := <-served; !errors.Is(err, ErrClosed) {
				t.Errorf("Serve returned %v, want ErrClosed", err)
			}
		})
	})
}

func TestAdvertisedAddr(t *testing.T) {
	got := make(chan AdvertisedAddr, 1)
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		got <- AdvertisedAddr{Node: req.Node(), Host: req.Conn.Host, Port: req.Conn.Port}
		return replyWith(req.Body.ResponseKind())
	})
	local, fixed := listen(t), listen(t)
	s.serveOn(local, AdvertisedAddr{Node: 1})
	s.serveOn(fixed, AdvertisedAddr{Node: 3, Host: "kafka.example", Port: 19092})
	for _, tt := range []struct {
		name string
		c    *testClient
		want AdvertisedAddr
	}{
		{"default", dial(t, local), AdvertisedAddr{Node: 1, Host: "127.0.0.1", Port: int32(local.Addr().(*net.TCPAddr).Port)}},
		{"fixed", dial(t, fixed), AdvertisedAddr{Node: 3, Host: "kafka.example", Port: 19092}},
		{"pipe", s.connect(), AdvertisedAddr{Host: "pipe", Port: 9092}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.c.send(metadataFrames(1, 2))
			if got := <-got; got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ids := make(chan int64, 1)
		s := newTestServer(t, func(_ context.Context, req *Request) Reply {
			ids <- req.Conn.ID
			return Reply{Action: NoResponse}
		})
		want := func(open, total int64) {
			t.Helper()
			synctest.Wait()
			if a, b := s.Connections(); a != open || b != total {
				t.Errorf("%d connections are open, %d in total; want %d and %d", a, b, open, total)
			}
		}
		want(0, 0)
		a, b := s.connect(), s.connect()
		want(2, 2)
		a.Close()
		want(1, 2)
		s.connect().send(metadataFrames(0, 1))
		want(2, 3)
		if id := <-ids; id != 3 {
			t.Errorf("the third connection has ID %d", id)
		}
		b.Close()
		s.Shutdown(context.Background())
		want(0, 3)
	})
}

func TestMaxConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		s.Limits.MaxConnections = 3
		var open []*testClient
		for range 3 {
			open = append(open, s.connect())
		}
		near, far := net.Pipe()
		if err := s.ServeConn(far, AdvertisedAddr{}); !errors.Is(err, ErrTooManyConnections) {
			t.Errorf("ServeConn returned %v, want ErrTooManyConnections", err)
		}
		if _, err := near.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("Read returned %v, want EOF", err)
		}
		e := s.closeEntry()
		if got := e.ContextMap(); got["reason"] != ReasonTooManyConnections.String() || got["detail"] != "the limit of 3 open connections is reached" {
			t.Errorf("logged %v", got)
		}
		open[0].send(metadataFrames(1, 2))
		open[0].receive(kmsg.NewPtrMetadataResponse(), 9, 1)

		open[1].Close()
		s.wantClose(ReasonClientClosed)
		synctest.Wait() // the server logs the close before it frees the place of the connection
		s.wantServed()
	})
}

func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		if err := s.Drain(context.Background()); err != nil {
			t.Errorf("without a connection: %v", err)
		}
		first, second := s.connect(), s.connect()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := s.Drain(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("with open connections: %v, want DeadlineExceeded", err)
		}
		drained := make(chan error, 1)
		go func() { drained <- s.Drain(context.Background()) }()
		for _, c := range []*testClient{first, second} {
			synctest.Wait()
			if len(drained) > 0 {
				t.Error("Drain returned while a connection was open")
			}
			c.Close()
		}
		if err := <-drained; err != nil {
			t.Error(err)
		}
	})
}

func TestShutdownWhileReading(t *testing.T) {
	for _, tt := range []struct {
		name string
		sent []byte
	}{
		{"before a request", nil},
		{"in the length", []byte{0, 0}},
		{"after the length", []byte{0, 0, 0, 40}},
		{"in the frame", metadataFrames(0, 1)[:20]},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondEmpty)
				c := s.connect()
				c.send(tt.sent)
				synctest.Wait()
				s.Shutdown(context.Background())
				c.wantEOF()
				s.wantClose(ReasonShutdown)
			})
		})
	}
}

func TestShutdownWhileHandling(t *testing.T) {
	t.Run("waits for the handler and writes its response", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			handled := 0
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				<-release
				handled++
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(metadataFrames(0, 2)) // the second request is not handled any more
			var responses []int32
			go collectResponses(c, &responses)
			done := make(chan struct{})
			go func() { s.Shutdown(context.Background()); close(done) }()
			synctest.Wait()
			select {
			case <-done:
				t.Error("Shutdown did not wait for the handler")
			default:
			}

			close(release)
			<-done
			s.wantClose(ReasonShutdown)
			synctest.Wait()
			if len(responses) != 1 || responses[0] != 0 || handled != 1 {
				t.Errorf("%d requests were handled, with responses to %v; want 1 and [0]", handled, responses)
			}
		})
	})
	t.Run("ends the context of the handler", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, func(ctx context.Context, req *Request) Reply {
				<-ctx.Done() // as a Fetch that waits for records does
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(metadataFrames(7, 8))
			var responses []int32
			go collectResponses(c, &responses)
			synctest.Wait()
			s.Shutdown(context.Background())
			s.wantClose(ReasonShutdown)
			synctest.Wait()
			if len(responses) != 1 || responses[0] != 7 {
				t.Errorf("got responses to %v, want [7]", responses)
			}
		})
	})
	t.Run("gives up a handler that does not return", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				<-release
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(metadataFrames(0, 1))
			synctest.Wait()
			wantShutdown(t, s, time.Second+shutdownGrace)
			if s.logs.FilterMessage("shutdown timed out with requests still running").Len() != 1 {
				t.Error("the timeout was not logged")
			}
			c.wantEOF()
			close(release)
			s.wantClose(ReasonWriteFailed)
		})
	})
	t.Run("gives up a client that does not read", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			s.connect().send(metadataFrames(0, 1))
			synctest.Wait()
			wantShutdown(t, s, time.Second)
			s.wantClose(ReasonWriteFailed)
		})
	})
}

// wantShutdown shuts down with a timeout of a second, and checks how long that takes.
func wantShutdown(t *testing.T, s *testServer, want time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	start := time.Now()
	s.Shutdown(ctx)
	if took := time.Since(start); took != want {
		t.Errorf("Shutdown took %v, want %v", took, want)
	}
}

func TestServeAfterShutdown(t *testing.T) {
	s := newTestServer(t, respondEmpty)
	s.Shutdown(context.Background())

	near, far := net.Pipe()
	if err := s.ServeConn(far, AdvertisedAddr{}); !errors.Is(err, ErrClosed) {
		t.Errorf("ServeConn returned %v, want ErrClosed", err)
	}
	if _, err := near.Write([]byte{0}); err == nil {
		t.Error("the connection is open")
	}
	l := listen(t)
	if err := s.Serve(l, AdvertisedAddr{}); !errors.Is(err, ErrClosed) {
		t.Errorf("Serve returned %v, want ErrClosed", err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept returned %v, want net.ErrClosed", err)
	}
}

func TestConcurrentShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		for range 10 {
			s.connect()
		}
		for range 5 {
			go s.Shutdown(context.Background())
		}
		for range 10 {
			s.wantClose(ReasonShutdown)
		}
	})
}

func TestObserve(t *testing.T) {
	var sizes []int
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		req.Conn.Flush() // writes earlier responses, whose size must not be counted again
		return replyWith(req.Body.ResponseKind())
	})
	s.Observe = func(_ string, _ time.Duration, _, out int) { sizes = append(sizes, out) }
	c := s.connect()
	c.send(metadataFrames(0, 3))
	want := 0
	for range 3 {
		want = lengthBytes + len(c.read())
	}
	c.Close()
	s.closeEntry()
	for i, got := range sizes {
		if got != want {
			t.Errorf("response %d has %d bytes, want %d", i, got, want)
		}
	}
	if len(sizes) != 3 {
		t.Errorf("%d responses were observed, want 3", len(sizes))
	}
}
