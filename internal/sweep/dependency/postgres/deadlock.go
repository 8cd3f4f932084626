package postgres

import (
	"bytes"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// This file lets a statement fail as the victim of a deadlock. The server gets a message that really fails, so it aborts the transaction, keeps
// its savepoints, and skips the rest of a pipeline by itself. Only the text of its error is replaced.

// victim is the name of a portal or a prepared statement that does not exist. The server's error has it, in every language.
const victim = "fencepost_deadlock_victim"

// failingBody returns the body of a Query or an Execute that fails.
func failingBody(kind byte) []byte {
	if kind == msgQuery {
		return []byte("EXECUTE " + victim + "\x00")
	}
	const allRows = "\x00\x00\x00\x00"
	return []byte(victim + "\x00" + allRows)
}

// asDeadlock returns the body of the error of a deadlock if a message is the response to failingBody, and otherwise nil.
func asDeadlock(kind byte, body []byte) []byte {
	if kind != msgError || !bytes.Contains(body, []byte(victim)) {
		return nil
	}
	var e pgproto3.ErrorResponse
	if e.Decode(body) != nil || !strings.Contains(e.Message, victim) {
		return nil
	}
	deadlock := pgproto3.ErrorResponse{
		Severity: e.Severity, SeverityUnlocalized: e.SeverityUnlocalized, Code: "40P01", Message: "deadlock detected",
		Detail: "Fencepost has caused this error.", File: "deadlock.c", Routine: "DeadLockReport",
	}
	message, err := deadlock.Encode(nil)
	if err != nil {
		return nil
	}
	return message[headerSize:]
}
