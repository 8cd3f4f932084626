package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// largeTables describes the large tables of a template.
type largeTables struct {
	nextXID string // each row that is written in a clone has at least this xmin
	byName  map[string]largeTable
}

type largeTable struct{ columns, rows string }

// count returns the number of rows of a table, and reports whether one is newer than the template. No row leaves the server.
func (l *largeTables) count(ctx context.Context, conn *pgconn.PgConn, r relation) (rows string, hasNew bool, err error) {
	result, err := query(ctx, conn, "SELECT count(*), min(age(xmin)) <= age($1::xid) FROM "+r.from, l.nextXID)
	if err != nil {
		return "", false, err
	}
	return result[0][0], result[0][1] == "t", nil
}

// findLargeLocked leaves out a table after an error. Then Tables reads it, and reports the error unless the table is skipped.
func (s *Source) findLargeLocked(ctx context.Context) *largeTables {
	l := &largeTables{byName: map[string]largeTable{}}
	conn, err := s.connect(ctx, s.template)
	if err != nil {
		return l
	}
	defer disconnect(conn)
	next, err := query(ctx, conn, "SELECT txid_snapshot_xmax(txid_current_snapshot()) % 4294967296, set_config('lock_timeout', '200ms', false)")
	if err != nil {
		return l
	}
	l.nextXID = next[0][0]
	relations, _ := listRelations(ctx, conn)
	for _, r := range relations {
		if r.Unreadable {
			continue
		}
		size, err := query(ctx, conn, fmt.Sprintf("SELECT count(*) > %d OR sum(pg_column_size(t.*)) > %d FROM (SELECT * FROM %s LIMIT %[1]d + 1) t", database.LargeRows, database.LargeBytes, r.from))
		if err != nil || size[0][0] != "t" {
			continue
		}
		if rows, _, err := l.count(ctx, conn, r); err == nil {
			l.byName[r.Name] = largeTable{r.columns, rows}
		}
	}
	return l
}

// isUntouched reports whether a table is large, and as in the template in all runs so far. An insert or an update leaves a new row,
// and a delete fewer rows.
func (c *Clone) isUntouched(ctx context.Context, conn *pgconn.PgConn, r relation) (bool, error) {
	touched := c.source.touched
	want, isLarge := c.large.byName[r.Name]
	if touched.Has(r.Name) || !isLarge {
		return false, nil
	}
	rows, hasNew, err := c.large.count(ctx, conn, r)
	if err != nil {
		return false, err
	}
	if hasNew || want != (largeTable{r.columns, rows}) {
		touched.Add(r.Name)
		return false, nil
	}
	return true, nil
}

func (s *Source) Originals(ctx context.Context, names []string) ([]database.Table, error) {
	s.creating.Lock() // nobody may be connected to a template while it is cloned
	defer s.creating.Unlock()
	conn, err := s.connect(ctx, s.template)
	if err != nil {
		return nil, errors.New(reason(err))
	}
	defer disconnect(conn)
	skip := func(name string) bool { return !slices.Contains(names, name) }
	return readTables(ctx, conn, skip, func(relation) (bool, error) { return false, nil })
}
