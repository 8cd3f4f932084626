//go:build unix

package dependency

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

const accounts = `CREATE TABLE accounts (customer text PRIMARY KEY, balance bigint); INSERT INTO accounts VALUES ('ana', 0)`

func TestPostgres(t *testing.T) {
	pg := servertest.StartPostgres(t)
	t.Run("the user's databases", func(t *testing.T) { testUsersDatabases(t, pg) })
	t.Run("errors", func(t *testing.T) { testOpenErrors(t, pg) })
	t.Run("tables", func(t *testing.T) { testTables(t, pg) })
	t.Run("large tables", func(t *testing.T) { testLargeTables(t, pg) })
	t.Run("templates stay free", func(t *testing.T) {
		open(t, "DB="+pg.URL(servertest.Admin, "postgres"), Options{})
		open(t, "DB="+pg.URL(servertest.Admin, "template1"), Options{})
		open(t, "DB="+pg.URL(servertest.Admin, "postgres"), Options{})
	})
	t.Run("drops", func(t *testing.T) { testDrops(t, pg) })
	t.Run("leftovers", func(t *testing.T) { testPostgresLeftovers(t, pg) })
	t.Run("other names", func(t *testing.T) { testOtherNames(t, pg) })
	t.Run("a name of three parts", func(t *testing.T) { testThreePartName(t, pg) })
	t.Run("owner, grants and settings", func(t *testing.T) { testProperties(t, pg) })
	t.Run("functions and policies", func(t *testing.T) { testFunctionsAndPolicies(t, pg) })
	t.Run("forms of the URL", func(t *testing.T) { testURLForms(t, pg) })
	t.Run("pg_hba.conf", func(t *testing.T) { testOneDatabaseAdmitted(t, pg) })
	t.Run("foreign tables", func(t *testing.T) { testForeignTables(t, pg) })
	t.Run("statements for the server", func(t *testing.T) { testServerStatements(t, pg) })
	t.Run("roles and files", func(t *testing.T) { testSharedObjects(t, pg) })
	t.Run("changes that stay", func(t *testing.T) { testChangesThatStay(t, pg) })
	t.Run("replication slots", func(t *testing.T) { testSlots(t, pg) })
	t.Run("prepared transactions", func(t *testing.T) { testPrepared(t, pg) })
	t.Run("a pooler", func(t *testing.T) { testPooler(t, pg) })
	t.Run("a pooler with one database", func(t *testing.T) { testFixedPooler(t, pg) })
	t.Run("a changed original", func(t *testing.T) { testPostgresChanges(t, pg) })
	t.Run("a user who cannot enter the original", func(t *testing.T) { testLockedOut(t, pg) })
	server := open(t, "DB="+pg.NewDatabase(t, accounts), Options{})
	t.Run("shapes", func(t *testing.T) { testShapes(t, server) })
	t.Run("what calls carry", func(t *testing.T) { testCarries(t, server) })
	t.Run("faults", func(t *testing.T) { testFaults(t, server) })
	t.Run("deadlocks", func(t *testing.T) { testDeadlocks(t, pg, pgxVictims) })
	t.Run("other messages", func(t *testing.T) { testOtherMessages(t, server) })
}

