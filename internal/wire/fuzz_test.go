package wire

import (
	"bytes"
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// fuzzOverhead is what a connection, and the fuzzer itself, may allocate besides maxPerByte
// for each byte of input.
const fuzzOverhead = 2 << 20

// A scriptedConn is a connection of a client that has sent everything, and reads everything.
type scriptedConn struct {
	bytes.Reader
	closed bool
}

func (c *scriptedConn) Write(p []byte) (int, error)      { return len(p), nil }
func (c *scriptedConn) Close() error                     { c.closed = true; return nil }
func (c *scriptedConn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (c *scriptedConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (c *scriptedConn) SetDeadline(time.Time) error      { return nil }
func (c *scriptedConn) SetReadDeadline(time.Time) error  { return nil }
func (c *scriptedConn) SetWriteDeadline(time.Time) error { return nil }

// serveBytes serves a connection on which a client sends these bytes. users may be nil.
func serveBytes(handler HandlerFunc, users *sasl.Users, sent []byte) *scriptedConn {
	c := &scriptedConn{Reader: *bytes.NewReader(sent)}
	s := NewServer(handler, nil, zap.NewNop())
	s.ServeConn(c, AdvertisedAddr{Host: "h", Port: 1, Users: users}) // fails only after Shutdown
	s.work.Wait()
	return c
}

// FuzzConnection sends arbitrary bytes and closes. The server must close its side, too, must not panic, and
// must allocate memory only in proportion to the bytes.
func FuzzConnection(f *testing.F) {
	for _, in := range malformedInputs() {
		f.Add(in.bytes)
	}
	for _, c := range clientFrames(f) {
		f.Add(rawFrame(c.raw))
	}
	for _, api := range APIs() {
		for v := api.Min; v <= api.Max; v++ {
			f.Add(frameOf(filled(kmsg.RequestForKey(api.Key)), v, 1))
		}
	}
	f.Add(metadataFrames(0, 3))
	handshake := &kmsg.SASLHandshakeRequest{Mechanism: "PLAIN"}
	f.Add(slices.Concat(frameOf(handshake, 0, 1), rawFrame([]byte("\x00app\x00secret")), metadataFrames(0, 3)))
	f.Add(slices.Concat(frameOf(handshake, 0, 1), rawFrame([]byte("app")), metadataFrames(0, 3)))
	users := newUsers()
	f.Fuzz(func(t *testing.T, sent []byte) {
		ignore := func(context.Context, *Request) Reply { return Reply{Action: NoResponse} }
		allocated := fixture.Allocated(func() { serveBytes(ignore, nil, sent) })
		if limit := int64(fuzzOverhead + maxPerByte*len(sent)); allocated > limit {
			t.Errorf("%d bytes made the server allocate %d, want at most %d", len(sent), allocated, limit)
		}
		if c := serveBytes(splitAndMerge, nil, sent); !c.closed {
			t.Error("the connection is open")
		}
		if c := serveBytes(authenticating(t), users, sent); !c.closed {
			t.Error("the connection with SASL is open")
		}
	})
}

// splitAndMerge is a handler that calls the functions for partitions and errors.
func splitAndMerge(_ context.Context, req *Request) Reply {
	first := true
	in, out := SplitPartitions(req, func(TopicPartition) bool { first = !first; return first })
	responses := []kmsg.Response{nil, nil}
	for i, part := range []*Request{in, out} {
		if part != nil {
			responses[i] = ErrorResponse(part.Body, 6, "message")
		}
	}
	if merged := MergeResponses(responses[0], responses[1]); merged != nil {
		return replyWith(ExcludePartitions(merged, func(tp TopicPartition) bool { return tp.Partition == 1 }))
	}
	return replyWith(ErrorResponse(req.Body, 6, ""))
}

// FuzzDecode decodes an arbitrary body as a request of each served API and version. It must
// not panic, and must allocate memory only in proportion to the bytes. Decoded requests are
// processed and encoded again.
func FuzzDecode(f *testing.F) {
	for _, api := range APIs() {
		for v := api.Min; v <= api.Max; v++ {
			for _, req := range []kmsg.Request{kmsg.RequestForKey(api.Key), filled(kmsg.RequestForKey(api.Key))} {
				req.SetVersion(v)
				f.Add(api.Key, v, req.AppendTo(nil))
			}
		}
		if !tier.Runs(tier.EndToEnd) {
			continue // these seeds take seconds
		}
		for _, frame := range falseCountFrames(api.Key, api.Max, 4<<10) {
			f.Add(api.Key, api.Max, frame[len(rawHeader(0, 0, 0)):])
		}
	}
	f.Fuzz(func(t *testing.T, key, version int16, body []byte) {
		frame := frameWith(key, version, body)
		var req kmsg.Request
		var failed *failure
		allocated := fixture.Allocated(func() { _, req, failed = new(decoder).decode(frame, reserveAll) })
		if limit := int64(fuzzOverhead + maxPerByte*len(frame)); allocated > limit {
			t.Errorf("version %d of API %d: %d bytes made the decoder allocate %d, want at most %d", version, key, len(frame), allocated, limit)
		}
		switch {
		case failed != nil && req != nil:
			t.Errorf("got a request and an error: %v", failed.err)
		case failed != nil && (failed.reason == ReasonInternal || failed.err == nil):
			t.Errorf("failed because %v: %v", failed.reason, failed.err)
		case req != nil:
			r := &Request{Conn: &Conn{}, Body: req}
			if produce, ok := req.(*kmsg.ProduceRequest); ok {
				r.Batches = AppendBatches(nil, produce)
			}
			splitAndMerge(context.Background(), r).Response.AppendTo(nil)
			req.AppendTo(nil)
		}
		if api, ok := Lookup(key); ok && key == int16(kmsg.Produce) && version >= api.Min && version <= api.Max {
			wantSameAsKmsg(t, new(decoder), version, body)
		}
	})
}

// frameWith returns a body with a header in the format that the API and version need.
func frameWith(key, version int16, body []byte) []byte {
	header := rawHeader(key, version, 1)
	if req := kmsg.RequestForKey(key); req != nil {
		if req.SetVersion(version); req.IsFlexible() {
			header = append(header, 0)
		}
	}
	return append(header, body...)
}
