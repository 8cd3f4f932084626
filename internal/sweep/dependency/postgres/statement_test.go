package postgres

import "testing"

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
		if got := ReadStatement(sql); (described{got.Shape, got.Text, got.Writes, got.Ends}) != want {
			t.Errorf("%s:\ngot  %+v\nwant %+v", sql, got, want)
		}
	}
}

func TestConstantsAndTransactions(t *testing.T) {
	for sql, want := range map[string]Statement{
		"INSERT INTO t VALUES ('o-1', 25, $1) -- 7": {Constants: "'o-1' 25 "},
		"START TRANSACTION READ WRITE":              {Txn: Begins, LeavesOpen: true},
		"BEGIN; DELETE FROM t; COMMIT":              {Txn: Commits},
		"ROLLBACK; BEGIN":                           {Txn: Aborts, LeavesOpen: true},
		"ROLLBACK TO SAVEPOINT a":                   {},
	} {
		if got := ReadStatement(sql); got.Constants != want.Constants || got.Txn != want.Txn || got.LeavesOpen != want.LeavesOpen {
			t.Errorf("%s:\ngot  %+v\nwant %+v", sql, got, want)
		}
	}
}

func FuzzReadStatement(f *testing.F) {
	for _, sql := range []string{"$", "$$", "$a$", "e'\\", `"`, "/*", "/*/", ";;", "'"} {
		f.Add(sql)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		if s := ReadStatement(sql); len(s.Text) > 2*maxStatement+1 {
			t.Errorf("the text has %d bytes", len(s.Text))
		}
	})
}
