//go:build unix

package dependency

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"
)

const mysqlAccounts = `CREATE TABLE accounts (customer varchar(50) PRIMARY KEY, balance bigint); INSERT INTO accounts VALUES ('ana', 0)`

func TestMySQL(t *testing.T) {
	tier.Need(t, tier.Full)
	my := servertest.StartMySQL(t)
	server := open(t, "DB="+my.NewDatabase(t, mysqlAccounts), Options{})
	t.Run("what a copy has", func(t *testing.T) { testMySQLCopy(t, my) })
	t.Run("tables", func(t *testing.T) { testMySQLTables(t, my) })
	t.Run("large tables", func(t *testing.T) { testMySQLLargeTables(t, my) })
	t.Run("drops", func(t *testing.T) { testMySQLDrops(t, my) })
	t.Run("leftovers", func(t *testing.T) { testMySQLLeftovers(t, my) })
	t.Run("a changed original", func(t *testing.T) { testMySQLChanges(t, my) })
	t.Run("a router with one database", func(t *testing.T) { testMySQLRouter(t, my) })
	t.Run("plain proxies", func(t *testing.T) { testMySQLPlain(t, my) })
	t.Run("the original stays", func(t *testing.T) { testMySQLOriginal(t, my) })
	t.Run("other databases", func(t *testing.T) { testMySQLOtherDatabases(t, my) })
	t.Run("two dependencies on one server", func(t *testing.T) { testMySQLSiblings(t, my) })
	t.Run("what calls carry", func(t *testing.T) { testMySQLCarries(t, server) })
	t.Run("logins", func(t *testing.T) { testMySQLLogins(t, my) })
	t.Run("shapes", func(t *testing.T) { testMySQLShapes(t, server) })
	t.Run("results", func(t *testing.T) { testMySQLResults(t, server) })
	t.Run("commands", func(t *testing.T) { testMySQLCommands(t, my) })
	t.Run("the catalog", func(t *testing.T) { testMySQLCatalog(t, my) })
	t.Run("XA", func(t *testing.T) { testMySQLXA(t, my) })
	t.Run("two-phase commit", func(t *testing.T) { testMySQLTwoPhases(t, server) })
	t.Run("deadlocks", func(t *testing.T) { testMySQLDeadlocks(t, server, mysqlVictims) })
	t.Run("faults", func(t *testing.T) { testMySQLFaults(t, server) })
}

// dialMySQL opens one connection to a mysql:// URL, with parameters of the driver.
func dialMySQL(t *testing.T, address, parameters string, changes ...func(*mysql.Config)) (*sql.Conn, error) {
	t.Helper()
	u, err := url.Parse(address)
	check(t, err)
	config, err := mysql.ParseDSN("tcp(" + u.Host + ")" + u.Path + "?" + parameters)
	check(t, err)
	config.User, config.Logger = u.User.Username(), new(mysql.NopLogger)
	config.Passwd, _ = u.User.Password()
	for _, change := range changes {
		change(config)
	}
	connector, err := mysql.NewConnector(config)
	check(t, err)
	db := sql.OpenDB(connector)
	t.Cleanup(func() { db.Close() })
	conn, err := db.Conn(t.Context())
	if err == nil {
		t.Cleanup(func() { conn.Close() })
	}
	return conn, err
}

func connectMySQL(t *testing.T, address, parameters string) *sql.Conn {
	t.Helper()
	conn, err := dialMySQL(t, address, parameters)
	check(t, err)
	return conn
}

func execMySQL(conn *sql.Conn, query string, args ...any) error {
	_, err := conn.ExecContext(context.Background(), query, args...)
	return err
}

// readMySQL returns the names of a query's columns and then its rows, each as one line.
func readMySQL(t *testing.T, conn *sql.Conn, query string, args ...any) []string {
	t.Helper()
	rows, err := conn.QueryContext(t.Context(), query, args...)
	check(t, err)
	defer rows.Close()
	values, err := rows.Columns()
	check(t, err)
	lines, fields := []string{strings.Join(values, "|")}, make([]any, len(values))
	for i := range fields {
		fields[i] = new(sql.NullString)
	}
	for rows.Next() {
		check(t, rows.Scan(fields...))
		for i, f := range fields {
			values[i] = f.(*sql.NullString).String
		}
		lines = append(lines, strings.Join(values, "|"))
	}
	check(t, rows.Err())
	return lines
}

const mysqlRaise = "UPDATE accounts SET balance = balance + ? WHERE customer = ?"

// bookMySQL runs two updates between two statements.
func bookMySQL(conn *sql.Conn, first, last string) error {
	err := execMySQL(conn, first)
	for i := 0; i < 2 && err == nil; i++ {
		err = execMySQL(conn, mysqlRaise, 1, "ana")
	}
	if err != nil {
		return err
	}
	return execMySQL(conn, last)
}

