//go:build unix

package sweep_test

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyDatabases ends sweeps in each way, and looks at what they leave on the server.
func TestDependencyDatabases(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t)
	database := newBilling(t, pg)
	sweep := func(t *testing.T, url, script string, flags ...string) *commandtest.Process {
		args := []string{"sweep", "--parallel", "1", "--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + url}
		return commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat(args, flags, []string{"--", "sh", "-c", script})...)
	}
	// writing starts a sweep, and returns when its program has written to the database.
	writing := func(t *testing.T) *commandtest.Process {
		pipe, mayWrite := sharedFile(t)
		if err := syscall.Mkfifo(pipe, 0o600); err != nil {
			t.Fatal(err)
		}
		p := sweep(t, database, `psql "$DATABASE_URL" -c 'DELETE FROM accounts'; echo $? >`+pipe+"; exec sleep 60", mayWrite)
		go func() { // ends the read if the sweep fails
			<-p.Ended
			if f, err := os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
				f.Close()
			}
		}()
		if code, err := os.ReadFile(pipe); !strings.HasPrefix(string(code), "0") {
			t.Fatalf("psql exits with %q: %v", code, err)
		}
		return p
	}
	wantError := func(t *testing.T, p *commandtest.Process, words ...string) {
		t.Helper()
		code, output := p.Wait(t), p.Stdout.String()+p.Stderr.String()
		if code != 2 || strings.Contains(output, "s3cret") || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(output, w) }) {
			t.Errorf("exit code %d, want 2, %q and no password", code, words)
		}
	}

	t.Run("a wrong password", func(t *testing.T) {
		started, mayWrite := sharedFile(t)
		wantError(t, sweep(t, strings.Replace(database, "s3cret", "s3cret2", 1), "touch "+started, mayWrite), "password authentication failed")
		if _, err := os.Stat(started); err == nil {
			t.Error("the service was started")
		}
	})
	t.Run("a service that fails", func(t *testing.T) {
		wantError(t, sweep(t, database, `echo "cannot use $DATABASE_URL"; exit 3`), "cannot use postgres://billing:", "127.0.0.1:"+pg.Port)
		wantNoCopies(t, pg)
	})
	t.Run("one database twice", func(t *testing.T) {
		wantError(t, sweep(t, database, "exit 3", "--dependency", "READ_URL="+database), "name the same database", "READ_URL={DATABASE_URL}")
		wantNoCopies(t, pg)
	})
	t.Run("a service that does not read the variable", func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only Linux shows the connections of a program")
		}
		wantError(t, sweep(t, database, "sleep 60 | psql "+pg.URL(servertest.User, "postgres"), unconfined), "connects to 127.0.0.1:"+pg.Port+" itself")
	})
	t.Run("Ctrl-C", func(t *testing.T) {
		writing(t).Signal(t, syscall.SIGINT)
		wantNoCopies(t, pg)
	})
	t.Run("a sweep that is killed", func(t *testing.T) {
		writing(t).Signal(t, syscall.SIGKILL)
		left := pg.Copies(t)
		if len(left) == 0 {
			t.Fatal("the killed sweep has left no copy")
		}
		wantError(t, sweep(t, database, "exit 3"), "killed sweep") // only this notice says that it drops the copies
		wantNoCopies(t, pg)
	})
	if got := servertest.MustQuery(t, database, "SELECT count(*) FROM accounts"); got[0] != "4" {
		t.Errorf("the user's table has %s rows, want 4", got[0])
	}
}

// TestDependencyTables has a right service whose database counts and logs each update. --setup creates these tables.
func TestDependencyTables(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pg := servertest.StartPostgres(t)
	migration := commandtest.WriteFile(t, "migration.sql", `
		ALTER TABLE latest ADD "Re vision" int DEFAULT 0, ADD entry bigint;
		CREATE SCHEMA audit; CREATE TABLE audit."Log ""1""" (id serial PRIMARY KEY, order_id text);
		CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			NEW."Re vision" = OLD."Re vision" + NEW.cents;
			INSERT INTO audit."Log ""1""" (order_id) VALUES (NEW.order_id) RETURNING id INTO NEW.entry;
			RETURN NEW;
		END $$;
		CREATE TRIGGER audit BEFORE UPDATE ON latest FOR EACH ROW EXECUTE FUNCTION audit()`)
	sweep := func(flags ...string) result.Result {
		flags = append(flags, "--setup", `psql -v ON_ERROR_STOP=1 "$DATABASE_URL" -f `+migration, "--only", "offset_commit/before/kill/last")
		flags = append(flags, "--topic", "orders:1") // so that the last commit is that of the last line
		return sweepCommand(t, nil, append(dependencyFlags(t, pg, "sql-latest"), flags...), service(t, "sql-latest", "overwrites"))
	}
	r := sweep()
	wantFinding(t, r, problem{outcome: cell.Duplicated, data: data{"o-12", `--ignore 'audit.Log "1"'`}})
	wantFinding(t, r, problem{outcome: cell.WrongValue, sink: "latest", data: data{"latest.Re vision", "ana", "39", "27", `--expect 'audit.Log "1"=at-least-once'`}})
	// The column entry has a serial id, and differs without a flag. With two databases, a table has the name of its own.
	r = sweep("--dependency", "OTHER_URL="+newBilling(t, pg), "--ignore", `DATABASE_URL.audit.Log "1"`, "--ignore", "DATABASE_URL.latest.Re vision")
	if !r.Passed() || len(r.Cells) != 1 || !hasUntried(r, "OTHER_URL") {
		t.Errorf("%d of %d cells break; not tried: %v", r.Broken, len(r.Cells), r.NotTried)
	}
}

