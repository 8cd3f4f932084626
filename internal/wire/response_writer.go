package wire

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	maxWriteBuf     = 64 << 10            // responses of this size are flushed even if more requests follow; larger buffers are counted
	maxKeptWriteBuf = 2 << 20             // largest buffer that is kept for the next responses: enough for a Fetch of 1 MiB, the default of clients
	maxFlushDelay   = time.Millisecond    // longest time that a flush is deferred
	writeChunk      = 1<<20 + maxWriteBuf // bytes written at a time, see WriteTimeout: a Fetch of 1 MiB with its header takes one system call
)

// A responseWriter encodes the responses of one connection and writes several of them at a
// time.
type responseWriter struct {
	conn     net.Conn
	raw      syscall.RawConn // of conn; nil if it has none
	call     socketCall
	user     *memoryUser
	deadline deadline
	memory   reservation // for buf and the zero-copy records

	buf           []byte    // encoded responses that are not written yet, but for the zero-copy records
	deferredSince time.Time // when the flush was first deferred; zero if it was not
	total         int       // bytes of all responses so far
	err           error     // of a flush by flushBeforeWait

	zeroCopy      []zeroCopyRecords // in the order of buf
	zeroCopyBytes int
	attached      map[*byte][][]byte // see Conn.AttachRecords

	chunks    net.Buffers // buf and zeroCopy while they are written; kept to save an allocation
	unwritten net.Buffers // the rest of the current chunk
}

func (w *responseWriter) init(s *Server, conn net.Conn, u *memoryUser) {
	w.conn, w.raw, w.user = conn, rawConn(conn), u
	w.memory = reservation{budget: s.responses, user: u}
	_, w.deadline.exact = conn.(*tls.Conn)
	w.deadline.set = func(t time.Time) {
		conn.SetWriteDeadline(t) // a broken connection fails at the next write
	}
}

// append encodes a response and adds it to those that are not written yet.
func (w *responseWriter) append(correlation int32, resp kmsg.Response) *failure {
	records := w.takeAttached(resp)
	if !w.reserve(resp, records) {
		return errResponseMemory
	}
	start := len(w.buf)
	buf := append(w.buf, 0, 0, 0, 0) // the length, which is known below
	buf = kbin.AppendInt32(buf, correlation)
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
		buf = append(buf, 0) // no tagged fields
	}
	body := len(buf)
	buf = resp.AppendTo(buf)
	size := len(buf) - start + w.insertRecords(records, buf, body, resp.GetVersion())
	binary.BigEndian.PutUint32(buf[start:], uint32(size-lengthBytes))
	w.total += size
	w.buf = buf // not earlier, because AppendTo may panic
	if !w.reserveBuffer(cap(buf) + w.zeroCopyBytes) {
		return errResponseMemory
	}
	return nil
}

// appendToken adds a token with its length to the responses that are not written yet.
func (w *responseWriter) appendToken(token []byte) *failure {
	w.buf = append(binary.BigEndian.AppendUint32(w.buf, uint32(len(token))), token...)
	w.total += lengthBytes + len(token)
	if !w.reserveBuffer(cap(w.buf)) {
		return errResponseMemory
	}
	return nil
}

var errResponseMemory = closeWith(ReasonResponseMemory, "the responses that clients have not read take more than %d bytes", MaxResponseMemory)

// reserve reserves memory for a Fetch response before the records are copied into it. The
// records of other partitions are counted as well, because the log may keep them for this
// client alone. Other responses are small, and counted when they are encoded.
func (w *responseWriter) reserve(resp kmsg.Response, records []zeroCopyRecords) bool {
	fetch, ok := resp.(*kmsg.FetchResponse)
	if !ok {
		return true
	}
	need, zeroCopy := len(w.buf)+maxFetchSize(fetch), w.zeroCopyBytes
	for _, r := range records {
		zeroCopy += r.size
	}
	if !w.reserveBuffer(max(need, cap(w.buf)) + zeroCopy) {
		return false
	}
	if need > maxWriteBuf && need > cap(w.buf) {
		w.buf = append(make([]byte, 0, need), w.buf...)
	}
	return true
}

// maxFetchSize returns the most bytes that a Fetch response takes in the buffer.
func maxFetchSize(resp *kmsg.FetchResponse) int {
	const perPartition = 100 // without records and aborted transactions
	n := maxWriteBuf
	for i := range resp.Topics {
		t := &resp.Topics[i]
		n += len(t.Topic) + len(t.Partitions)*perPartition
		for j := range t.Partitions {
			n += len(t.Partitions[j].RecordBatches)
		}
	}
	return n
}

