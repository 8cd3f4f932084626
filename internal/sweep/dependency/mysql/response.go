package mysql

import (
	"bytes"
	"fmt"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/packet"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// A response is that of one command. Its methods read the packets of one form of response.
type response struct {
	*session
	call database.Call

	isHeld bool // a fault waits for its end
	held   [][]byte
	size   int // of held

	undo     undo
	isBinary bool     // its rows are those of a prepared statement
	columns  [][]byte // the definitions for the current rows, if undo needs them

	rows    int
	lastRow []byte
	failure []byte // the error packet
}

// next reads a packet of the server, and passes it on.
func (r *response) next() ([]byte, error) {
	payload, err := r.receive()
	if err != nil {
		return nil, err
	}
	return payload, r.pass(payload)
}

func (r *response) receive() (payload []byte, err error) {
	if r.server.BufferedPacketSize() < 0 {
		r.Watch(func() { payload, err = r.server.read() })
	} else {
		payload, err = r.server.read()
	}
	if err == nil && payload[0] == protocol.ERR_HEADER {
		r.failure = payload
	}
	return payload, err
}

func (r *response) pass(payload []byte) error {
	if !r.isHeld {
		return r.client.write(payload)
	}
	r.held, r.size = append(r.held, payload), r.size+len(payload)
	if r.size > maxResponse {
		return packet.ErrPacketTooLarge
	}
	return nil
}

// release sends the client all that has been read.
func (r *response) release() error {
	for _, payload := range r.held {
		if err := r.client.write(payload); err != nil {
			return err
		}
	}
	r.held = nil
	return r.client.Flush()
}

func (r *response) single() error {
	payload, err := r.next()
	if err == nil && payload[0] == protocol.OK_HEADER {
		r.readOK(payload)
	}
	return err
}

// list reads columns or rows, which end with an EOF packet or an error.
func (r *response) list() error {
	_, _, err := r.items(func(payload []byte) []byte { return payload })
	return err
}

// definitions reads the columns of a result.
func (r *response) definitions() error {
	r.columns = nil
	_, _, err := r.items(r.restoreColumn)
	return err
}

// items passes on what restore returns for each item, unless that is nil.
func (r *response) items(restore func([]byte) []byte) (count int, last []byte, err error) {
	const shortestRow = 9 // of those that begin as an EOF packet does
	for {
		payload, err := r.receive()
		if err != nil {
			return count, nil, err
		}
		if r.failure != nil {
			return count, nil, r.pass(payload)
		}
		if payload[0] == protocol.EOF_HEADER && len(payload) < shortestRow {
			c := cursor{rest: payload}
			c.bytes(3) // the header and the number of warnings
			r.setStatus(c)
			return count, last, r.pass(payload)
		}
		payload = restore(payload)
		if payload == nil {
			continue
		}
		if err := r.pass(payload); err != nil {
			return count, nil, err
		}
		count, last = count+1, payload
	}
}

// results reads a result for each statement of a query.
func (r *response) results() error {
	for {
		payload, err := r.next()
		switch {
		case err != nil || r.failure != nil:
			return err
		case payload[0] == protocol.LocalInFile_HEADER:
			if err := r.sendFile(); err != nil {
				return err
			}
			continue
		case payload[0] == protocol.OK_HEADER:
			r.rows += r.readOK(payload)
		default:
			err = r.resultSet()
		}
		if err != nil || r.failure != nil || r.status&protocol.SERVER_MORE_RESULTS_EXISTS == 0 {
			return err
		}
	}
}

func (r *response) resultSet() error {
	if err := r.definitions(); err != nil || r.failure != nil {
		return err
	}
	if r.status&protocol.SERVER_STATUS_CURSOR_EXISTS != 0 { // the client fetches the rows later
		r.rows = -1
		return nil
	}
	rows, last, err := r.items(r.restoreRow)
	r.rows, r.lastRow = r.rows+rows, last
	return err
}

// sendFile passes on the file of LOAD DATA LOCAL, which ends with an empty packet.
func (r *response) sendFile() error {
	if err := r.release(); err != nil {
		return err
	}
	for {
		part, err := r.client.ReadPacket()
		if err == nil {
			err = r.server.send(part)
		}
		if err != nil || len(part) == 0 {
			return err
		}
	}
}

// preparation returns the id of a prepared statement, and the number of its parameters.
func (r *response) preparation() (id uint32, parameters int, err error) {
	payload, err := r.next()
	if err != nil || r.failure != nil {
		return 0, 0, err
	}
	c := cursor{rest: payload[1:]}
	id = uint32(c.fixed(4))
	columns := c.fixed(2)
	if parameters = int(c.fixed(2)); parameters > 0 {
		err = r.list()
	}
	if columns > 0 && err == nil && r.failure == nil {
		err = r.definitions()
	}
	return id, parameters, err
}

// report records the result of a statement. Most errors leave the transaction open, and a statement such as CREATE commits it.
func (r *response) report(statement sqltext.Statement) {
	if r.failure == nil {
		if countsRows(statement) && r.rows >= 0 {
			r.call.Count(r.rows, answerIn(statement, r.lastRow))
		}
		if !r.inTxn {
			r.call.Correct(database.Inside, database.Commits)
			r.call.Correct(database.Begins, "")
		}
		return
	}
	r.call.Fail(describeError(r.failure))
	if number, _ := readError(r.failure); number == protocol.ER_LOCK_DEADLOCK {
		r.inTxn = false
		r.call.Correct(database.Inside, database.Aborts)
		r.call.Correct(database.Begins, database.Aborts)
	}
}

func describeError(payload []byte) string {
	number, state := readError(payload)
	return fmt.Sprintf("error %d (SQLSTATE %s)", number, state)
}

// answerIn returns the value of SELECT EXISTS, as text or in binary, or nil. MySQL has no booleans, so only the statement shows one.
func answerIn(statement sqltext.Statement, row []byte) *bool {
	if !strings.HasPrefix(statement.Shape, "select exists ") {
		return nil
	}
	switch string(bytes.TrimRight(row, "\x00")) {
	case "\x011", "\x00\x00\x01":
		return new(true)
	case "\x010", "":
		return new(false)
	}
	return nil
}
