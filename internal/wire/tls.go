package wire

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// The first two bytes that a client with TLS sends. As the length of a frame they are more than
// MaxFrame.
const (
	tlsHandshake    = 0x16
	tlsMajorVersion = 3
)

// tlsAlert is what Kafka sends to a client without TLS: a fatal alert, internal_error. Clients recognize it.
var tlsAlert = []byte{0x15, 3, 3, 0, 2, 2, 80}

// noClientCertificate is the text of an error for which crypto/tls has no type. Clients in Go and Java also cause it with a
// certificate from another CA, because they send only one that the server has asked for.
const noClientCertificate = "tls: client didn't provide a certificate"

// A tlsSocket is the connection below TLS.
type tlsSocket struct {
	net.Conn
	raw      syscall.RawConn // nil if it has none
	nonblock bool            // reads return only what has arrived
}

func newTLS(conn net.Conn, config *tls.Config) *tls.Conn {
	return tls.Server(&tlsSocket{Conn: conn, raw: rawConn(conn)}, config)
}

func (s *tlsSocket) Read(p []byte) (int, error) {
	if !s.nonblock {
		return s.Conn.Read(p)
	}
	if n := readAvailable(s.raw, p); n > 0 {
		return n, nil
	}
	return 0, os.ErrDeadlineExceeded
}

// readAvailableTLS is readAvailable for a connection with TLS. Later reads do not block either.
func readAvailableTLS(t *tls.Conn, p []byte) int {
	t.NetConn().(*tlsSocket).nonblock = true
	n, _ := t.Read(p)
	return n
}

// handshake completes the TLS handshake, if the connection has TLS. It may take as long as a request.
func (c *Conn) handshake() *failure {
	t, ok := c.conn.(*tls.Conn)
	if !ok {
		return nil
	}
	end := time.Now().Add(ReadTimeout)
	c.in.deadline.until(end)
	c.out.deadline.until(end)
	err := t.Handshake()
	var noTLS tls.RecordHeaderError
	var rejected *tls.CertificateVerificationError
	switch {
	case err == nil:
		return nil
	case c.ctx.Err() != nil:
		return errShutdown
	case errors.Is(err, io.EOF), IsErrno(err, syscall.ECONNRESET):
		return &failure{ReasonClientClosed, err}
	case errors.Is(err, os.ErrDeadlineExceeded):
		return closeWith(ReasonTLSFailed, "it was not complete after %v", ReadTimeout)
	case errors.As(err, &noTLS) && noTLS.Conn != nil:
		c.socket.Write(tlsAlert) // the connection ends in any case
		return closeWith(ReasonNoTLS, "its first bytes are %x", noTLS.RecordHeader)
	case err.Error() == noClientCertificate:
		return closeWith(ReasonNoClientCertificate, "it has none, or none from a CA that this port accepts")
	case errors.As(err, &rejected) && len(rejected.UnverifiedCertificates) > 0:
		leaf := rejected.UnverifiedCertificates[0]
		return closeWith(ReasonBadClientCertificate, "%.200q, issued by %.200q: %w", leaf.Subject, leaf.Issuer, rejected.Err)
	}
	return &failure{ReasonTLSFailed, err}
}

// endTLS sends close_notify, which marks a regular end of the connection.
func (c *Conn) endTLS() {
	if t, ok := c.conn.(*tls.Conn); ok {
		t.CloseWrite() // it fails if there was no handshake
	}
}
