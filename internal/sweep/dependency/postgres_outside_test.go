//go:build unix

package dependency

import (
	"fmt"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// protocols sends a statement as a Query, and with Parse.
var protocols = map[string]func(*pgx.Conn, *testing.T, string) error{
	"simple": func(c *pgx.Conn, t *testing.T, sql string) error { return c.PgConn().Exec(t.Context(), sql).Close() },
	"extended": func(c *pgx.Conn, t *testing.T, sql string) error {
		if _, err := c.PgConn().Prepare(t.Context(), "", sql, nil); err != nil {
			return err
		}
		return c.PgConn().ExecPrepared(t.Context(), "", nil, nil, nil).Read().Err
	},
}

func wantErrorWith(t *testing.T, what string, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: error %v, want %q", what, err, words)
	}
}

func wantOutside(t *testing.T, s *Server, words ...string) {
	t.Helper()
	notes := s.Outside(t.Context())
	isMissing := func(w string) bool { return !strings.Contains(strings.Join(notes, "\n"), w) }
	if slices.ContainsFunc(words, isMissing) || len(words) == 0 && len(notes) > 0 {
		t.Errorf("notes %q, want %q", notes, words)
	}
}

func testForeignTables(t *testing.T, pg *servertest.Postgres) {
	const flag = "--allow-foreign-writes"
	warehouse := pg.NewDatabase(t, "CREATE TABLE stock (n int); INSERT INTO stock VALUES (101)")
	wantStock := func(t *testing.T, want ...string) {
		t.Helper()
		if got := servertest.MustQuery(t, warehouse, "SELECT n FROM stock ORDER BY 1"); !slices.Equal(got, want) {
			t.Fatalf("the real table has %q, want %q", got, want)
		}
	}
	remote := " SERVER warehouse OPTIONS (table_name 'stock', updatable 'true')"
	canTruncate := servertest.MustQuery(t, warehouse, "SHOW server_version_num")[0] >= "14"
	if canTruncate {
		remote = strings.Replace(remote, ")", ", truncatable 'true')", 1)
	}
	tables := `CREATE FOREIGN TABLE "Sto ck" (n int)` + remote + `; CREATE VIEW shelf AS TABLE "Sto ck";
		CREATE TABLE items (n int) PARTITION BY RANGE (n); CREATE TABLE near PARTITION OF items FOR VALUES FROM (0) TO (100);
		CREATE FOREIGN TABLE far PARTITION OF items FOR VALUES FROM (100) TO (200)` + remote + "; INSERT INTO near VALUES (1);"
	// newShop returns the name of a database with a foreign server, in which a role has run some statements.
	newShop := func(t *testing.T, role, sql string) string {
		database := path.Base(pg.NewDatabase(t, ""))
		servertest.MustQuery(t, pg.URL(servertest.Admin, database), pg.ForeignServer(warehouse)+"; SET ROLE "+role+";"+sql)
		return database
	}

	for _, user := range []string{servertest.User, servertest.Admin} {
		t.Run("as "+user, func(t *testing.T) {
			shop := pg.URL(user, newShop(t, servertest.User, tables))
			server := open(t, "DB="+shop, Options{})
			p := start(t, server, Run{})
			conn := connect(t, p.Vars(1)["DB"])
			if got := servertest.MustQuery(t, p.Vars(1)["DB"], "SELECT sum(n) FROM (TABLE shelf UNION ALL TABLE items) t"); got[0] != "203" {
				t.Errorf("the sum of the rows is %s", got)
			}
			check(t, exec(conn, "UPDATE items SET n = 2 WHERE n + 0 = 1")) // reads the foreign partition
			wantOutside(t, server)
			writes := []string{
				`INSERT INTO "Sto ck" VALUES (5)`, `UPDATE "Sto ck" SET n = 5`, "DELETE FROM shelf", "INSERT INTO items VALUES (150)",
				"UPDATE items SET n = 150 WHERE n = 2", "DO $$ BEGIN EXECUTE 'DELETE FROM far'; END $$",
				"ALTER TABLE far DISABLE TRIGGER USER; DELETE FROM far",
				"CREATE FOREIGN TABLE made (n int)" + remote + " -- new\n; INSERT INTO made VALUES (5)",
				"DO $$ BEGIN IMPORT FOREIGN SCHEMA public FROM SERVER warehouse INTO public; DELETE FROM stock; END $$",
			}
			if user == servertest.Admin {
				writes = append(writes, "SET session_replication_role = replica; DELETE FROM far",
					"DO $x$ BEGIN EXECUTE $$CREATE FOREIGN TABLE made (n int)"+remote+"$$; DELETE FROM made; END $x$")
			}
			for _, sql := range writes {
				wantErrorWith(t, sql, exec(conn, sql), flag)
			}
			_, err := conn.CopyFrom(t.Context(), pgx.Identifier{"items"}, []string{"n"}, pgx.CopyFromRows([][]any{{150}}))
			wantErrorWith(t, "COPY", err, flag)
			if canTruncate {
				wantErrorWith(t, "TRUNCATE", exec(conn, "TRUNCATE items"), "does not allow truncates")
				wantOutside(t, server, "a TRUNCATE was rejected")
			}
			check(t, protocols["extended"](conn, t, "CREATE FOREIGN TABLE prepared (n int)"+remote))
			wantErrorWith(t, "a table of Parse", exec(conn, "INSERT INTO prepared VALUES ($1)", 5), flag)

			servertest.MustQuery(t, p.Vars(0)["DB"], "CREATE FOREIGN TABLE of_setup (n int)"+remote)
			check(t, p.Protect(t.Context()))
			wantErrorWith(t, "a table of --setup", exec(conn, "DELETE FROM of_setup"), flag)

			wantStock(t, "101")
			wantOutside(t, server, `DB: a write to public."Sto ck" was rejected`, flag)
			if got := servertest.MustQuery(t, shop, "SELECT tgname FROM pg_trigger UNION ALL SELECT evtname FROM pg_event_trigger"); got != nil {
				t.Errorf("the user's database has the triggers %q", got)
			}
		})
	}

	t.Run("of another owner", func(t *testing.T) {
		database := newShop(t, servertest.Admin, tables+"GRANT SELECT ON far TO billing")
		server := open(t, "DB="+pg.URL(servertest.User, "")+"{run}", Options{})
		run := Run{Expand: strings.NewReplacer("{run}", database).Replace}
		start(t, server, run)
		wantOutside(t, server, `cannot stop every write to foreign table public."Sto ck" and public.far,`)

		servertest.MustQuery(t, pg.URL(servertest.Admin, database), `GRANT SELECT, INSERT, UPDATE, DELETE ON items, near, far, "Sto ck" TO billing;
			CREATE SCHEMA own AUTHORIZATION billing; CREATE TABLE own.far (n int); ALTER TABLE own.far OWNER TO billing`)
		conn := connect(t, start(t, server, run).Vars(1)["DB"])
		check(t, exec(conn, `INSERT INTO own.far SELECT n FROM far; UPDATE near SET n = (SELECT count(*) FROM "Sto ck"); DELETE FROM own.far`))
		for _, sql := range []string{
			"INSERT INTO items VALUES (150)", `update ONLY public."Sto ck" SET n = 5`, "WITH gone AS (DELETE FROM Far RETURNING n) TABLE gone",
			"SELECT 1; DO $$ BEGIN DELETE FROM far; END $$", "COPY far FROM STDIN",
		} {
			wantErrorWith(t, "a table that can get no trigger: "+sql, exec(conn, sql), flag)
		}
		wantErrorWith(t, "the same with Parse", exec(conn, "INSERT INTO far VALUES ($1)", 150), flag)
		wantOutside(t, server, "a write to public.items was rejected", "cannot stop every write")
		wantStock(t, "101")

		servertest.MustQuery(t, pg.URL(servertest.Admin, database), `GRANT TRIGGER ON far, "Sto ck" TO billing`)
		_, err := servertest.Query(start(t, server, run).Vars(1)["DB"], "INSERT INTO items VALUES (150)")
		wantErrorWith(t, "with the privilege TRIGGER", err, flag)
		wantStock(t, "101")
	})

	t.Run("dblink", func(t *testing.T) {
		const install = "CREATE EXTENSION dblink; CREATE SERVER link FOREIGN DATA WRAPPER dblink_fdw; CREATE FOREIGN TABLE unusable () SERVER link;"
		call := "SELECT dblink_exec('" + warehouse + "', 'DELETE FROM stock')"
		function := "CREATE FUNCTION clear() RETURNS text LANGUAGE sql AS $$" + call + "$$;"
		for name, c := range map[string]struct{ user, original, migration, sql string }{
			"in a function":             {servertest.Admin, install + function, ";", "SELECT clear()"},
			"of a migration":            {servertest.Admin, "", install + function, "SELECT clear()"},
			"that a superuser installs": {servertest.User, install, ";", call},
		} {
			server := open(t, "DB="+pg.URL(c.user, newShop(t, servertest.Admin, c.original)), Options{})
			conn := connect(t, start(t, server, Run{}).Vars(1)["DB"])
			check(t, exec(conn, c.migration))
			wantErrorWith(t, name, exec(conn, c.sql), flag)
			wantOutside(t, server, "a call of dblink was rejected")
		}
		_, err := open(t, "DB="+pg.URL(servertest.User, newShop(t, servertest.Admin, install+function)), Options{}).Start(t.Context(), Run{})
		wantErrorWith(t, "a function that the URL's user cannot stop", err, "function public.clear calls dblink")
		wantStock(t, "101")
	})

	t.Run("the user's own event trigger, and a --setup that resets the clone", func(t *testing.T) {
		database := newShop(t, servertest.Admin, tables+`CREATE FUNCTION frozen() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''frozen''; END';
			CREATE EVENT TRIGGER frozen ON ddl_command_start EXECUTE FUNCTION frozen()`)
		clone := start(t, open(t, "DB="+pg.URL(servertest.Admin, database), Options{}), Run{}).Vars(0)["DB.database"]
		servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "DROP DATABASE "+clone)
	})

	t.Run("with the flag", func(t *testing.T) {
		server := open(t, "DB="+pg.URL(servertest.Admin, newShop(t, servertest.User, tables)), Options{AllowForeignWrites: true})
		servertest.MustQuery(t, start(t, server, Run{}).Vars(1)["DB"], "INSERT INTO items VALUES (150); CREATE FOREIGN TABLE made (n int)"+remote+"; INSERT INTO made VALUES (5)")
		wantStock(t, "5", "101", "150")
		wantOutside(t, server)
	})
}

