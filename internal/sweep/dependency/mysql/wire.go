package mysql

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"net"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/packet"
)

const (
	// maxLogin is the size of the largest packet before the login has succeeded.
	maxLogin = 1 << 20
	// maxRequest is the size of the largest command, which is also the default of MySQL.
	maxRequest = 64 << 20
	// maxResponse is the size of the largest row, and of a response that a fault holds.
	maxResponse = 256 << 20
	// bufferSize is the size of the buffer for each direction.
	bufferSize = 32 << 10
)

// errMalformed ends a connection.
var errMalformed = errors.New("malformed packet")

// A peer is the client or the server. Each has its own sequence numbers.
type peer struct{ *packet.Conn }

// newPeer reads no more than a packet, because TLS may begin after one.
func newPeer(c net.Conn) peer {
	p := peer{packet.NewTLSConn(c)}
	p.MaxAllowedPacket = maxLogin
	p.EnableWriteBuffering(bufferSize)
	return p
}

// read returns the payload of a packet that is not empty.
func (p peer) read() ([]byte, error) {
	payload, err := p.ReadPacket()
	if err == nil && len(payload) == 0 {
		err = errMalformed
	}
	return payload, err
}

// write buffers a packet until Flush, or until the next read.
func (p peer) write(payload []byte) error {
	const header = 4
	return p.WritePacket(append(make([]byte, header, header+len(payload)), payload...))
}

func (p peer) send(payload []byte) error { return cmp.Or(p.write(payload), p.Flush()) }

// A bufferedConn is read through a reader that may have some of its bytes already.
type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// A cursor reads the fields of a payload. After the end it returns zeros, and isShort is set.
type cursor struct {
	rest    []byte
	isShort bool
}

func (c *cursor) bytes(n int) []byte {
	if n < 0 || n > len(c.rest) {
		c.rest, c.isShort = nil, true
		return nil
	}
	field := c.rest[:n:n]
	c.rest = c.rest[n:]
	return field
}

// fixed reads an integer of n bytes.
func (c *cursor) fixed(n int) uint64 { return protocol.FixedLengthInt(c.bytes(n)) }

// terminated reads a text that ends with a zero.
func (c *cursor) terminated() string {
	text := c.bytes(bytes.IndexByte(c.rest, 0))
	c.bytes(1)
	return string(text)
}

// encoded reads an integer whose first byte says how long it is.
func (c *cursor) encoded() uint64 {
	const longest = 9
	var padded [longest]byte // the library does not check the length
	copy(padded[:], c.rest)
	value, _, n := protocol.LengthEncodedInt(padded[:])
	c.bytes(n)
	return value
}

// text reads bytes that follow their length.
func (c *cursor) text() []byte { return c.bytes(int(c.encoded())) }

// errorPacket returns an error of the proxy.
func errorPacket(why string) []byte {
	head := binary.LittleEndian.AppendUint16([]byte{protocol.ERR_HEADER}, protocol.ER_SPECIFIC_ACCESS_DENIED_ERROR)
	return append(head, "#42000fencepost: "+why...)
}

// readError returns the number and the SQLSTATE of an error packet.
func readError(payload []byte) (number uint16, state string) {
	c := cursor{rest: payload[1:]}
	number = uint16(c.fixed(2))
	if string(c.bytes(1)) == "#" {
		state = string(c.bytes(5))
	}
	return number, state
}