func testMySQLLogins(t *testing.T, my *servertest.MySQL) {
	address := my.NewDatabase(t, mysqlAccounts)
	for _, c := range []struct {
		name, ofURL, ofDriver string
		isEncrypted           bool
	}{
		{"plain", "", "", false},
		{"TLS", "", "tls=skip-verify", true},
		{"compression", "", "compress=true", false},
		{"TLS that only the URL demands", "?sslMode=REQUIRED", "", true},
		{"a socket", "?socket=" + my.Socket, "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := start(t, open(t, "DB="+address+c.ofURL, Options{}), Run{})
			servertest.MustQuery(t, my.URL(servertest.Admin, ""), "FLUSH PRIVILEGES") // empties the cache of caching_sha2_password
			for range 2 {
				var name, cipher string
				check(t, connectMySQL(t, p.Vars(1)["DB"], c.ofDriver).QueryRowContext(t.Context(), "SHOW SESSION STATUS LIKE 'Ssl_cipher'").Scan(&name, &cipher))
				if isEncrypted := cipher != ""; isEncrypted != c.isEncrypted {
					t.Errorf("the server's cipher is %q", cipher)
				}
			}
			wrong := strings.Replace(p.Vars(1)["DB"], "s3cret", "wrong", 1)
			if _, err := dialMySQL(t, wrong, c.ofDriver); err == nil || !strings.Contains(err.Error(), "Error 1045") {
				t.Errorf("a wrong password has the error %v", err)
			}
		})
	}
	servertest.MustQuery(t, my.URL(servertest.Admin, ""), "CREATE USER expired IDENTIFIED BY '"+servertest.Password+"' PASSWORD EXPIRE")
	for _, c := range []struct{ name, url, why, remedy string }{
		{"no user", "mysql://127.0.0.1:" + my.Port + "/shop", "names no user", "user=USER"},
		{"a wrong password", strings.Replace(address, "s3cret", "wrong", 1), "Error 1045", "MYSQL_PWD"},
		{"an expired password", my.URL("expired", "shop"), "password", "MYSQL_PWD"},
		{"an unknown certificate", address + "?ssl-mode=VERIFY_CA", "certificate", "ssl-ca"},
		{"a missing certificate", address + "?ssl-ca=missing.pem", "missing.pem", "ssl-ca"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Open(t.Context(), Spec{"DB", c.url}, Options{})
			for _, want := range []string{c.why, c.remedy} {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("error %v, want %q", err, want)
				}
			}
		})
	}
}

func testMySQLShapes(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	update := func(nth int) Point {
		return Point{Shape: updateShape, Nth: nth, Text: mysqlRaise, SQL: raiseSQL, Writes: true, InTxn: true}
	}
	commit := func(text string, sql *access.Summary) Point {
		return Point{Shape: "commit after " + updateShape, Nth: 1, Text: text, SQL: sql, Writes: true, Txn: bookTxn}
	}
	for _, c := range []struct {
		first, last string
		want        []Point
	}{
		{"BEGIN", "COMMIT", []Point{{Shape: "begin", Nth: 1, Text: "BEGIN", SQL: onlyVerb("begin"), InTxn: true}, update(1), update(2), commit("COMMIT", onlyVerb("commit"))}},
		{"SET autocommit = 0", "commit", []Point{update(1), update(2), commit("commit", onlyVerb("commit"))}},
		{"SET autocommit = 0", "SET autocommit = 1", []Point{update(1), update(2), commit("SET autocommit = ?", &access.Summary{})}},
	} {
		for _, parameters := range []string{"interpolateParams=false", "interpolateParams=true"} {
			conn, mark := connectMySQL(t, p.Vars(1)["DB"], parameters), p.Mark()
			check(t, errors.Join(conn.PingContext(t.Context()), bookMySQL(conn, c.first, c.last), execMySQL(conn, "ROLLBACK"), execMySQL(conn, "SELECT 1")))
			if diff := cmp.Diff(c.want, Points(nil, p.CallsSince(mark))); diff != "" {
				t.Errorf("%s, %s, %s: %s", c.first, c.last, parameters, diff)
			}
		}
	}
	if a := p.Activity(); len(a.InFlight) != 0 || a.Connections != 6 {
		t.Errorf("activity %+v, want 6 connections and nothing in flight", a)
	}
}

