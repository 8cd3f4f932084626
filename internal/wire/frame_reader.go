package wire

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	lengthBytes = 4  // the length before each frame
	minFrame    = 10 // API key, version, correlation id, and length of the client id

	readAhead      = 64 << 10 // size of the read buffer
	readAheadLarge = 4 << 10  // bytes read ahead after a large frame: the next one is probably large too, and buffering it would cost a copy
	largeFrame     = 16 << 10 // frames of this size, or the rest of one, are read past the read buffer

	firstRead            = 64 << 10 // first allocation for a frame; larger ones are counted
	maxKeptFrame         = 1 << 20  // largest frame buffer that is kept for the next request
	minDetachedSize      = 64 << 10 // smallest batch whose frame buffer can be detached
	detachedWasteDivisor = 16       // a frame buffer is detached only if it exceeds the batch by at most 1/16
)

// A frameReader reads the requests of one connection, one frame after the other.
type frameReader struct {
	server *Server
	conn   net.Conn
	raw    syscall.RawConn // of conn; nil if it has none
	call   socketCall
	out    *responseWriter // flushed before a read that may block, because the client may wait for its responses
	user   *memoryUser

	br         *bufio.Reader
	readLimit  int // most bytes that br reads at a time
	deadline   deadline
	frameStart time.Time // when an incomplete frame began to arrive; else zero

	rawToken     bool   // the next frame is a token of the client, see Conn.tokenRequest
	onlySmall    bool   // also a Produce has at most MaxSmallFrame, because the client has not authenticated
	frameBuffer         // for the current request
	unfinished   int    // size of a frame that was read only in part, see firstPart; else 0
	detachedSize int    // size of the last frame whose buffer was detached
	beforeRead   func() // see Conn.BeforeRead; may be nil

	// See read_ahead.go.
	received         int64                     // bytes read from conn
	queue            queue                     // follows the bytes in br
	marks            []mark                    // when the bytes arrived that were received while a request waited
	backlog          bool                      // more bytes were waiting than the queue holds
	arrived          time.Time                 // see Request.Arrived
	estimated        bool                      // see Request.Estimated
	closedDuringWait atomic.Pointer[time.Time] // see Conn.ClosedDuringWait
	waiting          context.Context           // of Conn.Wait, while it reads ahead
}

// A frameBuffer has the memory for one request.
type frameBuffer struct {
	frame         []byte      // the request; nil if the buffer was detached
	frameMemory   reservation // for frame
	requestMemory reservation // for the decoded request and its response
}

func newFrameBuffer(s *Server, u *memoryUser) frameBuffer {
	return frameBuffer{frameMemory: reservation{budget: s.requests, user: u}, requestMemory: reservation{budget: s.requests, user: u}}
}

// rawConn returns the socket of a TCP connection, nil for others.
func rawConn(conn net.Conn) syscall.RawConn {
	if tcp, ok := conn.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// readBuffers has the read buffers of connections that have ended. In a small test, they are most of the memory that a broker allocates.
var readBuffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, readAhead) }}

// releaseReadBuffer ends the use of the reader.
func (r *frameReader) releaseReadBuffer() {
	r.br.Reset(nil)
	readBuffers.Put(r.br)
	r.br = nil
}

func (r *frameReader) init(s *Server, conn net.Conn, out *responseWriter, u *memoryUser) {
	r.server, r.conn, r.out, r.user = s, conn, out, u
	r.raw = rawConn(conn)
	r.br, r.readLimit = readBuffers.Get().(*bufio.Reader), readAhead
	r.br.Reset(bufferSource{r})
	r.deadline.set = r.setDeadline
	r.frameBuffer = newFrameBuffer(s, u)
	r.queue.memory = reservation{budget: s.queues, user: u}
}

// awaitByte waits for the first byte of the next frame until a deadline, zero for none.
func (r *frameReader) awaitByte(deadline time.Time) error {
	start := time.Now()
	r.deadline.until(deadline)
	_, err := r.br.Peek(1)
	if r.backlog && time.Since(start) > time.Millisecond {
		r.backlog = false // the read blocked, so everything that arrived earlier has been read
	}
	return err
}

