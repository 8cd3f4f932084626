package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// With AND in place of CASE, the server would match the names of all databases once for each session.
const activityQuery = `
SELECT coalesce((to_jsonb(d) ->> 'sessions')::bigint, -1), d.tup_inserted + d.tup_updated + d.tup_deleted,
	a.pid, a.datid = d.datid, a.application_name, a.client_port, a.query ~* '^\s*(insert|update|delete|merge|truncate)\M', inet_client_port()
FROM pg_stat_database d LEFT JOIN pg_stat_activity a ON a.usesysid IS NOT NULL AND coalesce(a.backend_type, 'client backend') = 'client backend'
	AND CASE WHEN a.datname !~ '^` + database.IDPattern + `_[0-9]+$' THEN a.application_name !~ '^` + database.IDPattern + `$' END
WHERE d.datname = $1 ORDER BY 4 DESC, 3 LIMIT $2`

// An Observer looks at the user's database. One goroutine uses it.
type Observer struct {
	source *Source
	home   string // an empty database, because a lasting connection to any other would keep that from being copied
	conn   *pgconn.PgConn
}

func (s *Source) Observer(ctx context.Context) (database.Observer, error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	home, err := s.createLocked(ctx, "template0")
	if err != nil {
		return nil, err
	}
	return &Observer{source: s, home: home}, nil
}

// Close closes the connection.
func (o *Observer) Close() { disconnect(o.conn) }

// Activity returns the sessions and the counters of now. It does not enter the user's database.
func (o *Observer) Activity(ctx context.Context) (a database.Activity, err error) {
	if o.conn == nil || o.conn.IsClosed() {
		if err := o.connect(ctx); err != nil {
			return a, err
		}
	}
	args := [][]byte{[]byte(o.source.Name()), []byte(strconv.Itoa(database.MaxSessions))}
	rows, err := textRows(o.conn.ExecPrepared(ctx, "activity", args, nil, nil))
	if err != nil {
		disconnect(o.conn)
		return a, err
	}
	a.Socket = fmt.Sprint("/.s.PGSQL.", o.source.config.Port)
	for _, row := range rows {
		a.Opened, _ = strconv.ParseInt(row[0], 10, 64)
		a.Writes, _ = strconv.ParseInt(row[1], 10, 64)
		local, isTCP := o.conn.Conn().LocalAddr().(*net.TCPAddr)
		a.Forwarded = isTCP && strconv.Itoa(local.Port) != row[7]
		port, _ := strconv.ParseUint(row[5], 10, 16)
		if row[2] != "" {
			a.Sessions = append(a.Sessions, database.Session{PID: row[2], InDatabase: row[3] == "t", Application: row[4], Port: uint16(port), Writes: row[6] == "t"})
		}
	}
	return a, nil
}

func (o *Observer) connect(ctx context.Context) (err error) {
	if o.conn, err = o.source.connect(ctx, o.home); err != nil {
		return err
	}
	if _, err = o.conn.Prepare(ctx, "activity", activityQuery, nil); err != nil {
		disconnect(o.conn)
	}
	return err
}

// The xmin of a row of pg_class changes with most changes of the definition, and with TRUNCATE.
const versionsQuery = `
SELECT CASE WHEN n.nspname = 'public' THEN c.relname ELSE n.nspname || '.' || c.relname END,
	c.xmin::text || ' ' || pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid) + pg_stat_get_tuples_deleted(c.oid)
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'm') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'`

// Versions returns a text for each table of the user's database, which differs after a write. It opens one session there, and
// closes it at once, because that keeps other sweeps from copying the database.
func (o *Observer) Versions(ctx context.Context) (map[string]string, error) {
	conn, err := o.source.connect(ctx, o.source.Name())
	if err != nil {
		return nil, errors.New(reason(err))
	}
	defer disconnect(conn)
	rows, err := query(ctx, conn, versionsQuery)
	if err != nil {
		return nil, err
	}
	versions := make(map[string]string, len(rows))
	for _, row := range rows {
		versions[row[0]] = row[1]
	}
	return versions, nil
}
