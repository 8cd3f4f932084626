package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime/debug"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// serveRequests reads requests, handles one after the other, and writes the responses in
// the same order, until something ends the connection.
func (c *Conn) serveRequests() *failure {
	for {
		frame, f := c.readRequest()
		if f != nil {
			return f
		}
		if f := c.handle(frame); f != nil {
			return f
		}
		if f := c.writeResponses(len(frame)); f != nil {
			return f
		}
		if c.ctx.Err() != nil {
			return errShutdown
		}
	}
}

// A Conn is one connection of a client.
type Conn struct {
	ID     int64  // counts from 1
	Remote string // the client's address
	// AdvertisedAddr is the broker that the client has connected to, with its address in Metadata
	// responses.
	AdvertisedAddr
	// SASL is the authentication of the client, nil if the listener needs none.
	SASL *sasl.Session
	// Memo belongs to the outermost handler. It may use it while it handles a request of
	// this connection.
	Memo any

	server   *Server
	conn     net.Conn // nil in a Conn that only identifies a request, as in tests
	socket   net.Conn // conn, or what is below TLS
	versions Release
	software string          // see Request.Software
	ctx      context.Context // of the requests; ends when the connection is closed or its broker goes down
	cancel   context.CancelFunc
	memory   memoryUser
	in       frameReader
	out      responseWriter

	// The current request. The memory is reused for the next one.
	decoder *decoder
	request Request
	batches []Batch
	produce produceResponse
	hasSlot bool // see acquireSlot

	inFlight inFlight

	crashed       atomic.Pointer[Firing] // what crashed the broker; nil if it has not crashed
	upstreamEnded atomic.Bool            // see EndUpstream
	clientGone    atomic.Bool            // see EndIfClosed

	// Set by fault rules.
	dropResponses bool
	dropRequests  bool
	droppedBy     []Firing
}

// A failure is the reason why a connection ends.
type failure struct {
	reason CloseReason
	err    error
}

func closeWith(reason CloseReason, format string, args ...any) *failure {
	return &failure{reason, fmt.Errorf(format, args...)}
}

var errShutdown = closeWith(ReasonShutdown, "the broker is shutting down")

func newConn(s *Server, conn net.Conn, at AdvertisedAddr) *Conn {
	c := &Conn{ID: s.nextID.Add(1), Remote: conn.RemoteAddr().String(), AdvertisedAddr: at, server: s, socket: conn, decoder: new(decoder)}
	if at.TLS != nil {
		conn = newTLS(conn, at.TLS)
	}
	if at.Users != nil {
		c.SASL = at.Users.NewSession()
	}
	c.conn = conn
	ctx, cancel := context.WithCancel(s.ctx)
	c.ctx, c.cancel, c.memory.ctx = ctx, cancel, ctx
	c.memory.closeConn = func() {
		cancel()
		c.socket.Close() // tls.Conn.Close may block
	}
	c.versions = Release(s.release.Load())
	c.decoder.lookup = c.versions.Lookup
	if s.PassUnserved {
		c.decoder.lookup = c.versions.LookupKnown
	}
	if s.MayPipeline != nil {
		c.inFlight.init()
		c.BeforeRead(func() {})
	}
	c.in.init(s, conn, &c.out, &c.memory)
	c.out.init(s, conn, &c.memory)
	return c
}

