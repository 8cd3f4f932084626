package sweep_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// refused begins the error that ends a sweep, and the same line of init.
const refused = "refused a connection to "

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
	command := slices.Concat([]string{"env", "-i", "-C", dir, "PATH=" + os.Getenv("PATH"), "./fencepost", "sweep", "--report", "r.json",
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
			wantNote(t, r, note.Bypass, "--may-connect localhost"+port, "--dependency REDIS_URL")
			wantChanged(t, original, true)
		})
	}
}

func TestConfineSecondBroker(t *testing.T) {
	t.Parallel()
	other := kafkatest.RunT(t, kafkatest.Topic("audit", 1))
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
	go server.Serve(l) // it ends with the test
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
		wantNote(t, r, note.Refused, "HTTP", "--may-connect "+address)
		wantNote(t, r, note.Refused, "Redis", "--dependency 'CACHE")
		wantUnproven(t, r, "offset_commit/before/kill/first", cell.Duplicated, "Redis")
		wantUntested(t, r, "Redis")
		if code != 3 || calls.Load() != 0 || slices.ContainsFunc(r.Notes, note.Note.IsAboutRealData) {
			t.Errorf("exit code %d, %d calls, and the notes %v", code, calls.Load(), r.Notes)
		}
	})
	t.Run("no database", func(t *testing.T) {
		t.Parallel()
		_, call, _ := startStub(t)
		r, _ := sweepScript(t, call+thenServe)
		wantFinding(t, r, problem{outcome: cell.Duplicated})
	})
	t.Run("only after a fault", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		script := `[ "$FENCEPOST_CELL" = none ] || ` + call + thenServe
		r, code := sweepScript(t, script)
		if code != 3 || r.Cells[0].Outcome != cell.Undecided || !strings.Contains(r.Findings[0].Advice, "--may-connect "+address) {
			t.Errorf("exit code %d: %+v", code, r.Findings)
		}
		r, _ = sweepScript(t, script, "--may-connect", address)
		wantFinding(t, r, problem{outcome: cell.Duplicated})
	})
	t.Run("those of the run", func(t *testing.T) {
		t.Parallel()
		ofSetup, own := servertest.FreePort(t), servertest.FreePort(t)
		await := func(port string) string { return "until redis-cli -p " + port + " ping; do :; done; " }
		setup := "redis-server --bind 127.0.0.1 --save '' --port " + ofSetup + " & " + await(ofSetup)
		for script, flags := range map[string][]string{
			await(ofSetup) + `u=${SCHEMA_REGISTRY_URL##*:}; : </dev/tcp/127.0.0.1/$u; : >/dev/udp/127.0.0.1/` + own:                                      {"--setup", text.ShellLine("bash", "-c", setup), "--registry"},
			"redis-cli -p " + own + " ping; redis-server --bind 127.0.0.1 --save '' --port " + own + " & " + await(own) + "redis-cli -p {port:web} ping": nil,
		} {
			r, code := sweepScript(t, script+thenServe, append(flags, "--parallel", "1", "--list")...)
			if code != 0 || hasNote(r, note.Refused) {
				t.Errorf("exit code %d, the error %q, and the notes %v", code, r.Error, r.Notes)
			}
		}
	})
}

func TestConfineCommands(t *testing.T) {
	t.Parallel()
	pg, my := postgres.Get(t), servertest.StartMySQL(t)
	const serve = "exec ./service sql-inbox {dir}"
	for _, flag := range []string{"--setup", "--effects", "--teardown"} {
		t.Run(flag+" with the real URL", func(t *testing.T) {
			t.Parallel()
			original := newBilling(t, pg)
			servertest.MustQuery(t, original, "insert into inbox values ('mine')")
			r, code := sweepScript(t, serve, "--dependency", "DATABASE_URL="+original, flag, text.ShellLine("psql", original, "-c", "truncate inbox"))
			wantMatches(t, r.Error, refused+`\S+`+pg.Port+", the original of --dependency DATABASE_URL. Let the command of --setup")
			if rows := servertest.MustQuery(t, original, "select * from inbox"); code != 2 || !slices.Equal(rows, []string{"mine"}) {
				t.Errorf("exit code %d, and the rows %q", code, rows)
			}
		})
	}
	mariadb := "mariadb -h {DATABASE_URL.host} -P {DATABASE_URL.port} -u " + servertest.Admin + " -p" + servertest.Password + " -N {DATABASE_URL.database} -e "
	for name, c := range map[string]struct{ original, client string }{
		"PostgreSQL": {newBilling(t, pg), "psql {DATABASE_URL} -Atc "},
		"MySQL":      {my.URL(servertest.Admin, path.Base(newBilling(t, my))), mariadb},
	} {
		t.Run("a copy of "+name, func(t *testing.T) {
			t.Parallel()
			r, code := sweepScript(t, serve, "--dependency", "DATABASE_URL="+c.original, "--setup", c.client+"'create table of_setup (n int)'",
				"--effects", c.client+"'select order_id from inbox'", "--teardown", c.client+"'drop table of_setup'")
			if wantRows(t, c.original, "0"); code != 0 || len(r.Notes) > 0 || !strings.Contains(fmt.Sprint(r.Compared), "effects") {
				t.Errorf("exit code %d, the error %q, the notes %v, and the outputs %v", code, r.Error, r.Notes, r.Compared)
			}
		})
	}
	t.Run("a server without a copy", func(t *testing.T) {
		t.Parallel()
		address, call, calls := startStub(t)
		dependency := []string{"--dependency", "API=" + address, "--list"}
		if r, code := sweepScript(t, "exec ./service relay {dir}", append(dependency, "--setup", text.ShellLine("bash", "-c", call))...); code != 0 || calls.Load() == 0 {
			t.Errorf("exit code %d after %d calls: %s", code, calls.Load(), r.Error)
		}
		wantRefusal(t, address+", the server of --dependency API, past its proxy", call+"; exec ./service relay {dir}", dependency...)
	})
}

