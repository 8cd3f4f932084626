//go:build unix

package dependency

import (
	"fmt"
	osexec "os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// A change is a statement, and the part that the warning names, or "" for no warning.
type change struct{ statement, part string }

func testChanges(t *testing.T, url string, run func(statement string), changes []change) {
	server := open(t, "DB="+url, Options{})
	for _, c := range changes {
		source, _ := server.Original()
		var got string
		w := originals.Begin(t.Context(), func(warning string) { got += warning }, source)
		run(c.statement)
		w.End()
		if (c.part == "" && got != "") || (c.part != "" && !strings.Contains(got, "has changed: "+c.part+". ")) {
			t.Errorf("%s: got %q, want %q", c.statement, got, c.part)
		}
	}
}

const paid = "CREATE TABLE paid (id int PRIMARY KEY, cents int); INSERT INTO paid VALUES (1, 5), (2, 6);"

var changesOfTables = []change{
	{"SELECT count(*) FROM paid, large", ""},
	{"BEGIN; DELETE FROM paid; ROLLBACK", ""},
	{"UPDATE paid SET cents = 7 WHERE id = 1", `table "paid"`},
	{"DELETE FROM paid WHERE id = 2", `table "paid"`},
	{"CREATE INDEX by_cents ON paid (cents)", `table "paid"`},
	{"ALTER TABLE large DROP COLUMN extra", `table "large"`},
	{"CREATE TABLE added (id int)", `table "added"`},
	{"DROP TABLE added", `table "added"`},
	{"TRUNCATE large", `table "large"`},
}

func testPostgresChanges(t *testing.T, pg *servertest.Postgres) {
	// VACUUM shrinks the large table, because most of its rows are dead.
	url := pg.NewDatabase(t, paid+"CREATE TABLE large AS SELECT id, id extra FROM generate_series(1, 50000) id; DELETE FROM large WHERE id > 10")
	run := func(sql string) { servertest.MustQuery(t, url, sql) }
	testChanges(t, url, run, slices.Concat([]change{{"VACUUM (FREEZE, ANALYZE)", ""}}, changesOfTables, []change{
		{"CREATE TYPE status AS ENUM ('new'); ALTER TABLE paid ADD status status", `table "paid"`},
		{"ALTER TYPE status ADD VALUE 'done'", `table "paid"`},
		{"CREATE POLICY everyone ON paid USING (true)", `table "paid"`},
		{"ALTER TABLE paid ENABLE ROW LEVEL SECURITY", `table "paid"`},
	}))
}

func testMySQLChanges(t *testing.T, my *servertest.MySQL) {
	url := my.NewDatabase(t, paid+"CREATE TABLE large (id int, extra int); INSERT INTO large VALUES (0, 0)"+strings.Repeat(", (1, 1)", 2000))
	writer := my.URL(servertest.Admin, path.Base(url))
	testChanges(t, url, func(sql string) { servertest.MustQuery(t, writer, sql) }, changesOfTables)
}

func TestRedisOriginal(t *testing.T) {
	url := servertest.Redis(t)
	run := func(commands string) {
		cmd := osexec.Command("redis-cli", "-e", "--no-auth-warning", "-a", servertest.Password, "-p", url[strings.LastIndexByte(url, ':')+1:])
		cmd.Stdin = strings.NewReader(commands)
		check(t, cmd.Run())
	}
	var fill strings.Builder
	for i := range 1025 { // the last member begins a rehash, which reads continue
		fmt.Fprintf(&fill, "SADD seen o-%d\n", i)
	}
	run(fill.String() + "SET cart:ana@example.com 12\nSET session:1 a EX 1000")
	testChanges(t, url, run, []change{
		{strings.Repeat("SISMEMBER seen o-1\n", 500), ""},
		{"PEXPIREAT session:1 1", ""},
		{"SADD seen new", `key "seen" in database 0`},
		{"SET cart:ana@example.com 21", `keys "cart:*" in database 0`},
		{"SELECT 3\nSET 0a1b2c 1", "keys in database 3"},
		{"SET login:1 a EX 2592000\nSELECT 4\nSET login:1 a EX 2592000", ""},
		{"SET login:1 b EX 5000000", ""},
		{"SELECT 4\nFLUSHDB", `keys "login:*" in database 4`},
		{"RENAME login:1 login:2", `keys "login:*" in database 0`},
	})
}