// readFrame reads the next frame, without its length. The frame is valid until the next
// call.
func (r *frameReader) readFrame() ([]byte, *failure) {
	if !r.hasWholeFrame() {
		r.frameStart = time.Now()
		r.extendDeadline(0)
	}
	size, f := r.readSize()
	if f != nil {
		return nil, f
	}
	frame, err := r.readBody(r.frame[:0], size)
	r.frame = frame
	r.user.clearStall()
	if err != nil {
		r.unfinished = size
	}
	switch {
	case errors.Is(err, errRequestMemory):
		return nil, &failure{ReasonRequestMemory, err}
	case err != nil:
		return nil, r.failure(len(frame)+lengthBytes, err)
	}
	return frame, nil
}

// hasWholeFrame reports whether the whole next frame is in the read buffer.
func (r *frameReader) hasWholeFrame() bool {
	n := r.br.Buffered()
	if n < lengthBytes {
		return false
	}
	size, _ := r.br.Peek(lengthBytes)
	return uint64(binary.BigEndian.Uint32(size)) <= uint64(n-lengthBytes)
}

// readSize reads the length of the next frame and checks it against the limit of the API.
func (r *frameReader) readSize() (int, *failure) {
	head, err := r.br.Peek(lengthBytes)
	if err != nil {
		return 0, r.failure(len(head), err)
	}
	size := int32(binary.BigEndian.Uint32(head))
	switch {
	case r.rawToken && size >= 0 && size <= MaxSmallFrame:
		r.br.Discard(lengthBytes) // they have been peeked
		return int(size), nil
	case size < minFrame:
		return 0, closeWith(ReasonFrameTooSmall, "invalid frame size %d: a request header alone has %d bytes", size, minFrame)
	case head[0] == tlsHandshake && head[1] == tlsMajorVersion:
		return 0, closeWith(ReasonUnexpectedTLS, "its first bytes are a TLS handshake")
	case size > MaxFrame:
		return 0, closeWith(ReasonFrameTooLarge, "invalid frame size %d: at most %d bytes are allowed", size, MaxFrame)
	case int(size) > r.server.Limits.MaxRequest:
		return 0, closeWith(ReasonFrameTooLarge, "invalid frame size %d: socket.request.max.bytes is %d", size, r.server.Limits.MaxRequest)
	}
	if head, err = r.br.Peek(lengthBytes + 2); err != nil {
		return 0, r.failure(len(head), err)
	}
	if key := int16(binary.BigEndian.Uint16(head[lengthBytes:])); size > MaxSmallFrame && (key != int16(kmsg.Produce) || r.onlySmall) {
		return 0, closeWith(ReasonFrameTooLarge, "invalid frame size %d: at most %d bytes are allowed for API key %d", size, MaxSmallFrame, key)
	}
	r.arrived, r.estimated = r.arrival(r.received - int64(r.br.Buffered()+len(r.queue.bytes)))
	r.br.Discard(lengthBytes) // they have been peeked
	if r.readLimit = readAhead; size >= largeFrame {
		r.readLimit = readAheadLarge
	}
	return int(size), nil
}

// readBody reads a frame of size bytes into buf. It doubles buf only when that is full,
// because a client may announce a large frame and never send it. If the last frame buffer
// was detached, the first allocation is as large as that frame, because the client probably
// goes on to send large ones.
func (r *frameReader) readBody(buf []byte, size int) ([]byte, error) {
	for len(buf) < size {
		if len(buf) == cap(buf) {
			grown, ok := r.grow(buf, min(size, max(2*cap(buf), firstRead, min(2*r.detachedSize, maxKeptFrame))))
			if !ok {
				return buf, errRequestMemory
			}
			buf = grown
		}
		r.extendDeadline(min(size, cap(buf)))
		n, err := r.readFull(buf[len(buf):min(size, cap(buf))])
		buf = buf[:len(buf)+n]
		if err != nil {
			return buf, err
		}
	}
	return buf, nil
}

var errRequestMemory = errors.New("the memory for large requests is exhausted")

// grow copies buf to a larger buffer. Both are counted while both exist.
func (r *frameReader) grow(buf []byte, capacity int) ([]byte, bool) {
	counted := int64(0)
	if capacity > firstRead {
		counted = int64(capacity)
		r.flushIfShort()
		if !r.frameMemory.growTo(r.frameMemory.bytes + counted) {
			return nil, false
		}
		r.user.stall()
	}
	grown := make([]byte, len(buf), capacity)
	if r.detachedSize > 0 { // the log keeps the buffers of this client, so each is new memory
		prefault(grown)
	}
	copy(grown, buf)
	r.frameMemory.shrinkTo(counted)
	return grown, true
}