func connect(t *testing.T, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	check(t, err)
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

func exec(conn *pgx.Conn, sql string, args ...any) error {
	_, err := conn.Exec(context.Background(), sql, args...)
	return err
}

const raise = "UPDATE accounts SET balance = balance + $1 WHERE customer = $2"

func book(conn *pgx.Conn, cents int) error {
	return pgx.BeginFunc(context.Background(), conn, func(pgx.Tx) error {
		if err := exec(conn, raise, cents, "ana"); err != nil {
			return err
		}
		return exec(conn, raise, cents, "ana")
	})
}

func bookInPipeline(conn *pgx.Conn, cents int) error {
	var batch pgx.Batch
	batch.Queue("begin")
	batch.Queue(raise, cents, "ana")
	batch.Queue(raise, cents, "ana")
	batch.Queue("commit")
	return conn.SendBatch(context.Background(), &batch).Close()
}

// balance waits for the transaction of a connection that was cut.
func balance(t *testing.T, p *Proxy) string {
	return servertest.MustQuery(t, p.Vars(0)["DB"], "SELECT balance FROM accounts FOR UPDATE")[0]
}

const updateShape = "update accounts set balance where customer"

var bookPoints = []Point{
	{Shape: "begin", Nth: 1, Text: "begin", SQL: onlyVerb("begin"), InTxn: true},
	{Shape: updateShape, Nth: 1, Text: raise, SQL: raiseSQL, Writes: true, InTxn: true},
	{Shape: updateShape, Nth: 2, Text: raise, SQL: raiseSQL, Writes: true, InTxn: true},
	{Shape: "commit after " + updateShape, Nth: 1, Text: "commit", SQL: onlyVerb("commit"), Writes: true, Txn: bookTxn},
}

var bookTxn = &Transaction{Writes: []Write{{updateShape, raiseSQL}}}

var raiseSQL = &access.Summary{Statements: []access.Statement{{Verb: "update", Sets: map[string][]string{"accounts": {"balance"}}, Tests: []string{"customer"}}}}

func onlyVerb(verb string) *access.Summary {
	return &access.Summary{Statements: []access.Statement{{Verb: verb}}}
}

func testShapes(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	for _, mode := range []string{"cache_statement", "cache_describe", "describe_exec", "exec", "simple_protocol"} {
		conn := connect(t, p.Vars(1)["DB"]+"&default_query_exec_mode="+mode)
		for i, book := range []func(*pgx.Conn, int) error{book, book, bookInPipeline, bookInPipeline} {
			if mode == "simple_protocol" && i > 1 { // sends a batch as one query
				break
			}
			mark := p.Mark()
			check(t, errors.Join(conn.Ping(t.Context()), book(conn, 7+i)))
			got := Points(nil, p.CallsSince(mark))
			if mode == "simple_protocol" {
				if want := "UPDATE accounts SET balance = balance + ? WHERE customer = ?"; got[1].Text != want {
					t.Errorf("the text is %q, want %q", got[1].Text, want)
				}
				got[1].Text, got[2].Text = raise, raise
			}
			if diff := cmp.Diff(bookPoints, got); diff != "" {
				t.Errorf("%s, booking %d: %s", mode, i, diff)
			}
		}
	}
	if a := p.Activity(); len(a.InFlight) != 0 || a.Connections != 5 || a.Last.IsZero() {
		t.Errorf("activity %+v, want 5 connections and nothing in flight", a)
	}
}

func testFaults(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	begin := func(t *testing.T) *pgx.Conn {
		servertest.MustQuery(t, p.Vars(0)["DB"], "UPDATE accounts SET balance = 0")
		return connect(t, p.Vars(2)["DB"])
	}
	autocommit := func(conn *pgx.Conn, cents int) error { return exec(conn, raise, cents, "ana") }
	for _, c := range []struct {
		name  string
		book  func(*pgx.Conn, int) error
		point int
		phase Phase
		want  string
	}{
		{"before COMMIT", book, 3, Before, "0"},
		{"after COMMIT", book, 3, After, "2"},
		{"after the second statement", book, 2, After, "0"},
		{"before COMMIT in a pipeline", bookInPipeline, 3, Before, "0"},
		{"after COMMIT in a pipeline", bookInPipeline, 3, After, "2"},
		{"before a statement that commits", autocommit, 1, Before, "0"},
		{"after a statement that commits", autocommit, 1, After, "1"},
	} {
		t.Run("cut "+c.name, func(t *testing.T) {
			conn := begin(t)
			trap := p.Arm(bookPoints[c.point], c.phase, Cut)
			if err := c.book(conn, 1); err == nil {
				t.Error("the client got a response")
			}
			<-trap.Triggered()
			if call := trap.Call(); call.Instance != 2 || call.Delivered != (c.phase == After) || call.Answered || call.Fault != Cut {
				t.Errorf("the call is %+v", call)
			}
			if got := balance(t, p); got != c.want {
				t.Errorf("the balance is %s, want %s", got, c.want)
			}
			check(t, c.book(begin(t), 1)) // the trap is triggered once
		})
	}
	for _, c := range []struct {
		name   string
		phase  Phase
		decide func(*Trap, *pgx.Conn)
		fails  bool
		want   string
	}{
		{"release before", Before, func(t *Trap, _ *pgx.Conn) { t.Release() }, false, "2"},
		{"release after", After, func(t *Trap, _ *pgx.Conn) { t.Release() }, false, "2"},
		{"drop before", Before, func(t *Trap, _ *pgx.Conn) { t.Drop() }, true, "0"},
		{"drop after", After, func(t *Trap, _ *pgx.Conn) { t.Drop() }, true, "2"},
		{"the client disconnects, and its locks go", Before, func(_ *Trap, c *pgx.Conn) { c.PgConn().Conn().Close() }, true, "0"},
	} {
		t.Run("hold: "+c.name, func(t *testing.T) {
			conn := begin(t)
			trap, result := p.Arm(bookPoints[3], c.phase, Hold), make(chan error)
			go func() { result <- book(conn, 1) }()
			<-trap.Triggered()
			if a := p.Activity(); a.InFlight[2] == 0 {
				t.Errorf("the held call is not in flight: %+v", a)
			}
			c.decide(trap, conn)
			if err, got := <-result, balance(t, p); (err != nil) != c.fails || got != c.want {
				t.Errorf("error %v and balance %s, want %s", err, got, c.want)
			}
		})
	}
}

func testOtherMessages(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	ctx, conn := t.Context(), connect(t, p.Vars(1)["DB"])
	last := func(t *testing.T) Call {
		t.Helper()
		if a := p.Activity(); len(a.InFlight) != 0 {
			t.Errorf("calls are in flight: %v", a.InFlight)
		}
		return p.CallsSince(p.Mark() - 1)[0]
	}
	t.Run("an error in a pipeline", func(t *testing.T) {
		var batch pgx.Batch
		batch.Queue("INSERT INTO accounts VALUES ($1, 0)", "ana")
		batch.Queue(raise, 1, "ana")
		mark := p.Mark()
		if err := conn.SendBatch(ctx, &batch).Close(); err == nil || last(t).Error != "" || p.CallsSince(mark)[0].Error != "SQLSTATE 23505" {
			t.Errorf("error %v, calls %+v", err, p.CallsSince(mark))
		}
	})
	t.Run("COPY", func(t *testing.T) {
		n, err := conn.CopyFrom(ctx, pgx.Identifier{"accounts"}, []string{"customer"}, pgx.CopyFromSlice(20_000, func(i int) ([]any, error) {
			return []any{fmt.Sprint("c-", i)}, nil
		}))
		if c := last(t); err != nil || n != 20_000 || !c.Writes || !c.Answered {
			t.Errorf("%d rows, error %v, call %+v", n, err, c)
		}
		var out strings.Builder
		if _, err := conn.PgConn().CopyTo(ctx, &out, "COPY accounts TO STDOUT"); err != nil || strings.Count(out.String(), "\n") != 20_001 || last(t).Writes {
			t.Errorf("%d bytes, error %v", out.Len(), err)
		}
	})
	t.Run("COPY as libpq sends it", func(t *testing.T) {
		roundTrip[*pgproto3.CopyInResponse](t, conn, &pgproto3.Parse{Query: "COPY accounts FROM STDIN"}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Sync{})
		roundTrip[*pgproto3.ReadyForQuery](t, conn, &pgproto3.CopyData{Data: []byte("bob\t1\n")}, &pgproto3.CopyDone{}, &pgproto3.Sync{})
		check(t, exec(conn, raise, 1, "bob"))
		if c := last(t); !c.Answered {
			t.Errorf("the call after it is %+v", c)
		}
	})
	t.Run("LISTEN", func(t *testing.T) {
		check(t, exec(conn, "LISTEN orders"))
		servertest.MustQuery(t, p.Vars(2)["DB"], "NOTIFY orders, 'o-01'")
		if n, err := conn.WaitForNotification(ctx); err != nil || n.Payload != "o-01" {
			t.Errorf("notification %v, error %v", n, err)
		}
	})
	t.Run("a cancel request", func(t *testing.T) {
		result := make(chan error)
		go func() { result <- exec(conn, "SELECT pg_sleep(600)") }()
		for {
			check(t, conn.PgConn().CancelRequest(ctx)) // is lost if the statement has not begun
			select {
			case err := <-result:
				if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "57014" || last(t).Error != "SQLSTATE 57014" {
					t.Errorf("error %v", err)
				}
				return
			default:
			}
		}
	})
	t.Run("Flush without Sync", func(t *testing.T) {
		conn := connect(t, p.Vars(1)["DB"])
		roundTrip[*pgproto3.CommandComplete](t, conn, &pgproto3.Parse{Query: "DELETE FROM accounts"}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Flush{})
		if c := last(t); !c.Answered || c.Text != "DELETE FROM accounts" {
			t.Errorf("the call is %+v", c)
		}
	})
	t.Run("a connection that starts is in flight", func(t *testing.T) {
		config, err := pgconn.ParseConfig(p.Vars(2)["DB"])
		check(t, err)
		conn, err := net.Dial("tcp", net.JoinHostPort(config.Host, fmt.Sprint(config.Port)))
		check(t, err)
		defer conn.Close()
		f := pgproto3.NewFrontend(conn, conn)
		f.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": config.User, "database": config.Database}})
		check(t, f.Flush())
		offer, err := f.Receive()
		if sasl, ok := offer.(*pgproto3.AuthenticationSASL); !ok || !slices.Equal(sasl.AuthMechanisms, []string{"SCRAM-SHA-256"}) || p.Activity().InFlight[2] != 1 {
			t.Errorf("the offer is %+v, error %v, activity %+v", offer, err, p.Activity())
		}
	})
	t.Run("TLS is declined", func(t *testing.T) {
		plain := strings.TrimSuffix(p.Vars(1)["DB"], "disable")
		if got := servertest.MustQuery(t, plain+"prefer", "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()"); !slices.Equal(got, []string{"t"}) {
			t.Errorf("the proxy's connection to the server has ssl %v", got)
		}
		if _, err := servertest.Query(plain+"require", ";"); err == nil {
			t.Error("the proxy accepts TLS")
		}
	})
}

// roundTrip sends messages, and receives until one of type T.
func roundTrip[T any](t *testing.T, conn *pgx.Conn, messages ...pgproto3.FrontendMessage) {
	t.Helper()
	f := conn.PgConn().Frontend()
	for _, m := range messages {
		f.Send(m)
	}
	check(t, f.Flush())
	for {
		m, err := f.Receive()
		check(t, err)
		if _, ok := m.(T); ok {
			return
		}
	}
}
