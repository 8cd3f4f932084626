//go:build unix

package dependency

import (
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func testProperties(t *testing.T, pg *servertest.Postgres) {
	database := path.Base(pg.NewDatabase(t, accounts))
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), fmt.Sprintf(`
		CREATE ROLE "the ""app" LOGIN PASSWORD '%[2]s' IN ROLE billing; CREATE ROLE stranger LOGIN PASSWORD '%[2]s';
		CREATE ROLE reader LOGIN PASSWORD '%[2]s';
		REVOKE ALL ON DATABASE %[1]s FROM PUBLIC; GRANT CONNECT ON DATABASE %[1]s TO reader WITH GRANT OPTION;
		ALTER DATABASE %[1]s SET app.tenant = 'it''s, a\b'; ALTER DATABASE %[1]s SET work_mem = '5MB';
		ALTER ROLE billing IN DATABASE %[1]s SET search_path = "my schema", public;
		ALTER ROLE "the ""app" IN DATABASE %[1]s SET role = billing`, database, servertest.Password))
	const session = `SELECT concat_ws('|', current_user, current_setting('search_path'), current_setting('work_mem'), current_setting('app.tenant', true),
		datdba::regrole, datacl) FROM pg_database WHERE datname = current_database()`
	var notices []string
	options := Options{Notice: func(s string) { notices = append(notices, s) }}
	// as returns the URL of a clone, through its proxy.
	as := func(user string, p *Proxy) string {
		return strings.Replace(pg.URL(user, p.Vars(1)["DB.database"]), ":"+pg.Port, ":"+p.Vars(1)["DB.port"], 1)
	}

	users := map[string]string{servertest.User: "", `the "app`: "", "reader": ""}
	for user := range users {
		users[user] = servertest.MustQuery(t, pg.URL(user, database), session)[0]
	}
	p := start(t, open(t, "DB="+pg.URL(servertest.Admin, database), Options{}), Run{})
	servertest.MustQuery(t, as(servertest.User, p), "CREATE TABLE migrated (n int)")
	for user, want := range users {
		if got := servertest.MustQuery(t, as(user, p), session); got[0] != want {
			t.Errorf("%s has %s in the clone, want %s", user, got, want)
		}
	}
	clone := p.Vars(1)["DB.database"]
	for _, name := range []string{clone, clone[:strings.LastIndex(clone, "_")] + "_0"} {
		if _, err := servertest.Query(pg.URL("stranger", name), ";"); err == nil || !strings.Contains(err.Error(), "permission denied for database") {
			t.Errorf("a role without CONNECT enters %s: error %v", name, err)
		}
	}
	run := Run{Expand: strings.NewReplacer("{run}", database).Replace}
	start(t, open(t, "DB="+pg.URL(servertest.Admin, "")+"{run}", options), run)
	if notices != nil {
		t.Errorf("a superuser gets the notices %q", notices)
	}

	// The owner is no superuser. Each of these runs opens the server again.
	server := open(t, "DB="+pg.URL(servertest.User, "")+"{run}", options)
	for range 2 {
		p = start(t, server, run)
	}
	want := fmt.Sprintf(`DB: the copies of database %q lack the setting app.tenant and the setting role of "the ""app", `+
		"which the URL's user cannot copy. A superuser can", database)
	if !slices.Equal(notices, []string{want}) {
		t.Errorf("notices %q, want %q", notices, want)
	}
	if got := servertest.MustQuery(t, as(servertest.User, p), session); !strings.HasPrefix(got[0], `billing|"my schema", public|5MB|billing|`) {
		t.Errorf("the owner has %s in the clone", got)
	}

	// A user who may only copy the database keeps the clone, and so can drop it.
	notices = nil
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "ALTER ROLE stranger CREATEDB; ALTER DATABASE "+database+" IS_TEMPLATE true")
	p = start(t, open(t, "DB="+pg.URL("stranger", "")+"{run}", options), run)
	servertest.MustQuery(t, as("stranger", p), ";")
	if !slices.ContainsFunc(notices, func(s string) bool { return strings.Contains(s, "lack the owner billing, the setting") }) {
		t.Errorf("notices %q, want the owner", notices)
	}
}

