//go:build unix

package dependency

import (
	"database/sql"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// prepareXA leaves a prepared transaction that has inserted a row.
func prepareXA(t *testing.T, url, xid string) *sql.Conn {
	t.Helper()
	conn := connectMySQL(t, url, "multiStatements=true")
	check(t, execMySQL(conn, fmt.Sprintf("XA START %s; INSERT INTO accounts VALUES (uuid(), 1); XA END %[1]s; XA PREPARE %[1]s", xid)))
	return conn
}

func testMySQLXA(t *testing.T, my *servertest.MySQL) {
	url := my.NewDatabase(t, mysqlAccounts)
	name := path.Base(url)
	original := my.URL(servertest.Admin, name)
	admin := connectMySQL(t, original, "")
	defer execMySQL(prepareXA(t, original, "'o-01', 'b', 7"), "XA ROLLBACK 'o-01', 'b', 7") // the user's own
	state := func() []string {
		return slices.Concat(readMySQL(t, admin, "XA RECOVER"), readMySQL(t, admin, "SELECT * FROM accounts"), my.Copies(t))
	}
	before := state()
	wantBefore := func(t *testing.T) {
		t.Helper()
		// The copies of earlier tests may still be going.
		if after := state(); slices.ContainsFunc(after, func(line string) bool { return !slices.Contains(before, line) }) || !slices.Contains(after, "7|4|1|o-01b") {
			t.Errorf("the server has gone from\n%q to\n%q", before, after)
		}
	}

	t.Run("each run has its own", func(t *testing.T) {
		server := open(t, "DB="+original, Options{})
		one, two := start(t, server, Run{}), start(t, server, Run{})
		first := prepareXA(t, one.Vars(1)["DB"], "'o-01', 'b', 7")
		prepareXA(t, two.Vars(1)["DB"], "0x6f2d3031,x'62',0x7")
		other, forms := connectMySQL(t, one.Vars(2)["DB"], ""), map[string]string{"": "o-01b", "CONVERT XID": "0x6F2D303162"}
		if my.IsMariaDB {
			forms = map[string]string{"": "o-01b", "FORMAT = 'SQL'": "X'6f2d3031',X'62',7"}
		}
		for form, want := range forms {
			if got := readMySQL(t, other, "XA RECOVER "+form)[1:]; !slices.Equal(got, []string{"7|4|1|" + want}) {
				t.Errorf("XA RECOVER %s returns %q", form, got)
			}
		}
		check(t, execMySQL(first, "XA COMMIT x'6f2d3031', 0x62, 7"))
		if err := execMySQL(other, "XA ROLLBACK 'o-01', 'b', 7"); err == nil {
			t.Error("the run rolls back a transaction that is not its own")
		}
		if rows, left := readMySQL(t, other, "SELECT * FROM accounts")[1:], readMySQL(t, other, "XA RECOVER")[1:]; len(rows) != 2 || len(left) != 0 {
			t.Errorf("after the commit the copy has %q, and %q is prepared", rows, left)
		}
		check(t, errors.Join(one.Close(), two.Close(), server.Close()))
		wantBefore(t)
	})
	t.Run("a user who may not list them", func(t *testing.T) {
		server := open(t, "DB="+url, Options{})
		p := start(t, server, Run{})
		prepareXA(t, p.Vars(1)["DB"], "'o-02'")
		prepareXA(t, p.Vars(1)["DB"], fmt.Sprintf("'%s', '%[1]s'", strings.Repeat("x", 64)))
		check(t, errors.Join(p.Close(), server.Close()))
		wantBefore(t)
	})
	t.Run("after a sweep was killed", func(t *testing.T) {
		const left = "fencepost_0123456789ab_4"
		servertest.MustQuery(t, original, "CREATE DATABASE "+left+"; CREATE TABLE "+left+".accounts LIKE accounts")
		conn := prepareXA(t, my.URL(servertest.Admin, left), "'"+left+"', 'hash', 3")
		execMySQL(conn, "KILL connection_id()") // the server reports the end of the session
		check(t, open(t, "DB="+original, Options{}).Close())
		wantBefore(t)
	})
}
