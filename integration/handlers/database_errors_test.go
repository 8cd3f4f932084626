//go:build unix

package handlers_test

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

const (
	ledger = `CREATE TABLE ledger (id int PRIMARY KEY, customer varchar(5) NOT NULL, cents int CHECK (cents >= 0));
		INSERT INTO ledger VALUES (1, 'ada', 1)`
	goodRow = "INSERT INTO ledger VALUES (2, 'bo', 1)"
	addCent = "UPDATE ledger SET cents = cents + 1"

	waits, setsAside = "waits", "sets aside"
)

// A failure is a way to get an error from a server.
type failure struct {
	name, want string
	statements string // of the consumer, the last of which fails
	lock       string // runs before them in another transaction, which the statement UNLOCK commits
	do, undo   string // of an administrator; DB stands for the name of the database
	needsJDBC  bool
}

var commonFailures = []failure{
	{name: "a text that is too long", want: setsAside, statements: "INSERT INTO ledger VALUES (2, 'somebody', 1)"},
	{name: "a number that is too large", want: setsAside, statements: "INSERT INTO ledger VALUES (2, 'bo', 9000000000)"},
	{name: "a wrong type", want: setsAside, statements: "INSERT INTO ledger VALUES (2, 'bo', 'many')"},
	{name: "a null", want: setsAside, statements: "INSERT INTO ledger VALUES (2, NULL, 1)"},
	{name: "a missing field", want: setsAside, statements: "INSERT INTO ledger (id) VALUES (2)"},
	{name: "a violated check", want: setsAside, statements: "INSERT INTO ledger VALUES (2, 'bo', -1)"},
	{name: "a duplicate key", want: setsAside, statements: "INSERT INTO ledger VALUES (1, 'bo', 1)"},
	{name: "a list in place of a value", want: setsAside, statements: "INSERT INTO ledger VALUES (2, 'bo', (1, 2))"},
	{name: "a missing table", want: waits, statements: "INSERT INTO later VALUES (2)"},
	{name: "a missing column", want: waits, statements: "INSERT INTO ledger (later) VALUES (2)"},
	{name: "a locked row", want: waits, statements: "SELECT id FROM ledger FOR UPDATE NOWAIT", lock: "DELETE FROM ledger"},
	{name: "the timeout of the driver", want: waits, statements: goodRow, lock: goodRow, needsJDBC: true},
}

var postgresFailures = []failure{
	{name: "a read-only server", want: waits, statements: "SET default_transaction_read_only = on; " + goodRow},
	{name: "a missing grant", want: waits, statements: goodRow, do: "REVOKE INSERT ON ledger FROM billing", undo: "GRANT INSERT ON ledger TO billing"},
	{name: "a lock timeout", want: waits, statements: "SET lock_timeout = 100; " + goodRow, lock: goodRow},
	{name: "a query timeout", want: waits, statements: "SET statement_timeout = 100; " + goodRow, lock: goodRow},
	{name: "a write conflict", want: waits, statements: "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT id FROM ledger; UNLOCK; " + addCent, lock: addCent},
	{name: "a closed connection", want: waits, statements: "SELECT pg_terminate_backend(pg_backend_pid())"},
}

