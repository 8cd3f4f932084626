package wire

import (
	"context"
	"errors"
	"os"
	"time"
)

// While a handler delays a request, the frameReader reads ahead and marks when the bytes
// arrive. Request.Arrived of the following requests comes from these marks.

const (
	maxMarks     = 1000
	markInterval = 5 * time.Millisecond
)

// A mark says that all bytes before an offset of the connection had arrived at a time. Bytes
// that arrive within markInterval share one mark, with the time of the last ones. So a request
// never seems to have arrived before the response that the client had waited for.
type mark struct {
	before    int64
	first, at time.Time
	estimated bool // some bytes arrived later, when there were maxMarks
}

// readUntil reads ahead until end unless that is zero, until ctx ends, until the queue is full, or until the client closes the connection.
func (r *frameReader) readUntil(ctx context.Context, end time.Time) {
	r.deadline.want, r.deadline.current = end, end
	r.conn.SetReadDeadline(end) // then Peek fails
	stop := context.AfterFunc(ctx, func() { r.conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	r.waiting = ctx
	defer func() { r.waiting = nil }()
	var err error
	for err == nil {
		r.mark()
		err = r.readMore()
	}
	r.backlog = r.backlog || err == errQueueFull
	if isEnd(err) {
		now := time.Now()
		r.closedDuringWait.CompareAndSwap(nil, &now)
	}
}

var errQueueFull = errors.New("no memory for further requests that wait")

// isEnd reports whether an error of readMore means that the client has closed the connection.
func isEnd(err error) bool { return err != errQueueFull && !errors.Is(err, os.ErrDeadlineExceeded) }

// readMore waits for further bytes. They go to the read buffer, or to the queue if the read buffer is full.
func (r *frameReader) readMore() error {
	if r.br.Buffered() < r.br.Size() {
		r.readLimit = readAhead
		_, err := r.br.Peek(r.br.Buffered() + 1)
		return err
	}
	q := &r.queue
	if len(q.bytes) == cap(q.bytes) && !q.grow() {
		return errQueueFull
	}
	n, err := r.receive(q.bytes[len(q.bytes):cap(q.bytes)])
	q.bytes = q.bytes[:len(q.bytes)+n]
	return err
}

// queueMemory is the number of bytes that the queues of all connections may have together.
const queueMemory = 64 << 20

// A queue has the bytes that were read ahead while the read buffer was full. The server reads them because it sees
// the end of a connection only after all earlier bytes.
type queue struct {
	bytes  []byte
	memory reservation
}

// grow adds capacity, and reports whether it could.
func (q *queue) grow() bool {
	capacity, m := max(2*len(q.bytes), readAhead), &q.memory
	if len(q.bytes) >= maxUnread || !m.budget.tryTake(m.user, int64(capacity)) {
		return false
	}
	m.bytes += int64(capacity)
	q.bytes = append(make([]byte, 0, capacity), q.bytes...)
	m.shrinkTo(int64(capacity))
	return true
}

// read moves the first bytes to p, and returns their number.
func (q *queue) read(p []byte) int {
	n := copy(p, q.bytes)
	if q.bytes = q.bytes[n:]; len(q.bytes) == 0 {
		q.free()
	}
	return n
}

func (q *queue) free() {
	q.bytes = nil
	q.memory.shrinkTo(0)
}

// waitEnded reports whether readUntil has to stop because its context has ended.
func (r *frameReader) waitEnded() bool { return r.waiting != nil && r.waiting.Err() != nil }

// mark records the present time as the arrival of all bytes since the last mark.
func (r *frameReader) mark() {
	now := time.Now()
	n := len(r.marks)
	switch {
	case n > 0 && now.Sub(r.marks[n-1].first) < markInterval:
		r.marks[n-1].before, r.marks[n-1].at = r.received, now
	case n == maxMarks:
		r.marks[n-1].before, r.marks[n-1].estimated = r.received, true
	default:
		r.marks = append(r.marks, mark{r.received, now, now, false})
	}
}

// arrival returns when the frame at an offset of the connection arrived, or zero if no
// other request was waiting then. estimated means that it may have arrived later.
func (r *frameReader) arrival(offset int64) (at time.Time, estimated bool) {
	if len(r.marks) == 0 {
		return time.Time{}, false
	}
	for i, m := range r.marks {
		if offset < m.before {
			r.marks = r.marks[i:]
			return m.at, m.estimated
		}
	}
	last := r.marks[len(r.marks)-1].at
	if r.backlog {
		return last, true // the frame was waiting, but the queue was full
	}
	r.marks = nil
	return time.Time{}, false
}

// closeProbe is how long probeClosed looks for the end of a connection.
const closeProbe = time.Millisecond

// probeClosed reports whether the client has closed the connection. It misses that if the
// client has sent more requests than the queue holds.
func (r *frameReader) probeClosed() bool {
	// The deadline is set directly: after Shutdown setDeadline would set it to now, and
	// the read would return before it sees anything.
	end := time.Now().Add(closeProbe)
	r.deadline.want, r.deadline.current = end, end
	r.conn.SetReadDeadline(end) // then Peek fails
	for {
		if err := r.readMore(); err != nil {
			return isEnd(err)
		}
	}
}
