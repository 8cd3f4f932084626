//go:build unix

package sweep_test

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// sweepInProject returns the command that sweeps one cell of a service in a folder with one file. The service reads its variables from that file.
func sweepInProject(t *testing.T, file, content, design string, flags ...string) []string {
	t.Helper()
	project := filepath.Dir(commandtest.WriteFile(t, file, content))
	const readsFile = `[ "$DATABASE_URL" ] || { set -a; . "./$0"; }; exec "$@"`
	return slices.Concat(
		[]string{"sh", "-c", `cd "$0" && exec "$@"`, project, commandtest.Path(t), "sweep", "--input", "orders=" + ordersFile(t), "--only", "offset_commit/after/kill/first"},
		flags, slices.Insert(service(t, design, ""), 1, "sh", "-c", readsFile, file))
}

// runToEnd returns the exit code of a command, and what it has printed. No password may be among that.
func runToEnd(t *testing.T, command ...string) (code int, stdout, stderr string) {
	t.Helper()
	p := commandtest.Start(t, []string{"DATABASE_URL="}, "", command[0], command[1:]...)
	<-p.Ended
	if stdout, stderr = p.Stdout.String(), p.Stderr.String(); strings.Contains(stdout+stderr, "s3cret") {
		t.Error("the output has the password")
	}
	return p.Wait(t), stdout, stderr
}

func wantMatches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("want %s in:\n%s", pattern, text)
		}
	}
}

func needConnections(t *testing.T) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows the connections of a program")
	}
}

func hidden(url string) string { return strings.Replace(url, "s3cret%2Fpw", "***", 1) }

// TestRealData has a service that writes to its database and to a topic, so that its sweep passes without the database.
func TestRealData(t *testing.T) {
	t.Parallel()
	needConnections(t)
	pg := postgres.Get(t)
	server := regexp.QuoteMeta("PostgreSQL at 127.0.0.1:" + pg.Port)
	const design = "sql-forward"

	t.Run("a URL in .env", func(t *testing.T) {
		t.Parallel()
		url := newBilling(t, pg)
		code, stdout, stderr := runToEnd(t, sweepInProject(t, ".env", "DATABASE_URL="+url, design)...)
		flag := regexp.QuoteMeta("add --dependency 'DATABASE_URL=" + hidden(url) + "'")
		wantMatches(t, stderr, `^fencepost: DATABASE_URL in \.env names the database "`+path.Base(url)+`" of `+server+`.*`+flag+`\nrunning without faults\n`)
		wantMatches(t, stdout, `UNTESTED +nothing in `+server+` was compared\n +WARNING +the program connects to `+server+`.*`+flag+`.*--forbid real-data\)\n\nPASSED`)
		if code != 0 {
			t.Errorf("exit code %d", code)
		}
	})
	t.Run("the advised flag", func(t *testing.T) {
		t.Parallel()
		url := newBilling(t, pg)
		code, stdout, stderr := runToEnd(t, sweepInProject(t, ".env", "DATABASE_URL="+url, design, "--dependency", "DATABASE_URL="+url)...)
		if wantRows(t, url, "0"); code != 0 || strings.Contains(stdout+stderr, "real") {
			t.Errorf("exit code %d:\n%s%s", code, stderr, stdout)
		}
	})
	t.Run("a URL that the program does not use", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--dependency", "DATABASE_URL=" + newBilling(t, pg), "--forbid", "real-data"}
		code, stdout, stderr := runToEnd(t, sweepInProject(t, ".env", "TEST_DATABASE_URL="+newBilling(t, pg), design, flags...)...)
		wantMatches(t, stderr, `TEST_DATABASE_URL in \.env names the database`)
		if code != 0 || strings.Contains(stdout, "real") {
			t.Errorf("exit code %d:\n%s", code, stdout)
		}
	})
	for name, c := range map[string]struct{ parameters, server string }{
		"only a connection":      {"", server},
		"only a unix socket":     {"?host=" + pg.Dir, regexp.QuoteMeta("PostgreSQL at " + pg.Dir + "/.s.PGSQL." + pg.Port)},
		"a connection per write": {"?application_name=short", server},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			settings := "DATABASE_URL='" + newBilling(t, pg) + c.parameters + "'"
			code, stdout, stderr := runToEnd(t, sweepInProject(t, "settings", settings, design, "--forbid", "real-data")...)
			wantMatches(t, stderr, `running without faults\nfencepost: the program connects to `+c.server+`\. .*--dependency NAME=postgres://USER@`)
			wantMatches(t, stdout, `forbidden +the program connects to `+c.server+`.*\n\nFAILED .*the note real-data is forbidden`)
			if code != 1 {
				t.Errorf("exit code %d", code)
			}
		})
	}
	t.Run("nothing to compare", func(t *testing.T) {
		t.Parallel()
		code, _, stderr := runToEnd(t, sweepInProject(t, "settings", "DATABASE_URL="+newBilling(t, pg), "sql-inbox")...)
		wantMatches(t, stderr, `all runs share these servers.*\n  `+server+`; to give each run a copy.*\nwithout faults the program has no effect`)
		if code != 2 {
			t.Errorf("exit code %d", code)
		}
	})
}