// serve serves the connection until it ends, closes it, and logs why.
func (c *Conn) serve() {
	f := c.handshake()
	if f == nil {
		f = c.serveRequests()
	}
	f = c.endInFlight(f)
	if err := c.out.flush(); err != nil && f.reason != ReasonShutdown {
		f = writeFailure(err)
	}
	if cause := c.crashed.Load(); cause != nil {
		f, c.droppedBy = closeWith(ReasonCrash, "%s", cause.Rule), []Firing{*cause}
	}
	if c.upstreamEnded.Load() {
		f = &failure{ReasonUpstream, f.err}
	}
	if c.clientGone.Load() {
		f = &failure{ReasonClientClosed, syscall.EPIPE}
	}
	closed := f.reason == ReasonFault || f.reason == ReasonCrash || f.reason == ReasonUpstream || f.reason == ReasonAcks0Error
	if f.reason == ReasonFault || f.reason == ReasonUpstream || IsErrno(f.err, syscall.ECONNRESET) || IsErrno(f.err, syscall.EPIPE) {
		c.server.mu.Lock()
		c.server.recordResetLocked(c.ID, c.droppedBy)
		c.server.mu.Unlock()
	}
	if closed || f.reason == ReasonClientClosed && !errors.Is(f.err, io.EOF) || f.reason == ReasonWriteFailed {
		c.recordUnread()
	}
	if reason := CloseReason(c.memory.closedFor.Load()); reason != ReasonNone {
		f = closeWith(reason, "other connections needed its memory, and it made no progress for %v", StallTimeout)
	}
	if f.reason == ReasonCrash || f.reason == ReasonUpstream && c.out.total == 0 { // as if the port refused the connection
		c.reset()
	} else {
		c.endTLS()
	}
	c.memory.closeConn()
	c.releaseRequest()
	c.freeBuffers()
	c.in.queue.free()
	log := c.server.log.Info
	if f.reason.isRoutine() {
		log = c.server.log.Debug
	}
	log("connection closed", zap.Int64("connection", c.ID), zap.String("client", c.Remote),
		zap.Stringer("reason", f.reason), zap.NamedError("detail", f.err))
}

// readRequest waits for the next request and returns its frame.
func (c *Conn) readRequest() ([]byte, *failure) {
	c.releaseRequest()
	if c.SASL != nil {
		c.in.rawToken, c.in.onlySmall = c.SASL.ExpectsRawToken(), c.SASL.User() == ""
	}
	err := c.awaitRequest()
	if c.in.out.err != nil {
		return nil, writeFailure(c.in.out.err)
	}
	if err != nil {
		return nil, c.in.failure(0, err)
	}
	frame, f := c.in.readFrame()
	if c.in.out.err != nil {
		return nil, writeFailure(c.in.out.err)
	}
	return frame, f
}

// awaitRequest waits for the first byte of the next request. An idle connection frees its
// buffers after keepBufferTime.
func (c *Conn) awaitRequest() error {
	c.in.frameStart = time.Time{}
	if c.in.br.Buffered() > 0 {
		return nil
	}
	start := time.Now()
	if c.in.out != &c.out || c.in.frameMemory.bytes > 0 || c.in.out.memory.bytes > 0 || cap(c.batches) > smallProduce || len(c.inFlight.spare) > 0 {
		err := c.in.awaitByte(start.Add(keepBufferTime))
		if !errors.Is(err, os.ErrDeadlineExceeded) || c.ctx.Err() != nil {
			return err
		}
		c.reclaimOut()
		if c.in.out.flushBeforeWait(); c.in.out.err != nil {
			return c.in.out.err
		}
		c.freeBuffers()
	}
	timeout := c.server.Limits.IdleTimeout
	if timeout <= 0 {
		return c.in.awaitByte(time.Time{})
	}
	for {
		err := c.in.awaitByte(start.Add(timeout))
		if c.inFlight.count.Load() == 0 || !errors.Is(err, os.ErrDeadlineExceeded) || c.ctx.Err() != nil {
			return err
		}
		start = time.Now() // a client that waits for a response is not idle
	}
}

// writeResponses writes the responses that are not written yet, unless another request
// follows at once: one write for several responses is less work for both sides.
func (c *Conn) writeResponses(requestSize int) *failure {
	out := c.in.out
	if out.err != nil {
		return writeFailure(out.err)
	}
	// After a large request, more may be waiting than the read buffer shows. To look for it
	// costs little compared with the request.
	another := c.in.br.Buffered() > 0 || requestSize >= largeFrame
	if c.ctx.Err() == nil && (out.pending() == 0 || another && out.mayDefer()) {
		return nil
	}
	if err := out.flush(); err != nil {
		return writeFailure(err)
	}
	return nil
}

// handle decodes a request, lets the handler process it, and encodes the response.
func (c *Conn) handle(frame []byte) (f *failure) {
	if c.dropRequests {
		c.recordDropped(frame, Dropped)
		return nil
	}
	h, body, f := c.decode(frame)
	if f != nil {
		return f
	}
	pipelined, f := c.mayPipeline(h, body)
	if f != nil {
		return f
	}
	if body == nil {
		return c.respond(h, c.Release().unsupportedApiVersions())
	}
	if r, ok := body.(*kmsg.ApiVersionsRequest); ok && r.Version >= 3 {
		c.software = r.ClientSoftwareName + " " + r.ClientSoftwareVersion
	}
	FillTopicNames(body, c.server.topicName)
	if pipelined {
		return c.pipeline(h, body, frame)
	}
	c.acquireSlot(body)
	defer c.releaseSlot()
	defer c.recoverPanic(h, &f)
	start := time.Now()
	c.request = Request{
		Conn: c, Client: h.client, Software: c.software, Body: body, Batches: c.batchesOf(body), Arrived: c.arrived(start), Estimated: c.in.estimated, produceResponse: &c.produce,
	}
	reply := c.server.handler.Handle(c.ctx, &c.request)
	c.memory.clearStall()
	return c.finish(h, start, len(frame), reply)
}

