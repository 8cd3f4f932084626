package sweep_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/text"
)

const refused = "the sweep has refused a connection to "

// confinedFolder has the command, the service and its input, where any user can use them.
func confinedFolder(t *testing.T) string {
	t.Helper()
	files := map[string]string{"service": service(t, "", "")[1], "fencepost": commandtest.Path(t), "orders.jsonl": ordersFile(t)}
	dir, err := os.MkdirTemp("", "confined")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	err = os.Chmod(dir, 0o777)
	for name, from := range files {
		err = errors.Join(err, os.Link(from, filepath.Join(dir, name)), os.Chmod(from, 0o755))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// sweepScript sweeps one cell of a script as a user without privileges. That user can reach the socket of PostgreSQL.
func sweepScript(t *testing.T, script string, flags ...string) (r result.Result, code int) {
	t.Helper()
	dir := confinedFolder(t)
	command := slices.Concat([]string{"env", "-i", "-C", dir, "PATH=" + os.Getenv("PATH"), "./fencepost", "sweep", "--confine", "--report", "r.json",
		"--input", "orders=orders.jsonl", "--only", "offset_commit/before/kill/first"}, flags, []string{"--", "bash", "-c", script})
	if os.Getuid() == 0 {
		command = append([]string{"setpriv", "--reuid=nobody", "--regid=65534", "--clear-groups"}, command...)
	}
	code, _, stderr := runToEnd(t, command...)
	if err := json.Unmarshal([]byte(readFile(t, filepath.Join(dir, "r.json"))), &r); err != nil {
		t.Fatalf("%v: %s", err, stderr)
	}
	return r, code
}

func wantRefusal(t *testing.T, want, script string, flags ...string) {
	t.Helper()
	r, code := sweepScript(t, script, flags...)
	if code != 2 {
		t.Errorf("exit code %d", code)
	}
	wantMatches(t, r.Error, "^"+refused+want)
}

// Each case ends with a sweep that is not confined, which shows that the program does write.
func TestConfinePostgres(t *testing.T) {
	t.Parallel()
	pg := postgres.Get(t)
	const migration = `psql "URL" -c "insert into inbox values ('$FENCEPOST_RUN')"`
	const thenServe = " && exec ./service sql-inbox {dir}"
	for name, c := range map[string]struct{ script, host string }{
		"an address in the code": {"export DATABASE_URL='URL'" + thenServe, ""},
		"a child process":        {"setsid -w env -u PGAPPNAME " + migration + thenServe, ""},
		"the unix socket":        {migration + thenServe, pg.Dir},
		"IPv4 in IPv6":           {migration + thenServe, "::ffff:127.0.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			original := newBilling(t, pg)
			direct, _ := url.Parse(original)
			if c.host != "" {
				direct.RawQuery = "host=" + c.host
			}
			script := regexp.MustCompile(`\bURL\b`).ReplaceAllLiteralString(c.script, direct.String())
			wantRefusal(t, `\S+`+pg.Port+", the original of --dependency DATABASE_URL.*--may-connect", script, "--dependency", "DATABASE_URL="+original)
			wantRefusal(t, `\S+`+pg.Port+", probably PostgreSQL.*--dependency.*--may-connect.*\n.", script)
			wantRows(t, original, "0")
			sweepScript(t, script, "--dependency", "DATABASE_URL="+original, "--confine=false")
			if usersRows(t, original) == "0" {
				t.Error("the program does not write to the original anyway")
			}
		})
	}
}

// The client connects at its first record.
func TestConfineRedis(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"127.0.0.1", "[::1]"} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			original := servertest.Redis(t, "--bind", "127.0.0.1", "::1")
			script := "REDIS_URL='" + strings.Replace(original, "127.0.0.1", host, 1) + "' exec ./service redis-balance {dir}"
			wantRefusal(t, regexp.QuoteMeta(host)+`:\d+, the original of --dependency REDIS_URL`, script, "--dependency", "REDIS_URL="+original)
			wantChanged(t, original, false)
			port := original[strings.LastIndexByte(original, ':'):]
			r, _ := sweepScript(t, script, "--dependency", "REDIS_URL="+original, "--may-connect", "localhost"+port)
			wantNote(t, r, "may reach the original of --dependency REDIS_URL")
			wantChanged(t, original, true)
		})
	}
}