// TestRealDataInRedis has a service that marks each order in Redis before it writes its row.
func TestRealDataInRedis(t *testing.T) {
	t.Parallel()
	needConnections(t)
	sweep := func(t *testing.T, flags ...string) (int, string, string) {
		command := []string{commandtest.Path(t), "sweep", "--list", "--parallel", "1", "--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + newBilling(t, postgres.Get(t))}
		return runToEnd(t, slices.Concat(command, flags, service(t, "sql-cache", "marks-first"))...)
	}
	t.Run("a dependency that the runs share", func(t *testing.T) {
		t.Parallel()
		port := servertest.FreePort(t)
		redis := commandtest.Start(t, nil, "", servertest.Find(t, "redis-server", "redis-server"), "--bind", "127.0.0.1", "--port", port, "--save", "")
		redis.Find(t, &redis.Stdout, "Ready to accept")
		code, _, stderr := sweep(t, "--dependency", "REDIS_URL=redis://127.0.0.1:"+port, "--disturb", "true")
		server := `Redis at 127\.0\.0\.1:` + port
		wantMatches(t, stderr, `--dependency REDIS_URL names `+server+`\. .*no copy, because --disturb.*databases#redis\nrunning without faults`,
			`all runs share these servers.*\n  `+server+`; .*\ntwo runs without faults disagree`)
		if code != 2 {
			t.Errorf("exit code %d", code)
		}
	})
	t.Run("a server that --setup starts at a fixed port", func(t *testing.T) {
		t.Parallel()
		port := servertest.FreePort(t)
		setup := servertest.Find(t, "redis-server", "redis-server") + " --bind 127.0.0.1 --port " + port + " --dir {dir} & until redis-cli -p " + port + " ping; do :; done"
		code, stdout, stderr := sweep(t, "--setup", setup, "--env", "REDIS_URL=redis://127.0.0.1:"+port)
		if code != 0 || strings.Contains(stdout+stderr, "real") {
			t.Errorf("exit code %d:\n%s%s", code, stderr, stdout)
		}
	})
}

// composeGrant returns the SQL of the compose file in the manual.
func composeGrant(t *testing.T) string {
	t.Helper()
	manual, err := os.ReadFile("../../docs/database-copies.md")
	grant := regexp.MustCompile(`content: \|\n((?: +(?:GRANT|SET) .*\n)+)`).FindSubmatch(manual)
	if err != nil || grant == nil {
		t.Fatalf("the manual has no grant: %v", err)
	}
	return string(grant[1])
}

func TestRealDataInMySQL(t *testing.T) {
	t.Parallel()
	my := servertest.StartMySQL(t)
	admin := my.URL(servertest.Admin, "")

	t.Run("only a connection", func(t *testing.T) {
		needConnections(t)
		url := my.URL(servertest.Admin, path.Base(newBilling(t, my)))
		_, stdout, _ := runToEnd(t, sweepInProject(t, "settings", "DATABASE_URL="+url, "sql-forward")...)
		wantMatches(t, stdout, `WARNING +the program connects to MySQL at 127\.0\.0\.1:`+my.Port+`\. .*NAME=mysql://USER@`)
	})
	t.Run("the login of Docker's image", func(t *testing.T) {
		name := path.Base(newBilling(t, my))
		servertest.MustQuery(t, admin, "CREATE USER shop IDENTIFIED BY '"+servertest.Password+"'; GRANT ALL ON "+name+".* TO shop")
		url := my.URL("shop", name)
		sweep := func(forbid string) (int, string, string) {
			return runToEnd(t, sweepInProject(t, ".env", "", "sql-forward", "--dependency", "DATABASE_URL="+url, "--forbid", forbid)...)
		}
		warning := `all runs write to your real database at 127\.0\.0\.1:` + my.Port + "/" + name + `.*GRANT ALL ON`
		for _, note := range []string{"real-data", "no-copy"} {
			code, stdout, stderr := sweep(note)
			wantMatches(t, stderr, `(?s)`+warning+`.*running without faults`)
			wantMatches(t, stdout, `forbidden +DATABASE_URL: `+warning+`.*--forbid `+note)
			if code != 1 || strings.Count(stdout, "your real database") != 1 {
				t.Errorf("exit code %d:\n%s", code, stdout)
			}
		}

		_, _, stderr := runToEnd(t, sweepInProject(t, ".env", "", "sql-inbox", "--dependency", "DATABASE_URL="+url)...)
		wantMatches(t, stderr, `all runs share these servers.*\n  DATABASE_URL: `+warning+`.*\nwithout faults the program has no effect`)

		servertest.MustQuery(t, admin, composeGrant(t)+"DELETE FROM "+name+".inbox; DELETE FROM "+name+".ledger")
		code, stdout, _ := sweep("real-data")
		if wantRows(t, url, "0"); code != 0 {
			t.Errorf("with the grant, exit code %d:\n%s", code, stdout)
		}
	})
	t.Run("a --setup for another server", func(t *testing.T) {
		flags := []string{"--dependency", "DATABASE_URL=" + my.URL(servertest.Admin, path.Base(newBilling(t, my))), "--setup", "true", "--forbid", "copy-off"}
		_, stdout, _ := runToEnd(t, sweepInProject(t, ".env", "", "sql-forward", flags...)...)
		wantMatches(t, stdout, `forbidden +DATABASE_URL: all runs write to your real database.*--forbid copy-off`)
	})
	t.Run("two databases of one server", func(t *testing.T) {
		books := newBilling(t, my)
		shop := my.NewDatabase(t, "CREATE TABLE inbox (order_id varchar(20) PRIMARY KEY); CREATE VIEW ledger AS SELECT * FROM "+path.Base(books)+".ledger")
		flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + shop, "--dependency", "BOOKS=" + books, "--only", "DATABASE_URL/after/cut/2"}
		wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-inbox", "two-transactions")), cell.Duplicated, "BOOKS.ledger")
		wantRows(t, books, "0")
	})
	wantNoCopies(t, my)
}

// TestSecretOfTheOriginal has a table whose key is an API key, which no input has.
func TestSecretOfTheOriginal(t *testing.T) {
	t.Parallel()
	url := postgres.Get(t).NewDatabase(t, `CREATE TABLE accounts (api_key text PRIMARY KEY, customer text, balance bigint);
		INSERT INTO accounts SELECT 'sk_live_' || md5(c), c, 0 FROM unnest('{ana,bob,cem}'::text[]) c`)
	const jaas = `sasl.jaas.config=PlainLoginModule required user_alice="Al1ce-Pw-9042";`
	flags := []string{
		"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + url, "--only", "DATABASE_URL/after/kill/1",
		"--broker-config", jaas, "--broker-config", "delegation.token.secret.key=Dlg-Key-55810",
	}
	_, r, texts := sweepWithReports(t, nil, append(flags, service(t, "sql-balance", "no-inbox")...)...)
	wantFinding(t, r, cell.WrongValue, `accounts.balance of "***"`)
	for where, text := range texts {
		if found := regexp.MustCompile(`sk_live_\w|Al1ce|Dlg-Key`).FindString(text); found != "" {
			t.Errorf("%s has %s", where, found)
		}
	}
}