// TestDependencyThatIsSlow has a database that takes longer for a repeated order than a sweep waits for a silent service.
func TestDependencyThatIsSlow(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	migration := commandtest.WriteFile(t, "migration.sql", `
		CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			PERFORM pg_sleep(55) FROM latest WHERE order_id = NEW.order_id;
			RETURN NEW;
		END $$;
		CREATE TRIGGER slow BEFORE INSERT ON latest FOR EACH ROW EXECUTE FUNCTION slow()`)
	flags := dependencyFlags(t, postgres.Get(t), "sql-latest")
	flags = append(flags, "--setup", `psql -v ON_ERROR_STOP=1 "$DATABASE_URL" -f `+migration, "--only", "offset_commit/before/kill/first")
	if c := sweepCommand(t, nil, flags, service(t, "sql-latest", "")).Cells[0]; c.Outcome != cell.ExactlyOnce || c.Restarts != 1 {
		t.Errorf("%s with %d restarts, want exactly once with 1\n%s", c.Outcome, c.Restarts, c.Report)
	}
}

// TestDependencyGrowth sweeps with ten times the rows in the tables. Memory may grow twelvefold. The times are only logged.
func TestDependencyGrowth(t *testing.T) {
	tier.Need(t, tier.Weekly)
	pg := servertest.StartPostgres(t)
	var memory []int64
	for _, rows := range []int{3_000, 30_000, 300_000} {
		database := newBilling(t, pg)
		servertest.MustQuery(t, database, fmt.Sprintf(`
			INSERT INTO accounts SELECT 'old-' || n, n FROM generate_series(1, %[1]d) n;
			INSERT INTO inbox SELECT 'old-' || n FROM generate_series(1, %[1]d) n;
			INSERT INTO ledger (order_id, cents) SELECT 'old-' || n, n FROM generate_series(1, %[1]d) n`, rows/3))
		flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + database, "--only", "DATABASE_URL/after/cut/*", "--parallel", "2"}
		r, p := sweepProcess(t, nil, flags, service(t, "sql-balance", "retries-commit"))
		wantFinding(t, r, balanceOfCem(tooHigh, "100028"))
		state := p.Cmd.ProcessState
		memory = append(memory, state.SysUsage().(*syscall.Rusage).Maxrss)
		t.Logf("%d rows: %.1f s, %.1f s of CPU, maximum RSS %d", rows, r.Seconds, (state.UserTime() + state.SystemTime()).Seconds(), memory[len(memory)-1])
	}
	if memory[1] > 12*memory[0] || memory[2] > 12*memory[1] {
		t.Errorf("the memory grows as %v", memory)
	}
}

// peakUntilEnd waits for the end of a process, and returns its largest RSS in KiB, or 0 without /proc. The Maxrss of wait4 is at least that of
// the test, because Linux keeps it across exec.
func peakUntilEnd(p *commandtest.Process) (kilobytes int) {
	for tick := time.Tick(20 * time.Millisecond); ; {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Cmd.Process.Pid))
		if _, peak, ok := strings.Cut(string(status), "VmHWM:"); ok {
			kilobytes, _ = strconv.Atoi(strings.Fields(peak)[0])
		}
		select {
		case <-p.Ended:
			return kilobytes
		case <-tick:
		}
	}
}

// TestDependencyLargeTable has a table that the service never touches, and one in which it changes three rows of many.
func TestDependencyLargeTable(t *testing.T) {
	tier.Need(t, tier.Full)
	pg := servertest.StartPostgres(t)
	database, rows := newBilling(t, pg), 5_000
	flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + database}
	if tier.Runs(tier.Weekly) {
		rows = 950_000
	} else {
		t.Parallel()
		flags = append(flags, "--only", "DATABASE_URL/after/cut/5")
	}
	servertest.MustQuery(t, database, fmt.Sprintf(`
		CREATE TABLE history AS SELECT n AS id, 'old-' || n AS name, n %% 100 AS cents, 'paid' AS status FROM generate_series(1, %d) n;
		INSERT INTO accounts SELECT 'old-' || n, n FROM generate_series(1, 2000) n`, rows))
	limit := "ulimit -v 4000000; "
	if runtime.GOOS != "linux" {
		limit = ""
	}
	args := slices.Concat([]string{"-c", limit + `exec "$0" "$@"`, commandtest.Path(t), "sweep", "--output", "json"}, flags, service(t, "sql-balance", "retries-commit"))
	p := commandtest.Start(t, nil, "", "sh", args...)
	kilobytes := peakUntilEnd(p)
	var r result.Result
	if err := json.Unmarshal([]byte(p.Stdout.String()), &r); err != nil || p.Wait(t) != 1 {
		t.Fatalf("exit code %d, want 1: %v", p.Wait(t), err)
	}
	wantFinding(t, r, balanceOfCem(tooHigh, "100028"))
	t.Logf("%d rows: %d cells in %.0f s, maximum RSS %d", rows, len(r.Cells), r.Seconds, kilobytes)
	if runtime.GOOS == "linux" && (kilobytes == 0 || kilobytes > 300_000_000/1024) {
		t.Errorf("the sweep has used %d KiB, want at most 300 MB", kilobytes)
	}
	if got := servertest.MustQuery(t, database, "SELECT count(*) FROM history")[0]; got != fmt.Sprint(rows) {
		t.Errorf("the user's table has %s rows, want %d", got, rows)
	}
	wantRows(t, database, "0")
	wantNoCopies(t, pg)
}