func TestConfineUnixSocket(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	dir := confinedFolder(t) // the path of a socket has to be short
	socket := filepath.Join(dir, "relay")
	original := servertest.Redis(t, "--unixsocket", socket)
	sweep := func(flags ...string) string {
		script := "redis-cli -s relay -a '" + servertest.Password + "' incr starts; redis-cli -s missing ping; exec ./service relay {dir}"
		output, _ := inProject(t, dir, slices.Concat([]string{"sweep", "--list", "--input", "orders=orders.jsonl"}, flags, []string{"--", "sh", "-c", script})...)
		return output
	}
	output := sweep()
	wantMatches(t, output, "--may-connect "+socket)
	if wantChanged(t, original, false); strings.Contains(output, "/missing") {
		t.Errorf("a socket that does not exist is named:\n%s", output)
	}
	sweep("--may-connect", socket)
	wantChanged(t, original, true)
}

func TestConfineSQLite(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const serve, write = "exec ./service relay {dir}", `sqlite3 "$DB" "update prices set cents = 0"`
	sweep := []string{"sweep", "--list", "--input", "orders=orders.jsonl"}
	const refusal = `/app.db(?s:.*) --may-write /`
	for name, c := range map[string]struct {
		command []string
		script  string
		code    int    // if the file is elsewhere
		want    string // the same
	}{
		"a reader":              {sweep, `[ "$(sqlite3 "$DB" "select cents from prices")" = 437 ] && ` + serve, 0, refusal},
		"a writer":              {sweep, write + " && " + serve, 2, "tried to write to SQLite.*" + refusal},
		"a writer that goes on": {sweep, write + "; " + serve, 2, "tried to write to SQLite"},
		"a removal":             {sweep, `rm "$DB" && ` + serve, 2, refusal},
		"--setup":               {append(sweep[:4:4], "--setup", write), serve, 2, refusal},
		"a single run":          {[]string{"--input", "orders=orders.jsonl"}, write + " && " + serve, 8, refusal},
		"init":                  {[]string{"init"}, write + " && " + serve, 0, refusal},
		"records":               {[]string{"records", "orders", "--save", "new.jsonl"}, write + " && echo 1 | " + commandtest.Kcat(t) + " -P -t orders -b {brokers}", 2, refusal},
	} {
		for _, where := range []string{"in the folder", "with a log", "elsewhere"} {
			t.Run(name+"/"+where, func(t *testing.T) {
				t.Parallel()
				dir := confinedFolder(t)
				file := filepath.Join(dir, "app.db")
				if where == "elsewhere" {
					file = filepath.Join(t.TempDir(), "app.db")
				}
				query := func(statements ...string) string {
					output, err := exec.Command("sqlite3", append([]string{file}, statements...)...).CombinedOutput()
					if err != nil {
						t.Fatalf("%v: %s", err, output)
					}
					return strings.TrimSpace(string(output))
				}
				const create = "create table prices (cents); insert into prices values (437)"
				if where == "with a log" {
					query(".dbconfig no_ckpt_on_close on", "pragma journal_mode = wal", create)
				} else {
					query(create)
				}
				code, stdout, stderr := runToEnd(t, slices.Concat([]string{"env", "-C", dir, "DB=" + file, "./fencepost"}, c.command, []string{"--", "sh", "-c", c.script})...)
				wantCode := 0
				if where == "elsewhere" {
					wantMatches(t, stdout+stderr, c.want)
					wantCode = c.code
				} else if strings.Contains(stdout+stderr, "refused") {
					t.Errorf("the run cannot use its copy:\n%s%s", stderr, stdout)
				}
				if wantCode == 8 && strings.Contains(stdout+stderr, "o-01") { // only the note about filtered records names one
					t.Errorf("a program that has crashed is said to filter its input:\n%s%s", stderr, stdout)
				}
				if got := query("select cents from prices"); code != wantCode || got != "437" {
					t.Errorf("exit code %d, and the rows %q:\n%s%s", code, got, stderr, stdout)
				}
			})
		}
	}
}

