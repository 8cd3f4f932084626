package database

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

const (
	// MaxRows and maxBytes bound what Tables returns, for all tables together.
	MaxRows  = 1_000_000
	maxBytes = 256 << 20
	// A table with more rows or bytes than these is large. Its rows are read only after a run has changed it.
	LargeRows  = 1000
	LargeBytes = 1 << 20
)

// A Reader has tables that are outputs.
type Reader interface {
	// Tables returns one snapshot of the tables, except those that skip selects. Instead of waiting for a lock it returns ErrLocked.
	Tables(ctx context.Context, skip func(table string) bool) ([]Table, error)
}

// A Replacer can change the values in its tables.
type Replacer interface {
	// Replace returns the number of rows that it has changed. It does not wait for a lock.
	Replace(context.Context, Replacement) (rows int, err error)
}

// A Replacement gives a column a new value in the rows that have an old one. The names and values are as in a Table.
type Replacement struct{ Table, Column, Old, New string }

// ErrOverwritten is the error of Replace if the rows do not get the new value.
var ErrOverwritten = errors.New("a trigger overwrites it")

// A Column is a column of a Table.
type Column struct {
	Name             string
	Numeric, Integer bool
	Generated        bool   // by a sequence of the server
	Key              bool   // part of the primary key, or of a unique index if the database generates the primary key
	Primary          bool   // the whole primary key
	References       Target // by its foreign key with the fewest columns; the zero value without one
}

// A Target is the column that a foreign key points to. The names are as in a Table.
type Target struct{ Table, Column string }

// A Table has the values of its rows as text, and nil for NULL. A binary value is its bytes.
type Table struct {
	Name    string // with its schema, unless that is public
	Columns []Column
	Rows    [][]*string
	// Untouched is for a large table that no run has changed. Its rows are not read.
	Untouched bool
	// Unreadable is for a table on which the URL's user has no privilege. It has no rows.
	Unreadable bool
	// LacksTransactions is for a table that a rollback may not restore, as one of MyISAM.
	LacksTransactions bool
}

// ErrLocked says that the tables cannot be read now.
var ErrLocked = errors.New("a table is locked")

// ErrSlow is the error of Tables if its context has ended by a timeout.
var ErrSlow = errors.New("the server is too slow to return its tables in time; try a lower --parallel")

// A Size is that of the tables of one snapshot.
type Size struct{ rows, bytes int }

// Add appends a row to a table, unless the snapshot would be too large. A nil value is NULL.
func (s *Size) Add(t *Table, values [][]byte) error {
	texts, row := make([]string, len(values)), make([]*string, len(values))
	for i, value := range values {
		if value != nil {
			texts[i], row[i] = string(value), &texts[i]
			s.bytes += len(value)
		}
	}
	s.rows++
	if s.rows > MaxRows || s.bytes > maxBytes {
		return fmt.Errorf("the tables have more than %d rows or %d MiB", MaxRows, maxBytes>>20)
	}
	t.Rows = append(t.Rows, row)
	return nil
}

// Touched has the names of the large tables that a run has changed. All later runs read those, so that they can be compared with it.
type Touched struct{ names sync.Map }

// Add records that a run has changed a table.
func (t *Touched) Add(table string) { t.names.Store(table, true) }

// Has reports whether a run has changed a table.
func (t *Touched) Has(table string) bool {
	_, ok := t.names.Load(table)
	return ok
}

// UUID returns 16 bytes in the form that a UUID has in a record.
func UUID(v []byte) []byte {
	return fmt.Appendf(nil, "%x-%x-%x-%x-%x", v[:4], v[4:6], v[6:8], v[8:10], v[10:])
}