func TestConfineSecondBroker(t *testing.T) {
	t.Parallel()
	other := fencepost.RunT(t, fencepost.Topic("audit", 1))
	script := "echo started | " + commandtest.Kcat(t) + " -P -t audit -b " + other.Addr() + "; exec ./service relay {dir}"
	wantRefusal(t, other.Addr()+", probably another Kafka broker", script)
	if v, _ := other.Verdict(t.Context()); v.Stored() {
		t.Errorf("the other broker has records:\n%s", &v)
	}
	sweepScript(t, script, "--may-connect", other.Addr(), "--list")
	if v, _ := other.Verdict(t.Context()); !v.Stored() {
		t.Error("the program does not write there anyway")
	}
}

// startStub returns the address of an HTTP server, a command of bash that calls it, and the number of its calls.
func startStub(t *testing.T) (address, call string, calls *atomic.Int32) {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	calls = new(atomic.Int32)
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1) })}
	go server.Serve(l) //nolint:errcheck // it ends with the test
	t.Cleanup(func() { server.Close() })
	address = l.Addr().String()
	return address, `(exec 3<>/dev/tcp/` + strings.Replace(address, ":", "/", 1) + ` && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && read -r <&3)`, calls
}

func TestConfineOtherServers(t *testing.T) {
	t.Parallel()
	const thenServe = "; exec ./service relay {dir}" // it writes a record again after the kill
	t.Run("the program goes on", func(t *testing.T) {
		t.Parallel()
		address, call, calls := startStub(t)
		cache := servertest.Redis(t)
		r, code := sweepScript(t, call+`; redis-cli -u "$CACHE" incr starts`+thenServe, "--env", "CACHE="+cache, "--may-connect", strings.Replace(address, ".2:", ".1:", 1))
		wantNote(t, r, refused+address+", an HTTP server; to allow it, add --may-connect "+address)
		wantNote(t, r, "probably Redis; to give each run a copy, add --dependency 'CACHE=")
		wantFinding(t, r, cell.Duplicated)
		wantMatches(t, strings.Join(r.Untested, "\n"), "has not reached Redis")
		if code != 1 || calls.Load() != 0 || slices.ContainsFunc(r.Notes, note.Note.IsAboutRealData) {
			t.Errorf("exit code %d, %d calls, and the notes %v", code, calls.Load(), r.Notes)
		}
	})
	t.Run("only after a fault", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		script := `[ "$FENCEPOST_CELL" = none ] || ` + call + thenServe
		r, code := sweepScript(t, script)
		if code != 0 || r.Cells[0].Outcome != cell.Undecided || !strings.Contains(r.Findings[0].Advice, "--may-connect "+address) {
			t.Errorf("exit code %d: %+v", code, r.Findings)
		}
		r, _ = sweepScript(t, script, "--may-connect", address)
		wantFinding(t, r, cell.Duplicated)
	})
	t.Run("those of the run", func(t *testing.T) {
		t.Parallel()
		_, call, _ := startStub(t)
		ofSetup, own := servertest.FreePort(t), servertest.FreePort(t)
		await := func(port string) string { return "until redis-cli -p " + port + " ping; do :; done; " }
		setup := call + " || exit 1; redis-server --bind 127.0.0.1 --save '' --port " + ofSetup + " & " + await(ofSetup)
		for script, flags := range map[string][]string{
			await(ofSetup) + `u=${SCHEMA_REGISTRY_URL##*:}; : </dev/tcp/127.0.0.1/$u; : >/dev/udp/127.0.0.1/` + own:                                      {"--setup", text.ShellLine("bash", "-c", setup), "--registry"},
			"redis-cli -p " + own + " ping; redis-server --bind 127.0.0.1 --save '' --port " + own + " & " + await(own) + "redis-cli -p {port:web} ping": nil,
		} {
			r, code := sweepScript(t, script+thenServe, append(flags, "--parallel", "1", "--list")...)
			if code != 0 || strings.Contains(fmt.Sprint(r.Notes), refused) || strings.Contains(fmt.Sprint(r.Notes), "outlives") {
				t.Errorf("exit code %d, the error %q, and the notes %v", code, r.Error, r.Notes)
			}
		}
	})
}