// serverState returns the databases with their properties, all settings of databases and roles, and those of ALTER SYSTEM.
func serverState(t *testing.T, pg *servertest.Postgres) []string {
	return servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), `
		SELECT concat_ws(' ', datname, datdba, datacl, datconnlimit, datistemplate, shobj_description(oid, 'pg_database'),
			array(SELECT s::text FROM pg_db_role_setting s WHERE setdatabase = d.oid ORDER BY setrole)) FROM pg_database d WHERE datname !~ '^fencepost_'
		UNION ALL SELECT pg_read_file('postgresql.auto.conf') ORDER BY 1`)
}

func testServerStatements(t *testing.T, pg *servertest.Postgres) {
	const odd = `Sh"op; 1`
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "CREATE DATABASE "+pgx.Identifier{odd}.Sanitize())
	shop, other := path.Base(pg.NewDatabase(t, "CREATE TABLE database (database text)")), path.Base(pg.NewDatabase(t, ""))
	before := serverState(t, pg)
	server := open(t, "DB="+pg.URL(servertest.Admin, shop), Options{})
	p := start(t, server, Run{})
	conn, names := connect(t, p.Vars(1)["DB"]), strings.NewReplacer("shop", shop, "SHOP", strings.ToUpper(shop), "other", other)
	inClone := func(p *Proxy, sql string) string { return servertest.MustQuery(t, p.Vars(0)["DB"], sql)[0] }

	for protocol, send := range protocols {
		for i, sql := range []string{
			"ALTER DATABASE shop SET app.v = '%s'",
			"/* a /* nested */ ; */ alter -- why\r Database/**/SHOP\nset app.v to '%s';",
			`;ALTER DATABASE"shop"SET app.v = '%s'`,
			"ALTER DATABASE " + p.Vars(1)["DB.database"] + " SET app.v = '%s'",
			"DO $$ BEGIN IF true THEN ALTER DATABASE shop SET app.v = '%s'; ELSE DROP DATABASE shop; END IF; END $$",
			"ALTER ROLE admin IN DATABASE shop SET app.v = '%s'",
			`ALTER USER "admin" IN DATABASE "shop" SET app.v = '%s'`,
		} {
			value := fmt.Sprint(protocol, i)
			check(t, send(conn, t, fmt.Sprintf(names.Replace(sql), value)))
			if got := inClone(p, "SHOW app.v"); got != value {
				t.Errorf("%s, %s: the clone has %q", protocol, sql, got)
			}
		}
		check(t, send(conn, t, names.Replace("ALTER ROLE admin IN DATABASE shop RESET ALL")))
	}
	check(t, exec(conn, names.Replace(`INSERT INTO database VALUES ('; DROP DATABASE shop'), ($a$; ALTER SYSTEM $a$); -- ; DROP DATABASE shop
		ALTER TABLE database ALTER database TYPE varchar; GRANT SELECT ON database TO billing;
		REVOKE ALL ON DATABASE shop, SHOP FROM PUBLIC; COMMENT ON DATABASE shop IS 'mine'; ALTER DATABASE shop OWNER TO admin;
		ALTER DATABASE shop IS_TEMPLATE true`)))
	got := inClone(p, `SELECT concat_ws('|', datacl, shobj_description(oid, 'pg_database'), (SELECT string_agg(database, '') FROM database))
		FROM pg_database WHERE datname = current_database()`)
	if want := names.Replace("{admin=CTc/admin}|mine|; DROP DATABASE shop; ALTER SYSTEM "); got != want {
		t.Errorf("the clone has %q, want %q", got, want)
	}
	wantOutside(t, server)

	for protocol, send := range protocols {
		for sql, words := range map[string]string{
			"DROP DATABASE shop": "DROP DATABASE was rejected",
			`/**/drop/**/database if exists "shop" with (force)`: "DROP DATABASE was rejected",
			"DROP DATABASE other":                                "DROP DATABASE was rejected",
			"-- tune\nAlter System SET work_mem = '9MB';":        "ALTER SYSTEM was rejected",
			"ALTER DATABASE shop RENAME TO renamed":              "RENAME was rejected",
			"ALTER DATABASE other SET app.v = 1":                 "another database",
			`ALTER DATABASE U&"shop" SET app.v = 1`:              "another database",
			"ALTER ROLE ALL IN DATABASE other SET app.v = 1":     "another database",
			"REVOKE ALL ON DATABASE shop, other FROM PUBLIC":     "another database",
		} {
			wantErrorWith(t, protocol+", "+sql, send(conn, t, names.Replace(sql)), words)
			wantOutside(t, server, words)
		}
	}
	wantErrorWith(t, "after a write", exec(conn, names.Replace("DELETE FROM database; ALTER DATABASE other SET app.v = 1")), "another database")
	if got := inClone(p, "SELECT count(*) FROM database"); got != "2" {
		t.Errorf("the query that has failed leaves %s rows", got)
	}

	quoted := start(t, open(t, "DB="+pg.URL(servertest.Admin, "")+url.PathEscape(odd), Options{}), Run{})
	servertest.MustQuery(t, quoted.Vars(1)["DB"], `ALTER DATABASE "Sh""op; 1" SET app.v = 'odd'`)
	if got := inClone(quoted, "SHOW app.v"); got != "odd" {
		t.Errorf("the clone of %s has %q", odd, got)
	}
	if after := serverState(t, pg); !slices.Equal(after, before) {
		t.Errorf("the server has\n%q\nand had\n%q", after, before)
	}
}

