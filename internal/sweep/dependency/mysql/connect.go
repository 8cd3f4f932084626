package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	driver "github.com/go-sql-driver/mysql"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// connectTimeout bounds a new connection, for a server that accepts it and says nothing.
const connectTimeout = 10 * time.Second

// The remedies for a login that fails.
const (
	giveLogin = "put the login into the URL, as in mysql://USER:PASSWORD@HOST/DATABASE or jdbc:mysql://HOST/DATABASE?password=PASSWORD&user=USER. The password may also be in MYSQL_PWD"
	giveTLS   = "check the URL's settings for TLS. The sweep reads no Java key store, only the PEM files in the parameters ssl-ca, ssl-cert and ssl-key"
)

// deniedCodes are the errors of a user who lacks a right.
var deniedCodes = []uint16{
	protocol.ER_DBACCESS_DENIED_ERROR, protocol.ER_TABLEACCESS_DENIED_ERROR, protocol.ER_COLUMNACCESS_DENIED_ERROR,
	protocol.ER_SPECIFIC_ACCESS_DENIED_ERROR, protocol.ER_PROCACCESS_DENIED_ERROR, protocol.ER_BINLOG_CREATE_ROUTINE_NEED_SUPER,
	protocol.ER_OPTION_PREVENTS_STATEMENT,
}

// code returns the number of an error, or 0 if the server did not send it.
func code(err error) uint16 {
	if e, ok := errors.AsType[*driver.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

// newPool returns a pool that keeps no connection, so each begins without the settings of an earlier one.
func newPool(t target) (*sql.DB, error) {
	c := driver.NewConfig()
	c.User, c.Passwd, c.Logger = t.user, t.password, new(driver.NopLogger)
	c.InterpolateParams = true
	c.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return t.dial(ctx) }
	if t.security > plain {
		c.TLS, c.AllowFallbackToPlaintext = t.tls, t.security == preferred
	}
	connector, err := driver.NewConnector(c)
	if err != nil {
		return nil, err
	}
	pool := sql.OpenDB(connector)
	pool.SetMaxIdleConns(0)
	return pool, nil
}

// settings hold whatever the server sets. Only MySQL reads the comment, and it would otherwise report a table's state of a day ago.
const settings = `SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO', time_zone = '+00:00', autocommit = 1, sql_quote_show_create = 1,
	foreign_key_checks = 0, wait_timeout = 2147483, lock_wait_timeout = 30 /*!80003 , information_schema_stats_expiry = 0 */`

// A conn is one of the sweep's own connections.
type conn struct{ *sql.Conn }

// connect opens a connection in no database, and runs some statements.
func (s *Source) connect(ctx context.Context, first ...string) (conn, error) {
	connecting, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	c, err := s.pool.Conn(connecting)
	if err != nil {
		return conn{}, s.explainConnect(err)
	}
	if err := (conn{c}).execute(ctx, append([]string{settings}, first...)...); err != nil {
		c.Close()
		return conn{}, err
	}
	return conn{c}, nil
}

func (s *Source) explainConnect(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return database.DownError{Err: fmt.Errorf("the server of database %q does not answer a new connection: %w", s.database, err)}
	}
	_, isNetwork := errors.AsType[*net.OpError](err)
	if isNetwork || errors.Is(err, driver.ErrInvalidConn) {
		return database.DownError{Err: err}
	}
	remedy := giveLogin
	if code(err) == 0 && s.security >= encrypted {
		remedy = giveTLS
	}
	return fmt.Errorf("cannot connect as user %q: %s: %s", s.user, err.Error(), remedy)
}

func (c conn) close() {
	if c.Conn != nil {
		c.Close()
	}
}

func (c conn) execute(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if _, err := c.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// useCopy makes a copy the database of the connection.
func (c conn) useCopy(ctx context.Context, name string) error {
	if err := c.execute(ctx, "USE "+quote(name)); err != nil {
		return err
	}
	reached, err := c.row(ctx, "SELECT database()")
	if err != nil {
		return err
	}
	return database.CheckReached(name, reached[0])
}

// scan calls f for each row of a query. A NULL is nil, and the values are valid until f returns.
func (c conn) scan(ctx context.Context, f func(values [][]byte) error, query string, args ...any) error {
	rows, err := c.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	values, pointers := make([][]byte, len(columns)), make([]any, len(columns))
	for i := range values {
		pointers[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(pointers...); err != nil {
			return err
		}
		if err := f(values); err != nil {
			return err
		}
	}
	return rows.Err()
}

// query returns the rows of a query as text. NULL is "".
func (c conn) query(ctx context.Context, query string, args ...any) (rows [][]string, err error) {
	err = c.scan(ctx, func(values [][]byte) error {
		row := make([]string, len(values))
		for i, v := range values {
			row[i] = string(v)
		}
		rows = append(rows, row)
		return nil
	}, query, args...)
	return rows, err
}

// row is query for exactly one row.
func (c conn) row(ctx context.Context, query string, args ...any) ([]string, error) {
	rows, err := c.query(ctx, query, args...)
	if err != nil || len(rows) == 0 {
		return nil, cmp.Or(err, sql.ErrNoRows)
	}
	return rows[0], nil
}

// column is query for the first column.
func (c conn) column(ctx context.Context, query string, args ...any) (values []string, err error) {
	rows, err := c.query(ctx, query, args...)
	for _, row := range rows {
		values = append(values, row[0])
	}
	return values, err
}

// quote returns names as one qualified identifier.
func quote(names ...string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return strings.Join(quoted, ".")
}
