package kafka

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A conn is a connection to a broker. It is closed after the first error.
type conn struct {
	net.Conn
	r           *bufio.Reader
	correlation int32
}

// errClosed and errNoResponse are compared like responses. errTimeout fails a script, because the
// machine is too busy.
var (
	errClosed     = errors.New("connection closed")
	errNoResponse = errors.New("no response")
	errTimeout    = fmt.Errorf("no response in %s", responseTimeout)
)

const clientID = "compared"

func dial(addr string) (*conn, error) {
	c, err := net.DialTimeout("tcp", addr, responseTimeout)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, r: bufio.NewReader(c)}, nil
}

// A requestHeader has the fields of a request header that scripts change.
type requestHeader struct {
	client *string
	tags   []byte // of a flexible header, with their count; nil is none
}

// frame encodes a request with its length.
func frame(req kmsg.Request, correlation int32, h requestHeader) []byte {
	b := header(req.Key(), req.GetVersion(), correlation, h.client)
	if req.IsFlexible() {
		if h.tags == nil {
			h.tags = []byte{0}
		}
		b = append(b, h.tags...)
	}
	return sized(req.AppendTo(b))
}

// header returns the beginning of a frame. Its first four bytes are for the length, see sized.
func header(key, version int16, correlation int32, client *string) []byte {
	b := make([]byte, 4)
	b = kbin.AppendInt16(b, key)
	b = kbin.AppendInt16(b, version)
	b = kbin.AppendInt32(b, correlation)
	return kbin.AppendNullableString(b, client)
}

// sized writes the length of a frame.
func sized(b []byte) []byte {
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

// read reads the next frame.
func (c *conn) read(wait time.Duration) ([]byte, error) {
	c.SetReadDeadline(time.Now().Add(wait)) // a connection of TCP has deadlines
	var size [4]byte
	if _, err := io.ReadFull(c.r, size[:]); err != nil {
		return nil, connectionError(err)
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(c.r, b)
	return b, connectionError(err)
}

// connectionError distinguishes a closed connection from a missing response.
func connectionError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errNoResponse
	}
	return errClosed
}

// write ignores errors. If the broker has closed the connection, reading the response
// fails.
func (c *conn) write(b []byte) {
	c.SetWriteDeadline(time.Now().Add(responseTimeout)) // a connection of TCP has deadlines
	c.Write(b)                                          // see above
}

// ask sends a request and reads its response.
func (c *conn) ask(req kmsg.Request, h requestHeader, wait time.Duration) (kmsg.Response, error) {
	c.send(req, h)
	return c.readResponse(req, wait)
}

// send sends a request, and does not read.
func (c *conn) send(req kmsg.Request, h requestHeader) {
	c.correlation++
	c.write(frame(req, c.correlation, h))
}

// readResponse reads the response to the last request.
func (c *conn) readResponse(req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	b, err := c.read(wait)
	if errors.Is(err, errNoResponse) && wait == responseTimeout {
		err = errTimeout
	}
	if err != nil {
		return nil, err
	}
	return decode(req, b, c.correlation)
}

// decode decodes a response.
func decode(req kmsg.Request, b []byte, correlation int32) (kmsg.Response, error) {
	r := kbin.Reader{Src: b}
	if got := r.Int32(); got != correlation {
		return nil, fmt.Errorf("correlation ID %d in the response, want %d", got, correlation)
	}
	resp := req.ResponseKind()
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
		kmsg.SkipTags(&r)
	}
	if resp.Key() == int16(kmsg.ApiVersions) && len(r.Src) >= 2 && binary.BigEndian.Uint16(r.Src) == unsupportedVersion {
		resp.SetVersion(0) // KIP-511
	}
	if err := resp.ReadFrom(r.Src); err != nil {
		return nil, fmt.Errorf("decoding the response: %w", err)
	}
	return resp, nil
}

const unsupportedVersion = 35

// sendExpectingNothing sends a request that gets no response, followed by one that does, so
// that the test need not wait.
func (c *conn) sendExpectingNothing(req kmsg.Request, h requestHeader) error {
	c.send(req, h)
	_, err := c.ask(kmsg.NewPtrApiVersionsRequest(), h, responseTimeout)
	if err == nil {
		return errNoResponse
	}
	return err
}
