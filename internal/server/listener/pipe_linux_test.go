package listener

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"
)

func newTCP(t *testing.T) (client, broker net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if broker, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	return client, broker
}

func TestPipeFailsAsTCP(t *testing.T) {
	read := func(c net.Conn) error { _, err := c.Read(make([]byte, 1)); return err }
	write := func(c net.Conn) error { _, err := c.Write([]byte{0}); return err }
	writeUntilError := func(c net.Conn) (err error) { // a reset takes a moment to arrive
		for n := 0; err == nil && n < 1e6; n++ {
			err = write(c)
		}
		return err
	}
	reset := func(c net.Conn) {
		c.(interface{ SetLinger(int) error }).SetLinger(0)
		c.Close()
	}
	for name, c := range map[string]struct {
		steps func(client, broker net.Conn) []error
		want  []error
	}{
		"the broker closes": {func(c, b net.Conn) []error {
			return []error{b.Close(), read(c), c.SetDeadline(time.Time{}), write(c), writeUntilError(c)}
		}, []error{nil, io.EOF, nil, nil, syscall.EPIPE}},
		"the client closes": {func(c, _ net.Conn) []error {
			return []error{c.Close(), read(c), write(c), c.SetReadDeadline(time.Time{})}
		}, []error{nil, net.ErrClosed, net.ErrClosed, net.ErrClosed}},
		"a read after a reset":  {func(c, b net.Conn) []error { reset(b); return []error{read(c)} }, []error{syscall.ECONNRESET}},
		"a write after a reset": {func(c, b net.Conn) []error { reset(b); return []error{writeUntilError(c)} }, []error{syscall.ECONNRESET}},
		"a deadline": {func(c, _ net.Conn) []error {
			return []error{c.SetDeadline(time.Unix(1, 0)), read(c), write(c)}
		}, []error{nil, os.ErrDeadlineExceeded, os.ErrDeadlineExceeded}},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(client, broker net.Conn) {
				defer client.Close()
				defer broker.Close()
				if got := c.steps(client, broker); !slices.EqualFunc(got, c.want, errors.Is) {
					t.Errorf("%T: got %v, want %v", client, got, c.want)
				}
			}
			check(newTCP(t))
			check(newPipe())
		})
	}
}
