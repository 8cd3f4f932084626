package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/packet"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// maxPrepared is the number of prepared statements that a session knows. Later ones are not calls.
const maxPrepared = 100_000

// lastPrepared is MariaDB's id for the statement that was prepared last. With it, a driver sends the execution before it knows the real id.
const lastPrepared = math.MaxUint32

// A session reads the commands of one connection, each with its whole response, as the server does. A call is a query or the
// execution of a prepared statement.
type session struct {
	database.Link
	clone          *Clone
	client, server peer

	// The login sets these.
	user                           string
	borders                        borders
	capabilities                   uint32
	scramble                       []byte
	isClientSecure, isServerSecure bool
	asksToCompress                 bool

	status     uint16 // of the server's last response
	inTxn      bool   // a call has begun a transaction, and the server has not ended it
	history    sqltext.History
	statements map[uint32]*prepared
	lastID     uint32 // of the last preparation, or 0 if that has failed
}

func (c *Clone) Serve(l database.Link) {
	client, reader := l.Client()
	s := &session{Link: l, clone: c, client: newPeer(bufferedConn{client, reader}), statements: map[uint32]*prepared{}}
	starting := l.BeginChore()
	err := s.start()
	starting.End(err == nil)
	for err == nil {
		err = s.serveCommand()
	}
	if errors.Is(err, packet.ErrPacketTooLarge) {
		s.Abort(fmt.Errorf("a statement has more than %d MiB, or a response more than %d MiB", maxRequest>>20, maxResponse>>20))
	}
}

func (s *session) start() error {
	server, err := s.Connect(s.clone.source.dial)
	if err != nil {
		return err
	}
	s.server = newPeer(server)
	if err := s.logIn(); err != nil {
		return err
	}
	s.server.EnableReadBuffering(bufferSize)
	s.client.MaxAllowedPacket, s.server.MaxAllowedPacket = maxRequest, maxResponse
	return nil
}

// escapes reports whether a backslash in a text escapes the next character.
func (s *session) escapes() bool { return s.status&protocol.SERVER_STATUS_NO_BACKSLASH_ESCAPED == 0 }

func (s *session) serveCommand() error {
	s.client.ResetSequence()
	s.server.ResetSequence()
	command, err := s.client.read()
	if err != nil {
		return err
	}
	c := cursor{rest: command[1:]}
	switch command[0] {
	case protocol.COM_QUERY, protocol.COM_STMT_PREPARE:
		return s.serveText(command)
	case protocol.COM_STMT_EXECUTE:
		p := s.statements[s.statementID(&c)]
		if p == nil {
			return s.runUnknown(command)
		}
		return s.execute(p, command, c)
	case protocol.COM_STMT_SEND_LONG_DATA:
		if p := s.statements[s.statementID(&c)]; p != nil {
			p.addLongData(c)
		}
		return s.server.send(command)
	case protocol.COM_STMT_CLOSE:
		delete(s.statements, s.statementID(&c))
		return s.server.send(command)
	case protocol.COM_QUIT:
		return cmp.Or(s.server.send(command), io.EOF)
	case protocol.COM_INIT_DB:
		return s.use(string(c.rest), command)
	case protocol.COM_CHANGE_USER:
		return s.changeUser(command, c)
	case protocol.COM_STMT_FETCH:
		return s.fetch(s.statements[s.statementID(&c)], command)
	case protocol.COM_FIELD_LIST:
		return s.exchange(s.BeginChore(), command, (*response).list)
	case protocol.COM_RESET_CONNECTION:
		clear(s.statements)
		fallthrough
	case protocol.COM_PING, protocol.COM_STMT_RESET, protocol.COM_SET_OPTION, protocol.COM_STATISTICS, protocol.COM_PROCESS_KILL:
		return s.exchange(s.BeginChore(), command, (*response).single)
	}
	if command[0] == protocol.COM_SLEEP && s.asksToCompress { // no client sends that command, but a short compressed packet begins so
		const why = "the program compresses its statements, although the proxy does not offer compression: turn it off in the driver, as with compress=False"
		s.Note(why) // the driver cannot read the error, and may exit before the run fails
		return s.abort(errors.New(why))
	}
	s.Miss(fmt.Sprintf("the proxy cannot read command %#02x of the protocol", command[0]))
	return s.reject(fmt.Sprintf("command %#02x of the protocol was rejected, because it may act on the whole server, as the reading of its binary log does", command[0]))
}

// statementID reads the id of a prepared statement. After a failed preparation it replaces lastPrepared in the command with an id that
// no statement has. The server has not seen a preparation that the proxy has rejected, and would execute the one before.
func (s *session) statementID(c *cursor) uint32 {
	field := c.bytes(4)
	if id := uint32(protocol.FixedLengthInt(field)); id != lastPrepared {
		return id
	}
	if s.lastID == 0 {
		clear(field)
	}
	return s.lastID
}

// execute serves the execution of a prepared statement. The cursor is after its id.
func (s *session) execute(p *prepared, command []byte, c cursor) error {
	u := p.undo
	values, command := p.bind(command, c, func(parameter int, value []byte) []byte {
		if !slices.Contains(u.schemaParameters, parameter) {
			return nil
		}
		clone, matches := s.borders.matchOriginal(string(value))
		if !matches {
			return nil
		}
		u.showsOriginal = true
		return encodeText(clone)
	})
	return s.run(p.Statement, values, command, func(r *response) error {
		r.undo, r.isBinary = u, true
		err := r.results()
		p.cursorUndo, p.cursorColumns = u, r.columns
		return err
	})
}