func testMySQLResults(t *testing.T, server *Server) {
	for _, parameters := range []string{"interpolateParams=false", "interpolateParams=true"} {
		p := start(t, server, Run{})
		conn := connectMySQL(t, p.Vars(1)["DB"], parameters+"&multiStatements=true")
		for _, c := range []struct {
			query, value, failure string
			rows                  *int
			answer                *bool
		}{
			{query: "INSERT INTO accounts VALUES (?, 1), ('cy', 2)", value: "bo", rows: new(2)},
			{query: "INSERT IGNORE INTO accounts VALUES (?, 1)", value: "bo", rows: new(0)},
			{query: "INSERT INTO accounts VALUES (?, 1)", value: "bo", failure: "error 1062 (SQLSTATE 23000)"},
			{query: "INSERT INTO missing VALUES (?)", value: "bo", failure: "error 1146 (SQLSTATE 42S02)"},
			{query: "SELECT customer, NULL FROM accounts WHERE customer <> ?", value: strings.Repeat("x", 1<<20), rows: new(3)},
			{query: "SELECT EXISTS (SELECT 1 FROM accounts WHERE customer = ?)", value: "bo", rows: new(1), answer: new(true)},
			{query: "SELECT EXISTS (SELECT 1 FROM accounts WHERE customer = ?)", value: "di", rows: new(1), answer: new(false)},
		} {
			mark := p.Mark()
			err := execMySQL(conn, c.query, c.value)
			calls := p.CallsSince(mark)
			if len(calls) != 1 || (err != nil) != (c.failure != "") {
				t.Fatalf("%s: error %v, calls %+v", c.query, err, calls)
			}
			if got := calls[0]; !cmp.Equal(got.Rows, c.rows) || !cmp.Equal(got.Answer, c.answer) || got.Error != c.failure || !got.Answered {
				t.Errorf("%s, %s: %+v", parameters, c.query, got)
			}
		}
		if got := servertest.MustQuery(t, p.Vars(1)["DB"], "DELETE FROM accounts WHERE balance = 2; SELECT 1; SELECT customer FROM accounts ORDER BY 1"); !slices.Equal(got, []string{"ana", "bo"}) {
			t.Errorf("the last of three statements returns %q", got)
		}
	}
}

func testMySQLCarries(t *testing.T, server *Server) {
	const id = "0b9f3c1e-52aa-4c47-8d10-6f2e9a7b5c01"
	uuid, err := hex.DecodeString(strings.ReplaceAll(id, "-", ""))
	check(t, err)
	p := start(t, server, Run{Carries: carrying("o-01", "70123", id)})
	for _, parameters := range []string{"interpolateParams=false", "interpolateParams=true"} {
		conn, mark := connectMySQL(t, p.Vars(1)["DB"], parameters), p.Mark()
		check(t, errors.Join(execMySQL(conn, "BEGIN"), execMySQL(conn, mysqlRaise, 70123, "ana"), execMySQL(conn, mysqlRaise, 1, `{"id":"o-01"}`)))
		if execMySQL(conn, "INSERT INTO accounts VALUES ('ana', 0)") == nil {
			t.Fatal("the statement did not fail")
		}
		check(t, errors.Join(execMySQL(conn, "COMMIT"), execMySQL(conn, "SELECT hex(?) FROM accounts", uuid), execMySQL(conn, fmt.Sprintf("SELECT x'%x' FROM accounts", uuid))))
		var got []string
		for _, c := range p.CallsSince(mark) {
			got = append(got, fmt.Sprintf("%v %s", c.Inputs, c.Txn))
		}
		if diff := cmp.Diff([]string{"[] begins", "[1] inside", "[0] inside", "[] inside", "[] commits", "[2] ", "[2] "}, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", parameters, diff)
		}
	}
}

func testMySQLFaults(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	commit, second := Point{Shape: "commit after " + updateShape, Nth: 1}, Point{Shape: updateShape, Nth: 2}
	for _, c := range []struct {
		name, first string
		point       Point
		phase       Phase
		decide      func(*Trap) // nil for a cut
		fails       bool
		want        string
	}{
		{"cut before COMMIT", "BEGIN", commit, Before, nil, true, "0"},
		{"cut after COMMIT", "BEGIN", commit, After, nil, true, "2"},
		{"cut after the second statement", "BEGIN", second, After, nil, true, "0"},
		{"cut before a statement that commits", "SELECT 1", second, Before, nil, true, "1"},
		{"cut after a statement that commits", "SELECT 1", second, After, nil, true, "2"},
		{"release before", "BEGIN", commit, Before, (*Trap).Release, false, "2"},
		{"release after", "BEGIN", commit, After, (*Trap).Release, false, "2"},
		{"drop before", "BEGIN", commit, Before, (*Trap).Drop, true, "0"},
		{"drop after", "BEGIN", commit, After, (*Trap).Drop, true, "2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			servertest.MustQuery(t, p.Vars(0)["DB"], "UPDATE accounts SET balance = 0")
			conn, action, result := connectMySQL(t, p.Vars(2)["DB"], ""), Hold, make(chan error)
			if c.decide == nil {
				action = Cut
			}
			trap := p.Arm(c.point, c.phase, action)
			go func() { result <- bookMySQL(conn, c.first, "COMMIT") }()
			<-trap.Triggered()
			if c.decide != nil {
				c.decide(trap)
			}
			if err, got := <-result, balance(t, p); (err != nil) != c.fails || got != c.want {
				t.Errorf("error %v and balance %s, want %s", err, got, c.want)
			}
		})
	}
}