// testSharedObjects has a superuser, so only the proxy protects the server.
func testSharedObjects(t *testing.T, pg *servertest.Postgres) {
	shop, admin, file := path.Base(pg.NewDatabase(t, "CREATE TABLE parameter (role text)")), pg.URL(servertest.Admin, "postgres"), path.Join(pg.Dir, "written")
	servertest.MustQuery(t, admin, `CREATE ROLE "Old reader"; CREATE ROLE clerk IN ROLE "Old reader"`)
	state := func() []string {
		return append(serverState(t, pg), servertest.MustQuery(t, admin,
			"SELECT a::text FROM pg_authid a UNION ALL SELECT m::text FROM pg_auth_members m UNION ALL SELECT s::text FROM pg_db_role_setting s WHERE setdatabase = 0 ORDER BY 1")...)
	}
	before := state()
	server := open(t, "DB="+pg.URL(servertest.Admin, shop), Options{})
	p := start(t, server, Run{})
	conn, names := connect(t, p.Vars(1)["DB"]), strings.NewReplacer("shop", shop, "FILE", file)
	check(t, exec(conn, "CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w"))

	for protocol, send := range protocols {
		for _, sql := range []string{
			`CREATE ROLE "Old reader"`, "create user CLERK password 'new' superuser", `GRANT "Old reader" TO clerk`, "DROP ROLE IF EXISTS nobody",
			"DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'clerk') THEN CREATE ROLE clerk; END IF; END $$",
			"DO $$ BEGIN EXECUTE 'CREATE ROLE clerk'; EXCEPTION WHEN duplicate_object THEN END $$",
			"DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET app.w = 1', current_database()); COMMIT; END $$",
			"ALTER ROLE admin SET app.v = 'of the role'", "GRANT SELECT ON parameter TO clerk", "COMMENT ON COLUMN parameter.role IS 'a'",
			"CREATE USER MAPPING IF NOT EXISTS FOR clerk SERVER s", "COPY (SELECT role FROM parameter WHERE role SIMILAR TO 'a') TO STDOUT",
			"SELECT datname, 'pg_reload_conf()' FROM pg_database",
		} {
			if err := send(conn, t, sql); err != nil {
				t.Errorf("%s, %s: %v", protocol, sql, err)
			}
		}
		wantErrorWith(t, protocol, send(conn, t, "CREATE DATABASE "+shop), "already exists (SQLSTATE 42P04)")
	}
	if got := servertest.MustQuery(t, p.Vars(1)["DB"], "SHOW app.v"); got[0] != "of the role" {
		t.Errorf("the role has the setting %q in the copy", got)
	}
	wantOutside(t, server)

	for protocol, send := range protocols {
		wantErrorWith(t, protocol, send(conn, t, "CREATE ROLE newcomer"), "Create it once yourself")
		for _, sql := range []string{
			"DO $$ BEGIN CREATE USER newcomer; EXCEPTION WHEN duplicate_object THEN END $$", "ALTER ROLE clerk PASSWORD 'new'", "ALTER USER clerk RESET ALL",
			`DROP ROLE "Old reader"`, "GRANT billing TO clerk", `REVOKE "Old reader" FROM clerk`, "COMMENT ON ROLE clerk IS 'a'", "REASSIGN OWNED BY billing TO clerk",
			"DO $$ BEGIN EXECUTE format('ALTER ROLE %I PASSWORD %L', 'clerk', 'new'); END $$", "DO $$ BEGIN EXECUTE 'ALTER DATABASE shop SET app.v = 1'; END $$",
			"CREATE DATABASE another", "GRANT ALL ON TABLESPACE pg_default TO clerk", "ALTER TABLESPACE pg_default SET (seq_page_cost = 2)",
			"COPY parameter TO 'FILE'", "COPY parameter (role) FROM PROGRAM 'touch FILE'", "SELECT lo_export(lo_create(0), 'FILE')",
			"DO $$ BEGIN PERFORM pg_catalog.pg_reload_conf(); END $$", "UPDATE pg_catalog.pg_database SET datconnlimit = 5 WHERE datname = 'shop'",
		} {
			wantErrorWith(t, protocol+", "+sql, send(conn, t, names.Replace(sql)), "--allow-foreign-writes")
		}
	}
	wantOutside(t, server, `CREATE ROLE "newcomer" was rejected`, "a write to pg_database was rejected")
	if _, err := os.Stat(file); err == nil {
		t.Error("the server has written a file")
	}
	if after := state(); !slices.Equal(after, before) {
		t.Errorf("the server has\n%q\nand had\n%q", after, before)
	}
}

