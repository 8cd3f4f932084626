//go:build unix

package dependency

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func testThreePartName(t *testing.T, pg *servertest.Postgres) {
	url := pg.NewDatabase(t, accounts)
	vars := start(t, open(t, "DB="+url, Options{}), Run{}).Vars(1)
	for name, isExplained := range map[string]bool{path.Base(url): true, "other": false} {
		_, err := servertest.Query(vars["DB"], "TABLE "+name+".public.accounts")
		if err == nil || strings.Contains(err.Error(), "has another name") != isExplained {
			t.Errorf("%s: error %v, want the cause: %t", name, err, isExplained)
		}
	}
	wantRows(t, vars["DB"], "TABLE "+vars["DB.database"]+".public.accounts", "ana")
}

func testMySQLTwoPhases(t *testing.T, server *Server) {
	p := start(t, server, Run{})
	conn := connectMySQL(t, p.Vars(1)["DB"], "")
	for _, sql := range []string{"XA START 'a'", "DELETE FROM accounts", "XA END 'a'", "XA PREPARE 'a'"} {
		mark := p.Mark()
		_, err := conn.ExecContext(t.Context(), sql)
		check(t, err)
		if calls := p.CallsSince(mark); slices.ContainsFunc(calls, Call.PreparesTransaction) != (sql == "XA PREPARE 'a'") {
			t.Errorf("%s: calls %+v", sql, calls)
		}
	}
}