// arrived returns when the current request arrived. now is when it was read.
func (c *Conn) arrived(now time.Time) time.Time {
	if c.in.arrived.IsZero() {
		return now
	}
	return c.in.arrived
}

// finish applies the reply to a request that started at a time and has so many bytes.
func (c *Conn) finish(h header, started time.Time, size int, reply Reply) *failure {
	before := c.out.total
	f := c.apply(h, reply)
	c.out.releaseAttached()
	if c.server.Observe != nil {
		api, _ := LookupKnown(h.key)
		c.server.Observe(api.Name, time.Since(started), size, c.out.total-before)
	}
	if f == nil && reply.Mute != nil {
		reply.Mute()
	}
	return f
}

// decode decodes a request or a bare SASL token. The body is nil for a version of ApiVersions that is not served.
func (c *Conn) decode(frame []byte) (header, kmsg.Request, *failure) {
	if c.in.rawToken {
		return c.tokenRequest(frame)
	}
	h, body, f := c.decoder.decode(frame, c.in.reserveRequest)
	if f != nil {
		if u, ok := f.err.(unserved); ok {
			c.server.recordUnserved(h, u)
		}
	}
	return h, body, f
}

// recoverPanic turns a panic into a closed connection, so that other clients are still
// served.
func (c *Conn) recoverPanic(h header, f **failure) {
	if p := recover(); p != nil {
		c.server.log.Error("the broker panicked while it handled a request; please report it", zap.Any("panic", p),
			zap.Int16("api", h.key), zap.Int16("version", h.version), zap.ByteString("stack", debug.Stack()))
		*f = closeWith(ReasonInternal, "panic: %v", p)
	}
}

// apply carries out the action of a reply: it sends or drops the response, or closes the connection.
func (c *Conn) apply(h header, reply Reply) *failure {
	switch reply.Action {
	case Respond:
		if reply.Response != nil {
			return c.respond(h, reply.Response)
		}
	case DropAll:
		c.dropResponses, c.dropRequests, c.droppedBy = true, true, reply.Fired
	case DropResponses:
		c.dropResponses, c.droppedBy = true, reply.Fired
	case Disconnect:
		if reply.Response != nil {
			c.respond(h, reply.Response) //nolint:errcheck // the connection ends in any case
		}
		c.droppedBy = reply.Fired
		return closeWith(reply.Reason, "%s", cmp.Or(reply.Detail, reply.Reason.String()))
	case NoResponse:
	}
	return nil
}

func (c *Conn) respond(h header, resp kmsg.Response) *failure {
	if c.dropResponses {
		return nil
	}
	if h.rawToken {
		return c.respondToken(resp)
	}
	return c.out.append(h.correlation, resp)
}

// batchesOf returns the batches of a Produce request.
func (c *Conn) batchesOf(body kmsg.Request) []Batch {
	produce, ok := body.(*kmsg.ProduceRequest)
	if !ok {
		return nil
	}
	c.batches = AppendBatches(c.batches[:0], produce)
	return c.batches
}

// AppendBatches appends a Batch for each partition of a Produce request.
func AppendBatches(to []Batch, produce *kmsg.ProduceRequest) []Batch {
	for i := range produce.Topics {
		t := &produce.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			b := Batch{Topic: t.Topic, Partition: p.Partition, Raw: p.Records}
			if h, err := recordbatch.ParseHeader(p.Records); err != nil {
				b.Err = err
			} else {
				b.Header = h
			}
			to = append(to, b)
		}
	}
	return to
}

// releaseRequest releases the memory of the current request, before the connection waits
// for the next one.
func (c *Conn) releaseRequest() {
	c.in.release()
	c.decoder.reset()
	c.produce.reset()
	c.request, c.batches = Request{}, emptyBatches(c.batches)
}