// flushIfShort flushes the responses if a reservation for a request may have to wait.
func (r *frameReader) flushIfShort() {
	if r.server.requests.isShort() {
		r.out.flushBeforeWait()
	}
}

// reserveRequest reserves the memory for decoding and handling a request.
func (r *frameReader) reserveRequest(cost int64) bool {
	r.flushIfShort()
	return r.requestMemory.growTo(r.requestMemory.bytes + cost)
}

// readFull fills p. It reads large parts past the read buffer to save a copy.
func (r *frameReader) readFull(p []byte) (int, error) {
	n := min(r.br.Buffered(), len(p))
	if len(p)-n < largeFrame {
		return io.ReadFull(r.br, p)
	}
	io.ReadFull(r.br, p[:n]) // these bytes are buffered
	m, err := io.ReadFull(connSource{r}, p[n:])
	return n + m, err
}

// detachFrame gives up the frame buffer, so that the caller can keep a batch of n bytes without a copy. It returns
// false if the buffer is much larger than the batch.
func (r *frameReader) detachFrame(n int) bool {
	if len(r.frame) < n || cap(r.frame)-n > n/detachedWasteDivisor {
		return false
	}
	r.detachedSize, r.frame = len(r.frame), nil
	r.frameMemory.shrinkTo(0)
	return true
}

// release returns the memory of the current request. A small frame buffer is kept for the
// next one.
func (b *frameBuffer) release() {
	b.requestMemory.shrinkTo(0)
	if cap(b.frame) > maxKeptFrame || b.frameMemory.bytes > 0 && b.frameMemory.budget.isShort() {
		b.freeBuffer()
	}
}

func (b *frameBuffer) freeBuffer() {
	b.frame = nil
	b.frameMemory.shrinkTo(0)
}

// failure returns why a frame could not be read to its end. n bytes of it were received.
func (r *frameReader) failure(n int, err error) *failure {
	switch {
	case r.user.ctx.Err() != nil:
		return errShutdown
	case errors.Is(err, os.ErrDeadlineExceeded) && r.frameStart.IsZero():
		return closeWith(ReasonIdle, "the client sent nothing for %v", r.server.Limits.IdleTimeout)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return closeWith(ReasonSlowRequest, "only %d bytes of a request arrived in %v", n, time.Since(r.frameStart).Round(time.Second))
	case n == 0 && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || IsErrno(err, syscall.ECONNRESET)):
		return &failure{ReasonClientClosed, err}
	}
	return &failure{ReasonReadFailed, fmt.Errorf("after %d bytes of a request: %w", n, err)}
}

// setDeadline sets the read deadline of the connection. Once the broker is going down, every deadline is now.
func (r *frameReader) setDeadline(deadline time.Time) {
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	if r.user.ctx.Err() != nil {
		deadline = time.Now()
	}
	r.conn.SetReadDeadline(deadline) // a broken connection fails at the next read
}

// extendDeadline gives the current frame the time in which n bytes have to arrive.
func (r *frameReader) extendDeadline(n int) {
	if !r.frameStart.IsZero() {
		r.deadline.until(r.frameStart.Add(ReadTimeout + time.Duration(n)*time.Second/MinReadRate))
	}
}

// A connSource reads past the read buffer: from the queue, and then from the connection.
type connSource struct{ r *frameReader }

func (s connSource) Read(p []byte) (int, error) {
	if n := s.r.queue.read(p); n > 0 {
		return n, nil
	}
	return s.r.receive(p)
}

// receive reads from the connection. It repeats a read that ended at an earlier deadline than the current
// one, see deadline.
func (r *frameReader) receive(p []byte) (int, error) {
	for {
		if r.beforeRead != nil {
			r.beforeRead()
		}
		n, err := r.readConn(p)
		r.received += int64(n)
		if n > 0 || err == nil || r.out.err != nil || r.user.ctx.Err() != nil || r.waitEnded() || !r.deadline.extendAfter(err) {
			return n, err
		}
	}
}

// A bufferSource fills the read buffer, with at most readLimit bytes at a time.
type bufferSource struct{ r *frameReader }

func (s bufferSource) Read(p []byte) (int, error) {
	return connSource(s).Read(p[:min(len(p), s.r.readLimit)])
}
