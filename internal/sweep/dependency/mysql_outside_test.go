//go:build unix

package dependency

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// mysqlState returns the definitions and the checksums of all tables in some databases, and their other objects.
func mysqlState(t *testing.T, my *servertest.MySQL, names ...string) (state []string) {
	t.Helper()
	conn := connectMySQL(t, my.URL(servertest.Admin, ""), "")
	defer conn.Close()
	for _, name := range names {
		list := func(sql string) []string {
			return servertest.MustQuery(t, my.URL(servertest.Admin, name), "SELECT "+sql+"_schema = database() ORDER BY 1")
		}
		for _, table := range list("concat(table_schema, '.', table_name) FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table") {
			var checksum, definition string
			check(t, conn.QueryRowContext(t.Context(), "CHECKSUM TABLE "+table).Scan(new(string), &checksum))
			check(t, conn.QueryRowContext(t.Context(), "SHOW CREATE TABLE "+table).Scan(new(string), &definition))
			state = append(state, checksum, definition)
		}
		state = slices.Concat(state, list("table_name FROM information_schema.views WHERE table"),
			list("trigger_name FROM information_schema.triggers WHERE trigger"), list("routine_name FROM information_schema.routines WHERE routine"))
	}
	return state
}

// testMySQLOriginal has a user with all privileges, so only the proxy protects the databases.
func testMySQLOriginal(t *testing.T, my *servertest.MySQL) {
	_, other := newMySQLShop(t, my, "")
	_, shop := newMySQLShop(t, my, strings.ReplaceAll(`;
		CREATE VIEW theirs AS SELECT code FROM OTHER.orders;
		CREATE TRIGGER forward AFTER UPDATE ON items FOR EACH ROW DELETE FROM OTHER.orders`, "OTHER", other))
	names := strings.NewReplacer("SHOP", shop, "OTHER", other, `"`, "`")
	before := mysqlState(t, my, shop, other)
	server := open(t, "DB="+my.URL(servertest.Admin, shop), Options{})
	run := func(t *testing.T, p *Proxy, sql string) error {
		_, err := servertest.Query(p.Vars(1)["DB"], names.Replace(sql))
		if after := mysqlState(t, my, shop, other); !slices.Equal(before, after) {
			t.Fatalf("%s has changed\n%q to\n%q", sql, before, after)
		}
		return err
	}

	t.Run("the copy gets", func(t *testing.T) {
		p := start(t, server, Run{})
		for _, sql := range []string{
			"USE SHOP; INSERT INTO audit VALUES ('new')",
			"INSERT INTO SHOP.audit VALUES ('new')",
			`insert "SHOP" /* c */ . "audit" set code = 'new'`,
			"/*!40000 REPLACE INTO SHOP.audit VALUES ('new') */",
			"INSERT INTO audit VALUES ('old'); UPDATE items, SHOP.audit SET SHOP.audit.code = 'new'",
			"INSERT INTO z_open (code, cents) VALUES ('x', 1); UPDATE audit SET code = 'new'", // a view, and then a trigger
			"CALL SHOP.book('y'); UPDATE audit SET code = 'new'",
			"PREPARE s FROM 'INSERT INTO SHOP.audit VALUES (''new'')'; EXECUTE s",
			"CREATE VIEW SHOP.v AS SELECT * FROM SHOP.audit; INSERT INTO v VALUES ('new')",
			"CREATE PROCEDURE p() INSERT INTO SHOP.audit VALUES ('new'); CALL p()",
			"CREATE TABLE SHOP.t (id int, FOREIGN KEY (id) REFERENCES SHOP.orders (id)); DELETE FROM SHOP.orders; INSERT INTO audit SELECT 'new' WHERE NOT EXISTS (SELECT 1 FROM items)",
			"INSERT INTO audit SELECT 'new' FROM information_schema.tables WHERE table_schema = 'SHOP' AND table_name = 't'",
			"INSERT INTO audit SELECT 'new' FROM OTHER.orders o JOIN theirs USING (code) WHERE o.code = 'a'",
			"DROP DATABASE SHOP; CREATE DATABASE SHOP; CREATE TABLE SHOP.audit AS SELECT 'new' AS code",
		} {
			servertest.MustQuery(t, p.Vars(0)["DB"], "DELETE FROM audit")
			err := run(t, p, sql)
			if got := servertest.MustQuery(t, p.Vars(0)["DB"], "SELECT code FROM audit"); err != nil || !slices.Equal(got, []string{"new"}) {
				t.Errorf("%s: the copy has %q, error %v", sql, got, err)
			}
		}
	})
	t.Run("a login and a prepared statement", func(t *testing.T) {
		p := start(t, server, Run{})
		vars := p.Vars(1)
		for _, database := range []string{shop, ""} {
			conn := connectMySQL(t, strings.Replace(vars["DB"], vars["DB.database"], database, 1), "")
			check(t, execMySQL(conn, names.Replace("INSERT INTO SHOP.audit VALUES (?)"), "new"))
		}
		check(t, run(t, p, "DO 0"))
		if got := servertest.MustQuery(t, p.Vars(0)["DB"], "SELECT code FROM audit"); len(got) != 2 {
			t.Errorf("the copy has %q", got)
		}
		if _, err := dialMySQL(t, strings.Replace(vars["DB"], vars["DB.database"], other, 1), ""); err == nil || !strings.Contains(err.Error(), "give each database a --dependency") {
			t.Errorf("a login to another database has the error %v", err)
		}
	})
	t.Run("rejected", func(t *testing.T) {
		const noCopy = "only the database of the URL has a copy"
		p := start(t, server, Run{})
		for sql, why := range map[string]string{
			"USE OTHER":               noCopy,
			"DELETE FROM OTHER.items": noCopy,
			"UPDATE audit RIGHT JOIN OTHER.orders o ON true SET o.cents = 0": noCopy,
			"RENAME TABLE audit TO OTHER.taken":                              noCopy,
			"CALL OTHER.book('x')":                                           noCopy,
			"DROP DATABASE OTHER":                                            noCopy,
			"CREATE DATABASE another":                                        noCopy,
			"UPDATE items SET n = 2":                                         "rejects writes to a database without a copy",
			"DELETE FROM theirs":                                             "not updatable",
			"SET @s = concat('DELETE FROM ', 'SHOP.items'); PREPARE s FROM @s; EXECUTE s": "a computed statement was rejected",
			"SET GLOBAL max_connections = 20":                                             "it would change your server",
			"DROP USER billing":                                                           "it would change your server",
		} {
			if err := run(t, p, sql); err == nil || !strings.Contains(err.Error(), why) {
				t.Errorf("%s: error %v, want %q", sql, err, why)
			}
		}
		if notes := strings.Join(server.Outside(t.Context()), "\n"); !strings.Contains(notes, names.Replace("OTHER")) || !strings.Contains(notes, "SET GLOBAL was rejected") {
			t.Errorf("the notes are %q", notes)
		}
	})
	t.Run("accounts", func(t *testing.T) {
		p, admin := start(t, server, Run{}), my.URL(servertest.Admin, "")
		statements := []string{"CREATE USER 'report''s'@'10.%' IDENTIFIED BY 'first', viewer@localhost", "CREATE ROLE IF NOT EXISTS `auditor`"}
		for _, sql := range statements {
			wantErrorWith(t, sql, run(t, p, sql), "Create it once yourself")
			servertest.MustQuery(t, admin, sql)
		}
		const accounts = "SELECT concat(user, host, authentication_string) FROM mysql.user ORDER BY 1"
		before := servertest.MustQuery(t, admin, accounts)
		for _, sql := range statements {
			check(t, run(t, p, strings.Replace(sql, "first", "second", 1)))
		}
		wantErrorWith(t, "one of two is new", run(t, p, "CREATE USER viewer@localhost, viewer@elsewhere"), "'viewer'@'elsewhere' was rejected")
		if after := servertest.MustQuery(t, admin, accounts); !slices.Equal(before, after) {
			t.Errorf("the accounts have gone from\n%q to\n%q", before, after)
		}
	})
	t.Run("a computed statement of a user who can only read", func(t *testing.T) {
		p := start(t, open(t, "DB="+my.URL(servertest.User, other), Options{}), Run{})
		check(t, run(t, p, "SET @s = 'DELETE FROM items'; PREPARE s FROM @s; EXECUTE s"))
		if err := run(t, p, "SET @s = 'DELETE FROM OTHER.items'; PREPARE s FROM @s; EXECUTE s"); err == nil || !strings.Contains(err.Error(), "denied") {
			t.Errorf("error %v", err)
		}
	})
	t.Run("a database that the URL's user cannot see", func(t *testing.T) {
		_, seen := newMySQLShop(t, my, "")
		servertest.MustQuery(t, my.URL(servertest.Admin, ""), names.Replace("REVOKE ALL ON OTHER.* FROM "+servertest.User))
		defer servertest.MustQuery(t, my.URL(servertest.Admin, ""), names.Replace("GRANT SELECT, SHOW VIEW, TRIGGER ON OTHER.* TO "+servertest.User))
		server := open(t, "DB="+my.URL(servertest.User, seen), Options{})
		program := strings.Replace(start(t, server, Run{}).Vars(1)["DB"], servertest.User, servertest.Admin, 1)
		for _, sql := range []string{"INSERT INTO OTHER.audit VALUES ('new')", "USE OTHER; DELETE FROM items", "DELETE i.* FROM OTHER.items i", "DROP DATABASE OTHER"} {
			if _, err := servertest.Query(program, names.Replace(sql)); err == nil || !strings.Contains(err.Error(), "only the database of the URL has a copy") {
				t.Errorf("%s: error %v", sql, err)
			}
		}
		if after := mysqlState(t, my, shop, other); !slices.Equal(before, after) || len(server.Outside(t.Context())) != 1 {
			t.Errorf("the notes are %q, and the databases have gone from\n%q to\n%q", server.Outside(t.Context()), before, after)
		}
	})
	t.Run("named locks", func(t *testing.T) {
		one, two := start(t, server, Run{}), start(t, server, Run{})
		var got []int
		for _, p := range []*Proxy{one, two, one} {
			got = append(got, -1)
			check(t, connectMySQL(t, p.Vars(1)["DB"], "").QueryRowContext(t.Context(), "SELECT get_lock(?, 0)", "migration").Scan(&got[len(got)-1]))
		}
		if !slices.Equal(got, []int{1, 1, 0}) {
			t.Errorf("two runs, and then the first again, get %v", got)
		}
	})
	t.Run("the names of columns", func(t *testing.T) {
		direct, proxied := connectMySQL(t, my.URL(servertest.Admin, shop), ""), connectMySQL(t, start(t, server, Run{}).Vars(1)["DB"], "")
		sql := names.Replace("SELECT GET_LOCK( 'a', 0), is_free_lock(concat('b', 1)) = 1, SHOP.total() FROM SHOP.orders WHERE id = ")
		for end, args := range map[string][]any{"1": nil, "?": {1}} {
			if got, want := readMySQL(t, proxied, sql+end, args...), readMySQL(t, direct, sql+end, args...); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
	t.Run("--allow-foreign-writes", func(t *testing.T) {
		p := start(t, open(t, "DB="+my.URL(servertest.Admin, shop), Options{AllowForeignWrites: true}), Run{})
		servertest.MustQuery(t, p.Vars(1)["DB"], names.Replace("DELETE FROM OTHER.items; DELETE FROM SHOP.items"))
		if got := servertest.MustQuery(t, my.URL(servertest.Admin, ""), names.Replace("SELECT count(*) FROM OTHER.items UNION ALL SELECT count(*) FROM SHOP.items")); !slices.Equal(got, []string{"0", "2"}) {
			t.Errorf("the other database and the original have %q rows", got)
		}
	})
}
