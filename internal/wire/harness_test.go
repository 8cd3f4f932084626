package wire

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A testServer is a Server with its log.
type testServer struct {
	*Server
	t      *testing.T
	logs   *observer.ObservedLogs
	closed chan struct{} // receives a value for each connection that is logged as closed
}

const maxConns = 1000 // that a test opens

// testTimeout ends a test that would hang.
const testTimeout = 2 * time.Minute

func newTestServer(t *testing.T, handler HandlerFunc) *testServer {
	t.Helper()
	return newTestServerWithTopics(t, handler, nil)
}

// newTestServerWithTopics returns a server that knows the names of topic IDs.
func newTestServerWithTopics(t *testing.T, handler HandlerFunc, topicName func([16]byte) string) *testServer {
	t.Helper()
	core, logs := observer.New(zapcore.DebugLevel)
	s := &testServer{t: t, logs: logs, closed: make(chan struct{}, maxConns)}
	core = zapcore.RegisterHooks(core, func(e zapcore.Entry) error {
		if e.Message == "connection closed" {
			s.closed <- struct{}{}
		}
		return nil
	})
	s.Server = NewServer(handler, topicName, zap.New(core))
	t.Cleanup(func() { s.Shutdown(context.Background()) })
	return s
}

// closeEntry waits until one more connection is closed, and returns its log entry.
func (s *testServer) closeEntry() observer.LoggedEntry {
	s.t.Helper()
	<-s.closed
	entries := s.logs.FilterMessage("connection closed").All()
	return entries[len(entries)-1]
}

// wantClose waits until a connection is closed and checks the logged reason.
func (s *testServer) wantClose(want CloseReason) {
	s.t.Helper()
	e := s.closeEntry()
	if got := e.ContextMap()["reason"]; got != want.String() {
		s.t.Errorf("connection closed because %q (%v), want %q", got, e.ContextMap()["detail"], want)
	}
}

// wantServed checks that the server responds to another client.
func (s *testServer) wantServed() {
	s.t.Helper()
	c := s.connect()
	c.send(metadataFrames(1, 2))
	c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
	c.Close()
	s.wantClose(ReasonClientClosed)
}

// A testClient is a client of a testServer.
type testClient struct {
	net.Conn
	t      *testing.T
	writes *atomic.Int64 // calls of Write by the server
}

// connect opens a connection over a pipe, which has no buffer: a write returns when the
// server has read everything. It is closed when the test ends.
func (s *testServer) connect() *testClient {
	s.t.Helper()
	near, far := net.Pipe()
	near.SetDeadline(time.Now().Add(testTimeout)) // a pipe has deadlines
	c := &testClient{Conn: near, t: s.t, writes: new(atomic.Int64)}
	s.t.Cleanup(func() { near.Close() })
	if err := s.ServeConn(&countingConn{far, c.writes}, AdvertisedAddr{}); err != nil {
		s.t.Fatal(err)
	}
	return c
}

// A countingConn counts calls of Write.
type countingConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c *countingConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

// connectTCP opens a connection over TCP.
func (s *testServer) connectTCP() *testClient {
	s.t.Helper()
	l := listen(s.t)
	s.serveOn(l, AdvertisedAddr{})
	return dial(s.t, l)
}

// serveOn calls Serve in a goroutine and returns a channel with its result.
func (s *testServer) serveOn(l net.Listener, at AdvertisedAddr) <-chan error {
	served := make(chan error, 1)
	go func() { served <- s.Serve(l, at) }()
	return served
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func dial(t *testing.T, l net.Listener) *testClient {
	t.Helper()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c.SetDeadline(time.Now().Add(testTimeout)) // a TCP connection has deadlines
	t.Cleanup(func() { c.Close() })
	return &testClient{Conn: c, t: t}
}

// send writes raw bytes.
func (c *testClient) send(raw []byte) {
	c.t.Helper()
	if _, err := c.Write(raw); err != nil {
		c.t.Fatalf("writing %d bytes: %v", len(raw), err)
	}
}

// request sends a request in a version.
func (c *testClient) request(req kmsg.Request, version int16, correlation int32) {
	c.t.Helper()
	c.send(frameOf(req, version, correlation))
}

// read reads a frame, without its length.
func (c *testClient) read() []byte {
	c.t.Helper()
	frame, err := readResponse(c)
	if err != nil {
		c.t.Fatal(err)
	}
	return frame
}

// receive reads the response to a request in a version and decodes it into resp.
func (c *testClient) receive(resp kmsg.Response, version int16, correlation int32) {
	c.t.Helper()
	if err := decodeResponse(c.read(), resp, version, correlation); err != nil {
		c.t.Fatal(err)
	}
}

// wantEOF checks that the server closes the connection without sending anything more.
func (c *testClient) wantEOF() {
	c.t.Helper()
	got := make([]byte, 1000)
	if n, err := c.Read(got); n > 0 || err != io.EOF {
		c.t.Errorf("got %x and error %v, want the end of the connection", got[:n], err)
		c.Close()
	}
}

func readResponse(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, fmt.Errorf("no response: %w", err)
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(r, frame)
	return frame, err
}

// decodeResponse decodes the header and the body of a response. It does not rely on kmsg
// for the header.
func decodeResponse(frame []byte, resp kmsg.Response, version int16, correlation int32) error {
	r := kbin.Reader{Src: frame}
	if got := r.Int32(); got != correlation {
		return fmt.Errorf("the response has correlation id %d, want %d", got, correlation)
	}
	if flexible, ok := flexibleFrom[resp.Key()]; ok && version >= flexible && resp.Key() != 18 {
		if tags := r.Uvarint(); tags != 0 {
			return fmt.Errorf("the response header has %d tagged fields, want none", tags)
		}
	}
	if !r.Ok() {
		return fmt.Errorf("the response header in %x is truncated", frame)
	}
	resp.SetVersion(version)
	if err := resp.ReadFrom(r.Src); err != nil {
		return err
	}
	if whole := resp.AppendTo(nil); len(whole) != len(r.Src) {
		return fmt.Errorf("the response body has %d bytes, want %d", len(r.Src), len(whole))
	}
	return nil
}

// flexibleFrom is the first version of each API in which requests and responses have
// tagged fields ("flexibleVersions" in Kafka's message definitions).
var flexibleFrom = map[int16]int16{
	0: 9, 1: 12, 2: 6, 3: 9, 10: 3, 18: 3, 19: 5, 20: 4, 21: 2, 22: 2, 23: 4, 24: 3, 25: 3, 26: 3, 28: 3, 32: 4, 33: 2,
	35: 2, 36: 2, 37: 2, 43: 2, 44: 1, 46: 0, 50: 0, 51: 0, 60: 0, 61: 0, 65: 0, 66: 0, 74: 0, 75: 0,
	8: 8, 9: 6, 11: 6, 12: 4, 13: 4, 14: 4, 15: 5, 16: 3, 17: 2, 42: 2, 47: 1, 68: 0, 69: 0, // 47 has only version 0
	29: 2, 30: 2, 31: 2, 38: 2, 39: 2, 40: 2, 41: 2, 45: 0, 48: 1, 49: 1, 55: 0,
	76: 0, 77: 0, 78: 0, 79: 0, 88: 0, 89: 0, 90: 0, 91: 0, 92: 0,
}

func replyWith(resp kmsg.Response) Reply { return Reply{Result: resp, Response: resp} }

// respondEmpty is a handler that sends an empty response to every request.
func respondEmpty(_ context.Context, req *Request) Reply { return replyWith(req.Body.ResponseKind()) }

// reserveAll lets a decoder use any amount of memory.
func reserveAll(int64) bool { return true }
