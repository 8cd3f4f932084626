//go:build unix

package dependency

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func databases(t *testing.T, pg *servertest.Postgres) []string {
	return servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "SELECT datname FROM pg_database ORDER BY 1")
}

func testUsersDatabases(t *testing.T, pg *servertest.Postgres) {
	url, admin := pg.NewDatabase(t, accounts), pg.URL(servertest.User, "postgres")
	const similar = "fencepost_notes"
	servertest.MustQuery(t, admin, "CREATE DATABASE "+similar)
	servertest.MustQuery(t, admin, "ALTER DATABASE "+path.Base(url)+` SET search_path = "my schema", public`)
	before := databases(t, pg)

	var notices []string
	options := Options{Notice: func(s string) { notices = append(notices, s) }}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	server, err := Open(ctx, Spec{"DB", url + "?pool_max_conns=4&sslmode=require"}, options)
	check(t, err)
	p := start(t, server, Run{})
	for _, to := range []string{p.Vars(0)["DB"], p.Vars(1)["DB"], strings.Replace(p.Vars(2)["DB"], p.Vars(2)["DB.database"], path.Base(url), 1)} {
		servertest.MustQuery(t, strings.Replace(to, "pool_max_conns=4&", "", 1), "UPDATE accounts SET balance = balance + 1")
	}
	service := strings.Replace(p.Vars(1)["DB"], "pool_max_conns=4&", "", 1)
	if got := servertest.MustQuery(t, service, "SELECT balance || current_setting('search_path') FROM accounts"); got[0] != `3"my schema", public` {
		t.Errorf("the clone has the balance and the search path %q", got)
	}
	if _, err := servertest.Query(strings.Replace(service, p.Vars(1)["DB.database"], similar, 1), ";"); err == nil || p.Err() == nil {
		t.Errorf("the service reaches another database: %v, %v", err, p.Err())
	}
	if n := server.MaxRuns(9); n < 25 || n > 29 {
		t.Errorf("300 connections are enough for %d runs with 9", n)
	}

	// The second sweep uses the socket, and a URL of JDBC.
	second := open(t, fmt.Sprintf("DB=jdbc:postgresql:///%s?host=%s&port=%s&user=%s&password=s3cret%%2Fpw", path.Base(url), pg.Dir, pg.Port, servertest.User), options)
	check(t, second.Close())
	if len(notices) > 0 {
		t.Fatalf("notices %q about the databases of a sweep that runs", notices)
	}

	connect(t, service) // stays open
	defer connect(t, url).Close(t.Context())
	time.AfterFunc(5*time.Millisecond, interrupt) // likely during a CREATE DATABASE
	if late, err := server.Start(ctx, Run{}); err == nil {
		check(t, late.Close())
	}
	<-ctx.Done()
	check(t, server.Close())
	if diff := cmp.Diff(before, databases(t, pg)); diff != "" {
		t.Errorf("the databases have changed: %s", diff)
	}
	if got := servertest.MustQuery(t, url, "SELECT balance FROM accounts"); got[0] != "0" {
		t.Errorf("the user's database has the balance %s", got)
	}
}

func testOpenErrors(t *testing.T, pg *servertest.Postgres) {
	url, used := pg.NewDatabase(t, accounts), pg.NewDatabase(t, accounts)
	connect(t, used+"?application_name=psql")
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"),
		fmt.Sprintf("CREATE ROLE guest LOGIN PASSWORD '%[1]s'; CREATE ROLE other LOGIN CREATEDB PASSWORD '%[1]s'", servertest.Password))
	before := databases(t, pg)
	for _, c := range []struct{ url, want string }{
		{strings.Replace(url, "s3cret", "s3cret2", 1), `DB: cannot connect as user "billing": password authentication failed for user "billing"`},
		{pg.URL("guest", path.Base(url)), `DB: user "guest" may not create databases`},
		{pg.URL("other", path.Base(url)), `DB: user "other" may not copy database`},
		{pg.URL(servertest.User, `no"such`), `DB: database "no\"such" does not exist`},
		{url + "?sslmode=sometimes", "DB: cannot read the URL: failed to configure TLS (sslmode is invalid)"},
		{url + "?sslcert=ca.pem", `DB: cannot read the URL: failed to configure TLS (both "sslcert" and "sslkey" are required); sslcert is the client's`},
		{url + "?sslMode=VERIFY_FULL", `DB: cannot connect as user "billing": `},
		{url + "?sslmode=verify-full", `DB: cannot connect as user "billing": `},
		{used, fmt.Sprintf(`DB: cannot copy database %q while others are connected to it: close their connections; connected: "psql" as user "billing" from 127.0.0.1 (backend pid `, path.Base(used))},
	} {
		_, err := Open(t.Context(), Spec{"DB", c.url}, Options{})
		if err == nil || !strings.HasPrefix(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: error %v, want one line without the password: %s", c.url, err, c.want)
		}
	}

	t.Run("a server of the run", func(t *testing.T) {
		server := open(t, "DB="+strings.Replace(url, pg.Port, "{port:db}", 1), Options{})
		p := start(t, server, Run{Expand: strings.NewReplacer("{port:db}", pg.Port).Replace})
		check(t, book(connect(t, p.Vars(1)["DB"]), 1))
		if got := servertest.MustQuery(t, url, "SELECT balance FROM accounts"); got[0] != "0" || balance(t, p) != "2" {
			t.Errorf("the database of the URL has the balance %s, and its clone %s", got, balance(t, p))
		}
	})
	if diff := cmp.Diff(before, databases(t, pg)); diff != "" {
		t.Errorf("the databases have changed: %s", diff)
	}
}

