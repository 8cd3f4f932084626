package wire

import (
	"cmp"
	"runtime/debug"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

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
	c.learnSoftware(h.client, body)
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
			c.respond(h, reply.Response) // the connection ends in any case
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