func testFunctionsAndPolicies(t *testing.T, pg *servertest.Postgres) {
	p := start(t, open(t, "DB="+pg.NewDatabase(t, accounts+`;
		CREATE FUNCTION book(int) RETURNS bigint LANGUAGE sql AS 'UPDATE accounts SET balance = balance + $1 RETURNING balance';
		CREATE FUNCTION debtors() RETURNS SETOF text STABLE LANGUAGE sql AS 'SELECT customer FROM accounts'`), Options{}), Run{})
	conn := connect(t, p.Vars(1)["DB"])
	check(t, exec(conn, "CREATE FUNCTION migrated() RETURNS bigint LANGUAGE sql AS 'SELECT book(1)'"))
	for sql, writes := range map[string]bool{
		"select * from book(1) as result": true,
		"select * from public.migrated()": true,
		"select * from debtors()":         false,
		"select * from unnest(array[1]) a, generate_series(1, 2) b, jsonb_each('{}') c, plainto_tsquery('a') d": false,
		"select string_agg(word, ',') from pg_catalog.pg_get_keywords()":                                        false,
	} {
		mark := p.Mark()
		check(t, exec(conn, sql))
		if calls := p.CallsSince(mark); len(calls) != 1 || calls[0].Writes != writes {
			t.Errorf("%s: calls %+v, want one with Writes %t", sql, calls, writes)
		}
	}

	check(t, exec(conn, "ALTER TABLE accounts ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"))
	if _, err := p.Tables(t.Context()); err == nil || !strings.Contains(err.Error(), "BYPASSRLS") {
		t.Errorf("error %v, want the remedy for row-level security", err)
	}
}

func testURLForms(t *testing.T, pg *servertest.Postgres) {
	plain := pg.URL(servertest.User, "") + "{run}" // saves the copy
	run := Run{Expand: strings.NewReplacer("{run}", path.Base(pg.NewDatabase(t, accounts))).Replace}
	for spec, hasTLS := range map[string]string{
		strings.Replace(plain, "127.0.0.1", url.PathEscape(pg.Dir), 1): "f",
		plain + "?sslmode=no-verify":                                   "t",
		"r2dbc:" + plain + "?sslMode=DISABLE":                          "f",
	} {
		p := start(t, open(t, "DB="+spec, Options{}), run)
		got := servertest.MustQuery(t, strings.TrimPrefix(p.Vars(1)["DB"], "r2dbc:"), "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
		if got[0] != hasTLS {
			t.Errorf("%s: TLS is %s, want %s", spec, got[0], hasTLS)
		}
	}
}

func testOneDatabaseAdmitted(t *testing.T, pg *servertest.Postgres) {
	database, file := path.Base(pg.NewDatabase(t, accounts)), filepath.Join(pg.Dir, "data", "pg_hba.conf")
	rules, err := os.ReadFile(file)
	check(t, err)
	check(t, os.WriteFile(file, fmt.Appendf(nil, "host %s narrow all scram-sha-256\nhost all narrow all reject\n%s", database, rules), 0o600))
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"),
		fmt.Sprintf("CREATE ROLE narrow LOGIN CREATEDB PASSWORD '%s' IN ROLE billing; SELECT pg_reload_conf()", servertest.Password))
	before := databases(t, pg) // the server reads its rules before it accepts the next connection
	_, err = Open(t.Context(), Spec{"DB", pg.URL("narrow", database)}, Options{})
	if err == nil || !strings.Contains(err.Error(), "pg_hba.conf must admit the user to all databases") {
		t.Errorf("error %v, want the remedy", err)
	}
	if left := slices.DeleteFunc(databases(t, pg), func(name string) bool { return slices.Contains(before, name) }); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
}
