package postgres

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

const (
	// bufferSize is the size of the buffer for each direction.
	bufferSize = 32 << 10
	// headerSize is the size of a message's type and length.
	headerSize = 5
	// maxPrepared is the number of prepared statements, and of portals, that a session knows. Later ones are not calls.
	maxPrepared = 100_000
)

// A session reads the messages of one PostgreSQL connection. A call is a Query or an Execute message. So it does not
// matter whether a driver prepares a statement first, or how many it sends without waiting.
type session struct {
	database.Link
	clone          *Clone
	client, server net.Conn
	fromClient     *bufio.Reader

	// Only the goroutine of the requests uses these.
	statements map[string]sqltext.Statement
	ofSlots    map[string]bool // the statements whose parameters may be slots
	portals    map[string]portal
	history    sqltext.History
	inTxn      bool

	isStreaming bool // only the goroutine of the responses uses it

	mu        sync.Mutex
	waiting   []request           // for their responses, oldest first
	parsing   []sqltext.Statement // whose Parse has no response yet, oldest first
	completed []database.Call     // have a response, but the Sync that commits them has none yet
	copy      copyState
	answer    *bool // of the last row, until its statement is complete
}

// A portal is a statement with its values.
type portal struct {
	sqltext.Statement
	carries database.Carries
}

// A request is a message whose response the session waits for.
type request struct {
	kind byte          // Execute, or one that ends with ReadyForQuery
	call database.Call // or nil
}

// The types of the client's messages.
const (
	msgQuery, msgParse, msgBind, msgExecute, msgClose  = 'Q', 'P', 'B', 'E', 'C'
	msgSync, msgFunctionCall, msgCopyDone, msgCopyFail = 'S', 'F', 'c', 'f'
)

// The types of the server's messages.
const (
	msgComplete, msgEmpty, msgSuspended, msgError  = 'C', 'I', 's', 'E'
	msgReady, msgCopyIn, msgAuthentication, msgRow = 'Z', 'G', 'R', 'D'
	msgParsed                                      = '1'
)

// A copyState says where a COPY FROM STDIN is, because the server ignores a Sync during one.
type copyState int

const (
	noCopy copyState = iota
	copying
	copyEnded
)

func newSession(l database.Link, c *Clone) *session {
	s := &session{Link: l, clone: c, statements: map[string]sqltext.Statement{}, ofSlots: map[string]bool{}, portals: map[string]portal{}}
	s.client, s.fromClient = l.Client()
	return s
}

func (s *session) serve(starting database.Call) {
	s.waiting = []request{{msgSync, starting}} // the startup message ends with ReadyForQuery, too
	s.Relay(s.requests, s.responses)
	for _, r := range s.waiting {
		s.completed = append(s.completed, r.call)
	}
	endAll(s.completed, false)
}

// isTrapped is Trapped for a call that may be nil.
func isTrapped(c database.Call, phase database.Phase) bool { return c != nil && c.Trapped(phase) }

func endAll(calls []database.Call, answered bool) {
	for _, c := range calls {
		if c != nil {
			c.End(answered)
		}
	}
}

// readMessage appends a message to out, and returns its type and body. It allocates only for bytes that have arrived.
func readMessage(from *bufio.Reader, out *bytes.Buffer) (kind byte, body []byte, err error) {
	header, err := from.Peek(headerSize)
	if err != nil {
		return 0, nil, err
	}
	kind, size, start := header[0], int32(binary.BigEndian.Uint32(header[1:])), out.Len()
	if size < headerSize-1 {
		return 0, nil, errors.New("invalid message length")
	}
	if _, err := io.CopyN(out, from, 1+int64(size)); err != nil {
		return 0, nil, err
	}
	return kind, out.Bytes()[start+headerSize:], nil
}

// shouldFlush reports whether to send what has been read. Messages that arrived together are sent together.
func shouldFlush(from *bufio.Reader, out *bytes.Buffer) bool {
	return from.Buffered() == 0 || out.Len() >= bufferSize
}

func (s *session) requests() {
	var out bytes.Buffer
	earlier := 0 // the bytes of out that belong to earlier requests
	for {
		start := out.Len()
		kind, body, err := readMessage(s.fromClient, &out)
		if err != nil {
			return
		}
		c := s.readRequest(kind, body)
		if err := s.confineRequest(&out, kind, body); err != nil {
			s.Abort(err)
			endAll([]database.Call{c}, false)
			return
		}
		isVictim := c != nil && c.Deadlock()
		if isVictim {
			replaceBody(&out, kind, out.Bytes()[start+headerSize:], failingBody(kind))
		} else if isTrapped(c, database.Before) {
			if _, err := s.server.Write(out.Next(earlier)); err != nil || !c.Pass(database.Before) {
				c.End(false)
				return
			}
		}
		if c != nil && !isVictim {
			c.Deliver()
		}
		if s.expect(kind, c) {
			earlier = out.Len()
		}
		if shouldFlush(s.fromClient, &out) {
			if _, err := out.WriteTo(s.server); err != nil {
				return
			}
			earlier = 0
		}
	}
}

