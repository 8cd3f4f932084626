package wire

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// recordDropped shows the journal a request that no broker handles: it came after a fault rule
// began to drop the connection's requests, or (Unread) it had arrived when the connection was
// closed. Only Produce requests matter: no other request changes what the verdict expects.
func (c *Conn) recordDropped(frame []byte, mode Mode) {
	h, body, f := c.decoder.decode(frame, c.in.reserveRequest)
	produce, ok := body.(*kmsg.ProduceRequest)
	if f != nil || !ok {
		return
	}
	FillTopicNames(produce, c.server.topicName)
	defer c.recoverPanic(h, &f)
	c.server.handler.Handle(c.ctx, &Request{
		Conn: c, Client: h.client, Body: produce, Batches: c.batchesOf(produce), Mode: mode, Arrived: c.in.arrived, Estimated: c.in.estimated,
	})
}

// firstPart returns the length and the first bytes of a request that was cut off, or nil.
func (r *frameReader) firstPart() []byte {
	if r.unfinished == 0 {
		return nil
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(r.unfinished)), r.frame...)
}

// maxUnread is the number of unhandled bytes at which a queue stops growing, and recordUnread stops reading the socket. Stock
// clients have five requests of 1 MiB in flight.
const maxUnread = 8 << 20

// recordUnread shows the journal the requests that had arrived when the connection was closed. No
// broker has read them, but the client has sent them.
func (c *Conn) recordUnread() {
	c.conn.SetReadDeadline(time.Time{}) // the deadline of a delay has expired
	buffered, _ := c.in.br.Peek(c.in.br.Buffered())
	data := slices.Concat(c.in.firstPart(), buffered, c.in.queue.bytes)
	offset := c.in.received - int64(len(data))
	data = c.in.appendAvailable(data, maxUnread)
	for len(data) >= lengthBytes {
		size := int(binary.BigEndian.Uint32(data))
		if data = data[lengthBytes:]; size < minFrame || size > len(data) {
			return
		}
		c.in.arrived, c.in.estimated = c.in.arrival(offset)
		c.recordDropped(data[:size], Unread)
		c.releaseRequest()
		data, offset = data[size:], offset+int64(lengthBytes+size)
	}
}
