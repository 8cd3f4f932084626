package wire

import (
	"context"
	"net"
	"os"
	"syscall"
	"time"
)

// ErrBrokerDown is returned by ServeConn for a connection to a broker that is down. It is the error of a TCP port on which nothing
// listens, because clients retry that one.
var ErrBrokerDown error = &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}

// crashTimeout is how long a connection of a crashed broker may take to end by itself: the time to
// write the responses to requests that were handled before.
const crashTimeout = time.Second

// ClosePorts closes the listeners of a broker. Its connections stay open. Further ones are rejected until StartBroker.
func (s *Server) ClosePorts(node int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closePortsLocked(node)
}

func (s *Server) closePortsLocked(node int32) {
	s.down[node] = true
	for l, at := range s.listeners {
		if at.Node == node {
			delete(s.listeners, l)
			l.Close()
		}
	}
}

// StopBroker closes the listeners of a broker and, after their current requests, its connections.
// Further connections are rejected until StartBroker.
func (s *Server) StopBroker(node int32) {
	s.endBroker(node, func(c *Conn) {})
}

// CrashBroker closes the listeners of a broker and resets its connections. Requests that are being
// handled get no response. Further connections are rejected until StartBroker. cause is what the
// journal records as the reason.
func (s *Server) CrashBroker(node int32, cause Firing) {
	s.endBroker(node, func(c *Conn) { c.markCrashedLocked(cause) })
}

// Crash ends one connection as CrashBroker does. The broker and its other connections go on.
func (c *Conn) Crash(cause Firing) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.markCrashedLocked(cause)
	c.stopReading()
}

func (c *Conn) markCrashedLocked(cause Firing) {
	c.crashed.Store(&cause)
	c.server.recordResetLocked(c.ID, []Firing{cause}) // now, because the client may send a batch again before the connection has ended
	time.AfterFunc(crashTimeout, c.reset)
}

func (c *Conn) stopReading() {
	c.cancel()
	c.conn.SetReadDeadline(time.Now()) // ends a blocked read
}

func (s *Server) endBroker(node int32, end func(*Conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closePortsLocked(node)
	for c := range s.conns {
		if c.Node == node {
			end(c)
			c.stopReading()
		}
	}
}

// StartBroker allows connections to a broker again.
func (s *Server) StartBroker(node int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.down, node)
}

// reset closes the connection so that the client sees a reset.
func (c *Conn) reset() {
	if tcp, ok := c.socket.(interface{ SetLinger(int) error }); ok {
		tcp.SetLinger(0) // it is closed already
	}
	c.socket.Close()
}

// DropAfterCrash returns a handler that drops the response to a request if the broker has crashed before it is
// sent. It must be next to the journal, which then records what the client gets.
func DropAfterCrash(next Handler) Handler {
	return HandlerFunc(func(ctx context.Context, req *Request) Reply {
		reply := next.Handle(ctx, req)
		if reply.Later != nil {
			return reply.Then(req.Conn.dropAfterCrash)
		}
		if req.Mode == Pipelined {
			req.Conn.awaitInFlight() // so that the journal gets this reply after the earlier ones
		}
		return req.Conn.dropAfterCrash(reply)
	})
}

// dropAfterCrash removes the response from a reply if the broker has crashed, or if an earlier response has ended the connection.
func (c *Conn) dropAfterCrash(reply Reply) Reply {
	if f := c.inFlight.failure; f != nil {
		reply.Response, reply.Action, reply.Reason = nil, Disconnect, f.reason
	}
	if cause := c.crashed.Load(); cause != nil && reply.Reason != ReasonCrash {
		reply.Response, reply.Action, reply.Reason, reply.Mute = nil, Disconnect, ReasonCrash, nil
		reply.Fired = append(reply.Fired, *cause)
	}
	return reply
}