const maxKeptBatches = 1000 // most entries of a slice that is kept for the next Produce

// emptyBatches returns an empty slice for the next request, whose memory is that of batches if that is not too large.
func emptyBatches(batches []Batch) []Batch {
	if cap(batches) > maxKeptBatches {
		return nil
	}
	clear(batches) // they alias the frame
	return batches[:0]
}

// freeBuffers releases the memory that is kept for the next request.
func (c *Conn) freeBuffers() {
	c.in.freeBuffer()
	c.in.out.freeBuffers()
	c.freeSpare()
	c.batches, c.decoder, c.produce = nil, &decoder{lookup: c.decoder.lookup}, produceResponse{}
}

// BrokerCrashed reports whether the broker has crashed since the client connected to it. What the
// broker had not done by then must not happen any more.
func (c *Conn) BrokerCrashed() bool { return c.crashed.Load() != nil }

// DropsResponses reports whether a fault rule drops all responses of the connection from
// now on.
func (c *Conn) DropsResponses() bool { return c.dropResponses }

// DroppedBy returns the fault rules that drop the responses of the connection, and maybe
// its requests, or that closed it.
func (c *Conn) DroppedBy() []Firing { return c.droppedBy }

// Flush writes the responses to earlier requests. A handler has to call it before it waits,
// because the client may wait for them. Only the handler of the current request may call
// it. If it fails, the connection is closed after the request.
func (c *Conn) Flush() {
	c.releaseSlot()
	c.out.flushBeforeWait()
	if _, ok := c.request.Body.(*kmsg.FetchRequest); ok && c.in.frameMemory.bytes+c.in.requestMemory.bytes > 0 {
		c.memory.stall() // a Fetch that waits for records can be interrupted without loss
	}
}

// Wait waits for d, or until ctx ends. Responses to earlier requests are written first.
// Meanwhile the connection reads ahead, so that Request.Arrived is exact for the
// requests that wait for this one. Only the handler of the current request may call
// it.
func (c *Conn) Wait(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	c.Flush()
	end := time.Now().Add(d)
	if c.conn != nil {
		c.in.readUntil(ctx, end)
	}
	timer := time.NewTimer(time.Until(end))
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

// EndUpstream closes the connection after its current request, because the cluster behind the gateway has closed
// its own. Any goroutine may call it.
func (c *Conn) EndUpstream() {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	if c.ctx.Err() != nil {
		return // it ends for another reason
	}
	c.upstreamEnded.Store(true)
	c.interruptLocked()
}

// EndIfClosed ends the connection after its current request if the client has closed it, and reports whether it has. The
// client closed it at most interval ago. Any goroutine may call it.
func (c *Conn) EndIfClosed(interval time.Duration) bool {
	if !c.HasClosed() {
		return false
	}
	closed := time.Now().Add(-interval)
	c.in.closedDuringWait.CompareAndSwap(nil, &closed)
	c.clientGone.Store(true)
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.interruptLocked()
	return true
}

// HasClosed reports whether the client has closed the connection, also if it has sent more requests than were read. On Windows it returns
// false. Any goroutine may call it.
func (c *Conn) HasClosed() bool { return isClosed(rawConn(c.socket)) }

// ProbeClosed reports whether the client has closed the connection, so that no response
// can reach it. It looks for up to closeProbe. It may miss the end if the client has sent
// many more requests. Only the handler of the current request may call it.
func (c *Conn) ProbeClosed() bool { return c.conn != nil && c.in.probeClosed() }

// ClosedDuringWait returns when the client closed the connection while a request waited in
// Wait, zero if it did not. Any goroutine may call it.
func (c *Conn) ClosedDuringWait() time.Time {
	if at := c.in.closedDuringWait.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// WasReset reports whether the connection with this ID was closed by a fault rule or reset by
// the client. Then the client may not have read the last responses, although they were
// written. by has the fault rules that did it. Only the last connections are remembered.
func (c *Conn) WasReset(id int64) (by []Firing, ok bool) {
	if c.server == nil {
		return nil, false
	}
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	for _, r := range c.server.resetConns {
		if r.id == id {
			return r.by, true
		}
	}
	for other := range c.server.conns {
		if other.ID == id { // its goroutine may not have seen the reset yet
			return nil, isReset(rawConn(other.socket))
		}
	}
	return nil, false
}
