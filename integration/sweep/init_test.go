//go:build unix

package sweep_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// inProject runs the command in a folder, with an environment that names no server.
func inProject(t *testing.T, dir string, args ...string) (output string, code int) {
	t.Helper()
	p := commandtest.Start(t, nil, "", "env", slices.Concat([]string{"-i", "PATH=" + os.Getenv("PATH"), "sh", "-c", `cd "$0" && exec "$@"`, dir, commandtest.Path(t)}, args)...)
	<-p.Ended
	return p.Stdout.String() + p.Stderr.String(), p.Wait(t)
}

// sweepInFolder is inProject for a sweep and its report.
func sweepInFolder(t *testing.T, dir string, args ...string) (code int, r result.Result) {
	t.Helper()
	report, read := jsonReport(t)
	_, code = inProject(t, dir, append([]string{"sweep", report}, args...)...)
	return code, read()
}

// wantLedger fails unless a sweep in a folder compares the ledger, and passes without a warning.
func wantLedger(t *testing.T, dir string, flags ...string) {
	t.Helper()
	code, r := sweepInFolder(t, dir, flags...)
	isLedger := func(s compare.Sink) bool { return phrase.UserName(s.Name) == "ledger" }
	if code != 0 || !slices.ContainsFunc(r.Compared, isLedger) || warnsOfRealData(r) {
		t.Errorf("exit code %d, with the outputs %v and the notes %v", code, r.Compared, r.Notes)
	}
}

// inShell is inProject for a line of the shell, with some variables.
func inShell(t *testing.T, dir string, env []string, line string) (output string, code int) {
	t.Helper()
	path := "PATH=" + filepath.Dir(commandtest.Path(t)) + ":" + os.Getenv("PATH")
	p := commandtest.Start(t, nil, "", "env", slices.Concat([]string{"-i", path}, env, []string{"sh", "-c", `cd "$0" || exit; ` + line, dir})...)
	<-p.Ended
	return p.Stdout.String() + p.Stderr.String(), p.Wait(t)
}

func projectWith(t *testing.T, dotEnv string) (dir string) {
	return filepath.Dir(commandtest.WriteFile(t, ".env", dotEnv))
}

func TestInitStartsNothing(t *testing.T) {
	t.Parallel()
	for dotEnv, want := range map[string]string{
		"DATABASE_URL=postgres://app:s3cret@db.invalid/billing": "Another host may be production",
		"DATABASE_URL=sqlite:////billing.db":                    "the runs get no copy",
	} {
		dir := projectWith(t, dotEnv)
		output, code := inProject(t, dir, "init", "--confine=false", "--may-write", ".", "--", "touch", "started")
		if _, err := os.Stat(filepath.Join(dir, "started")); err == nil || code != 0 || !strings.Contains(output, want) || strings.Contains(output, "s3cret") {
			t.Errorf("want %q and no start; got exit code %d, %v:\n%s", want, code, err, output)
		}
		first, _ := os.ReadFile(filepath.Join(dir, "fencepost.yaml"))
		output, code = inProject(t, dir, "init", "--", "./other")
		if now, _ := os.ReadFile(filepath.Join(dir, "fencepost.yaml")); len(first) == 0 || string(now) != string(first) || code != 2 {
			t.Errorf("a second init has exit code %d, and leaves %q:\n%s", code, now, output)
		}
	}
}

// TestInitEndsAtSIGTERM has a .env that never ends, as the pipe of a locked password manager.
func TestInitEndsAtSIGTERM(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, ".env"), 0o600); err != nil {
		t.Fatal(err)
	}
	// The shell can open the pipe only when init reads it.
	if output, code := inShell(t, dir, nil, "fencepost init -- true & exec 3>.env; kill $!; wait $!"); code != 130 {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

// TestDependencyInit has a program that also reads its broker from a variable of its own.
func TestDependencyInit(t *testing.T) {
	command := service(t, "sql-inbox", "")
	t.Parallel()
	database := newBilling(t, postgres.Get(t))
	dir := projectWith(t, "DATABASE_URL="+database+"\nQUEUE=localhost:9092\nKAFKA_BOOTSTRAP_SERVERS=localhost:9092\n")
	script := `test "$QUEUE" = "$KAFKA_BOOTSTRAP_SERVERS" && exec "$0" sql-inbox`
	if output, code := inProject(t, dir, "init", "--", "sh", "-c", script, command[1]); code != 0 || !strings.Contains(output, "orders=orders.jsonl  # the program reads this topic") {
		t.Fatalf("exit code %d:\n%s", code, output)
	}
	if err := os.Rename(ordersFile(t), filepath.Join(dir, "orders.jsonl")); err != nil {
		t.Fatal(err)
	}
	wantLedger(t, dir, "--only", "offset_commit/before/kill")
	wantRows(t, database, "0")
}

// TestDependencyInitFromShell has two databases of one server in the shell. Only its connection at the start shows which is the program's.
func TestDependencyInitFromShell(t *testing.T) {
	program, psql := service(t, "sql-inbox", "")[1], servertest.Find(t, "psql", "postgresql-client")
	t.Parallel()
	env := []string{"DATABASE_URL=" + newBilling(t, postgres.Get(t)), "PROD_DATABASE_URL=" + newBilling(t, postgres.Get(t))}
	dir, script := t.TempDir(), commandtest.WriteFile(t, "start", psql+` "$DATABASE_URL" -c 'select 1' && exec `+program+" sql-inbox")
	output, _ := inShell(t, dir, env, "fencepost init -- sh "+script)
	wantMatches(t, output, `\n +- DATABASE_URL  # each run gets a copy`, `\nREADY: .* reads orders`)
	if scenario := readFile(t, filepath.Join(dir, "fencepost.yaml")); strings.Contains(scenario, "PROD") {
		t.Errorf("the file is:\n%s", scenario)
	}
}

func TestDependencyPasswordWithAt(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t) // each other sweep at the shared server would warn of the new role
	admin := pg.URL(servertest.Admin, "postgres")
	servertest.MustQuery(t, admin, "CREATE ROLE with_at LOGIN CREATEDB PASSWORD 'a@s3cret'")
	servertest.MustQuery(t, admin, "CREATE DATABASE with_at OWNER with_at")
	dir := projectWith(t, "DATABASE_URL=postgres://with_at:a@s3cret@127.0.0.1:"+pg.Port+"/with_at")
	if output, _ := inProject(t, dir, "init", "--", "true"); !strings.Contains(output, "exited with code 0") || strings.Contains(output, "s3cret") {
		t.Errorf("want a start, and no password:\n%s", output)
	}
}