func testTables(t *testing.T, pg *servertest.Postgres) {
	server := open(t, "DB="+pg.NewDatabase(t, `
		CREATE SCHEMA "my schema"; CREATE DOMAIN cents AS bigint; CREATE SEQUENCE small AS smallint;
		CREATE TABLE "my schema"."a""; DROP TABLE b; --" ("select" int GENERATED ALWAYS AS IDENTITY, "x, ""y""" text);
		CREATE TABLE b (id serial PRIMARY KEY, gone int, name text UNIQUE, total cents, price money, payload bytea);
		ALTER TABLE b DROP gone;
		CREATE TABLE c (n int REFERENCES b, m float8, PRIMARY KEY (n) INCLUDE (m)) PARTITION BY HASH (n);
		CREATE TABLE c0 PARTITION OF c FOR VALUES WITH (MODULUS 1, REMAINDER 0);
		CREATE TABLE skipped (n int); CREATE VIEW v AS SELECT 1;
		INSERT INTO b (name, total, price, payload) VALUES ('ana', 5, 1.5, 'o-01'); INSERT INTO c VALUES (1, 0.5)`), Options{})
	p := start(t, server, Run{SkipTable: func(name string) bool { return name == "skipped" }})
	check(t, p.RaiseSequences(t.Context()))
	conn := connect(t, p.Vars(1)["DB"])
	check(t, exec(conn, `INSERT INTO b (name) VALUES (''); INSERT INTO "my schema"."a""; DROP TABLE b; --" DEFAULT VALUES`))
	check(t, exec(conn, "BEGIN; UPDATE b SET total = 6"))
	want := []Table{
		{Name: `my schema.a"; DROP TABLE b; --`, Rows: [][]*string{{new("1001"), nil}},
			Columns: []Column{{Name: "select", Numeric: true, Integer: true, Generated: true}, {Name: `x, "y"`}}},
		{Name: "b", Rows: [][]*string{{new("1"), new("ana"), new("5"), new("1.50"), new("o-01")}, {new("1002"), new(""), nil, nil, nil}},
			Columns: []Column{
				{Name: "id", Numeric: true, Integer: true, Generated: true, Primary: true}, {Name: "name", Key: true},
				{Name: "total", Numeric: true, Integer: true}, {Name: "price", Numeric: true}, {Name: "payload"},
			}},
		{Name: "c", Rows: [][]*string{{new("1"), new("0.5")}},
			Columns: []Column{{Name: "n", Numeric: true, Integer: true, Key: true, Primary: true, References: database.Target{Table: "b", Column: "id"}}, {Name: "m", Numeric: true}}},
	}
	got, err := p.Tables(t.Context())
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v: %s", err, diff)
	}
	check(t, exec(conn, "LOCK c"))
	if _, err := p.Tables(t.Context()); !errors.Is(err, ErrLocked) {
		t.Errorf("error %v, want ErrLocked", err)
	}
	check(t, exec(conn, "ROLLBACK"))
	if got, err := p.Tables(t.Context()); err != nil || len(got) != len(want) {
		t.Errorf("after the lock: %d tables, error %v", len(got), err)
	}
	check(t, exec(conn, "CREATE UNLOGGED TABLE big AS SELECT NULL::int FROM generate_series(1, 1000000)"))
	if _, err := p.Tables(t.Context()); err == nil || !strings.Contains(err.Error(), "more than 1000000 rows") {
		t.Errorf("error %v, want the limit", err)
	}
}