func mysqlFailures(server *servertest.MySQL) []failure {
	slowQuery := "SET max_execution_time = 100; SELECT id FROM ledger FOR UPDATE"
	if server.IsMariaDB {
		slowQuery = "SET max_statement_time = 0.1; SELECT id FROM ledger FOR UPDATE"
	}
	failures := []failure{
		{name: "a read-only server", want: waits, statements: goodRow, do: "SET GLOBAL read_only = 1", undo: "SET GLOBAL read_only = 0"},
		{name: "a read-only transaction", want: waits, statements: "START TRANSACTION READ ONLY; " + goodRow},
		{name: "a missing grant", want: waits, statements: goodRow, do: "REVOKE INSERT ON DB.* FROM billing", undo: "GRANT INSERT ON DB.* TO billing"},
		{name: "no grant at all", want: waits, statements: goodRow, do: "REVOKE ALL ON DB.* FROM billing", undo: "GRANT ALL ON DB.* TO billing"},
		{name: "a locked account", want: waits, statements: goodRow, do: "ALTER USER billing ACCOUNT LOCK", undo: "ALTER USER billing ACCOUNT UNLOCK"},
		{
			name: "too many connections", want: waits, statements: goodRow,
			do: "ALTER USER billing WITH MAX_USER_CONNECTIONS 1", undo: "ALTER USER billing WITH MAX_USER_CONNECTIONS 0",
		},
		{name: "a lock timeout", want: waits, statements: "SET innodb_lock_wait_timeout = 1; " + goodRow, lock: goodRow},
		{name: "a query timeout", want: waits, statements: slowQuery, lock: "DELETE FROM ledger"},
		{name: "a closed connection", want: waits, statements: "KILL CONNECTION CONNECTION_ID(); " + goodRow},
	}
	if server.IsMariaDB {
		// Error 1020. MySQL lets the second transaction update the newer row.
		conflict := "SET innodb_snapshot_isolation = ON; START TRANSACTION; SELECT id FROM ledger; UNLOCK; " + addCent
		failures = append(failures, failure{name: "a write conflict", want: waits, statements: conflict, lock: addCent})
	}
	return failures
}

// A probe is a command that runs the statements of a failure, see Probe.java and probe.py.
type probe struct {
	env, command []string
	jdbc         string // the name of the driver in its URL, or ""
}

func pythonProbe(t *testing.T) probe {
	dependOn(t, "probe.py", "../../examples/shop/failures.py")
	return probe{env: []string{"PYTHONPATH=../../examples/shop"}, command: []string{python, "-B", "probe.py"}}
}

func javaProbe(t *testing.T, driver string) probe {
	return probe{command: append(java(t), "Probe"), jdbc: driver}
}

func TestPostgresErrors(t *testing.T) {
	t.Parallel()
	server := servertest.StartPostgres(t)
	database := server.NewDatabase(t, ledger)
	admin, failures := server.URL(servertest.Admin, nameOf(database)), slices.Concat(commonFailures, postgresFailures)
	t.Run("psycopg", func(t *testing.T) { pythonProbe(t).test(t, database, admin, failures) })
	t.Run("spring", func(t *testing.T) { javaProbe(t, "postgresql").test(t, database, admin, failures) })
}

func TestMySQLErrors(t *testing.T) {
	t.Parallel()
	server := servertest.StartMySQL(t)
	database := server.NewDatabase(t, ledger)
	admin, failures := server.URL(servertest.Admin, nameOf(database)), slices.Concat(commonFailures, mysqlFailures(server))
	servertest.MustQuery(t, admin, "GRANT ALL ON "+nameOf(database)+".* TO billing")
	t.Run("pymysql", func(t *testing.T) { pythonProbe(t).test(t, database, admin, failures) })
	for _, driver := range []string{"mysql", "mariadb"} {
		t.Run("spring with "+driver, func(t *testing.T) { javaProbe(t, driver).test(t, database, admin, failures) })
	}
}

// test tries one failure at a time, because some change the whole server.
func (p probe) test(t *testing.T, database, admin string, failures []failure) {
	address := database
	if p.jdbc != "" {
		address = servertest.JDBC(p.jdbc, database)
	}
	for _, f := range failures {
		if f.needsJDBC && p.jdbc == "" {
			continue
		}
		t.Run(f.name, func(t *testing.T) {
			if f.do != "" {
				servertest.MustQuery(t, admin, strings.ReplaceAll(f.do, "DB", nameOf(database)))
				defer servertest.MustQuery(t, admin, strings.ReplaceAll(f.undo, "DB", nameOf(database)))
			}
			args := slices.Concat(p.command[1:], []string{address, cmp.Or(f.lock, "SELECT 1")}, strings.Split(f.statements, "; "))
			process := commandtest.Start(t, p.env, "", p.command[0], args...)
			process.Wait(t)
			got := process.Stdout.String()
			t.Log(got)
			if !strings.HasPrefix(got, f.want+" after ") {
				t.Errorf("want that the handler %s\n%s", f.want, process.Stderr.String())
			}
		})
	}
}

func nameOf(database string) string {
	u, _ := url.Parse(database) // servertest has made it
	return path.Base(u.Path)
}
