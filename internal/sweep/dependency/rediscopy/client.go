package rediscopy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A client is a connection of the sweep itself, with RESP2.
type client struct {
	conn net.Conn
	from *bufio.Reader
	room int // for the responses, in bytes
	stop func() bool
}

// A reply is a string, a number as its text, a list, or an error of the server.
type reply struct {
	text  string
	list  []reply
	isNil bool
	err   error
}

// A serverError is the response of a server that has rejected a command.
type serverError string

func (e serverError) Error() string { return text.Printable(string(e)) }

var (
	errNoRedis  = errors.New("the server does not respond as Redis does")
	errTooLarge = fmt.Errorf("it has more than %d keys or %d MiB: name a smaller test server", MaxKeys, MaxBytes>>20)
)

// dial returns a client that works until ctx ends, and reads so many bytes.
func dial(ctx context.Context, address string, room int) (*client, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &client{conn: conn, from: bufio.NewReader(conn), room: room, stop: context.AfterFunc(ctx, func() { conn.Close() })}, nil
}

func (c *client) close() {
	c.stop()
	c.conn.Close()
}

// do sends one command.
func (c *client) do(args ...string) (reply, error) {
	all, err := c.pipeline([][]string{args})
	if err != nil {
		return reply{}, err
	}
	return all[0], nil
}

// pipeline sends commands at once. The error may be that of any of them.
func (c *client) pipeline(commands [][]string) (all []reply, err error) {
	var data []byte
	for _, args := range commands {
		data = fmt.Appendf(data, "*%d\r\n", len(args))
		for _, arg := range args {
			data = fmt.Appendf(data, "$%d\r\n%s\r\n", len(arg), arg)
		}
	}
	if _, err := c.conn.Write(data); err != nil { // Redis reads on while it keeps the responses
		return nil, err
	}
	for range commands {
		r, errRead := c.read(maxDepth)
		if errRead != nil {
			return nil, errRead
		}
		if all = append(all, r); err == nil {
			err = r.err
		}
	}
	return all, err
}

// maxDepth is that of lists in lists.
const maxDepth = 16

func (c *client) read(depth int) (r reply, err error) {
	line, err := c.from.ReadSlice('\n')
	if err != nil {
		return r, err
	}
	kind, rest := line[0], strings.TrimSpace(string(line[1:]))
	size, errSize := strconv.Atoi(rest)
	c.room -= len(line)
	switch {
	case kind == '+' || kind == ':':
		r.text = rest
	case kind == '-':
		r.err = serverError(rest)
	case errSize != nil || depth == 0 || kind != '$' && kind != '*':
		return r, errNoRedis
	case size < 0:
		r.isNil = true
	case size > c.room:
		return r, errTooLarge
	case kind == '$':
		data := make([]byte, size+len("\r\n"))
		_, err = io.ReadFull(c.from, data)
		r.text, c.room = string(data[:size]), c.room-len(data)
	default:
		for i := 0; i < size && err == nil; i++ {
			var item reply
			item, err = c.read(depth - 1)
			r.list = append(r.list, item)
		}
	}
	return r, err
}

// at returns an item of a list, or the zero value.
func (r reply) at(i int) reply {
	if i < len(r.list) {
		return r.list[i]
	}
	return reply{}
}

func (r reply) number() int {
	n, _ := strconv.Atoi(r.text)
	return n
}

// databases returns the numbers of those that have keys.
func (c *client) databases() (numbers []string, err error) {
	info, err := c.do("INFO", "keyspace")
	for _, m := range databaseLine().FindAllStringSubmatch(info.text, -1) {
		numbers = append(numbers, m[1])
	}
	return numbers, err
}

var databaseLine = text.Regexp(`(?m)^db(\d+):`)