func wantUntouched(t *testing.T, p *Proxy, want ...string) {
	t.Helper()
	tables, err := p.Tables(t.Context())
	check(t, err)
	var got []string
	for _, table := range tables {
		if table.Untouched && table.Rows == nil {
			got = append(got, table.Name)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the tables %q are not read, want %q", got, want)
	}
}

func testLargeTables(t *testing.T, pg *servertest.Postgres) {
	changes := map[string]string{
		"inserted": "INSERT INTO %s VALUES (0)", "updated": "UPDATE %s SET n = 0 WHERE n = 1", "deleted": "DELETE FROM %s WHERE n = 1",
		"replaced": "DELETE FROM %s WHERE n = 1; INSERT INTO %[1]s VALUES (0)", "altered": "ALTER TABLE %s ADD m int DEFAULT 1", "emptied": "TRUNCATE %s",
		"same": "SELECT FROM %s FOR UPDATE; BEGIN; INSERT INTO %[1]s VALUES (0); ROLLBACK",
	}
	schema := "CREATE TABLE small (n int); CREATE TABLE wide AS SELECT string_agg(md5(n::text), '') FROM generate_series(1, 40000) n;"
	for name := range changes {
		schema += fmt.Sprintf("CREATE TABLE %s AS SELECT generate_series(1, 2000) n;", name)
	}
	url := pg.NewDatabase(t, schema)
	for _, spec := range []string{url, strings.Replace(url, pg.Port, "{port}", 1)} {
		server, run := open(t, "DB="+spec, Options{}), Run{Expand: strings.NewReplacer("{port}", pg.Port).Replace}
		p := start(t, server, run)
		wantUntouched(t, p, "altered", "deleted", "emptied", "inserted", "replaced", "same", "updated", "wide")
		for name, change := range changes {
			servertest.MustQuery(t, p.Vars(1)["DB"], fmt.Sprintf(change, name))
		}
		wantUntouched(t, p, "same", "wide")
		if tables, err := p.Originals(t.Context(), []string{"emptied"}); err != nil || len(tables) != 1 || len(tables[0].Rows) != 2000 {
			t.Errorf("%d original tables, want one with 2000 rows: %v", len(tables), err)
		}
		wantUntouched(t, start(t, server, run), "same", "wide") // a later run is compared with this one
		check(t, p.Close())
	}
}

func testDrops(t *testing.T, pg *servertest.Postgres) {
	url, admin := pg.NewDatabase(t, accounts), pg.URL(servertest.Admin, "postgres")
	before := databases(t, pg)
	for _, spec := range []string{url, strings.Replace(url, path.Base(url), "{run}", 1)} {
		// runWith returns the error of a sweep with one run.
		runWith := func(user, sql string) (clone string, err error) {
			server, err := Open(t.Context(), Spec{"DB", spec}, Options{})
			check(t, err)
			p := start(t, server, Run{Expand: strings.NewReplacer("{run}", path.Base(url)).Replace})
			clone = p.Vars(1)["DB.database"]
			servertest.MustQuery(t, strings.Replace(p.Vars(1)["DB"], servertest.User, user, 1), strings.ReplaceAll(sql, "CLONE", clone))
			check(t, p.Close())
			return clone, server.Close()
		}
		for _, sql := range []string{"BEGIN; DELETE FROM accounts; PREPARE TRANSACTION 'it''s'", "ALTER DATABASE CLONE IS_TEMPLATE true"} {
			_, err := runWith(servertest.User, sql)
			if diff := cmp.Diff(before, databases(t, pg)); err != nil || diff != "" {
				t.Errorf("after %s: error %v, and the databases have changed: %s", sql, err, diff)
			}
		}
		clone, err := runWith(servertest.Admin, "ALTER DATABASE CLONE OWNER TO admin")
		if err == nil || !strings.Contains(err.Error(), "must be owner of database "+clone+". To drop them later: for d in "+clone+";") {
			t.Errorf("error %v, want the database that is left", err)
		}
		servertest.MustQuery(t, admin, "DROP DATABASE "+clone)
	}
	if got := servertest.MustQuery(t, url, "SELECT count(*) FROM accounts"); got[0] != "1" {
		t.Errorf("the user's table has %s rows, want 1", got[0])
	}
}

func testOtherNames(t *testing.T, pg *servertest.Postgres) {
	url := pg.NewDatabase(t, accounts)
	var notices []string
	options := Options{Notice: func(s string) { notices = append(notices, s) }}
	for _, scheme := range []string{"postgis", "pgsql", "timescale", "timescalegis", "ecto"} {
		server := open(t, "DB="+strings.Replace(url, "postgres", scheme, 1), Options{})
		p := start(t, server, Run{})
		rest, hasScheme := strings.CutPrefix(p.Vars(1)["DB"], scheme+":")
		servertest.MustQuery(t, "postgres:"+rest, "DELETE FROM accounts")
		if got := servertest.MustQuery(t, url, "SELECT count(*) FROM accounts"); got[0] != "1" || !hasScheme || server.Kind() != "PostgreSQL" {
			t.Errorf("%s: the user's table has %s rows, and the service gets %s of kind %s", scheme, got[0], p.Vars(1)["DB"], server.Kind())
		}
	}
	other := httptest.NewUnstartedServer(nil)
	other.Config.ReadTimeout = 10 * time.Millisecond
	other.Start()
	defer other.Close()
	for _, scheme := range []string{"ecto://", ""} {
		notices = nil
		if server := open(t, "DB="+scheme+other.Listener.Addr().String(), options); server.Kind() != TCP || notices != nil {
			t.Errorf("%s: another server is of kind %s, with the notices %q", scheme, server.Kind(), notices)
		}
	}
	remedy := "DB=postgres://USER@127.0.0.1:" + pg.Port
	open(t, "DB=127.0.0.1:"+pg.Port, options)
	if len(notices) != 1 || !strings.Contains(notices[0], "all runs share its real database") || !strings.Contains(notices[0], remedy) {
		t.Errorf("HOST:PORT has the notices %q", notices)
	}
	_, err := Open(t.Context(), Spec{"DB", strings.Replace(url, "postgres", "sql", 1)}, options)
	wantErrorWith(t, "an unknown scheme", err, remedy)
}
