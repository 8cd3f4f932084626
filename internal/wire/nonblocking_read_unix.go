//go:build unix && !portable

package wire

import (
	"crypto/tls"
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// readConn reads from the connection. If nothing can be read without blocking, it flushes
// the responses first.
func (r *frameReader) readConn(p []byte) (n int, err error) {
	if r.raw != nil && r.out.pending() > 0 {
		return r.readOrFlush(p)
	}
	if r.out.flushBeforeWait(); r.out.err != nil {
		return 0, r.out.err
	}
	return r.conn.Read(p)
}

// readOrFlush reads what has arrived. If there is nothing, it flushes the responses and waits.
func (r *frameReader) readOrFlush(p []byte) (n int, err error) {
	failed := r.raw.Read(func(fd uintptr) (done bool) {
		for n, err = syscall.Read(int(fd), p); errors.Is(err, syscall.EINTR); {
			n, err = syscall.Read(int(fd), p)
		}
		if !errors.Is(err, syscall.EAGAIN) {
			return true
		}
		r.out.flushBeforeWait()
		return r.out.err != nil
	})
	switch {
	case r.out.err != nil:
		return 0, r.out.err
	case failed != nil:
		return 0, failed
	case err != nil:
		return 0, os.NewSyscallError("read", err)
	case n == 0 && len(p) > 0:
		return 0, io.EOF
	}
	return n, nil
}

// pollRDHUP is POLLRDHUP of Linux: the client has closed the connection, maybe after further requests.
const pollRDHUP = 0x2000

// isClosed reports whether the client has closed or reset a connection. macOS reports a closed connection as POLLHUP, and only if events has it.
func isClosed(raw syscall.RawConn) bool { return poll(raw, pollRDHUP|unix.POLLHUP) }

// isReset reports whether the client has reset a connection. The next read still returns the error.
func isReset(raw syscall.RawConn) bool { return poll(raw, 0) }

// poll reports whether a connection has an error or one of these events, without a read.
func poll(raw syscall.RawConn, events int16) (found bool) {
	if raw == nil {
		return false
	}
	raw.Control(func(fd uintptr) { //nolint:errcheck // this process has closed the connection
		p := []unix.PollFd{{Fd: int32(fd), Events: events}}
		n, err := unix.Poll(p, 0)
		found = err == nil && n > 0 && p[0].Revents&(events|unix.POLLERR|unix.POLLHUP) != 0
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
