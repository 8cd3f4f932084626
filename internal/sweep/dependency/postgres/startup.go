package postgres

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

const (
	// maxStartup is PostgreSQL's limit for the first message of a connection.
	maxStartup = 10_000
	// The first messages that are not a startup message have these numbers in the place of the protocol's version.
	cancelRequest, sslRequest, gssRequest = 80877102, 80877103, 80877104
)

// speaks asks the server for TLS as PostgreSQL's clients do, and reports whether it responds with a yes or a no of one byte.
func speaks(conn net.Conn) bool {
	request, _ := new(pgproto3.SSLRequest).Encode(nil)
	conn.Write(request)
	var response [2]byte
	n, _ := conn.Read(response[:])
	return n == 1 && (response[0] == 'S' || response[0] == 'N')
}

func (c *Clone) Serve(l database.Link) {
	s := newSession(l, c)
	first, ok := s.startUp()
	if !ok {
		return
	}
	starting := l.BeginChore()
	defer starting.End(false)
	if s.connect(first) {
		s.serve(starting)
	}
}

// startUp declines encryption, and returns the startup message for the run's clone. It reports whether a session follows.
func (s *session) startUp() (message []byte, ok bool) {
	for {
		header, err := s.fromClient.Peek(8)
		if err != nil {
			return nil, false
		}
		size, kind := binary.BigEndian.Uint32(header), binary.BigEndian.Uint32(header[4:])
		if size < 8 || size > maxStartup {
			return nil, false
		}
		message = make([]byte, size)
		if _, err := io.ReadFull(s.fromClient, message); err != nil {
			return nil, false
		}
		switch kind {
		case sslRequest, gssRequest:
			s.client.Write([]byte("N"))
		case cancelRequest:
			if s.connect(message) {
				io.Copy(io.Discard, s.server) // the client waits until the server has closed the connection
			}
			return nil, false
		default:
			if message, err = s.clone.redirect(message); err != nil {
				s.Abort(err)
				s.reject("08004", err)
				return nil, false
			}
			return message, true
		}
	}
}

// redirect returns a startup message for the clone. A service that knows the name of the user's database gets the
// clone, too. Any other database is the user's and has no clone, so the service must not reach it.
func (c *Clone) redirect(message []byte) ([]byte, error) {
	var startup pgproto3.StartupMessage
	// pgproto3 reads only the minor versions that it speaks, but they do not differ in this message.
	version := binary.BigEndian.Uint32(message[4:])
	binary.BigEndian.PutUint32(message[4:], version&^0xffff)
	if err := startup.Decode(message[4:]); err != nil {
		return nil, fmt.Errorf("the service does not speak PostgreSQL's protocol: %w", err)
	}
	asked, source := cmp.Or(startup.Parameters["database"], startup.Parameters["user"]), c.source.Name()
	if asked != c.name && asked != source {
		return nil, fmt.Errorf("the service asks for database %q, but the URL names %q: give each database a --dependency", asked, source)
	}
	startup.ProtocolVersion, startup.Parameters["database"] = version, c.name
	return startup.Encode(nil)
}

// connect sends the first message to the server, and reports whether that has worked.
func (s *session) connect(first []byte) bool {
	var err error
	if s.server, err = s.Connect(s.clone.source.dial); err != nil {
		s.reject("08006", err)
		return false
	}
	_, err = s.server.Write(first)
	return err == nil
}

func (s *session) reject(code string, err error) {
	response := pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: code, Message: "fencepost: " + err.Error()}
	if message, err := response.Encode(nil); err == nil {
		s.client.Write(message)
	}
}