// reserveBuffer reserves memory for a buffer of this capacity. It drops all responses that
// are not written yet if there is none.
func (w *responseWriter) reserveBuffer(capacity int) bool {
	if w.memory.growTo(countedBuffer(capacity)) {
		return true
	}
	w.buf, w.zeroCopy, w.zeroCopyBytes = nil, nil, 0
	return false
}

// countedBuffer returns how much of a buffer counts: small ones are free.
func countedBuffer(capacity int) int64 {
	if capacity > maxWriteBuf {
		return int64(capacity)
	}
	return 0
}

// pending returns the number of bytes that are not written yet.
func (w *responseWriter) pending() int { return len(w.buf) + w.zeroCopyBytes }

// mayDefer reports whether to delay the flush because another request has already arrived. One
// write for several responses is less work.
func (w *responseWriter) mayDefer() bool {
	if w.pending() >= maxWriteBuf {
		return false
	}
	now := time.Now()
	if w.deferredSince.IsZero() {
		w.deferredSince = now
	}
	return now.Sub(w.deferredSince) < maxFlushDelay
}

// flushBeforeWait flushes before the connection waits for something. It stores the error in
// err. It does not reset the stall timer, because the client still holds its memory.
func (w *responseWriter) flushBeforeWait() {
	if w.pending() == 0 {
		return
	}
	stalledSince := w.user.stalledSince.Load()
	if err := w.flush(); err != nil {
		w.err = err
	}
	if stalledSince != 0 && w.user.closedFor.Load() == 0 {
		w.user.stalledSince.Store(stalledSince)
	}
}

// flush writes all pending responses.
func (w *responseWriter) flush() error {
	if w.pending() == 0 {
		return nil
	}
	err := w.writeAll(w.buffers())
	w.user.clearStall()
	clear(w.zeroCopy)
	clear(w.chunks)
	w.unwritten = nil
	w.zeroCopy, w.zeroCopyBytes, w.deferredSince = w.zeroCopy[:0], 0, time.Time{}
	if cap(w.zeroCopy) > maxKeptZeroCopy {
		w.zeroCopy, w.chunks = nil, nil
	}
	if w.buf = w.buf[:0]; cap(w.buf) > maxKeptWriteBuf || w.memory.bytes > 0 && w.memory.budget.isShort() {
		w.buf = nil
	}
	w.memory.shrinkTo(countedBuffer(cap(w.buf)))
	return err
}

// writeAll writes everything, one chunk after the other. The client has WriteTimeout to read
// each chunk.
func (w *responseWriter) writeAll(all net.Buffers) error {
	for len(all) > 0 {
		if w.memory.bytes > 0 {
			w.user.stall() // if memory runs out, the budget may close this connection
		}
		w.deadline.until(time.Now().Add(WriteTimeout))
		w.unwritten, all = splitBuffers(all, writeChunk)
		for len(w.unwritten) > 0 {
			if err := w.write(); err != nil && !w.deadline.extendAfter(err) {
				return err
			}
		}
	}
	return nil
}

// write writes unwritten and removes from it what was written.
func (w *responseWriter) write() error {
	if len(w.unwritten) > 1 {
		_, err := w.unwritten.WriteTo(w.conn)
		return err
	}
	n, err := w.writeConn(w.unwritten[0])
	if w.unwritten[0] = w.unwritten[0][n:]; len(w.unwritten[0]) == 0 {
		w.unwritten = nil
	}
	return err
}

// splitBuffers splits off the first n bytes. It changes all.
func splitBuffers(all net.Buffers, n int) (first, rest net.Buffers) {
	for i, b := range all {
		if len(b) > n {
			first = append(all[:i:i], b[:n])
			all[i] = b[n:]
			return first, all[i:]
		}
		n -= len(b)
	}
	return all, nil
}

// freeBuffers releases all memory.
func (w *responseWriter) freeBuffers() {
	w.buf, w.zeroCopy, w.chunks, w.zeroCopyBytes = nil, nil, nil, 0
	w.memory.shrinkTo(0)
}

// writeFailure returns why a response could not be written.
func writeFailure(err error) *failure {
	switch {
	case IsErrno(err, syscall.EPIPE), IsErrno(err, syscall.ECONNRESET):
		return &failure{ReasonClientClosed, err}
	case errors.Is(err, os.ErrDeadlineExceeded):
		return closeWith(ReasonSlowReader, "the client read none of %d bytes in %v", writeChunk, WriteTimeout)
	}
	return &failure{ReasonWriteFailed, err}
}