// Each command calls a server that the user has not named, and then fails as a build without its modules does.
func TestConfineByDefault(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const off, input = "FENCEPOST_CONFINE=false ", " --input orders=orders.jsonl"
	for line, isConfined := range map[string]bool{
		"./fencepost sweep": true, "./fencepost init": true, "./fencepost records orders --save new.jsonl": true,
		"./fencepost" + input: true, "./fencepost --dependency API=stub": true, "./fencepost --confine": true,
		off + "./fencepost sweep --confine": true,

		"./fencepost": false, "./fencepost --env A=1": false, "./fencepost --confine=false" + input: false, "./fencepost sweep --confine=false": false,
		"./fencepost sweep --scenario off.yaml": false, off + "./fencepost sweep --scenario on.yaml": false,
		off + "./fencepost sweep": false, off + "./fencepost init": false, off + "./fencepost records orders --save new.jsonl": false, off + "./fencepost" + input: false,
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			dir := confinedFolder(t)
			address, call, calls := startStub(t)
			for name, content := range map[string]string{"on.yaml": "sweep: {confine: true}", "off.yaml": "sweep: {confine: false}", "start": call + "; exit 1"} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			_, stdout, stderr := runToEnd(t, slices.Concat([]string{"env", "-C", dir, "GOPROXY=http://" + address + ",direct"}, strings.Fields(line), []string{"--", "bash", "start"})...)
			if (calls.Load() == 0) != isConfined {
				t.Errorf("%d calls:\n%s%s", calls.Load(), stderr, stdout)
			}
			if isConfined {
				wantMatches(t, stdout+stderr, "--may-connect "+address, regexp.QuoteMeta(confine.BuildFirst))
			}
			if n := strings.Count(stderr, "--may-connect "+address); n > 1 {
				t.Errorf("the refusal is printed %d times:\n%s", n, stderr)
			}
			if isConfined && strings.Contains(line, "--save") {
				wantMatches(t, stderr, "exited with code 1\n.*the likely cause is the refused connection to "+address)
			}
		})
	}
}

func TestNoAdviceToBuildAfterLocalAPI(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for _, line := range []string{"sweep", "--confine", "records orders --save new.jsonl"} {
		address, call, _ := startStub(t)
		command := slices.Concat([]string{"env", "-C", confinedFolder(t), "./fencepost"}, strings.Fields(line), []string{"--", "bash", "-c", call + "; exit 1"})
		if _, _, stderr := runToEnd(t, command...); !strings.Contains(stderr, "--may-connect "+address) || strings.Contains(stderr, confine.BuildFirst) {
			t.Errorf("%s:\n%s", line, stderr)
		}
	}
}

func TestConfineInGo(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		program    fencepost.Program
		variable   string
		isConfined bool
	}{
		"by default":   {isConfined: true},
		"Unconfined":   {program: fencepost.Program{Unconfined: true}},
		"the variable": {variable: "false"},
		"Confine":      {program: fencepost.Program{Confine: true}, variable: "false", isConfined: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("FENCEPOST_CONFINE", c.variable)
			_, call, calls := startStub(t)
			c.program.Command = []string{"bash", "-c", call + "; echo order | " + commandtest.Kcat(t) + " -P -t orders -b $KAFKA_BOOTSTRAP_SERVERS"}
			c.program.List = true
			fencepost.SweepCommand(t, c.program)
			if (calls.Load() == 0) != c.isConfined {
				t.Errorf("%d calls", calls.Load())
			}
		})
	}
}

// A confined process cannot confine another one.
func TestConfineIsNotPossible(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for _, command := range []string{"sweep", "init", "records orders --save new.jsonl", "--dependency API=stub"} {
		dir := projectWith(t, "")
		inProject(t, dir, "--confine", "--may-write", ".", "--", "sh", "-c", `"$0" `+command+` --may-write . -- touch started >said 2>&1; echo "code $?" >>said`, commandtest.Path(t))
		wantMatches(t, readFile(t, filepath.Join(dir, "said")), `seccomp listener already.*--confine=false.*FENCEPOST_CONFINE=false.*\n(?s:.*)code 2`)
		if _, err := os.Stat(filepath.Join(dir, "started")); err == nil {
			t.Errorf("%s has started the program", command)
		}
	}
	t.Run("the demo needs no flag", func(t *testing.T) {
		output, _ := inProject(t, projectWith(t, ""), "--confine", "--", "sh", "-c", `"$0" demo; echo "code $?"`, commandtest.Path(t))
		wantMatches(t, output, "code 0")
	})
	t.Run("init leaves other machines confined", func(t *testing.T) {
		dir := projectWith(t, "")
		inProject(t, dir, "init", "--confine=false", "--", "true")
		if file := readFile(t, filepath.Join(dir, "fencepost.yaml")); strings.Contains(file, "confine") {
			t.Errorf("got:\n%s", file)
		}
	})
}
