package simulation

import (
	"bufio"
	"encoding/binary"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// dialPipe returns both ends of a connection on which everything takes as long as the
// latency, also the news that the other end was closed. Responses take longer by a delay.
func dialPipe(latency, delay time.Duration) (client, server net.Conn) {
	client, near := net.Pipe()
	far, server := net.Pipe()
	go carry(near, far, latency)
	go carry(far, near, latency+delay)
	return client, server
}

// carry writes what it reads from one connection to another, later. It reads on after the
// other end was closed, because the sender does not know yet.
func carry(from, to net.Conn, latency time.Duration) {
	type chunk struct {
		bytes   []byte
		arrives time.Time
	}
	sent := make(chan chunk, 32)
	go func() {
		for c := range sent {
			<-time.After(time.Until(c.arrives))
			to.Write(c.bytes) //nolint:errcheck // nobody reads it any more
		}
		to.Close()
	}()
	for b := make([]byte, 4096); ; {
		n, err := from.Read(b)
		sent <- chunk{slices.Clone(b[:n]), time.Now().Add(latency)}
		if n == len(b) {
			b = make([]byte, 16*n) // a large request needs only a few chunks
		}
		if err != nil {
			close(sent)
			return
		}
	}
}

// A link is a client's connection.
type link struct {
	net.Conn
	node        int32 // the broker
	crashed     bool  // the broker, since the client connected
	client      string
	number      int32
	throttled   time.Time   // the broker does not read before
	ends        []*delivery // the last EndTxn request
	correlation int32
	responses   *bufio.Reader
}

// send writes a request and returns its correlation id.
func (l *link) send(req kmsg.Request) int32 {
	l.correlation++
	f := kmsg.NewRequestFormatter(kmsg.FormatterClientID(l.client))
	l.Write(f.AppendRequest(nil, req, l.correlation)) //nolint:errcheck // the next read fails
	return l.correlation
}

// receive reads a response, without its length. It gives up at the deadline.
func (l *link) receive(deadline time.Time) ([]byte, error) {
	l.SetReadDeadline(deadline) //nolint:errcheck // never fails
	size, err := l.responses.Peek(4)
	if err != nil {
		return nil, err
	}
	frame, err := l.responses.Peek(4 + int(binary.BigEndian.Uint32(size)))
	if err != nil {
		return nil, err // the next call reads on
	}
	frame = slices.Clone(frame[4:])
	l.responses.Discard(4 + len(frame)) //nolint:errcheck // it is in the buffer
	return frame, nil
}

// ask sends a request and returns its response, nil if none comes in time.
func (l *link) ask(req kmsg.Request, patience time.Duration) kmsg.Response {
	want, deadline := l.send(req), time.Now().Add(patience)
	for {
		frame, err := l.receive(deadline)
		if err != nil {
			return nil
		}
		if correlationOf(frame) == want {
			return decode(req, frame)
		}
	}
}

func correlationOf(frame []byte) int32 { return int32(binary.BigEndian.Uint32(frame)) }

// decode reads the response to a request, nil if it cannot be read.
func decode(req kmsg.Request, frame []byte) kmsg.Response {
	resp, body := req.ResponseKind(), frame[4:]
	if resp.IsFlexible() {
		body = body[1:]
	}
	if resp.ReadFrom(body) != nil {
		return nil
	}
	return resp
}
