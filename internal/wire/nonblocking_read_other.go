//go:build !unix || portable

// The build tag portable runs this code, which is for Windows, on other systems.

package wire

import (
	"errors"
	"os"
	"syscall"
	"time"
)

// readConn reads from the connection. It flushes the responses first, because the read may
// block.
func (r *frameReader) readConn(p []byte) (int, error) {
	if r.out.flushBeforeWait(); r.out.err != nil {
		return 0, r.out.err
	}
	return r.conn.Read(p)
}

// A socketCall has no use on this system.
type socketCall struct{}

// writeConn writes p.
func (w *responseWriter) writeConn(p []byte) (int, error) { return w.conn.Write(p) }

const (
	// quietTime is how long a read waits before it counts as one that would block. Its deadline can also pass before it
	// begins, on a busy machine. So only quietReads in a row mean that nothing has arrived.
	quietTime  = 5 * time.Millisecond
	quietReads = 3

	// maxDrainTime ends the reading from a client that never pauses.
	maxDrainTime = 500 * time.Millisecond
)

// appendAvailable appends the bytes that have arrived, until buf has limit bytes. Every read may block on this
// system, so each has a short deadline.
func (r *frameReader) appendAvailable(buf []byte, limit int) []byte {
	p := make([]byte, readAhead)
	end := time.Now().Add(maxDrainTime)
	for quiet := 0; quiet < quietReads && len(buf) < limit && time.Now().Before(end); {
		_ = r.conn.SetReadDeadline(time.Now().Add(quietTime)) // if it fails, Read fails too
		n, err := r.conn.Read(p)
		buf = append(buf, p[:n]...)
		switch {
		case err == nil:
			quiet = 0
		case errors.Is(err, os.ErrDeadlineExceeded):
			quiet++
		default:
			return buf
		}
	}
	return buf
}

// readAvailable is never called on this system, because appendAvailable reads through TLS with a deadline.
func readAvailable(syscall.RawConn, []byte) int { return 0 }

// detectsClose reports whether isClosed works on this system.
const detectsClose = false

// isClosed returns false, because on this system only a read detects the end of a connection.
func isClosed(syscall.RawConn) bool { return false }

// isReset returns false, because on this system only a read detects a reset.
func isReset(syscall.RawConn) bool { return false }
