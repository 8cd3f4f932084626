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
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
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
		code, _, stderr := runToEnd(t, sweepInProject(t, ".env", "DATABASE_URL="+url, design)...)
		wantMatches(t, stderr, `refused a connection to 127.0.0.1:`+pg.Port+`, probably PostgreSQL.*`+regexp.QuoteMeta("add --dependency 'DATABASE_URL="+hidden(url)+"'"))
		if wantRows(t, url, "0"); code != 2 {
			t.Errorf("exit code %d", code)
		}
	})
	t.Run("the advised flag, and a URL that the program does not use", func(t *testing.T) {
		t.Parallel()
		url := newBilling(t, pg)
		dotEnv := "DATABASE_URL=" + url + "\nTEST_DATABASE_URL=" + newBilling(t, pg)
		report, read := jsonReport(t)
		code, stdout, stderr := runToEnd(t, sweepInProject(t, ".env", dotEnv, design, "--dependency", "DATABASE_URL="+url, report)...)
		if wantRows(t, url, "0"); code != 0 || warnsOfRealData(read()) {
			t.Errorf("exit code %d:\n%s%s", code, stderr, stdout)
		}
	})
	for _, flag := range []string{"--confine=false", "--may-connect=localhost:" + pg.Port} {
		t.Run("a pass names a database that is not compared", func(t *testing.T) {
			t.Parallel()
			report, read := jsonReport(t)
			code, _, _ := runToEnd(t, sweepInProject(t, "settings", "DATABASE_URL="+newBilling(t, pg), design, flag, report)...)
			wantUntested(t, read(), "PostgreSQL", "127.0.0.1:"+pg.Port)
			if code != 0 {
				t.Errorf("exit code %d", code)
			}
		})
	}
	t.Run("nothing to compare", func(t *testing.T) {
		t.Parallel()
		code, _, stderr := runToEnd(t, sweepInProject(t, "settings", "DATABASE_URL="+newBilling(t, pg), "sql-inbox", "--confine=false")...)
		wantMatches(t, stderr, `all runs share these servers.*\n  `+server+`; to give each run a copy.*\nwithout faults the program has no effect`)
		if code != 2 {
			t.Errorf("exit code %d", code)
		}
	})
}

// TestRealDataInRedis has a service that marks each order in Redis before it writes its row.
func TestRealDataInRedis(t *testing.T) {
	tier.Need(t, tier.Full)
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
		code, _, stderr := sweep(t, "--dependency", "CACHE=127.0.0.1:"+port, "--env", "REDIS_URL=redis://{CACHE}")
		wantMatches(t, stderr, `all runs share these servers.*\n  127\.0\.0\.1:`+port+`\ntwo runs without faults disagree`)
		if code != 2 {
			t.Errorf("exit code %d", code)
		}
	})
	t.Run("a server that --setup starts at a fixed port", func(t *testing.T) {
		t.Parallel()
		port := servertest.FreePort(t)
		setup := servertest.Find(t, "redis-server", "redis-server") + " --bind 127.0.0.1 --port " + port + " --dir {dir} & until redis-cli -p " + port + " ping; do :; done"
		report, read := jsonReport(t)
		code, stdout, stderr := sweep(t, report, "--setup", setup, "--env", "REDIS_URL=redis://127.0.0.1:"+port)
		if code != 0 || warnsOfRealData(read()) {
			t.Errorf("exit code %d:\n%s%s", code, stderr, stdout)
		}
	})
}

// composeGrant returns the SQL of the compose file in the manual.
func composeGrant(t *testing.T) string {
	t.Helper()
	manual, err := os.ReadFile("../../docs/databases.md")
	grant := regexp.MustCompile(`content: \|\n((?: +(?:GRANT|SET) .*\n)+)`).FindSubmatch(manual)
	if err != nil || grant == nil {
		t.Fatalf("the manual has no grant: %v", err)
	}
	return string(grant[1])
}

func TestRealDataInMySQL(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	my := servertest.StartMySQL(t)
	admin := my.URL(servertest.Admin, "")

	t.Run("only a connection", func(t *testing.T) {
		needConnections(t)
		url := my.URL(servertest.Admin, path.Base(newBilling(t, my)))
		_, _, stderr := runToEnd(t, sweepInProject(t, "settings", "DATABASE_URL="+url, "sql-forward")...)
		wantMatches(t, stderr, `refused a connection to 127\.0\.0\.1:`+my.Port+`, probably MySQL.*NAME=mysql://USER@`)
		wantRows(t, url, "0")
	})
	t.Run("the login of Docker's image", func(t *testing.T) {
		name := path.Base(newBilling(t, my))
		servertest.MustQuery(t, admin, "CREATE USER shop IDENTIFIED BY '"+servertest.Password+"'; GRANT ALL ON "+name+".* TO shop")
		url := my.URL("shop", name)
		sweep := sweepInProject(t, ".env", "", "sql-forward", "--dependency", "DATABASE_URL="+url)
		code, _, stderr := runToEnd(t, sweep...)
		wantMatches(t, stderr, `may not create the copies: GRANT ALL ON`)
		if wantRows(t, url, "0"); code != 2 {
			t.Errorf("without the grant, exit code %d", code)
		}

		servertest.MustQuery(t, admin, composeGrant(t))
		code, stdout, _ := runToEnd(t, sweep...)
		if wantRows(t, url, "0"); code != 0 {
			t.Errorf("with the grant, exit code %d:\n%s", code, stdout)
		}
	})
	t.Run("two databases of one server", func(t *testing.T) {
		books := newBilling(t, my)
		shop := my.NewDatabase(t, "CREATE TABLE inbox (order_id varchar(20) PRIMARY KEY); CREATE VIEW ledger AS SELECT * FROM "+path.Base(books)+".ledger")
		flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + shop, "--dependency", "BOOKS=" + books, "--only", "DATABASE_URL/after/cut/2"}
		wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-inbox", "two-transactions")), problem{outcome: cell.Duplicated, sink: "BOOKS.ledger"})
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
	wantFinding(t, r, problem{outcome: cell.WrongValue, data: data{"accounts.balance", "***"}})
	for where, text := range texts {
		if found := regexp.MustCompile(`sk_live_\w|Al1ce|Dlg-Key`).FindString(text); found != "" {
			t.Errorf("%s has %s", where, found)
		}
	}
}
