package wire

import (
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire/sasl"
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
		c.in.overwrite()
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

	certified string // see User; "" until it is needed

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
	endedAs       atomic.Int32           // a ConnState; see State

	// Set by fault rules.
	dropResponses bool
	dropRequests  bool
	droppedBy     []Firing
}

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

// serve serves the connection until it ends, and closes it.
func (c *Conn) serve() {
	f := c.handshake()
	if f == nil {
		f = c.serveRequests()
	}
	c.end(f)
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

// releaseRequest releases the memory of the current request, before the connection waits
// for the next one.
func (c *Conn) releaseRequest() {
	c.in.release()
	c.decoder.reset()
	c.produce.reset()
	c.request, c.batches = Request{}, emptyBatches(c.batches)
}

// freeBuffers releases the memory that is kept for the next request.
func (c *Conn) freeBuffers() {
	c.in.freeBuffer()
	c.in.out.freeBuffers()
	c.freeSpare()
	c.batches, c.decoder, c.produce = nil, &decoder{lookup: c.decoder.lookup}, produceResponse{}
}
