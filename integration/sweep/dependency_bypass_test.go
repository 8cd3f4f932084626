//go:build unix

package sweep_test

import (
	"fmt"
	"io"
	"net"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// unconfined is for the tests in which a program has to get past the proxy, or is no child of its command.
const unconfined = "--confine=false"

// usersRows returns the number of rows in the tables that the services write.
func usersRows(t *testing.T, database string) string {
	t.Helper()
	return servertest.MustQuery(t, database, "SELECT (SELECT count(*) FROM inbox) + (SELECT count(*) FROM ledger) + (SELECT count(*) FROM latest)")[0]
}

func wantRows(t *testing.T, database, want string) {
	t.Helper()
	if got := usersRows(t, database); got != want {
		t.Errorf("the user's database has %s rows, want %s", got, want)
	}
}

// oneCell returns the flags for a sweep of one cell.
func oneCell(t *testing.T, url string, more ...string) []string {
	return append([]string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + url, "--only", "offset_commit/before/kill/first"}, more...)
}

// connects is the only sign that a note is about the program's own connection, and not that of an unknown client.
const connects = "connects"

func wantBypassNote(t *testing.T, r result.Result, want ...string) {
	t.Helper()
	wantState(t, r, result.Passed)
	wantNote(t, r, note.Bypass, want...)
}

// wantStop wants the error about a write past the proxy before the first cell.
func wantStop(t *testing.T, database string, args ...[]string) {
	t.Helper()
	command, isSweep := slices.Concat(args...), args[0][0] == "sweep"
	report, read := jsonReport(t)
	if isSweep {
		command = slices.Insert(command, 1, report)
	}
	p := commandtest.Start(t, nil, "", commandtest.Path(t), command...)
	<-p.Ended
	if isSweep && read().Planned > 0 {
		t.Error("the sweep has come to its cells")
	}
	output := p.Stdout.String() + p.Stderr.String()
	for _, words := range []string{fmt.Sprintf(`your database %q has been changed, first in table "latest": the program writes`, path.Base(database)), "={DATABASE_URL}"} {
		if !strings.Contains(output, words) {
			t.Errorf("the output lacks %q", words)
		}
	}
	if code, rows := p.Wait(t), usersRows(t, database); code != 2 || rows == "0" || strings.Contains(output, "only one of two") {
		t.Errorf("exit code %d with %s rows in the user's database, want 2 with some", code, rows)
	}
}

// forwardPort returns an address that leads to a port of loopback, as the published port of a container does.
func forwardPort(t *testing.T, port string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	pass := func(to, from net.Conn) {
		io.Copy(to, from)
		to.Close()
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			if server, err := net.Dial("tcp", "127.0.0.1:"+port); err == nil {
				go pass(client, server)
				go pass(server, client)
			}
		}
	}()
	return l.Addr().String()
}

