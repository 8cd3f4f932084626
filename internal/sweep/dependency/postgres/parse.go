package postgres

import (
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file records a statement that fails when it is prepared, as one for a missing table does. A driver that waits for the response
// to its Parse then sends no Execute, so the statement would be no call.

func (s *session) expectParse(statement sqltext.Statement) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.parsing) < maxPrepared {
		s.parsing = append(s.parsing, statement)
	}
}

// followParseLocked reads a message of the server.
func (s *session) followParseLocked(kind byte, body []byte) {
	if len(s.parsing) == 0 || kind != msgParsed && kind != msgError {
		return
	}
	statement := s.parsing[0]
	if kind == msgParsed {
		s.parsing = s.parsing[1:]
		return
	}
	s.parsing = nil // after an error, the server skips the other messages up to the Sync
	isOfCall := len(s.completed) > 0 || len(s.waiting) > 0 && s.waiting[0].kind != msgSync
	var e pgproto3.ErrorResponse
	if isOfCall || statement.Shape == "" || e.Decode(body) != nil {
		return
	}
	call := s.Begin(database.Request{Shape: statement.Shape, Text: statement.Text, SQL: statement.SQL, Writes: statement.Writes})
	call.Deliver()
	call.Fail("SQLSTATE " + e.Code)
	call.End(true)
}
