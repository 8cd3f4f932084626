//go:build unix

package dependency

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// The tests of this file let a client meet a real deadlock and the proxy's, and want it to see the same.

// A victim raises the balances of ana and then bob in a transaction. It goes on after each error, and returns what it has seen.
// It calls between when it has the lock on ana.
type victim func(t *testing.T, url string, between func()) []string

// compareDeadlocks plays a victim twice. rival returns a connection of its own. isWaiting is a query that returns 1 if a session waits for a lock.
func compareDeadlocks(t *testing.T, server *Server, v victim, code string, rival func(url string) func(string) error, isWaiting string) {
	play := func(cause func(p *Proxy, url string)) []string {
		p := start(t, server, Run{})
		url := p.Vars(0)["DB"]
		servertest.MustQuery(t, url, "INSERT INTO accounts VALUES ('bob', 0)")
		seen := v(t, p.Vars(1)["DB"], func() { cause(p, url) })
		return append(seen, servertest.MustQuery(t, url, "SELECT balance FROM accounts ORDER BY customer")...)
	}
	var rivals sync.WaitGroup
	defer rivals.Wait()
	want := play(func(_ *Proxy, url string) {
		run := rival(url)
		check(t, run("BEGIN"))
		check(t, run("INSERT INTO accounts VALUES ('v', 0), ('w', 0), ('x', 0), ('y', 0), ('z', 0)")) // InnoDB spares the larger transaction
		check(t, run("UPDATE accounts SET balance = 100 WHERE customer = 'bob'"))
		rivals.Go(func() {
			if err := errors.Join(run("UPDATE accounts SET balance = 100 WHERE customer = 'ana'"), run("ROLLBACK")); err != nil {
				t.Error(err)
			}
		})
		for servertest.MustQuery(t, url, isWaiting)[0] != "1" && !t.Failed() {
		}
	})
	got := play(func(p *Proxy, _ string) { p.Arm(Point{Shape: updateShape, Nth: 1}, Before, Deadlock) })
	if !strings.Contains(strings.Join(want, "\n"), code) {
		t.Fatalf("there was no real deadlock: %q", want)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-real +proxy:\n%s", diff)
	}
}

func testDeadlocks(t *testing.T, pg *servertest.Postgres, victims map[string]victim) {
	server := open(t, "DB="+pg.NewDatabase(t, accounts), Options{})
	for name, v := range victims {
		t.Run(name, func(t *testing.T) {
			rival := func(url string) func(string) error {
				conn := connect(t, pg.URL(servertest.Admin, servertest.MustQuery(t, url, "SELECT current_database()")[0]))
				check(t, exec(conn, "SET deadlock_timeout = '1h'")) // the session that looks for a deadlock is its victim
				return func(sql string) error { return exec(conn, sql) }
			}
			compareDeadlocks(t, server, v, "40P01", rival, "SELECT count(*) FROM pg_locks WHERE NOT granted")
		})
	}
}

var pgxVictims = map[string]victim{
	"prepared": pgxVictim(func(conn *pgx.Conn) error { return exec(conn, raise, 1, "bob") }, "SELECT 1"),
	"simple":   pgxVictim(func(conn *pgx.Conn) error { return exec(conn, raise, pgx.QueryExecModeSimpleProtocol, 1, "bob") }, "SELECT 1"),
	"savepoint": pgxVictim(func(conn *pgx.Conn) error {
		return errors.Join(exec(conn, "SAVEPOINT s"), exec(conn, raise, 1, "bob"))
	}, "ROLLBACK TO s"),
	"pipeline": pgxVictim(func(conn *pgx.Conn) error {
		var batch pgx.Batch
		batch.Queue(raise, 1, "bob")
		batch.Queue("commit")
		return conn.SendBatch(context.Background(), &batch).Close()
	}, "SELECT 1"),
}

func pgxVictim(raiseBob func(*pgx.Conn) error, next string) victim {
	return func(t *testing.T, url string, between func()) (seen []string) {
		conn := connect(t, url)
		see := func(err error) {
			if e, ok := errors.AsType[*pgconn.PgError](err); ok {
				seen = append(seen, e.Routine)
			}
			seen = append(seen, fmt.Sprintf("%v, status %c", err, conn.PgConn().TxStatus()))
		}
		see(exec(conn, "BEGIN"))
		see(exec(conn, raise, 1, "ana"))
		between()
		see(raiseBob(conn))
		see(exec(conn, next))
		see(exec(conn, "COMMIT"))
		see(exec(conn, raise, 10, "bob"))
		return seen
	}
}

func testMySQLDeadlocks(t *testing.T, server *Server, victims map[string]victim) {
	for name, v := range victims {
		t.Run(name, func(t *testing.T) {
			rival := func(url string) func(string) error {
				conn := connectMySQL(t, url, "")
				return func(sql string) error { return execMySQL(conn, sql) }
			}
			compareDeadlocks(t, server, v, "1213", rival, "SELECT 1") // the smaller transaction is the victim, whichever waits first
		})
	}
}

var mysqlVictims = map[string]victim{
	"prepared": mysqlVictim("", "BEGIN"), "text": mysqlVictim("interpolateParams=true", "BEGIN"), "without autocommit": mysqlVictim("", "SET autocommit = 0"),
}

func mysqlVictim(parameters, begin string) victim {
	return func(t *testing.T, url string, between func()) (seen []string) {
		conn := connectMySQL(t, url, parameters)
		see := func(query string, args ...any) { seen = append(seen, fmt.Sprint(execMySQL(conn, query, args...))) }
		see(begin)
		see(mysqlRaise, 1, "ana")
		between()
		see(mysqlRaise, 1, "bob")
		see(mysqlRaise, 10, "bob")
		seen = append(seen, readMySQL(t, conn, "SELECT balance FROM accounts ORDER BY customer")...)
		see("ROLLBACK")
		return seen
	}
}

// TestDriversDeadlock needs integration/drivers/install.
func TestDriversDeadlock(t *testing.T) {
	tier.Need(t, tier.Weekly)
	const built, sources = "../../../.cache/drivers/", "../../../integration/drivers/"
	jdbc := func(scheme, parameters string) victim {
		return programVictim("java", "-cp", built+"spring/jars/*", sources+"jdbc/Victim.java", scheme, parameters)
	}
	testDeadlocks(t, servertest.StartPostgres(t), map[string]victim{
		"psycopg": programVictim(built+"python/bin/python", sources+"python/victim.py"), "pgjdbc": jdbc("postgresql", ""),
	})
	testMySQLDeadlocks(t, open(t, "DB="+servertest.StartMySQL(t).NewDatabase(t, mysqlAccounts), Options{}), map[string]victim{
		"connector-j": jdbc("mysql", ""), "connector-j with prepared statements": jdbc("mysql", "?useServerPrepStmts=true"),
	})
}

// programVictim runs a program that prints one line when it has its first lock, and then waits for the end of its input.
func programVictim(name string, args ...string) victim {
	return func(t *testing.T, url string, between func()) (seen []string) {
		cmd := osexec.CommandContext(t.Context(), name, args...)
		cmd.Env, cmd.Stderr = append(os.Environ(), "DATABASE_URL="+url), t.Output()
		in, err := cmd.StdinPipe()
		check(t, err)
		out, err := cmd.StdoutPipe()
		check(t, err)
		check(t, cmd.Start())
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if seen == nil {
				between()
				check(t, in.Close())
			}
			seen = append(seen, lines.Text())
		}
		check(t, cmd.Wait())
		return seen
	}
}
