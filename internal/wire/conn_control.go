package wire

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has what handlers may ask of a connection, and do to it.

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

// Await is like Wait, but waits until done ends, also if the connection ends before. It calls closed if the client closes the
// connection meanwhile. Afterwards an expensive request has its slot again.
func (c *Conn) Await(done context.Context, closed func()) {
	c.Flush()
	if c.conn != nil && done.Err() == nil {
		c.in.readUntil(done, time.Time{})
	}
	if !c.ClosedDuringWait().IsZero() {
		closed()
	}
	<-done.Done()
	c.memory.clearStall()
	c.acquireSlot(c.request.Body)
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