// readRequest returns the call that a message begins, or nil. The server rejects a message that cannot be decoded.
func (s *session) readRequest(kind byte, body []byte) database.Call {
	switch kind {
	case msgQuery:
		if m := new(pgproto3.Query); m.Decode(body) == nil {
			return s.beginCall(s.bind(readStatement(m.String, s.clone.readers), nil))
		}
	case msgParse:
		if m := new(pgproto3.Parse); m.Decode(body) == nil {
			statement := readStatement(m.Query, s.clone.readers)
			remember(s.statements, m.Name, statement)
			s.expectParse(statement)
		}
	case msgBind:
		if m := new(pgproto3.Bind); m.Decode(body) == nil {
			remember(s.portals, m.DestinationPortal, s.bind(s.statements[m.PreparedStatement], boundValues(m)))
		}
	case msgExecute:
		if m := new(pgproto3.Execute); m.Decode(body) == nil {
			return s.beginCall(s.portals[m.Portal])
		}
	case msgClose:
		if m := new(pgproto3.Close); m.Decode(body) == nil && m.ObjectType == 'S' {
			delete(s.statements, m.Name)
		} else {
			delete(s.portals, m.Name)
		}
	}
	return nil
}

// confineRequest rewrites the query of the last message in out, and creates the slots that the message expects.
func (s *session) confineRequest(out *bytes.Buffer, kind byte, body []byte) (err error) {
	if m := new(pgproto3.Bind); kind == msgBind && len(s.ofSlots) > 0 && m.Decode(body) == nil && s.ofSlots[m.PreparedStatement] {
		return s.clone.copySlots(string(bytes.Join(m.Parameters, []byte(" "))))
	}
	if kind != msgQuery && kind != msgParse {
		return nil
	}
	start, name := 0, ""
	if kind == msgParse {
		start = bytes.IndexByte(body, 0) + 1
		name = string(body[:max(0, start-1)])
		delete(s.ofSlots, name)
	}
	sql, _, _ := bytes.Cut(body[start:], []byte{0})
	confined := string(sql)
	if mayNeedRenaming(confined) {
		if kind == msgParse {
			remember(s.ofSlots, name, true)
		}
		confined, err = s.clone.useOwnSlots(confined)
		if err != nil {
			return err
		}
	}
	confined = s.clone.confineQuery(confined)
	if confined != string(sql) {
		replaceBody(out, kind, body, slices.Concat(body[:start], []byte(confined), body[start+len(sql):]))
	}
	return nil
}

// replaceBody gives the last message in out another body.
func replaceBody(out *bytes.Buffer, kind byte, old, body []byte) {
	out.Truncate(out.Len() - headerSize - len(old))
	out.Write(binary.BigEndian.AppendUint32([]byte{kind}, uint32(headerSize-1+len(body))))
	out.Write(body)
}

func (s *session) bind(statement sqltext.Statement, values [][]byte) portal {
	if statement.Constants != "" {
		values = append(values, []byte(statement.Constants))
	}
	return portal{statement, s.Carries(values)}
}

func remember[T any](known map[string]T, name string, statement T) {
	if delete(known, name); len(known) < maxPrepared {
		known[name] = statement
	}
}

func (s *session) beginCall(statement portal) database.Call {
	if statement.Shape == "" {
		return s.BeginChore()
	}
	part := statement.Txn
	if part != "" {
		s.inTxn = statement.LeavesOpen
	} else if s.inTxn {
		part = database.Inside
	}
	return s.Begin(s.history.Next(statement.Statement, part, statement.carries))
}

// expect notes a message that gets a response of its own, and reports whether it is one.
func (s *session) expect(kind byte, c database.Call) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch kind {
	case msgCopyDone, msgCopyFail:
		s.copy = copyEnded
		return false
	case msgSync:
		if s.copy == copying {
			return false
		} else if len(s.waiting) == 0 { // it ends the preparation of a statement, or commits a pipeline
			c = s.BeginChore()
		}
	case msgQuery, msgExecute, msgFunctionCall:
		s.copy = noCopy
	default:
		return false
	}
	s.waiting = append(s.waiting, request{kind, c})
	return true
}

