//go:build unix

package dependency

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgtype"
)

func testCarries(t *testing.T, server *Server) {
	const id = "0b9f3c1e-52aa-4c47-8d10-6f2e9a7b5c01"
	var uuid pgtype.UUID
	check(t, uuid.Scan(id))
	p := start(t, server, Run{Carries: func(values [][]byte) (c Carries) {
		for i, word := range []string{"o-01", "70123", id} {
			if slices.ContainsFunc(values, func(v []byte) bool { return bytes.Contains(v, []byte(word)) }) {
				c.Inputs = append(c.Inputs, i)
			}
		}
		return c
	}})
	for _, mode := range []string{"cache_statement", "simple_protocol"} { // values in binary, and as constants
		conn, mark := connect(t, p.Vars(1)["DB"]+"&default_query_exec_mode="+mode), p.Mark()
		check(t, errors.Join(
			exec(conn, "begin"), exec(conn, raise, 70123, "ana"), exec(conn, raise, 1, "o-01"), exec(conn, "commit"),
			exec(conn, "SELECT $1::uuid FROM accounts", uuid), exec(conn, "SELECT EXISTS (SELECT FROM accounts WHERE balance < $1)", -1), exec(conn, "begin"),
		))
		if exec(conn, "SELECT 1 / 0 FROM accounts") == nil {
			t.Fatal("the statement did not fail")
		}
		check(t, exec(conn, "commit"))
		if exec(conn, "INSERT INTO missing VALUES ($1)", 1) == nil { // a driver that prepares it never executes it
			t.Fatal("the statement did not fail")
		}
		var got []string
		for _, c := range p.CallsSince(mark) {
			if got = append(got, fmt.Sprintf("%v %s", c.Inputs, c.Txn)); c.Rows != nil {
				got[len(got)-1] += fmt.Sprint(" rows=", *c.Rows)
			}
			if c.Writes && c.Error != "" {
				got[len(got)-1] += c.Error
			}
			if c.Answer != nil {
				got[len(got)-1] += fmt.Sprint(" ", *c.Answer)
			}
		}
		want := []string{"[] begins", "[1] inside rows=1", "[0] inside rows=0", "[] commits", "[2]  rows=1", "[]  rows=1 false", "[] begins", "[] inside", "[] aborts", "[] SQLSTATE 42P01"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", mode, diff)
		}
	}
}
