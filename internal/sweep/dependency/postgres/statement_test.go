package postgres

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

func TestReadStatement(t *testing.T) {
	type described struct {
		Shape, Text  string
		Writes, Ends bool
	}
	for sql, want := range map[string]described{
		"INSERT INTO t (a) VALUES ('it''s', -1.5e3), (NULL, E'\\';x');": {"insert into t a values", "INSERT INTO t (a) VALUES (?, -?), (NULL, ?)", true, false},
		"/* a /* b */ c */ select x\n\tfrom \"T 1\" -- d":               {"select x from", `select x from "T 1"`, false, false},
		"select book($1, $a$ it's $$ $a$, $$x$$)":                       {"select book", "select book($1, ?, ?)", true, false},
		"WITH n AS (INSERT INTO t DEFAULT VALUES) SELECT 1":             {"with n as insert into t values select", "WITH n AS (INSERT INTO t DEFAULT VALUES) SELECT ?", true, false},
		"SET LOCAL a = 1; BEGIN; DELETE FROM t; COMMIT":                 {"begin delete from t commit", "SET LOCAL a = ?; BEGIN; DELETE FROM t; COMMIT", true, false},
		"COMMIT;":                       {"commit", "COMMIT", true, true},
		"ROLLBACK":                      {"rollback", "ROLLBACK", false, true},
		"ROLLBACK TO SAVEPOINT s140_x1": {"rollback to savepoint", "ROLLBACK TO SAVEPOINT s140_x1", false, false},
		"SELECT 1":                      {Text: "SELECT ?"},
		"-- ping":                       {},
		"SET extra_float_digits = 3":    {Text: "SET extra_float_digits = ?"},
		"select oid from pg_type":       {Text: "select oid from pg_type"},
	} {
		if got := readStatement(sql, nil); (described{got.Shape, got.Text, got.Writes, got.Ends}) != want {
			t.Errorf("%s:\ngot  %+v\nwant %+v", sql, got, want)
		}
	}
}

func TestConstantsAndTransactions(t *testing.T) {
	for sql, want := range map[string]sqltext.Statement{
		"INSERT INTO t VALUES ('o-1', 25, $1) -- 7": {Constants: "'o-1' 25 "},
		"START TRANSACTION READ WRITE":              {Txn: database.Begins, LeavesOpen: true},
		"BEGIN; DELETE FROM t; COMMIT":              {Txn: database.Commits},
		"ROLLBACK; BEGIN":                           {Txn: database.Aborts, LeavesOpen: true},
		"ROLLBACK TO SAVEPOINT a":                   {},
	} {
		if got := readStatement(sql, nil); got.Constants != want.Constants || got.Txn != want.Txn || got.LeavesOpen != want.LeavesOpen {
			t.Errorf("%s:\ngot  %+v\nwant %+v", sql, got, want)
		}
	}
}

func TestFunctionInFrom(t *testing.T) {
	readers := readerNames{"unnest": true, "generate_series": true}
	for _, sql := range []string{
		"select * from book($1, $2)  as result",
		`SELECT * FROM "billing" . /* a */ Book ($1)`,
		`select * from "UNNEST"($1)`,
		"select * from unnest($1) with ordinality o(id, n), book(o.id)",
		"select * from orders o join t on o.order = t.a cross join lateral book(o.id) b",
		"select * from (select * from orders where id = 1) o, book(o.id)",
		"select * from (orders cross join book(1))",
		"select * from rows from (unnest($1), book(1))",
		"with b as (select * from book(1)) select * from b",
		"select exists (select from book(1))",
		"select a from t union select * from book(1)",
		"set local a = 1; copy (select * from book(1)) to stdout",
	} {
		if !readStatement(sql, readers).Writes {
			t.Errorf("%s is no write", sql)
		}
	}
	for _, sql := range []string{
		"select * from unnest($1::text[]) as t(id), pg_catalog.generate_series(1, size(t)) g(n)",
		"select extract(epoch from due(o)), a is distinct from due(o), due(o) from orders o",
		"select * from orders o join lateral (select 1, due(o)) d on due(o) = any(array[1, due(o)]) join t using (id)",
		"select * from only (orders) where id in (1, due(2)) group by a, due(a) order by a, due(b)",
		"select * from (values (1), (due(2))) v(n), xmltable('a' passing b columns c text)",
		"select * from (with a(x) as (select 1), b(y) as (select 2) select * from a) t",
		"select 'from book(1)' from orders tablesample system(1) -- , book(1)",
		"select * from pg_type, other_catalog_function(oid)",
		"select * from t))",
	} {
		if readStatement(sql, readers).Writes {
			t.Errorf("%s is a write", sql)
		}
	}
}

func FuzzReadStatement(f *testing.F) {
	for _, sql := range []string{"$", "$$", "$a$", "e'\\", `"`, "/*", "/*/", ";;", "'"} {
		f.Add(sql)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		if s := readStatement(sql, nil); len(s.Text) > 2*sqltext.MaxText+1 {
			t.Errorf("the text has %d bytes", len(s.Text))
		}
	})
}
