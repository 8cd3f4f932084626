//go:build unix && !portable

package wire

import (
	"crypto/tls"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxQuick is the most bytes of a system call that the runtime does not know of, see quickRead. It also limits the bytes that such
// calls read without a wait. Then the runtime's monitor has to run, because it polls the other connections.
const maxQuick = 64 << 10

// A socketCall is a read or a write in progress. It is kept, because a closure for each would allocate.
type socketCall struct {
	try func(fd uintptr) (done bool)
	p   []byte
	n   int
	err error

	unwaited int64 // bytes since the socket was last not ready
}

// run calls try until it is done. await is the Read or Write of a syscall.RawConn.
func (c *socketCall) run(await func(func(uintptr) bool) error, name string, p []byte) (int, error) {
	c.p = p
	failed := await(c.try)
	c.p = nil
	switch {
	case failed != nil:
		return 0, failed
	case c.err != nil:
		return 0, os.NewSyscallError(name, c.err)
	}
	return c.n, nil
}

// do makes the system call, and reports whether the socket was ready.
func (c *socketCall) do(call func(int, []byte) (int, error), fd uintptr) bool {
	for c.n, c.err = call(int(fd), c.p); c.err == syscall.EINTR; {
		c.n, c.err = call(int(fd), c.p)
	}
	if c.err == syscall.EAGAIN {
		c.unwaited = 0
		return false
	}
	c.unwaited += int64(max(c.n, 0))
	return true
}

// readConn reads from the connection. If nothing can be read without blocking, it flushes
// the responses first.
func (r *frameReader) readConn(p []byte) (int, error) {
	if r.raw == nil {
		if r.out.flushBeforeWait(); r.out.err != nil {
			return 0, r.out.err
		}
		return r.conn.Read(p)
	}
	if r.call.try == nil {
		r.call.try = r.tryRead
	}
	n, err := r.call.run(r.raw.Read, "read", p)
	switch {
	case r.out.err != nil:
		return 0, r.out.err
	case err == nil && n == 0 && len(p) > 0:
		return 0, io.EOF
	}
	return n, err
}

func (r *frameReader) tryRead(fd uintptr) (done bool) {
	read := quickRead
	if len(r.call.p) > maxQuick || r.call.unwaited > maxQuick {
		read = syscall.Read
	}
	if r.call.do(read, fd) {
		return true
	}
	r.out.flushBeforeWait()
	return r.out.err != nil
}

// writeConn writes p or its beginning.
func (w *responseWriter) writeConn(p []byte) (int, error) {
	if w.raw == nil || len(p) > maxQuick {
		return w.conn.Write(p)
	}
	if w.call.try == nil {
		w.call.try = func(fd uintptr) bool { return w.call.do(quickWrite, fd) }
	}
	return w.call.run(w.raw.Write, "write", p)
}

// pollRDHUP is POLLRDHUP of Linux: the client has closed the connection, maybe after further requests.
const pollRDHUP = 0x2000

// detectsClose reports whether isClosed works on this system.
const detectsClose = true

// isClosed reports whether the client has closed or reset a connection. macOS reports a closed connection as POLLHUP, and only if events has it.
func isClosed(raw syscall.RawConn) bool { return poll(raw, pollRDHUP|unix.POLLHUP) }

// isReset reports whether the client has reset a connection. The next read still returns the error.
func isReset(raw syscall.RawConn) bool { return poll(raw, 0) }

// poll reports whether a connection has an error or one of these events, without a read.
func poll(raw syscall.RawConn, events int16) (found bool) {
	if raw == nil {
		return false
	}
	raw.Control(func(fd uintptr) { // this process has closed the connection
		p := unix.PollFd{Fd: int32(fd), Events: events}
		found = quickPoll(&p) && p.Revents&(events|unix.POLLERR|unix.POLLHUP) != 0
	})
	return found
}

// appendAvailable appends the bytes that can be read without blocking, until buf has limit
// bytes.
func (r *frameReader) appendAvailable(buf []byte, limit int) []byte {
	read := func(p []byte) int { return readAvailable(r.raw, p) }
	if t, ok := r.conn.(*tls.Conn); ok {
		read = func(p []byte) int { return readAvailableTLS(t, p) }
	}
	p := make([]byte, readAhead)
	for len(buf) < limit {
		n := read(p)
		if n <= 0 {
			break
		}
		buf = append(buf, p[:n]...)
	}
	return buf
}

// readAvailable reads what has arrived, and returns 0 if there is nothing.
func readAvailable(raw syscall.RawConn, p []byte) (n int) {
	if raw == nil {
		return 0
	}
	failed := raw.Read(func(fd uintptr) bool {
		n, _ = syscall.Read(int(fd), p)
		return true
	})
	if failed != nil {
		return 0
	}
	return max(n, 0)
}
