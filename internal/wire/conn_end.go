package wire

import (
	"errors"
	"fmt"
	"io"
	"syscall"

	"go.uber.org/zap"
)

// A failure is the reason why a connection ends.
type failure struct {
	reason CloseReason
	err    error
}

func closeWith(reason CloseReason, format string, args ...any) *failure {
	return &failure{reason, fmt.Errorf(format, args...)}
}

var errShutdown = closeWith(ReasonShutdown, "the broker is shutting down")

// end writes the last responses, closes the connection, and logs why. f ended the reading of requests.
func (c *Conn) end(f *failure) {
	c.recordEnd()
	f = c.endInFlight(f)
	if err := c.out.flush(); err != nil && f.reason != ReasonShutdown {
		f = writeFailure(err)
	}
	f = c.cause(f)
	if f.mayLoseResponses() {
		c.server.mu.Lock()
		c.server.recordResetLocked(c.ID, c.droppedBy)
		c.server.mu.Unlock()
	}
	if f.mayLeaveRequests() {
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
	c.in.releaseReadBuffer()
	log := c.server.log.Info
	if f.reason.isRoutine() {
		log = c.server.log.Debug
	}
	log("connection closed", zap.Int64("connection", c.ID), zap.String("client", c.Remote),
		zap.Stringer("reason", f.reason), zap.NamedError("detail", f.err))
}

// cause returns why another goroutine has interrupted the connection, or f if none has.
func (c *Conn) cause(f *failure) *failure {
	if crash := c.crashed.Load(); crash != nil {
		f, c.droppedBy = closeWith(ReasonCrash, "%s", crash.Rule), []Firing{*crash}
	}
	if c.upstreamEnded.Load() {
		f = &failure{ReasonUpstream, f.err}
	}
	if c.clientGone.Load() {
		f = &failure{ReasonClientClosed, syscall.EPIPE}
	}
	return f
}

// mayLoseResponses reports whether the client may not have read responses that were written, see Conn.WasReset.
func (f *failure) mayLoseResponses() bool {
	return f.reason == ReasonFault || f.reason == ReasonUpstream || IsErrno(f.err, syscall.ECONNRESET) || IsErrno(f.err, syscall.EPIPE)
}

// mayLeaveRequests reports whether requests may have arrived that were not read.
func (f *failure) mayLeaveRequests() bool {
	switch f.reason {
	case ReasonFault, ReasonCrash, ReasonUpstream, ReasonAcks0Error, ReasonWriteFailed:
		return true
	}
	return f.reason == ReasonClientClosed && !errors.Is(f.err, io.EOF)
}
