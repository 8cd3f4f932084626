package dependency

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

const (
	// maxStartup is PostgreSQL's limit for the first message of a connection.
	maxStartup = 10_000
	// The first messages that are not a startup message have these numbers in the place of the protocol's version.
	cancelRequest, sslRequest, gssRequest = 80877102, 80877103, 80877104
)

// probeTimeout is how long a server of an unknown kind has to show that it is PostgreSQL.
const probeTimeout = time.Second

// speaksPostgres asks the server for TLS as PostgreSQL's clients do, and reports whether it responds with a yes or a no of one byte.
func (s tcpServer) speaksPostgres(ctx context.Context, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.dial(ctx)
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	request, _ := new(pgproto3.SSLRequest).Encode(nil)
	conn.Write(request)
	var response [2]byte
	n, _ := conn.Read(response[:])
	return n == 1 && (response[0] == 'S' || response[0] == 'N')
}

// startUp declines encryption, and returns the startup message for the run's clone. It reports whether a session follows.
func (h *postgresHandler) startUp(l *link) (message []byte, ok bool) {
	for {
		header, err := l.fromClient.Peek(8)
		if err != nil {
			return nil, false
		}
		size, kind := binary.BigEndian.Uint32(header), binary.BigEndian.Uint32(header[4:])
		if size < 8 || size > maxStartup {
			return nil, false
		}
		message = make([]byte, size)
		if _, err := io.ReadFull(l.fromClient, message); err != nil {
			return nil, false
		}
		switch kind {
		case sslRequest, gssRequest:
			l.client.Write([]byte("N"))
		case cancelRequest:
			if h.send(l, message) {
				io.Copy(io.Discard, l.server) // the client waits until the server has closed the connection
			}
			return nil, false
		default:
			if message, err = h.redirect(message); err != nil {
				h.proxy.setErr(fmt.Errorf("%s: %w", h.proxy.name(), err))
				reject(l, "08004", err)
				return nil, false
			}
			return message, true
		}
	}
}

// redirect returns a startup message for the clone. A service that knows the name of the user's database gets the
// clone, too. Any other database is the user's and has no clone, so the service must not reach it.
func (h *postgresHandler) redirect(message []byte) ([]byte, error) {
	var startup pgproto3.StartupMessage
	// pgproto3 reads only the minor versions that it speaks, but they do not differ in this message.
	version := binary.BigEndian.Uint32(message[4:])
	binary.BigEndian.PutUint32(message[4:], version&^0xffff)
	if err := startup.Decode(message[4:]); err != nil {
		return nil, fmt.Errorf("the service does not speak PostgreSQL's protocol: %w", err)
	}
	database, source := cmp.Or(startup.Parameters["database"], startup.Parameters["user"]), h.server.source.Database()
	if database != h.clone.Name && database != source {
		return nil, fmt.Errorf("the service asks for database %q, but the URL names %q: give each database a --dependency", database, source)
	}
	startup.ProtocolVersion, startup.Parameters["database"] = version, h.clone.Name
	return startup.Encode(nil)
}

func (h *postgresHandler) send(l *link, first []byte) bool {
	if err := l.connect(h.server.source.Dial); err != nil {
		reject(l, "08006", err)
		return false
	}
	_, err := l.server.Write(first)
	return err == nil
}

func reject(l *link, code string, err error) {
	response := pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: code, Message: "fencepost: " + err.Error()}
	if message, err := response.Encode(nil); err == nil {
		l.client.Write(message)
	}
}
