package simtest

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Network says how one connection behaves. The zero value is a perfect one.
type Network struct {
	Latency    time.Duration // of everything, also of the news that the other end was closed
	Delay      time.Duration // that responses take longer
	CutSent    int           // it breaks after so many bytes of requests, 0 for never
	CutRead    int           // or of responses
	Split      int           // each write pauses after so many bytes, 0 for never
	Resets     bool          // Close discards the requests that the broker has not read
	NeverReads bool          // the client does not read, so the broker cannot write
}

const (
	// splitDelay is the time between the two parts of a write.
	splitDelay = time.Millisecond
	// queueSize is more than the requests and responses that are ever on their way.
	queueSize = 160
)

// A chunk is on its way. One without bytes is the end of the connection.
type chunk struct {
	bytes   []byte
	arrives time.Time
}

// A Conn is the client's side of a connection. Goroutines write and read for it, so that neither side waits for the other.
type Conn struct {
	Node   int32  // the broker
	Number int32  // also the advertised port, by which handlers know the connection
	Client string // the client id

	network     Network
	pipe        net.Conn
	requests    chan *chunk
	responses   chan *chunk
	next        *chunk // the response that arrives next
	correlation int32
	running     sync.WaitGroup

	ended       chan struct{}
	endOnce     sync.Once
	received    atomic.Int32
	closedFirst atomic.Bool // the client closed it before the broker did
}

// Dial connects to a broker. It returns nil if that is down.
func (w *World) Dial(client string, node int32, n Network) *Conn {
	near, far := net.Pipe()
	c := &Conn{Node: node, Client: client, network: n, pipe: near, ended: make(chan struct{})}
	w.mu.Lock()
	c.Number, w.conns = int32(len(w.conns)), append(w.conns, c)
	w.mu.Unlock()
	serve := func() error {
		return w.Server.ServeConn(far, wire.AdvertisedAddr{Node: node, Host: "simtest", Port: c.Number})
	}
	accept := w.accept
	if accept == nil {
		accept = func(*Conn, func() error) error { return serve() }
	}
	if accept(c, serve) != nil {
		c.end()
		return nil
	}
	c.requests, c.responses = make(chan *chunk, queueSize), make(chan *chunk, queueSize)
	c.running.Go(c.write)
	if !n.NeverReads {
		c.running.Go(c.read)
	}
	return c
}

// Received returns the number of whole responses that reached the client. If all is false, the client or the network has
// kept some from it.
func (c *Conn) Received() (n int, all bool) {
	return int(c.received.Load()), !c.closedFirst.Load() && !c.network.NeverReads && !c.WasCut()
}

// WasCut reports whether the connection was planned to break.
func (c *Conn) WasCut() bool { return c.network.CutSent > 0 || c.network.CutRead > 0 }

// Close closes the connection.
func (c *Conn) Close() {
	select {
	case <-c.ended:
		return
	default:
	}
	if c.closedFirst.Store(true); c.network.Resets {
		c.end()
	} else {
		c.enqueue(nil)
	}
}

func (c *Conn) end() {
	c.endOnce.Do(func() {
		close(c.ended)
		c.pipe.Close()
	})
}

func (c *Conn) enqueue(b []byte) {
	select {
	case c.requests <- &chunk{b, time.Now().Add(c.network.Latency)}:
	case <-c.ended:
	}
}

// write writes the requests when they arrive. Those that are due are written at once.
func (c *Conn) write() {
	defer c.end()
	var next *chunk
	for written := 0; ; {
		if next == nil {
			select {
			case next = <-c.requests:
			case <-c.ended:
				return
			}
		}
		Pause(time.Until(next.arrives))
		var b []byte
		for next != nil && next.bytes != nil && !next.arrives.After(time.Now()) {
			if b, next = append(b, next.bytes...), nil; len(c.requests) > 0 {
				next = <-c.requests
			}
		}
		if b == nil || !c.writeUntilCut(b, written) {
			return
		}
		written += len(b)
	}
}

// writeUntilCut reports whether everything was written.
func (c *Conn) writeUntilCut(b []byte, before int) bool {
	whole := c.network.CutSent == 0 || before+len(b) <= c.network.CutSent
	if !whole {
		b = b[:c.network.CutSent-before]
	}
	if at := c.network.Split; 0 < at && at < len(b) {
		if _, err := c.pipe.Write(b[:at]); err != nil {
			return false
		}
		Pause(splitDelay)
		b = b[at:]
	}
	_, err := c.pipe.Write(b)
	return err == nil && whole
}

// read reads responses until the connection ends.
func (c *Conn) read() {
	defer c.end()
	from := io.Reader(c.pipe)
	if c.network.CutRead > 0 {
		from = io.LimitReader(from, int64(c.network.CutRead))
	}
	for buffered := bufio.NewReaderSize(from, 1024); ; c.received.Add(1) {
		frame := readFrame(buffered)
		c.responses <- &chunk{frame, time.Now().Add(c.network.Latency + c.network.Delay)}
		if frame == nil {
			return
		}
	}
}

// readFrame returns a response without its length, nil if the connection ends first.
func readFrame(from io.Reader) []byte {
	var size [4]byte
	if _, err := io.ReadFull(from, size[:]); err != nil {
		return nil
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(from, frame); err != nil {
		return nil
	}
	return frame
}

// Send sends a request and returns its correlation id.
func (c *Conn) Send(req kmsg.Request) int32 {
	c.correlation++
	c.enqueue(kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.Client)).AppendRequest(nil, req, c.correlation))
	return c.correlation
}

// receive returns the next response. The error is io.EOF, or os.ErrDeadlineExceeded if the response may still come.
func (c *Conn) receive(deadline time.Time) ([]byte, error) {
	if c.next == nil {
		timer := time.NewTimer(time.Until(deadline))
		defer timer.Stop()
		select {
		case c.next = <-c.responses:
		case <-timer.C:
			return nil, os.ErrDeadlineExceeded
		}
	}
	if c.next.arrives.After(deadline) {
		Pause(time.Until(deadline))
		return nil, os.ErrDeadlineExceeded
	}
	Pause(time.Until(c.next.arrives))
	frame := c.next.bytes
	if frame == nil {
		return nil, io.EOF
	}
	c.next = nil
	return frame, nil
}

// Ask sends a request and returns its response, nil if none comes in time.
func (c *Conn) Ask(req kmsg.Request, timeout time.Duration) kmsg.Response {
	want, deadline := c.Send(req), time.Now().Add(timeout)
	for {
		frame, err := c.receive(deadline)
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

// Pause waits in virtual time.
func Pause(d time.Duration) {
	if d > 0 {
		<-time.After(d)
	}
}
