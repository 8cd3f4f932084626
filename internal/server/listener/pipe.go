package listener

import (
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// newPipe returns a connection in memory that fails as TCP does. A net.Pipe returns io.ErrClosedPipe, which clients do not know:
// kafka-go retries a broken pipe and a reset, but not that.
func newPipe() (client, broker net.Conn) {
	near, far := net.Pipe()
	c := &clientEnd{Conn: near}
	return c, &brokerEnd{Conn: far, client: c}
}

type brokerEnd struct {
	net.Conn
	client *clientEnd
}

// SetLinger with 0 makes Close reset the connection, as for a net.TCPConn.
func (b *brokerEnd) SetLinger(seconds int) error {
	b.client.isReset.Store(seconds == 0)
	return nil
}

type clientEnd struct {
	net.Conn
	isClosed atomic.Bool // by the client
	isReset  atomic.Bool // by the broker
	isBroken atomic.Bool // the client has written to it after the broker has closed it
}

func (c *clientEnd) Close() error {
	c.isClosed.Store(true)
	return c.Conn.Close()
}

func (c *clientEnd) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	switch {
	case errors.Is(err, io.ErrClosedPipe):
		return n, tcpError("read", net.ErrClosed)
	case err == io.EOF && c.isReset.Load():
		return n, tcpError("read", os.NewSyscallError("read", syscall.ECONNRESET))
	}
	return n, err
}

func (c *clientEnd) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	switch {
	case !errors.Is(err, io.ErrClosedPipe):
		return n, err
	case c.isClosed.Load():
		return n, tcpError("write", net.ErrClosed)
	case c.isReset.Load():
		return n, tcpError("write", os.NewSyscallError("write", syscall.ECONNRESET))
	case c.isBroken.Load():
		return n, tcpError("write", os.NewSyscallError("write", syscall.EPIPE))
	}
	// TCP accepts the first write to a peer that has closed. So a client with acks=0 loses that request without an error.
	c.isBroken.Store(true)
	return len(p), nil
}

func (c *clientEnd) SetDeadline(t time.Time) error     { return c.afterSet(c.Conn.SetDeadline(t)) }
func (c *clientEnd) SetReadDeadline(t time.Time) error { return c.afterSet(c.Conn.SetReadDeadline(t)) }
func (c *clientEnd) SetWriteDeadline(t time.Time) error {
	return c.afterSet(c.Conn.SetWriteDeadline(t))
}

// afterSet drops the error that a net.Pipe returns for a deadline if the other end is closed.
func (c *clientEnd) afterSet(err error) error {
	if err != nil && c.isClosed.Load() {
		return tcpError("set", net.ErrClosed)
	}
	return nil
}

func tcpError(op string, err error) error { return &net.OpError{Op: op, Net: "tcp", Err: err} }