// fetch serves a request for the rows of a cursor. The statement is nil if it is unknown.
func (s *session) fetch(p *prepared, command []byte) error {
	return s.exchange(s.BeginChore(), command, func(r *response) error {
		if p != nil {
			r.undo, r.columns, r.isBinary = p.cursorUndo, p.cursorColumns, true
		}
		_, _, err := r.items(r.restoreRow)
		return err
	})
}

// runUnknown serves the execution of a statement whose text the session does not know. Usually the server does not know it either.
func (s *session) runUnknown(command []byte) error {
	return s.exchange(s.BeginChore(), command, func(r *response) error {
		err := r.results()
		if err == nil && r.failure == nil {
			s.Miss(fmt.Sprintf("the proxy does not know the text of a prepared statement; it remembers %d for each connection", maxPrepared))
		}
		return err
	})
}

func (s *session) reject(why string) error {
	s.Note(why)
	return s.client.send(errorPacket(why))
}

func (s *session) use(name string, command []byte) error {
	if s.borders.isClosed(name) {
		return s.reject(s.borders.whyClosed(name))
	}
	if clone, ok := s.borders.cloneOf(name); ok {
		command = append(command[:1], clone...)
	}
	s.borders.usesOriginal = s.borders.isOriginal(name)
	return s.exchange(s.BeginChore(), command, (*response).single)
}

func (s *session) changeUser(command []byte, c cursor) error {
	defer s.BeginChore().End(true)
	clear(s.statements)
	command, err := s.redirect(command, c, s.capabilities&protocol.CLIENT_SECURE_CONNECTION|protocol.CLIENT_CONNECT_WITH_DB)
	if err != nil {
		return err
	}
	return s.authenticate(command)
}

// serveText serves a query, or the preparation of a statement.
func (s *session) serveText(command []byte) error {
	if command[0] == protocol.COM_STMT_PREPARE {
		s.lastID = 0
	}
	sql := string(command[1:])
	statement := Dialect(s.escapes()).Read(sql)
	e := &edits{borders: s.borders, escapes: s.escapes()}
	confined, why := e.apply(sql)
	if why != "" {
		s.recordFailure(statement, errorPacket(why))
		return s.reject(why)
	}
	command = append(command[:1], confined...)
	if command[0] == protocol.COM_QUERY {
		s.borders.usesOriginal = e.usesOriginal
		return s.run(statement, nil, command, func(r *response) error {
			r.undo = e.undo
			return r.results()
		})
	}
	return s.exchange(s.BeginChore(), command, func(r *response) error {
		r.undo = e.undo
		id, parameters, err := r.preparation()
		s.lastID = id
		if r.failure != nil {
			s.recordFailure(statement, r.failure)
		} else if err == nil && len(s.statements) < maxPrepared {
			s.statements[id] = &prepared{Statement: statement, parameters: parameters, undo: e.undo}
		}
		return err
	})
}

// recordFailure records the call of a statement that is not executed.
func (s *session) recordFailure(statement sqltext.Statement, failure []byte) {
	if statement.Shape == "" {
		return
	}
	call := s.Begin(database.Request{Shape: statement.Shape, Text: statement.Text, SQL: statement.SQL, Writes: statement.Writes})
	call.Deliver()
	call.Fail(describeError(failure))
	call.End(true)
}

// run serves a command that executes a statement.
func (s *session) run(statement sqltext.Statement, values [][]byte, command []byte, read func(*response) error) error {
	isAutocommit := s.status&protocol.SERVER_STATUS_AUTOCOMMIT != 0
	if s.inTxn && !isAutocommit && turnsOnAutocommit(statement) {
		statement = sqltext.Statement{Shape: "commit", Text: statement.Text, SQL: statement.SQL, Writes: true, Ends: true, Txn: database.Commits}
	}
	if statement.Shape == "" || statement.Ends && !s.inTxn { // pools roll back each connection that they get back
		return s.exchange(s.BeginChore(), command, read)
	}
	part := statement.Txn
	if part == "" && s.inTxn {
		part = database.Inside
	} else if part == "" && !isAutocommit {
		part = database.Begins
	}
	s.inTxn = part.IsOpen() || statement.LeavesOpen
	call := s.Begin(s.history.Next(statement, part, s.Carries(withConstants(values, statement, s.escapes()))))
	isVictim := call.Deadlock()
	if isVictim {
		return s.deadlock(call, statement, command, read)
	}
	return s.exchange(call, command, func(r *response) error {
		err := read(r)
		r.report(statement)
		return err
	})
}

// exchange sends a command, and passes on the response that read reads. A fault of the call may end the connection.
func (s *session) exchange(call database.Call, command []byte, read func(*response) error) error {
	defer call.End(false)
	if !call.Pass(database.Before) {
		return io.EOF
	}
	call.Deliver()
	r := &response{session: s, call: call, isHeld: call.Trapped(database.After)}
	if err := s.server.send(command); err != nil {
		return err
	}
	if err := read(r); err != nil {
		return err
	}
	passed := true
	if r.isHeld {
		s.Watch(func() { passed = call.Pass(database.After) })
	}
	if !passed {
		return io.EOF
	}
	call.End(true)
	return r.release()
}

// readOK returns the number of rows in an OK packet, and keeps its status.
func (s *session) readOK(payload []byte) (rows int) {
	c := cursor{rest: payload[1:]}
	rows = int(min(c.encoded(), math.MaxInt32))
	c.encoded() // the generated id
	s.setStatus(c)
	return rows
}

func (s *session) setStatus(c cursor) {
	s.status = uint16(c.fixed(2))
	if s.status&protocol.SERVER_MORE_RESULTS_EXISTS == 0 && s.status&protocol.SERVER_STATUS_IN_TRANS == 0 {
		s.inTxn = false
	}
}
