// Package postgres copies a PostgreSQL database, gives each run a clone of the copy, and reads a clone's tables and the
// statements for it. See package database for the rules.
package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// cancelTimeout is how long a statement may take to end after its context has ended.
const cancelTimeout = 10 * time.Second

// The SQLSTATE codes that this package acts on.
const (
	notSupported      = "0A000"
	wrongPassword     = "28P01"
	invalidText       = "22P02"
	notAuthorized     = "28000"
	unknownDatabase   = "3D000"
	noPrivilege       = "42501"
	wrongObjectType   = "42809"
	undefinedObject   = "42704"
	duplicateObject   = "42710"
	duplicateDatabase = "42P04"
	objectInUse       = "55006"
	wrongState        = "55000"
	lockNotAvailable  = "55P03"
	startingUp        = "57P03"
)

// code returns the SQLSTATE of an error, or "" if the server did not send it.
func code(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// reason returns the cause of an error in one line.
func reason(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Message
	}
	if e, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		err = e.Unwrap()
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	return first
}

func parseConfig(url string) (*pgconn.Config, error) {
	config, err := pgconn.ParseConfig(url)
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		e.ConnString = "" // it may have a password
		problem := strings.TrimPrefix(e.Error(), "cannot parse ``: ")
		if strings.Contains(url, "sslcert=") && !strings.Contains(url, "sslkey=") { // as Prisma has it
			problem += "; sslcert is the client's certificate, and sslrootcert the server's"
		}
		return nil, fmt.Errorf("cannot read the URL: %s", problem)
	} else if err != nil {
		return nil, err
	}
	config.Database = cmp.Or(config.Database, config.User)
	// These settings hold whatever the user's role or database sets.
	config.RuntimeParams = map[string]string{
		"client_encoding": "UTF8", "standard_conforming_strings": "on", "search_path": "pg_catalog", "timezone": "UTC",
		"bytea_output": "hex", "statement_timeout": "0", "lock_timeout": "0", "default_transaction_read_only": "off",
	}
	// If the connection were closed instead, nobody would know whether a database was created.
	config.BuildContextWatcherHandler = func(c *pgconn.PgConn) ctxwatch.Handler {
		return &pgconn.CancelRequestContextWatcherHandler{Conn: c, DeadlineDelay: cancelTimeout}
	}
	return config, nil
}

func (s *Source) connect(ctx context.Context, db string) (*pgconn.PgConn, error) {
	config := s.config.Copy()
	config.Database = db
	conn, err := pgconn.ConnectConfig(ctx, config)
	if isCopy := strings.HasPrefix(db, s.id); !isCopy {
		return conn, err
	}
	if code(err) == notAuthorized {
		return nil, fmt.Errorf("%s; each copy has a new name, so pg_hba.conf must admit the user to all databases", reason(err))
	}
	if err != nil {
		return nil, err
	}
	if err := checkReached(ctx, conn, db); err != nil {
		disconnect(conn)
		return nil, err
	}
	return conn, nil
}

func checkReached(ctx context.Context, conn *pgconn.PgConn, db string) error {
	rows, err := query(ctx, conn, "SELECT pg_catalog.current_database()")
	if err != nil {
		return err
	}
	return database.CheckReached(db, rows[0][0])
}

// connectOutside connects to a database that is not a copy. The user's comes last, because a connection to it keeps
// other sweeps from copying it.
func (s *Source) connectOutside(ctx context.Context) (*pgconn.PgConn, error) {
	for _, db := range []string{"postgres", "template1"} {
		if db == s.config.Database {
			continue
		}
		conn, err := s.connect(ctx, db)
		if !slices.Contains([]string{unknownDatabase, noPrivilege, notAuthorized, wrongPassword}, code(err)) {
			return conn, err
		}
	}
	return s.connect(ctx, s.config.Database)
}

// explainConnect returns the error for a failed first connection.
func (s *Source) explainConnect(err error) error {
	_, network := errors.AsType[*net.OpError](err)
	if code(err) == startingUp || code(err) == "" && (network || errors.Is(err, context.DeadlineExceeded)) {
		return database.DownError{Err: errors.New(reason(err))}
	}
	hint := ""
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Routine == "" { // PostgreSQL names the routine of each error
		hint = "; this error seems to come from a pooler such as PgBouncer, which cannot reach the copies: put the server's own port in the URL"
	}
	return fmt.Errorf("cannot connect as user %q: %s%s", s.config.User, reason(err), hint)
}

// pin makes later connections use TLS if and only if this one does, without a second attempt.
func (s *Source) pin(conn *pgconn.PgConn) {
	if _, secure := conn.Conn().(*tls.Conn); !secure {
		s.config.TLSConfig = nil
	} else if s.config.TLSConfig == nil {
		s.config.TLSConfig = s.config.Fallbacks[0].TLSConfig // sslmode=allow
	}
	s.config.Fallbacks = nil
}

// dial returns a connection to the server, with TLS as the URL says, on which no message has been sent yet.
func (s *Source) dial(ctx context.Context) (conn net.Conn, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// pgconn has no function for this, so its attempt is ended where it would send the startup message.
	config := s.config.Copy()
	config.AfterNetConnect = func(_ context.Context, _ *pgconn.Config, c net.Conn) (net.Conn, error) {
		conn = c
		cancel()
		unused, _ := net.Pipe()
		return unused, context.Canceled
	}
	if _, err = pgconn.ConnectConfig(ctx, config); conn == nil {
		return nil, errors.New(reason(err))
	}
	return conn, nil
}

// query returns the rows of a statement as text. NULL is "".
func query(ctx context.Context, conn *pgconn.PgConn, sql string, args ...string) ([][]string, error) {
	var values [][]byte
	for _, a := range args {
		values = append(values, []byte(a))
	}
	return textRows(conn.ExecParams(ctx, sql, values, nil, nil, nil))
}

func textRows(result *pgconn.ResultReader) (rows [][]string, err error) {
	for result.NextRow() {
		var row []string
		for _, value := range result.Values() {
			row = append(row, string(value))
		}
		rows = append(rows, row)
	}
	_, err = result.Close()
	return rows, err
}

func execute(ctx context.Context, conn *pgconn.PgConn, sql string) error {
	return conn.Exec(ctx, sql).Close()
}

func disconnect(conn *pgconn.PgConn) {
	if conn != nil {
		conn.Close(context.Background())
	}
}

// quote returns a name as an SQL identifier.
func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