func (s *session) responses() {
	var out bytes.Buffer
	from := bufio.NewReaderSize(s.server, bufferSize)
	rewrites := []func(kind byte, body []byte) []byte{asDeadlock, s.clone.withoutPrefix, s.clone.explainRealName}
	for {
		kind, body, err := readMessage(from, &out)
		if err != nil {
			return
		}
		for _, rewrite := range rewrites {
			if changed := rewrite(kind, body); changed != nil {
				replaceBody(&out, kind, body, changed)
				body = changed
			}
		}
		if kind == msgAuthentication {
			withoutChannelBinding(&out, body)
		} else if kind == msgError {
			s.noteError(body)
		}
		goesOn := s.followStream(kind, body)
		if !goesOn {
			return
		}
		ended, withhold := s.readResponse(kind, body)
		passed := !slices.ContainsFunc(ended, func(c database.Call) bool { return !c.Pass(database.After) })
		if endAll(ended, passed); !passed {
			return
		}
		if shouldFlush(from, &out) && !withhold {
			if _, err := out.WriteTo(s.client); err != nil {
				return
			}
		}
	}
}

// noteError reads an ErrorResponse.
func (s *session) noteError(body []byte) {
	var e pgproto3.ErrorResponse
	if e.Decode(body) != nil {
		return
	}
	if why := s.clone.whyRejected(&e); why != "" {
		s.Note(why)
	}
}

// withoutChannelBinding removes SCRAM-SHA-256-PLUS from the last message in out, because the client has no TLS to bind to.
func withoutChannelBinding(out *bytes.Buffer, body []byte) {
	var offer pgproto3.AuthenticationSASL
	if offer.Decode(body) != nil {
		return
	}
	offer.AuthMechanisms = slices.DeleteFunc(offer.AuthMechanisms, func(m string) bool { return m == "SCRAM-SHA-256-PLUS" })
	if message, err := offer.Encode(nil); err == nil {
		out.Truncate(out.Len() - headerSize - len(body))
		out.Write(message)
	}
}

// readResponse returns the calls that a message ends. It also reports whether a trap waits for the end of a call whose
// response has begun.
func (s *session) readResponse(kind byte, body []byte) (ended []database.Call, withhold bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.followParseLocked(kind, body)
	ready := slices.IndexFunc(s.waiting, func(r request) bool { return r.kind != msgExecute })
	switch {
	case len(s.waiting) == 0:
	case kind == msgRow:
		s.answer = answerIn(body)
	case kind == msgReady && ready >= 0:
		s.completeLocked(ready + 1)
		ready = -1
	case kind == msgCopyIn:
		s.startCopyLocked()
		return nil, false
	case kind == msgError:
		s.failLocked(body)
		fallthrough
	case kind == msgComplete || kind == msgEmpty || kind == msgSuspended:
		if c := s.waiting[0].call; kind == msgComplete && c != nil {
			complete(c, strings.TrimSuffix(string(body), "\x00"), s.answer)
		}
		s.answer = nil
		if s.waiting[0].kind != msgExecute { // a Query has more to come, at least its ReadyForQuery
			return nil, isTrapped(s.waiting[0].call, database.After) || s.isWithholdingLocked()
		}
		s.completeLocked(1)
	}
	if ready < 0 { // no Sync is on its way, so the client waits for these responses
		ended, s.completed = s.completed, nil
	}
	return ended, s.isWithholdingLocked()
}

// complete records the tag with which the server has completed a statement of a call. answer is that of its last row, or nil.
func complete(c database.Call, tag string, answer *bool) {
	if rows, ok := rowsIn(tag); ok {
		c.Count(rows, answer)
	}
	if tag == "ROLLBACK" { // a statement of the transaction may have failed
		c.Correct(database.Commits, database.Aborts)
	}
}

func (s *session) isWithholdingLocked() bool {
	return slices.ContainsFunc(s.completed, func(c database.Call) bool { return c.Trapped(database.After) })
}

func (s *session) completeLocked(n int) {
	for _, r := range s.waiting[:n] {
		if r.call != nil {
			s.completed = append(s.completed, r.call)
		}
	}
	s.waiting = s.waiting[n:]
}

// failLocked gives an error to the call that is running. An error of a Sync belongs to the last call before it.
func (s *session) failLocked(body []byte) {
	c := s.waiting[0].call
	if s.waiting[0].kind == msgSync && len(s.completed) > 0 {
		c = s.completed[len(s.completed)-1]
	}
	if m := new(pgproto3.ErrorResponse); c != nil && m.Decode(body) == nil {
		c.Fail("SQLSTATE " + m.Code)
	}
}

// startCopyLocked forgets the Sync that libpq sends behind the Execute of a COPY.
func (s *session) startCopyLocked() {
	ignorable := len(s.waiting) - 1
	if s.copy == copyEnded { // the client did not wait, and its last Sync counts
		ignorable--
	} else {
		s.copy = copying
	}
	for ; ignorable > 0 && s.waiting[1].kind == msgSync; ignorable-- {
		s.waiting = slices.Delete(s.waiting, 1, 2)
	}
}
