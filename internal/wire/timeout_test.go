package wire

import (
	"context"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// wantClosedAfter checks when and why a connection that was opened at start is closed.
func (s *testServer) wantClosedAfter(start time.Time, after time.Duration, want CloseReason) {
	s.t.Helper()
	s.wantClose(want)
	if took := time.Since(start); took.Round(time.Second) != after {
		s.t.Errorf("closed after %v, want %v", took, after)
	}
}

// connectWithoutTimeout is connect for tests that take more than testTimeout of virtual time.
func (s *testServer) connectWithoutTimeout() *testClient {
	c := s.connect()
	c.SetDeadline(time.Time{}) // a pipe has deadlines
	return c
}

func TestIdleTimeout(t *testing.T) {
	for _, tt := range []struct {
		name string
		sent []byte
	}{
		{"without a request", nil},
		{"after a request", metadataFrames(0, 1)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondEmpty)
				start := time.Now()
				c := s.connectWithoutTimeout()
				c.send(tt.sent)
				go io.Copy(io.Discard, c) // ends with the connection
				s.wantClosedAfter(start, DefaultIdleTimeout, ReasonIdle)
				s.wantServed()
			})
		})
	}

	for _, tt := range []struct {
		name        string
		timeout     time.Duration
		handle      time.Duration // by the handler
		read        time.Duration // before the client reads the response
		nextRequest time.Duration // before the client sends the next request
	}{
		{name: "not reached", timeout: time.Minute, nextRequest: 59 * time.Second},
		{name: "none", nextRequest: 1000 * time.Hour},
		{name: "not while a handler runs", timeout: time.Minute, handle: 10 * time.Minute},
		{name: "not while a response is unread", timeout: WriteTimeout / 2, handle: 2 * WriteTimeout, read: 2*WriteTimeout + 3*WriteTimeout/4},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, func(_ context.Context, req *Request) Reply {
					<-time.After(tt.handle)
					return replyWith(req.Body.ResponseKind())
				})
				s.Limits.IdleTimeout = tt.timeout
				c := s.connectWithoutTimeout()
				for range 4 {
					c.send(metadataFrames(1, 2))
					<-time.After(tt.read)
					c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
					<-time.After(tt.nextRequest)
				}
			})
		})
	}
}

// sendSlowly writes byte by byte, with a pause after each, until the connection is closed.
func (c *testClient) sendSlowly(raw []byte, pause time.Duration) {
	for i := range raw {
		if _, err := c.Write(raw[i : i+1]); err != nil {
			return
		}
		<-time.After(pause)
	}
}

func TestReadTimeout(t *testing.T) {
	produce := unfinishedProduce(200)
	const large = time.Second // that a large frame has in addition for its first 64 KiB
	for _, tt := range []struct {
		name  string
		sent  []byte
		pause time.Duration // after each byte
		after time.Duration
	}{
		{"in the length", []byte{0, 0}, 0, ReadTimeout},
		{"after the length", []byte{0, 0, 0, 100}, 0, ReadTimeout},
		{"in the header", produce[:9], 0, ReadTimeout + large},
		{"with one byte a second", produce, time.Second, ReadTimeout + large},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondEmpty)
				c := s.connectWithoutTimeout()
				<-time.After(time.Minute)
				start := time.Now()
				var sending sync.WaitGroup
				sending.Go(func() { c.sendSlowly(tt.sent, tt.pause) })
				s.wantServed()
				s.wantClosedAfter(start, tt.after, ReasonSlowRequest)
				sending.Wait()
			})
		})
	}
	if longest := ReadTimeout + MaxFrame*time.Second/MinReadRate; longest > 28*time.Minute {
		t.Errorf("the largest request may take %v, want at most 28 minutes", longest)
	}
	t.Run("not for a slow but steady client", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			c := s.connectWithoutTimeout()
			req := produceTo("t", make([]byte, 20<<20))
			for rest := frameOf(req, 9, 1); len(rest) > 0; {
				n := min(len(rest), MinReadRate)
				c.send(rest[:n])
				rest = rest[n:]
				<-time.After(time.Second)
			}
			c.receive(req.ResponseKind(), 9, 1)
		})
	})
	t.Run("not for a frame in several parts", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			c := s.connect()
			frame := metadataFrames(1, 2)
			for _, parts := range [][]int{{1}, {3}, {4}, {5}, {6, 12}, {len(frame) - 1}} {
				rest := frame
				for _, n := range parts {
					c.send(rest[:n])
					rest = rest[n:]
					<-time.After(ReadTimeout / 3)
				}
				c.send(rest)
				c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
			}
		})
	})
}

// respondToFetch returns a handler that sends n bytes of records in each Fetch response.
func respondToFetch(n int) HandlerFunc {
	records := make([]byte, n)
	return func(_ context.Context, req *Request) Reply {
		resp := req.Body.ResponseKind()
		if fetch, ok := resp.(*kmsg.FetchResponse); ok {
			p := kmsg.NewFetchResponseTopicPartition()
			p.RecordBatches = records
			fetch.Topics = []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		}
		return replyWith(resp)
	}
}

func TestWriteTimeout(t *testing.T) {
	for name, size := range map[string]int{"small response": 10, "large response": 8 << 20} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondToFetch(size))
				c := s.connect()
				start := time.Now()
				c.request(kmsg.NewPtrFetchRequest(), 11, 1)
				s.wantServed()
				s.wantClosedAfter(start, WriteTimeout, ReasonSlowReader)
				if used := s.responses.used.Load(); used != 0 {
					t.Errorf("%d bytes of response memory were not returned", used)
				}
			})
		})
	}
	t.Run("not for a slow but steady client", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			const size = 8 << 20
			s := newTestServer(t, respondToFetch(size))
			c := s.connectWithoutTimeout()
			c.request(kmsg.NewPtrFetchRequest(), 11, 1)
			for read := 0; read < size; {
				n, err := io.ReadFull(c, make([]byte, 64<<10))
				if err != nil {
					t.Fatalf("after %d bytes: %v", read, err)
				}
				read += n
				<-time.After(time.Second)
			}
		})
	})
}
