package postgres

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/testkit/databasetest"
)

func encodeMessages(messages ...pgproto3.Message) (data []byte) {
	for _, m := range messages {
		data, _ = m.Encode(data)
	}
	return data
}

// FuzzSession has the messages of a client and of a server, in turns.
func FuzzSession(f *testing.F) {
	ready, complete := &pgproto3.ReadyForQuery{TxStatus: 'I'}, &pgproto3.CommandComplete{CommandTag: []byte("INSERT 0 1")}
	f.Add(
		encodeMessages(&pgproto3.Query{String: "begin; insert into t values (1)"}, &pgproto3.Query{String: "commit"}),
		encodeMessages(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{"SCRAM-SHA-256-PLUS"}}, ready, &pgproto3.ErrorResponse{Code: "40001"}, ready))
	f.Add(
		encodeMessages(&pgproto3.Parse{Name: "a", Query: "copy t from stdin", ParameterOIDs: []uint32{1}},
			&pgproto3.Bind{PreparedStatement: "a", ParameterFormatCodes: []int16{1}, Parameters: [][]byte{{1}, nil}, ResultFormatCodes: []int16{0}},
			&pgproto3.Execute{}, &pgproto3.Sync{}, &pgproto3.CopyDone{}, &pgproto3.Sync{}, &pgproto3.Close{ObjectType: 'S', Name: "a"}),
		encodeMessages(ready, &pgproto3.ParseComplete{}, &pgproto3.BindComplete{}, &pgproto3.CopyInResponse{}, complete, ready))
	f.Fuzz(func(t *testing.T, requests, responses []byte) {
		s := newSession(databasetest.NewLink(nil, nil), new(Clone))
		s.waiting = []request{{msgSync, s.BeginChore()}}
		fromClient, fromServer := bufio.NewReader(bytes.NewReader(requests)), bufio.NewReader(bytes.NewReader(responses))
		var passed bytes.Buffer
		for isOver := false; !isOver; {
			kind, body, requestErr := readMessage(fromClient, &passed)
			if requestErr == nil {
				s.expect(kind, s.readRequest(kind, body))
			}
			var out bytes.Buffer
			kind, body, err := readMessage(fromServer, &out)
			if err == nil && kind == msgAuthentication {
				withoutChannelBinding(&out, body)
			} else if err == nil {
				ended, _ := s.readResponse(kind, body)
				endAll(ended, true)
			}
			if requestErr != nil {
				fromClient.Reset(bytes.NewReader(nil))
			}
			isOver = requestErr != nil && err != nil
		}
		if !bytes.HasPrefix(requests, passed.Bytes()) {
			t.Errorf("the server gets %q", &passed)
		}
	})
}

// FuzzStartup checks that no startup message leads to another database than the clone.
func FuzzStartup(f *testing.F) {
	f.Add([]byte("\x00\x03\x00\x00user\x00app\x00database\x00billing\x00\x00"))
	f.Add([]byte("\x00\x03\x00\x02user\x00clone\x00\x00"))
	clone := &Clone{name: "clone", source: &Source{config: &pgconn.Config{Database: "billing"}}}
	f.Fuzz(func(t *testing.T, body []byte) {
		if len(body) < 4 { // startUp closes the connection
			return
		}
		message, err := clone.redirect(append(make([]byte, 4), body...))
		if err == nil && !bytes.Contains(message, []byte("database\x00clone\x00")) {
			t.Errorf("the server gets %q", message)
		}
	})
}

// FuzzRename checks that no text makes the rewriting panic, and that a stored function is rewritten only once.
func FuzzRename(f *testing.F) {
	f.Add(`SELECT pg_copy_logical_replication_slot($1, dst_slot_name => 'b') FROM pg_catalog.pg_replication_slots WHERE database = $2`)
	f.Add(`DO $$ BEGIN EXECUTE 'SELECT pg_drop_replication_slot(''' || a || ''')'; END $$; TABLE pg_prepared_xacts; COMMIT PREPARED E'a'`)
	clone := &Clone{name: "clone", prefix: prefixOf("clone"), source: &Source{config: &pgconn.Config{Database: "billing"}}}
	f.Fuzz(func(t *testing.T, sql string) {
		renamed := clone.rename(sql, 0)
		clone.confineQuery(renamed)
		if strings.Contains(renamed, clone.prefix) && clone.rename(renamed, 0) != renamed {
			t.Errorf("%q is rewritten twice", sql)
		}
	})
}
