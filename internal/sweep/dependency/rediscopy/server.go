package rediscopy

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/ports"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// A Server is the copy of one run.
type Server struct {
	Port int // of 127.0.0.1

	original *Original
	group    *process.Group
	dump     string // the file that SAVE would write
}

// Start starts a server with the keys of the original. Each key has the time to live that it had there.
func (o *Original) Start(ctx context.Context) (*Server, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	port, err := ports.Take()
	if err != nil {
		return nil, err
	}
	// The server writes no file by itself. The random name keeps it from loading one, and shows that it is this server which responds.
	name, output := "fencepost-"+rand.Text()+".rdb", new(process.Tail)
	args := []string{o.binary, "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--save", "", "--dir", os.TempDir(), "--dbfilename", name}
	s := &Server{Port: port, original: o, dump: filepath.Join(os.TempDir(), name)}
	env := []string{"LC_ALL=C"} // Redis 8 exits if the user's locale is not installed
	if s.group, err = (process.Command{Args: slices.Concat(args, o.options), Env: env, Stdout: output, Stderr: output}).Start(); err != nil {
		ports.Release(port)
		return nil, err
	}
	if err := s.fill(ctx, name); err != nil {
		s.Close()
		if errors.Is(err, errExited) {
			err = fmt.Errorf("%s has exited: %s", o.binary, output.String()[strings.LastIndexByte(strings.TrimSpace(output.String()), '\n')+1:])
		}
		return nil, err
	}
	return s, nil
}

var errExited = errors.New("the server has exited")

const startInterval = 5 * time.Millisecond

// fill sets the password before the keys, and not on the command line, which others can read.
func (s *Server) fill(ctx context.Context, name string) error {
	o := s.original
	c, err := dial(ctx, s.address(), MaxBytes)
	for ; err != nil; c, err = dial(ctx, s.address(), MaxBytes) {
		select {
		case <-s.group.Exited():
			return errExited
		case <-ctx.Done():
			return fmt.Errorf("%s does not start: %w", o.binary, ctx.Err())
		case <-time.After(startInterval):
		}
	}
	defer c.close()
	if r, _ := c.do("CONFIG", "GET", "dbfilename"); r.at(1).text != name {
		return fmt.Errorf("another server has taken the port %d", s.Port)
	}
	var login [][]string
	if o.password != "" {
		login = append(login, []string{"CONFIG", "SET", "requirepass", o.password}, []string{"AUTH", o.password})
	}
	if o.user != "" {
		login = append(login, []string{"ACL", "SETUSER", o.user, "on", ">" + o.password, "~*", "&*", "+@all"})
	}
	if _, err := c.pipeline(login); err != nil {
		return errors.New(o.binary + " does not take the login")
	}
	if _, err := c.pipeline(o.content); err != nil {
		return fmt.Errorf("%s does not take the keys (%w): put the version and the modules of your server into the PATH", o.binary, err)
	}
	return nil
}

func (s *Server) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port)) }

// Dial opens a connection for the program.
func (s *Server) Dial(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", s.address())
}

// maxRead is the size of the keys of a run, in bytes.
const maxRead = 256 << 20

// with lends a new connection, so that the program's CLIENT KILL does no harm.
func (s *Server) with(ctx context.Context, use func(*client) error) error {
	c, err := dial(ctx, s.address(), maxRead)
	if err != nil {
		return err
	}
	defer c.close()
	if s.original.password != "" {
		if _, err := c.do(s.original.auth()...); err != nil {
			return err
		}
	}
	return use(c)
}

// A Key is one in a numbered database.
type Key struct{ Database, Name string }

func (s *Server) ask(ctx context.Context, command string, key Key) (n int, err error) {
	err = s.with(ctx, func(c *client) error {
		all, err := c.pipeline([][]string{{"SELECT", key.Database}, {command, key.Name}})
		if err == nil {
			n = all[1].number()
		}
		return err
	})
	return n, err
}

// Expiry returns when a key expires, or the zero value if it has no time to live.
func (s *Server) Expiry(ctx context.Context, key Key) time.Time {
	if ttl, err := s.ask(ctx, "PTTL", key); err == nil && ttl > 0 {
		return time.Now().Add(time.Duration(ttl) * time.Millisecond)
	}
	return time.Time{}
}

// Delete removes a key, and reports whether it was there.
func (s *Server) Delete(ctx context.Context, key Key) bool {
	n, err := s.ask(ctx, "DEL", key)
	return err == nil && n > 0
}

// Close ends the server.
func (s *Server) Close() {
	s.group.Kill()
	os.Remove(s.dump) // it exists only if the program has sent SAVE
	ports.Release(s.Port)
}