func testChangesThatStay(t *testing.T, pg *servertest.Postgres) {
	shop := path.Base(pg.NewDatabase(t, ""))
	server := open(t, "DB="+pg.URL(servertest.Admin, shop), Options{AllowForeignWrites: true})
	p := start(t, server, Run{})
	servertest.MustQuery(t, p.Vars(1)["DB"], fmt.Sprintf(`CREATE ROLE passing; DROP ROLE passing; CREATE ROLE "App reader"; ALTER ROLE billing SET app.key = 'k3y';
		DO $$ BEGIN EXECUTE 'ALTER DATABASE %s SET app.key = k3y'; EXECUTE 'REVOKE TEMP ON DATABASE %[1]s FROM PUBLIC'; END $$`, shop))
	servertest.MustQuery(t, p.Vars(0)["DB"], "ALTER SYSTEM SET work_mem = '9MB'")
	t.Cleanup(func() {
		servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "ALTER SYSTEM RESET ALL")
		servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "ALTER ROLE billing RESET ALL")
	})
	want := fmt.Sprintf(`DB: during the sweep, role "App reader" was created, role billing was changed, the owner, a grant or a limit of database %s was changed, `+
		"the setting app.key of database %[1]s was created and the setting work_mem of the server was created. That stays, because it belongs to your server and to no copy. All runs share the roles, so let a migration accept one that exists", shop)
	if got := server.Outside(t.Context()); !slices.Equal(got, []string{want}) {
		t.Errorf("notes %q, want %q", got, want)
	}

	// The database of a run may be gone in the end.
	server = open(t, "DB="+pg.URL(servertest.Admin, "")+"{run}", Options{AllowForeignWrites: true})
	own := path.Base(pg.NewDatabase(t, ""))
	p = start(t, server, Run{Expand: strings.NewReplacer("{run}", own).Replace})
	servertest.MustQuery(t, p.Vars(1)["DB"], "CREATE ROLE of_run")
	check(t, p.Close())
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "DROP DATABASE "+own)
	wantOutside(t, server, "during the sweep, role of_run was created. That stays", "let a migration accept one that exists")
}

func testPooler(t *testing.T, pg *servertest.Postgres) {
	const remedy = "such as PgBouncer, which cannot reach the copies: put the server's own port in the URL"
	direct := pg.NewDatabase(t, "")
	pooled := pg.Pooler(t, direct)
	_, err := Open(t.Context(), Spec{"DB", pooled}, Options{})
	wantErrorWith(t, "through PgBouncer", err, remedy)
	if _, err := Open(t.Context(), Spec{"DB", strings.Replace(direct, "s3cret", "wrong", 1)}, Options{}); err == nil || strings.Contains(err.Error(), remedy) {
		t.Errorf("a wrong password at the server itself has the error %v", err)
	}
}
