package mysql

import (
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// The time between two looks is restFactor times that of a look, which opens each table, within these bounds.
const (
	restFactor       = 20
	minRest, maxRest = 50 * time.Millisecond, 500 * time.Millisecond
)

// An observer looks at the user's database. The server counts no writes, but it knows the second of each table's last change.
type observer struct {
	source *Source
	conn   conn
	socket string

	times  string // of the tables, at the last look
	writes int64
}

func (s *Source) Observer(context.Context) (database.Observer, error) {
	return &observer{source: s}, nil
}

func (o *observer) Close() { o.conn.close() }

const (
	sessionsQuery = `
SELECT id, host, db = ?, coalesce(info, '') REGEXP '^[[:space:]]*(insert|update|delete|replace|truncate)[[:space:]]'
FROM information_schema.processlist WHERE db IS NOT NULL AND db NOT REGEXP '^` + database.IDPattern + `_[0-9]+$' ORDER BY 3 DESC, 1 LIMIT ?`
	timesQuery = `
SELECT table_name, create_time, update_time, auto_increment, update_time >= now() - INTERVAL 1 SECOND FROM information_schema.tables
WHERE table_schema = ? AND table_type <> 'VIEW' ORDER BY 1`
)

func (o *observer) Activity(ctx context.Context) (a database.Activity, err error) {
	began := time.Now()
	if err = o.connect(ctx); err == nil {
		a, err = o.read(ctx)
	}
	if err != nil {
		o.conn.close()
		o.conn = conn{}
	}
	a.Rest = min(max(minRest, restFactor*time.Since(began)), maxRest)
	return a, err
}

func (o *observer) connect(ctx context.Context) (err error) {
	if o.conn.Conn != nil {
		return nil
	}
	if o.conn, err = o.source.connect(ctx, forSnapshots...); err != nil {
		return err
	}
	row, err := o.conn.row(ctx, "SELECT @@socket")
	if err == nil {
		o.socket = "/" + path.Base(row[0])
	}
	return err
}

func (o *observer) read(ctx context.Context) (a database.Activity, err error) {
	db := o.source.database
	sessions, err := o.conn.query(ctx, sessionsQuery, db, database.MaxSessions)
	if err != nil {
		return a, err
	}
	for _, row := range sessions {
		host, port, isTCP := cutPort(row[1])
		a.Forwarded = a.Forwarded || isTCP && host != "localhost" && !net.ParseIP(host).IsLoopback() && o.source.isLocal()
		a.Sessions = append(a.Sessions, database.Session{PID: row[0], InDatabase: row[2] == "1", Port: port, Writes: row[3] == "1"})
	}
	times, err := o.conn.query(ctx, timesQuery, db)
	if err != nil {
		return a, err
	}
	isRecent := slices.ContainsFunc(times, func(row []string) bool { return row[4] == "1" }) // another write in that second would not show
	if now := fmt.Sprint(times); isRecent || now != o.times {
		o.times = now
		o.writes++
	}
	a.Writes, a.Socket, a.HidesSessions = o.writes, o.socket, len(o.source.grants.missing(db, "PROCESS")) > 0
	return a, nil
}

// cutPort splits the address of a client. That of a unix socket has no port.
func cutPort(client string) (host string, port uint16, isTCP bool) {
	i := strings.LastIndexByte(client, ':')
	number, err := strconv.ParseUint(client[i+1:], 10, 16)
	if i < 0 || err != nil {
		return client, 0, false
	}
	return client[:i], uint16(number), true
}

// isLocal reports whether the URL has a port of this machine. If the server sees clients from elsewhere, that port is forwarded.
func (t target) isLocal() bool { return t.host == "localhost" || net.ParseIP(t.host).IsLoopback() }

// Versions has the next id of each table, too, because a row may have come and gone.
func (o *observer) Versions(ctx context.Context) (map[string]string, error) {
	db := o.source.database
	relations, err := listRelations(ctx, o.conn, db)
	if err != nil {
		return nil, err
	}
	times, err := o.conn.query(ctx, timesQuery, db)
	if err != nil {
		return nil, err
	}
	versions := make(map[string]string, len(relations))
	for _, r := range relations {
		if versions[r.Name], err = r.fingerprint(ctx, o.conn, db); err != nil {
			return nil, err
		}
	}
	for _, row := range times {
		versions[row[0]] += " " + row[3]
	}
	return versions, nil
}
