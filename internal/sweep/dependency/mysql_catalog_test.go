//go:build unix

package dependency

import (
	"path"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// testMySQLCatalog asks for a table that only the copy has.
func testMySQLCatalog(t *testing.T, my *servertest.MySQL) {
	url := my.NewDatabase(t, "")
	vars := start(t, open(t, "DB="+url, Options{}), Run{}).Vars(1)
	shop, copied := path.Base(url), vars["DB.database"]
	servertest.MustQuery(t, vars["DB"], "CREATE TABLE "+shop+" (n int)")
	names := strings.NewReplacer("SHOP", shop, "COPY", copied)
	const tables = "SELECT auto_increment, version, create_time > '2000-01-01', date('2001-02-03'), table_schema, concat(table_schema, '.t') FROM information_schema.tables WHERE "
	const columns = "|10|1|2001-02-03|"
	for _, c := range []struct {
		login, use, sql string
		args            []string
		want            string // the end of the result
	}{
		{login: "COPY", sql: tables + "table_schema = 'SHOP' AND table_name = 'SHOP'", want: columns + "SHOP|SHOP.t"},
		{login: "COPY", sql: tables + "table_schema IN ('none', 'SHOP')", want: columns + "SHOP|SHOP.t"},
		{login: "COPY", sql: tables + "table_name = ? AND table_schema = ? AND engine = ?", args: []string{"SHOP", "SHOP", "InnoDB"}, want: columns + "SHOP|SHOP.t"},
		{login: "COPY", sql: tables + "table_schema = ?", args: []string{"COPY"}, want: columns + "COPY|COPY.t"},
		{login: "COPY", sql: tables + "table_schema = database()", want: columns + "COPY|COPY.t"},
		{login: "SHOP", sql: tables + "table_schema = database()", want: columns + "SHOP|SHOP.t"},
		{login: "COPY", sql: "SHOW TABLES FROM SHOP", want: "Tables_in_SHOP SHOP"},
		{login: "SHOP", sql: "SHOW TABLES", want: "Tables_in_SHOP SHOP"},
		{login: "COPY", sql: "SHOW DATABASES LIKE 'SHOP'", want: "Database (SHOP) SHOP"},
		{login: "COPY", use: "SHOP", sql: "SELECT database()", want: " SHOP"},
		{login: "SHOP", use: "COPY", sql: "SELECT database()", want: " COPY"},
	} {
		conn := connectMySQL(t, strings.Replace(vars["DB"], copied, names.Replace(c.login), 1), "")
		if c.use != "" {
			check(t, execMySQL(conn, names.Replace("USE "+c.use)))
		}
		var args []any
		for _, a := range c.args {
			args = append(args, names.Replace(a))
		}
		if got := readMySQL(t, conn, names.Replace(c.sql), args...); len(got) != 2 || !strings.HasSuffix(strings.Join(got, " "), names.Replace(c.want)) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