func TestDependencyPasswordFile(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t)
	admin := pg.URL(servertest.Admin, "postgres")
	servertest.MustQuery(t, admin, "CREATE ROLE shop LOGIN CREATEDB PASSWORD 'Right9pw'")
	servertest.MustQuery(t, admin, "CREATE DATABASE shop OWNER shop")
	for name, c := range map[string]struct{ inFile, inShell, want string }{
		"the file is right":     {"Right9pw", "Other8pw", "has started"},
		"the variable is right": {"Other8pw", "Right9pw", "has started"},
		"both are wrong":        {"Other8pw", "Other8pw", "the variable DATABASE_PASSWORD"},
	} {
		t.Run(name, func(t *testing.T) {
			env := []string{"PGPASSFILE=" + commandtest.WriteFile(t, "pgpass", "*:*:*:shop:"+c.inFile), "DATABASE_PASSWORD=" + c.inShell}
			output, _ := inShell(t, t.TempDir(), env, "fencepost sweep --list --dependency DATABASE_URL=postgres://shop@127.0.0.1:"+pg.Port+"/shop --may-write . -- touch started; test -e started && echo has started")
			if !strings.Contains(output, c.want) || strings.Contains(output, c.inShell) {
				t.Errorf("want %q, and no password:\n%s", c.want, output)
			}
		})
	}
}

// TestDependencyInitCompose ends in a new clone, which lacks the file with the password.
func TestDependencyInitCompose(t *testing.T) {
	command := append([]string{"init"}, service(t, "sql-inbox", "")...)
	t.Parallel()
	pg := postgres.Get(t)
	database := newBilling(t, pg)
	dir := filepath.Dir(commandtest.WriteFile(t, "compose.yaml", `services:
  kafka: {image: apache/kafka}
  db: {image: postgres, ports: ["`+pg.Port+`:5432"]}
  app:
    build: .
    environment: [KAFKA_BOOTSTRAP_SERVERS=kafka:9092, "DATABASE_URL=`+strings.Replace(database, "127.0.0.1:"+pg.Port, "db", 1)+`"]`))
	output, _ := inProject(t, dir, command...)
	wantMatches(t, output, `\nREADY: .* reads orders.*\n$`)
	if strings.Contains(output, "s3cret") {
		t.Errorf("the password is in:\n%s", output)
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, ".fencepost")), os.Rename(ordersFile(t), filepath.Join(dir, "orders.jsonl"))); err != nil {
		t.Fatal(err)
	}
	output, _ = inProject(t, dir, "sweep")
	wantMatches(t, output, "run the same fencepost init again")
	output, _ = inProject(t, dir, command...)
	wantMatches(t, output, "Wrote .fencepost/env, and kept")
	wantLedger(t, dir, "--list")
	wantRows(t, database, "0")
}

// TestInitContainer has a script in place of the engine. It logs the label that it is asked for, and the signals.
func TestInitContainer(t *testing.T) {
	program := service(t, "relay", "")[1]
	t.Parallel()
	docker := commandtest.WriteFile(t, "docker", `#!/bin/sh
case $1 in
run) echo $$ >"label=$3"; exec `+program+` relay "$FENCEPOST_DIR" ;;
ps) cat "$4" ;;
kill) kill -s "$3" "$4" && echo "$4" >>signalled ;;
esac`)
	if err := os.Chmod(docker, 0o700); err != nil {
		t.Fatal(err)
	}
	dir := projectWith(t, "QUEUE=localhost:9092")
	output, _ := inProject(t, dir, "init", unconfined, "--may-write", ".", "--", docker, "run", "--rm", "billing")
	wantMatches(t, output, "-e QUEUE --rm billing", "give the container --network host", `\n +confine: false `, `\n +may-write:\n +- "?\.`, `\nREADY`)
	containers, _ := filepath.Glob(filepath.Join(dir, "label=*"))
	if len(containers) < 2 {
		t.Fatalf("got the containers %q, want one for each start", containers)
	}
	for _, container := range containers {
		wantMatches(t, readFile(t, filepath.Join(dir, "signalled")), readFile(t, container))
	}
}
