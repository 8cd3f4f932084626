package sqltext_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

var dialects = map[string]sqltext.Dialect{"postgres": postgres.Dialect, "mysql": mysql.Dialect(true), "mysql without escapes": mysql.Dialect(false)}

type example struct{ dialect, sql, want string }

func examples(t testing.TB) (all []example) {
	data, err := os.ReadFile("testdata/statements.txt")
	if err != nil {
		t.Fatal(err)
	}
	want := ""
	for line := range strings.Lines(string(data)) {
		switch first, rest, _ := strings.Cut(strings.TrimSpace(line), " "); first {
		case "", "#":
		case "=":
			want = rest
		default:
			_, sql, _ := strings.Cut(rest, ": ")
			all = append(all, example{first, sql, want})
		}
	}
	return all
}

// describe returns a query as testdata/statements.txt has it.
func describe(query sqltext.Statement) string {
	var parts []string
	add := func(label string, names []string) {
		if len(names) > 0 {
			parts = append(parts, label+"("+strings.Join(names, " ")+")")
		}
	}
	for _, s := range query.SQL.Statements {
		parts = append(parts, s.Verb)
		add("inserts", s.Inserts)
		add("deletes", s.Deletes)
		add("empties", s.Empties)
		for _, table := range slices.Sorted(maps.Keys(s.Sets)) {
			add("sets:"+table, s.Sets[table])
		}
		add("reads", s.Reads)
		add("tests", s.Tests)
		add("ranges", s.Ranges)
		add("words", s.Words)
		if s.IsOpaque {
			parts = append(parts, "opaque")
		}
	}
	if !query.Writes {
		parts = append(parts, "read-only")
	}
	return strings.Join(parts, " ")
}

func TestStatements(t *testing.T) {
	for _, e := range examples(t) {
		if got := describe(dialects[e.dialect].Read(e.sql)); got != e.want {
			t.Errorf("%s: %s\ngot  %s\nwant %s", e.dialect, e.sql, got, e.want)
		}
	}
}

func TestReplacedColumn(t *testing.T) {
	for _, c := range []struct {
		dialect, sql string
		want         bool
	}{
		{"postgres", "UPDATE t SET n = $1, m = m + 1 WHERE n < 9", true},
		{"postgres", "UPDATE t SET m = $1, n = n + 1", false},
		{"postgres", "UPDATE t x SET n = coalesce(x.n, 0) + 1", false},
		{"postgres", "UPDATE u SET n = 1", false},
		{"postgres", "INSERT INTO t VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET n = excluded.n", true},
		{"postgres", "INSERT INTO t VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET n = t.n + excluded.n", false},
		{"postgres", "INSERT INTO t AS x VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET n = x.n + 1", false},
		{"mysql", "INSERT INTO t VALUES (1, ?) ON DUPLICATE KEY UPDATE `n` = VALUES(`n`)", true},
		{"mysql", "INSERT INTO t VALUES (1, ?) ON DUPLICATE KEY UPDATE n = n + VALUES(n)", false},
		{"mysql", "REPLACE INTO t VALUES (1, ?)", true},
	} {
		if got := dialects[c.dialect].Read(c.sql).SQL.First().ReplacesIn("t", "n"); got != c.want {
			t.Errorf("%s: got %t", c.sql, got)
		}
	}
}

func TestLimits(t *testing.T) {
	for name, sql := range map[string]string{
		"tokens":      "INSERT INTO t VALUES (1)" + strings.Repeat(", (1)", 25_000) + " ON CONFLICT (a) DO UPDATE SET b = 1",
		"parentheses": "UPDATE t SET a = " + strings.Repeat("(", 101) + "1" + strings.Repeat(")", 101),
		"statements":  strings.Repeat("DELETE FROM t;", 1001),
		"joins":       "UPDATE t" + strings.Repeat(", u", 64) + " SET a = 1",
	} {
		got := postgres.Dialect.Read(sql).SQL
		if !got.WritesTo("t") || !got.Any(func(s access.Statement) bool { return s.IsOpaque }) {
			t.Errorf("too many %s: want an opaque write to t, got %+v", name, got.First())
		}
	}
}

// FuzzLexers checks that each lexer takes any text apart, and that no text changes what is read in a statement before it.
func FuzzLexers(f *testing.F) {
	for _, e := range examples(f) {
		f.Add(e.sql)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		for name, d := range dialects {
			for rest := sql; rest != ""; {
				_, n := d.Lexer(rest)
				if n < 1 || n > len(rest) {
					t.Fatalf("%s: the first token of %q has %d bytes", name, rest, n)
				}
				rest = rest[n:]
			}
			if got := d.Read("DELETE FROM t; " + sql); !got.Writes || !got.SQL.First().DeletesFrom("t") {
				t.Errorf("%s: got %s", name, describe(got))
			}
		}
	})
}
