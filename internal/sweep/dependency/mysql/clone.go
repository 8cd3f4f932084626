package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A Clone is the database of one run.
type Clone struct {
	name     string
	source   *Source
	borders  atomic.Pointer[borders] // a session copies them at its login
	isLinked bool
	uncopied []string // phrases
	lost     []string // phrases for values that did not fit. A clone of this clone lacks them, too, without a warning of the server

	mu   sync.Mutex
	conn conn
}

func (c *Clone) Name() string     { return c.name }
func (c *Clone) Uncopied() string { return database.ListNames(slices.Concat(c.uncopied, c.lost)) }

// shortWaits sets the shortest timeouts that the server has.
const shortWaits = "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1"

// forSnapshots are the settings of a connection that reads tables.
var forSnapshots = []string{shortWaits, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"}

// with calls f with the connection for the clone.
func (c *Clone) with(ctx context.Context, f func(conn) error) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn.Conn == nil || c.conn.PingContext(ctx) != nil {
		c.conn.close()
		if c.conn, err = c.source.connect(ctx, forSnapshots...); err != nil {
			return err
		}
	}
	if err = f(c.conn); err != nil {
		c.conn.close() // ends its transaction
	}
	return err
}

func (c *Clone) Disconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conn.close()
}

func (c *Clone) Drop() {
	c.Disconnect()
	c.source.drop(context.Background(), c.name)
}

// RaiseSequences leaves out a table that a transaction of the program has open.
func (c *Clone) RaiseSequences(ctx context.Context) error {
	return c.with(ctx, func(conn conn) error {
		relations, err := listRelations(ctx, conn, c.name)
		if err != nil {
			return fmt.Errorf("cannot raise the sequences: %w", err)
		}
		for _, r := range relations {
			if err := c.raise(ctx, conn, r); err != nil && !isBusy(err) {
				return fmt.Errorf("cannot raise the ids of %q: %w", r.Name, err)
			}
		}
		return nil
	})
}

func (c *Clone) raise(ctx context.Context, conn conn, r relation) error {
	name := quote(c.name, r.Name)
	var query, statement string
	switch {
	case r.kind == sequenceTable:
		return conn.execute(ctx, fmt.Sprintf("UPDATE %s SET %s = %[2]s + %d", name, nextValue, database.SequenceGap))
	case r.kind == sequence: // a value beyond its end changes nothing
		query, statement = "SELECT next_not_cached_value + ? * greatest(increment, 1) FROM "+name, "DO setval(%s, %s)"
	case r.counter != "":
		query, statement = fmt.Sprintf("SELECT CAST(auto_increment + ? AS UNSIGNED) FROM information_schema.tables WHERE table_schema = %s AND table_name = %s",
			quoteText(c.name, true), quoteText(r.Name, true)), "ALTER TABLE %s AUTO_INCREMENT = %s"
	default:
		return nil
	}
	next, err := conn.row(ctx, query, database.SequenceGap)
	if err != nil {
		return err
	}
	return conn.execute(ctx, fmt.Sprintf(statement, name, cmp.Or(next[0], strconv.Itoa(1+database.SequenceGap))))
}

func (c *Clone) Replace(ctx context.Context, r database.Replacement) (rows int, err error) {
	err = c.with(ctx, func(conn conn) error {
		table, column := quote(c.name, r.Table), quote(r.Column)
		count := func(value string) (int, error) {
			row, err := conn.row(ctx, fmt.Sprintf("SELECT count(*) FROM %s WHERE %s = ?", table, column), value)
			if err != nil {
				return 0, err
			}
			return strconv.Atoi(row[0])
		}
		rows, err = count(r.Old)
		if err != nil || rows == 0 {
			return err
		}
		if err := conn.execute(ctx, "START TRANSACTION"); err != nil {
			return err
		}
		if _, err := conn.ExecContext(ctx, fmt.Sprintf("UPDATE %s SET %s = ? WHERE %[2]s = ?", table, column), r.New, r.Old); err != nil {
			return err
		}
		if changed, err := count(r.New); err != nil || changed == 0 {
			return cmp.Or(err, database.ErrOverwritten)
		}
		return conn.execute(ctx, "COMMIT")
	})
	return rows, err
}

// isBusy reports whether an error goes away when the program has ended a transaction or a migration.
func isBusy(err error) bool {
	return slices.Contains([]uint16{
		protocol.ER_LOCK_WAIT_TIMEOUT, protocol.ER_LOCK_DEADLOCK, protocol.ER_TABLE_DEF_CHANGED, protocol.ER_NO_SUCH_TABLE, protocol.ER_BAD_FIELD_ERROR,
	}, code(err))
}

func (c *Clone) Tables(ctx context.Context, skip func(table string) bool) (tables []database.Table, err error) {
	err = c.with(ctx, func(conn conn) error {
		tables, err = readTables(ctx, conn, c.name, skip, func(r relation) (bool, error) { return c.isUntouched(ctx, conn, r) })
		return err
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = database.ErrSlow
	}
	return tables, err
}

// readTables reads one snapshot. It does not read the rows of a table that isUntouched selects.
func readTables(ctx context.Context, c conn, db string, skip func(string) bool, isUntouched func(relation) (bool, error)) (tables []database.Table, err error) {
	relations, err := listRelations(ctx, c, db)
	if err == nil {
		err = c.execute(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")
	}
	if err != nil {
		return nil, err
	}
	var size database.Size
	for _, r := range relations {
		if r.kind != table || skip != nil && skip(r.Name) {
			continue
		}
		t := r.Table
		t.Untouched, err = isUntouched(r)
		if err == nil && !t.Untouched {
			t, err = r.read(ctx, c, db, &size)
		}
		if isBusy(err) {
			return nil, fmt.Errorf("%w: %q", database.ErrLocked, r.Name)
		} else if err != nil {
			return nil, fmt.Errorf("cannot read table %q: %w; --ignore leaves a table out", r.Name, err)
		}
		tables = append(tables, t)
	}
	return tables, c.execute(ctx, "ROLLBACK")
}
