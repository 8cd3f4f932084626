package wire

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// In front of a real cluster, a connection may have several requests in flight. Two goroutines share the work, as
// in a plain relay: one reads the requests, and lets the handlers send them to the cluster. The other one reads the
// responses of the cluster, and calls FinishNext for each. Until the last one is finished, only this goroutine uses
// Conn.out.

const (
	maxInFlight   = 100     // most requests of a connection in flight
	smallInFlight = 4 << 10 // smaller requests in flight do not count as request memory, because all of them take 400 KiB
)

// inFlight has the requests of a connection whose replies come later.
type inFlight struct {
	calls   chan *call // the oldest first; nil if all requests are handled one at a time
	spare   chan *call // for later requests
	count   atomic.Int32
	none    chan struct{}  // receives a value when count becomes 0
	closed  chan struct{}  // closed when the connection has ended
	failure *failure       // that a response caused, and that ends the connection
	noOut   responseWriter // without responses; takes the place of Conn.out for the goroutine that reads requests
}

// A call is a request in flight, with the memory for it.
type call struct {
	header  header
	started time.Time
	decoder *decoder
	request Request
	frameBuffer
	later func() Reply // see Reply.Later
}

func (f *inFlight) init() {
	f.calls, f.spare = make(chan *call, maxInFlight), make(chan *call, maxInFlight+2) // another one is read, and one finished
	f.none, f.closed = make(chan struct{}, 1), make(chan struct{})
}

// BeforeRead sets a function that is called before the connection waits for its client or for the requests in flight.
// In it, a handler writes the requests that it has collected for the cluster.
func (c *Conn) BeforeRead(f func()) { c.in.beforeRead = f }

// mayPipeline reports whether a request need not wait for the requests in flight. Otherwise it waits for them, and
// returns a failure if one of their responses ends the connection.
func (c *Conn) mayPipeline(h header, body kmsg.Request) (bool, *failure) {
	if c.inFlight.calls == nil {
		return false, nil
	}
	if body != nil && !c.server.requests.isShort() && c.server.MayPipeline(h.key, c.Node, h.client) {
		return true, nil
	}
	c.awaitInFlight()
	return false, c.inFlight.failure
}

// awaitInFlight waits until no request is in flight.
func (c *Conn) awaitInFlight() {
	if c.in.out == &c.out {
		return
	}
	c.in.beforeRead()
	for c.inFlight.count.Load() > 0 {
		<-c.inFlight.none
	}
	c.in.out = &c.out
}

// reclaimOut lets the goroutine that reads requests use Conn.out again if no request is in flight.
func (c *Conn) reclaimOut() {
	if c.inFlight.count.Load() == 0 {
		c.in.out = &c.out
	}
}

// pipeline lets the handler process a request whose reply may come later.
func (c *Conn) pipeline(h header, body kmsg.Request, frame []byte) (f *failure) {
	p := c.newCall()
	p.header, p.started = h, time.Now()
	p.decoder, c.decoder = c.decoder, p.decoder
	p.frameBuffer, c.in.frameBuffer = c.in.frameBuffer, p.frameBuffer
	later := false
	defer func() {
		if !later {
			c.release(p)
		}
	}()
	defer c.recoverPanic(h, &f)
	cost := int64(len(frame))
	if h.key != int16(kmsg.Produce) && p.requestMemory.bytes == 0 {
		cost *= decodedCost
	}
	if cost > smallInFlight && !p.requestMemory.growTo(p.requestMemory.bytes+cost) {
		return &failure{ReasonRequestMemory, errRequestMemory}
	}
	p.request = Request{
		Conn: c, Client: h.client, Software: c.software, Body: body, Batches: p.request.Batches, Arrived: c.arrived(p.started), Estimated: c.in.estimated, Mode: Pipelined,
		Frame: frame,
	}
	if produce, ok := body.(*kmsg.ProduceRequest); ok {
		p.request.Batches = AppendBatches(p.request.Batches, produce)
	}
	reply := c.server.handler.Handle(c.ctx, &p.request)
	if reply.Later == nil {
		c.awaitInFlight()
		return c.finish(h, p.started, len(frame), reply)
	}
	if c.in.out == &c.out {
		c.out.flushBeforeWait()
		c.in.out = &c.inFlight.noOut
	}
	later, p.later = true, reply.Later
	c.inFlight.count.Add(1)
	if len(c.inFlight.calls) == maxInFlight {
		c.in.beforeRead()
	}
	c.inFlight.calls <- p
	if c.in.br.Buffered() == 0 { // no other request to write with this one
		c.in.beforeRead()
	}
	return nil
}

func (c *Conn) newCall() *call {
	select {
	case p := <-c.inFlight.spare:
		return p
	default:
		return &call{decoder: &decoder{lookup: c.decoder.lookup}, frameBuffer: newFrameBuffer(c.server, &c.memory)}
	}
}

// release keeps the memory of a request for a later one.
func (c *Conn) release(p *call) {
	p.overwrite()
	p.frameBuffer.release()
	p.decoder.reset()
	p.request, p.later = Request{Batches: emptyBatches(p.request.Batches)}, nil
	c.inFlight.spare <- p
}

// freeSpare releases the memory that is kept for later requests.
func (c *Conn) freeSpare() {
	for len(c.inFlight.spare) > 0 {
		(<-c.inFlight.spare).freeBuffer()
	}
}

// FinishNext calls Reply.Later of the oldest request in flight, and responds to the client. more means that FinishNext
// will be called again at once, so that one write is enough for both responses.
func (c *Conn) FinishNext(more bool) {
	var p *call
	select {
	case p = <-c.inFlight.calls:
	case <-c.inFlight.closed: // a handler has panicked
		return
	}
	if f := c.finishCall(p, more); f != nil && c.inFlight.failure == nil {
		c.inFlight.failure = f
		c.server.mu.Lock()
		c.interruptLocked()
		c.server.mu.Unlock()
	}
	c.release(p)
	if c.inFlight.count.Add(-1) == 0 {
		select {
		case c.inFlight.none <- struct{}{}:
		default:
		}
	}
}

func (c *Conn) finishCall(p *call, more bool) (f *failure) {
	defer c.recoverPanic(p.header, &f)
	reply := p.later()
	if c.inFlight.failure != nil {
		return nil // the client gets no more responses
	}
	if f := c.finish(p.header, p.started, len(p.frame), reply); f != nil || more && len(c.out.zeroCopy) == 0 && c.out.mayDefer() {
		return f // the memory of zero-copy records is reused after this call
	}
	if c.out.flushBeforeWait(); c.out.err != nil {
		return writeFailure(c.out.err)
	}
	return nil
}

// interruptLocked ends the connection after its current request.
func (c *Conn) interruptLocked() {
	c.cancel()
	c.conn.SetReadDeadline(time.Now()) // ends a blocked read
}

// endInFlight waits for the requests in flight when no further ones are read because of f. It returns why the
// connection ends.
func (c *Conn) endInFlight(f *failure) *failure {
	if c.inFlight.calls == nil {
		return f
	}
	if c.inFlight.count.Load() > 0 && (f.reason == ReasonClientClosed || f.reason == ReasonReadFailed) {
		now := time.Now()
		c.in.closedDuringWait.CompareAndSwap(nil, &now)
		c.cancel() // nobody waits for a broker that hangs
	}
	c.awaitInFlight()
	close(c.inFlight.closed)
	if c.inFlight.failure != nil && f.reason != ReasonClientClosed {
		return c.inFlight.failure
	}
	return f
}