// One sweep reaches real data in three ways that --confine allows.
func TestConfineWarnings(t *testing.T) {
	t.Parallel()
	dir, port := confinedFolder(t), servertest.FreePort(t)
	original := newBilling(t, postgres.Get(t))
	// The server stands for a service manager: it opens a port when --setup asks for that.
	manager := filepath.Join(dir, "manager.sock")
	servertest.Redis(t, "--unixsocket", manager)
	l, err := net.Listen("unix", filepath.Join(dir, "relay"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go http.Serve(l, http.NotFoundHandler()) //nolint:errcheck // it ends with the test
	setup := text.ShellLine("redis-cli", "-s", manager, "-a", servertest.Password, "config", "set", "port", port) +
		" && " + text.ShellLine("psql", original, "-c", "alter table inbox add column if not exists extra int")
	output, code := inProject(t, dir, "sweep", "--confine", "--input", "orders=orders.jsonl", "--only", "offset_commit/before/kill/first",
		"--dependency", "DATABASE_URL="+original, "--setup", setup, "--forbid", "real-data", "--forbid", "original-changed",
		"--", "sh", "-c", "redis-cli -s relay ping; redis-cli -s missing ping; redis-cli -p "+port+" ping; exec ./service sql-inbox {dir}")
	wantMatches(t, output, `forbidden +the original of DATABASE_URL has changed: table "inbox"`,
		`unix socket \S+/relay, .*to fail for this: --forbid unix-socket`, port+`, which --setup .*to fail for this: --forbid setup-server`)
	if code != 1 || strings.Contains(output, "/missing") || strings.Contains(output, "because of --forbid real-data") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

func TestConfineInit(t *testing.T) {
	program := service(t, "", "")[1]
	t.Parallel()
	t.Run("a stub and other hosts", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		dir := projectWith(t, "PAY=http://"+address+"\nREPORTS=postgres://app:s3cret@db.invalid/billing\nMONGO_HOST=localhost")
		output, _ := inProject(t, dir, "init", "--may-connect", address, "--", "bash", "-c", call+" && exec "+program+" relay {dir}")
		wantMatches(t, output, `\n +confine: true `, `may-connect:\n +- `+address, `# +- REPORTS=`, `cannot reach these servers.*\n.*db.invalid.*\n.*MongoDB`, "the program reads this topic")
		if err := os.Rename(ordersFile(t), filepath.Join(dir, "orders.jsonl")); err != nil {
			t.Fatal(err)
		}
		if output, code := inProject(t, dir, "sweep", "--list"); code != 0 || strings.Contains(output, "real data") {
			t.Errorf("exit code %d:\n%s", code, output)
		}
	})
	t.Run("a stub and a broker in the code", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		broker := freeAddress(t)
		script := commandtest.WriteFile(t, "start", call+" && KAFKA_BOOTSTRAP_SERVERS="+broker+" exec "+program+` relay "$FENCEPOST_DIR"`)
		output, _ := inProject(t, projectWith(t, ""), "init", "--", "bash", script)
		wantMatches(t, output, `# +- `+address, refused+address)
		output, _ = inProject(t, projectWith(t, "BROKERS="+broker), "init", "--may-connect", address, "--", "bash", script)
		wantMatches(t, output, `\n +listen: `+broker, "the program reads this topic")
	})
	t.Run("a config file", func(t *testing.T) {
		t.Parallel()
		dir := filepath.Dir(commandtest.WriteFile(t, "app.conf", "export KAFKA_BOOTSTRAP_SERVERS=localhost:9094"))
		script := commandtest.WriteFile(t, "start", `. "$1" && exec `+program+` relay "$FENCEPOST_DIR"`)
		output, _ := inProject(t, dir, "init", "--", "sh", script, "./app.conf")
		wantMatches(t, output, `template:\n +- fencepost.app.conf`, `\nREADY: .* only the servers of its run.\n$`)
	})
	t.Run("unix sockets with any name", func(t *testing.T) {
		t.Parallel()
		dir := confinedFolder(t) // the path of a socket has to be short
		original := servertest.Redis(t, "--unixsocket", filepath.Join(dir, "cache.sock"))
		l, err := net.Listen("unix", filepath.Join(dir, "log.sock"))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go http.Serve(l, http.NotFoundHandler()) //nolint:errcheck // it ends with the test
		output, _ := inProject(t, dir, "init", "--", "sh", "-c", "redis-cli -s log.sock ping; redis-cli -s cache.sock -a '"+servertest.Password+"' incr starts")
		wantMatches(t, output, refused+`/\S+/cache.sock, probably Redis`, refused+`/\S+/log.sock, .*--may-connect /`, `\n +confine-sockets: true `)
		if strings.Contains(output, "Protocol error") {
			t.Errorf("the program has reached the HTTP server:\n%s", output)
		}
		wantChanged(t, original, false)
	})
	t.Run("a local server in a setting", func(t *testing.T) {
		t.Parallel()
		address, call, calls := startStub(t)
		dir := projectWith(t, "QDRANT_URL=http://"+address)
		output, _ := inProject(t, dir, "init", "--", "bash", "-c", call)
		wantMatches(t, output, `# +- `+address, "remove the # before may-connect")
		if calls.Load() != 0 {
			t.Errorf("the server got %d calls", calls.Load())
		}
		output, _ = inProject(t, dir, "sweep", "--", "false")
		wantMatches(t, output, "ignores fencepost.yaml, which has confine: true")
	})
	t.Run("setuid", func(t *testing.T) {
		t.Parallel()
		sudo := commandtest.WriteFile(t, "sudo", "#!/bin/sh\ntouch started")
		if err := os.Chmod(sudo, os.ModeSetuid|0o700); err != nil {
			t.Fatal(err)
		}
		for command, starts := range map[string]bool{"init": false, "init --confine=false": true} {
			dir := projectWith(t, "")
			output, _ := inProject(t, dir, append(strings.Fields(command), "--", "sh", "-c", "true && "+sudo)...)
			if _, err := os.Stat(filepath.Join(dir, "started")); (err == nil) != starts || !starts && !strings.Contains(output, "--confine=false") {
				t.Errorf("%s: got %v:\n%s", command, err, output)
			}
		}
	})
	t.Run("a free address of Kafka", func(t *testing.T) {
		t.Parallel()
		output, _ := inProject(t, projectWith(t, ""), "init", "--", "sh", "-c", "p=19094; export KAFKA_BOOTSTRAP_SERVERS=localhost:$p; exec "+program+" relay {dir}")
		wantMatches(t, output, `\n +listen: 127.0.0.1:19094 `, "the program reads this topic")
	})
}

// A confined process cannot confine another one.
func TestConfineIsNotPossible(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	dir := projectWith(t, "DB=postgres://db.invalid/billing")
	inProject(t, dir, "sweep", "--confine", "--", "sh", "-c", `"$0" sweep --confine -- touch started >said 2>&1; echo "code $?" >>said; "$0" init -- touch started >>said`, commandtest.Path(t))
	wantMatches(t, readFile(t, filepath.Join(dir, "said")), `(?s)seccomp listener already.*--confine=false.*code 2.*Confinement is not possible.*was not started`)
	if _, err := os.Stat(filepath.Join(dir, "started")); err == nil || strings.Contains(readFile(t, filepath.Join(dir, "fencepost.yaml")), "confine") {
		t.Error("the program was started, or the file has confine")
	}
}