// TestDependencyBypass has services without confinement that reach the user's database past the proxy. Each new database has no rows.
func TestDependencyBypass(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t)
	t.Cleanup(func() { wantNoCopies(t, pg) })
	if version := servertest.MustQuery(t, pg.URL(servertest.User, "postgres"), "SHOW server_version_num")[0]; version < "14" {
		t.Skip("PostgreSQL 13 does not count sessions")
	}
	run := func(name string, isQuick bool, test func(t *testing.T, database string)) {
		t.Run(name, func(t *testing.T) {
			if !isQuick {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			database := newBilling(t, pg)
			wantRows(t, database, "0")
			test(t, database)
		})
	}
	const quick = true
	reporting := func(url string) []string { return []string{unconfined, "--env", "REPORTING_URL=" + url} }
	sweep := []string{"sweep"}
	needsLinux := func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only Linux shows the connections of a program")
		}
	}

	run("an inherited variable with the same URL", quick, func(t *testing.T, database string) {
		r := sweepCommand(t, []string{"REPORTING_URL=" + database}, oneCell(t, database), service(t, "sql-pools", ""))
		if wantRows(t, database, "0"); !r.Passed() || len(r.Notes) > 0 {
			t.Errorf("%d cells break, and the notes are %v", r.Broken, r.Notes)
		}
	})
	run("--env with the same URL", quick, func(t *testing.T, database string) {
		args := slices.Concat(oneCell(t, database)[:4], reporting(database), service(t, "sql-pools", ""))
		code, _ := commandtest.Run(t, args...)
		if wantRows(t, database, "0"); code != 0 {
			t.Errorf("exit code %d", code)
		}
	})
	run("a pool with a name of its own", quick, func(t *testing.T, database string) {
		needsLinux(t)
		wantStop(t, database, sweep, oneCell(t, database), reporting(database+"?application_name=reports"), service(t, "sql-pools", ""))
	})
	run("transactions on the unix socket", quick, func(t *testing.T, database string) {
		wantStop(t, database, sweep, oneCell(t, database), reporting(database+"?host="+pg.Dir), service(t, "sql-pools", "transacts"))
	})
	run("a single run", quick, func(t *testing.T, database string) {
		wantStop(t, database, oneCell(t, database)[:4], reporting(database+"?sslmode=disable"), service(t, "sql-pools", ""))
	})
	run("a pool that writes only in cells", !quick, func(t *testing.T, database string) {
		report, read := jsonReport(t)
		flags := oneCell(t, database, "--only", "offset_commit/before/kill/last", "--parallel", "1", report)
		p := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat(sweep, flags, reporting(database+"?sslmode=disable"), service(t, "sql-pools", "writes-in-cells"))...)
		<-p.Ended
		if output := p.Stdout.String() + p.Stderr.String(); p.Wait(t) != 2 || !strings.Contains(output, "the program writes to it") || len(read().Cells) > 0 {
			t.Errorf("exit code %d, want 2 in the first cell", p.Wait(t))
		}
	})
	run("a program that ends", quick, func(t *testing.T, database string) {
		// The guard has to see the session of each run. After one that it has only counted, it rightly cannot tell who has written.
		migration := `psql "$REPORTING_URL" -c "INSERT INTO latest VALUES ('{run}')" -c 'SELECT pg_sleep(4)'`
		wantStop(t, database, sweep, oneCell(t, database)[2:4], reporting(database+"?sslmode=disable"), []string{"--", "sh", "-c", migration})
	})
	run("a pool that reads, and --setup that writes", quick, func(t *testing.T, database string) {
		flags := oneCell(t, database, "--setup", `psql "$REPORTING_URL" -c "INSERT INTO latest VALUES ('{run}')"`)
		r := sweepCommand(t, nil, append(flags, reporting(database+"?sslmode=disable")...), service(t, "sql-pools", "reads"))
		wantBypassNote(t, r, connects)
		wantBypassNote(t, r, "latest") // the table has changed, which does not end the sweep
		wantRows(t, database, "5")     // of three runs without faults, the second delivery, and the cell
	})
	run("the user's psql and another sweep", !quick, func(t *testing.T, database string) {
		args := slices.Concat(sweep, oneCell(t, database), reporting(database+"?sslmode=disable"), service(t, "sql-pools", "reads"))
		other := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat(sweep, oneCell(t, database), service(t, "sql-inbox", ""))...)
		other.Find(t, &other.Stderr, "DATABASE_URL")
		p := commandtest.Start(t, nil, "", commandtest.Path(t), args...)
		p.Find(t, &p.Stderr, connects)
		for n := range 20 {
			servertest.MustQuery(t, database, fmt.Sprintf("INSERT INTO latest VALUES ('%d'); SELECT pg_sleep(%[1]d * 0.005)", n))
		}
		<-p.Ended
		<-other.Ended
		if wantRows(t, database, "20"); p.Wait(t) != 0 || other.Wait(t) != 0 || !(data{"latest"}).in(p.Stderr.String()) {
			t.Errorf("exit codes %d and %d, want 0 and a note", p.Wait(t), other.Wait(t))
		}
	})
	t.Run("sessions that can only be counted", func(t *testing.T) {
		tier.Need(t, tier.Full)
		needsLinux(t)
		pg := servertest.StartPostgres(t) // without the sessions of other tests
		database := newBilling(t, pg)
		wantStop(t, database, sweep, oneCell(t, database), reporting(database+"?application_name=reports&host="+pg.Dir), service(t, "sql-pools", "transacts"))
		database = strings.Replace(newBilling(t, pg), "127.0.0.1:"+pg.Port, forwardPort(t, pg.Port), 1)
		wantStop(t, database, sweep, oneCell(t, database), reporting(database+"?application_name=reports"), service(t, "sql-pools", "transacts"))
	})

	run("postgis://", !quick, func(t *testing.T, database string) {
		url := strings.Replace(database, "postgres", "postgis", 1)
		command := slices.Insert(service(t, "sql-inbox", ""), 1, "sh", "-c", `DATABASE_URL=postgres:${DATABASE_URL#*:} exec "$0" "$@"`)
		r := sweepCommand(t, nil, oneCell(t, url), command)
		if wantRows(t, database, "0"); !r.Passed() {
			t.Errorf("%d cells break", r.Broken)
		}
	})
	run("--setup with a placeholder in the URL", quick, func(t *testing.T, database string) {
		setup := fmt.Sprintf(`psql %s -c 'CREATE DATABASE {DATABASE_URL.database}' && psql "$DATABASE_URL" -f ../service/schema.sql &&
			bash -ec 'psql {DATABASE_URL} -c "INSERT INTO inbox VALUES (1)"' && test "$(psql {DATABASE_URL} -Atc 'SELECT count(*) FROM inbox')" = 1`,
			pg.URL(servertest.User, "postgres"))
		url := strings.Replace(database, path.Base(database), "{run}?sslmode=disable&connect_timeout=9", 1)
		r := sweepCommand(t, []string{"DATABASE_URL=" + database}, oneCell(t, url, "--setup", setup), service(t, "sql-inbox", ""))
		if wantRows(t, database, "0"); !r.Passed() || len(r.Notes) > 0 {
			t.Errorf("%d cells break, and the notes are %v", r.Broken, r.Notes)
		}
	})
}
