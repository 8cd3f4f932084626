package main

import "database/sql"

// database is the pool of DATABASE_URL.
var database *sql.DB

// A statement is SQL, followed by its arguments.
type statement []any

// A session is a pool or a transaction.
type session interface {
	Exec(query string, values ...any) (sql.Result, error)
	QueryRow(query string, values ...any) *sql.Row
}

func (s statement) run() error { return s.runIn(database) }

func (s statement) runIn(in session) error {
	_, err := s.exec(in)
	return err
}

func (s statement) exec(in session) (sql.Result, error) {
	text, values := s.translate()
	return in.Exec(text, values...)
}

// change runs a statement, and returns ifNone if it changes no row.
func (s statement) change(in session, ifNone error) error {
	result, err := s.exec(in)
	if err != nil {
		return err
	}
	if rows, err := result.RowsAffected(); err != nil || rows > 0 {
		return err
	}
	return ifNone
}

// scan reads the first row of a query.
func (s statement) scan(in session, columns ...any) error {
	text, values := s.translate()
	return in.QueryRow(text, values...).Scan(columns...)
}

// collect reads all rows of a query. columns returns the targets for one row.
func collect[T any](s statement, columns func(*T) []any) (all []T, err error) {
	text, values := s.translate()
	rows, err := database.Query(text, values...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var row T
		if err := rows.Scan(columns(&row)...); err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

// inTransaction commits what work does, unless it fails.
func inTransaction(pool *sql.DB, work func(*sql.Tx) error) error {
	tx, err := pool.Begin()
	if err != nil {
		return err
	}
	if err := work(tx); err != nil {
		_ = tx.Rollback() // the connection may be gone
		return err
	}
	return tx.Commit()
}

// transact runs statements in one transaction.
func transact(statements ...statement) error {
	return inTransaction(database, func(tx *sql.Tx) error {
		for _, s := range statements {
			if err := s.runIn(tx); err != nil {
				return err
			}
		}
		return nil
	})
}
