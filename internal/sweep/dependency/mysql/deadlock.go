package mysql

import (
	"encoding/binary"
	"errors"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// deadlock lets a command fail as the victim of a deadlock, whose whole transaction InnoDB rolls back.
//
// The server still executes the command, in a transaction that is rolled back, too. A driver sends the types of a prepared statement's
// parameters only with its first execution, so a retry would be malformed if the server had missed that.
func (s *session) deadlock(call database.Call, statement sqltext.Statement, command []byte, read func(*response) error) error {
	defer call.End(false)
	const rollback = "ROLLBACK AND NO CHAIN NO RELEASE" // whatever completion_type is
	for _, sql := range []string{rollback, "START TRANSACTION"} {
		if err := s.queryUnseen(sql); err != nil {
			return err
		}
	}
	if _, err := s.exchangeUnseen(command, read); err != nil {
		return err
	}
	if err := s.queryUnseen(rollback); err != nil {
		return err
	}
	head := binary.LittleEndian.AppendUint16([]byte{protocol.ERR_HEADER}, protocol.ER_LOCK_DEADLOCK)
	r := &response{session: s, call: call, failure: append(head, "#40001Deadlock found when trying to get lock; try restarting transaction"...)}
	r.report(statement)
	call.End(true)
	return s.client.send(r.failure)
}

// exchangeUnseen sends a command whose response the client does not get.
func (s *session) exchangeUnseen(command []byte, read func(*response) error) (*response, error) {
	s.server.ResetSequence()
	if err := s.server.send(command); err != nil {
		return nil, err
	}
	r := &response{session: s, isHeld: true}
	return r, read(r)
}

// queryUnseen runs a statement of the proxy. If the server rejects it, as it does in an XA transaction, the error ends the connection.
func (s *session) queryUnseen(sql string) error {
	r, err := s.exchangeUnseen(append([]byte{protocol.COM_QUERY}, sql...), (*response).single)
	if err == nil && r.failure != nil {
		return errors.New(describeError(r.failure))
	}
	return err
}
