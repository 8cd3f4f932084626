//go:build unix

package sweep_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestSweepErrors wants one error that says what is wrong, and nothing left behind.
func TestSweepErrors(t *testing.T) {
	t.Parallel()
	input := []string{"--input", "orders=" + ordersFile(t)}
	with := func(args ...string) []string { return slices.Concat(input, args) }
	ledger := func(args ...string) []string { return slices.Concat(input, args, service(t, "ledger", "")) }
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"no such command", with("--", "no-such-service"), "cannot run no-such-service"},
		{"it dies at once", with("--", "sh", "-c", "echo no database; exit 3"), "even without faults the program ended with exit code 3:\n  no database"},
		{"it ends without connecting", with("--", "true"), "does it read KAFKA_BOOTSTRAP_SERVERS?"},
		{"it never connects", with("--", "sh", "-c", "echo cannot reach kafka:9092; exec sleep 600"), "s, and its output names kafka:9092; does it read KAFKA_BOOTSTRAP_SERVERS?\n  if it reads another variable"},
		{"another topic", slices.Concat([]string{"--input", "order=" + ordersFile(t), "--topic", "orders"}, service(t, "ledger", "")), `has not fetched from partition order-0 within`},
		{"no effect", ledger(), "no effect that can be compared; if it writes to a database or a file, let --effects"},
		{"effects fail", ledger("--effects", "echo no table >&2; exit 4"), "--effects ended with exit code 4:\n  no table"},
		{"effects do not exist", ledger("--effects", "no-such-query"), "--effects ended with exit code 127"},
		{"effects are elsewhere", ledger("--effects", "true"), "does --effects look where the program writes?"},
		{"setup fails", ledger("--setup", "echo no server; exit 5"), "--setup ended with exit code 5:\n  no server"},
		{"last names no output", slices.Concat(input, []string{"--last", "total"}, service(t, "txn", "")), `--last total: the program writes nothing there; it writes "invoices"`},
		{"empty input", []string{"--input", "orders=" + commandtest.WriteFile(t, "empty", "\n"), "--", "true"}, "empty has no records"},
		{"malformed input", []string{"--input", "orders=" + commandtest.WriteFile(t, "bad", "{\"id\": 1}\n{\"id\n"), "--input-key", "id", "--", "true"}, "bad:2: "},
		{"no input file", []string{"--input", "orders=nowhere", "--", "true"}, "nowhere"},
		{"input without a topic", []string{"--input", "orders.jsonl", "--", "true"}, "want TOPIC=FILE"},
		{"one topic of a real cluster for all runs", ledger("--upstream", kafkatest.RunT(t).Addr()), "orders-{run}"},
		{"a note", with("--forbid", "block", "--", "true"), `--forbid "block" matches no cell`},
		{"a variable", with("--env", "BROKERS", "--", "true"), `invalid --env "BROKERS": want NAME=VALUE`},
		{"a template", with("--template", "nowhere.yaml", "--", "true"), "--template: "},
		{"a signal", with("--signal", "docker kill billing", "--", "true"), "want a command with {signal}"},
		{"a promise", with("--expect", "ledger=twice", "--", "true"), `invalid --expect "ledger=twice"`},
		{"a promise for no output", slices.Concat(input, []string{"--expect", "invoice=at-least-once"}, service(t, "txn", "")), `--expect invoice: the program writes nothing there`},
		{"one address for several runs", with("--listen", "127.0.0.1:9092", "--parallel", "2", "--", "true"), "only one run at a time"},
		{"three instances", with("--instances", "3", "--", "true"), "want 1 or 2"},
		{"a shard", with("--shard", "3/2", "--", "true"), `invalid --shard "3/2"`},
		{"a report", with("--report", "/nowhere/report.html", "--", "true"), "--report: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			temp := t.TempDir()
			p := commandtest.Start(t, []string{"TMPDIR=" + temp}, "", commandtest.Path(t), append([]string{"sweep"}, c.args...)...)
			if code, text := p.Wait(t), p.Stderr.String(); code != 2 || !strings.Contains(text, c.want) || strings.Count(text, "fencepost: ") != 1 {
				t.Errorf("exit code %d, want 2 and one error with %q", code, c.want)
			}
			checkNothingLeft(t, temp)
		})
	}
}

// TestAggregateWithoutFlag has runs that disagree with any number of partitions. Some of its sums are amounts of the input by chance.
func TestAggregateWithoutFlag(t *testing.T) {
	t.Parallel()
	code, p := commandtest.Run(t, slices.Concat([]string{"sweep", "--input", "orders=" + ordersFile(t)}, service(t, "totals", ""))...)
	text := p.Stderr.String()
	if code != 2 || !strings.Contains(text, "again with one partition") || strings.Count(text, "if it holds updates of an aggregate, use --last totals") != 1 {
		t.Errorf("exit code %d, want 2, a second attempt, and one error that names --last", code)
	}
}

// checkNothingLeft fails if a directory has files, or if a process has its name in the command line.
func checkNothingLeft(t *testing.T, temp string) {
	t.Helper()
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("files are left: %v %v", left, err)
	}
	all, err := exec.Command("ps", "-e", "-ww", "-o", "args").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(all)) {
		if strings.Contains(line, temp) {
			t.Errorf("a process is left: %s", line)
		}
	}
}

// anyCell matches the name of a cell, and so the progress line of one that has ended.
const anyCell = `\w/(before|after)/\w`

// TestServiceInterrupted signals a sweep whose cells are running. Their programs are children of a shell, and --setup has left a server.
func TestServiceInterrupted(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			temp, program := t.TempDir(), service(t, "ledger", "commits-first")[1:]
			runs, mayWrite := sharedFile(t)
			junit := commandtest.WriteFile(t, "report.xml", "old")
			report, read := jsonReport(t)
			args := slices.Concat([]string{"sweep", report, mayWrite, "--setup", "touch {dir}/log; tail -f {dir}/log &", "--teardown", "echo {run} >>" + runs, "--report", junit}, flagsOf(t, "ledger"),
				[]string{"--", "sh", "-c", `"$@"; true`, "sh"}, program)
			p := commandtest.Start(t, []string{"TMPDIR=" + temp}, "", commandtest.Path(t), args...)
			p.Find(t, &p.Stderr, anyCell)
			code := p.Signal(t, s)
			r := read()
			if code != 1 || !r.Interrupted || r.Planned != 20 {
				t.Errorf("exit code %d; interrupted is %t, with %d planned cells", code, r.Interrupted, r.Planned)
			}
			checkNothingLeft(t, temp)
			ended := len(r.Cells)
			if n := strings.Count(readFile(t, runs), "\n"); n <= 2+ended {
				t.Errorf("--teardown ran %d times, want it also for the runs that were interrupted after %d cells", n, ended)
			}
			if report := readFile(t, junit); !strings.Contains(report, "<error") {
				t.Errorf("the report has no error: %s", report)
			}
		})
	}
}

// TestSweepScenario has all flags in a file of another directory, and writes each kind of report.
func TestSweepScenario(t *testing.T) {
	t.Parallel()
	dir := filepath.Dir(ordersFile(t))
	scenario := fmt.Sprintf(`topics: [orders:1]
sweep:
  command: [%q, ledger, "{dir}", not-idempotent]
  input: orders=orders.jsonl
  input-key: id
  setup: test -f orders.jsonl
  effects: cat {dir}/ledger
  only: offset_commit/*/kill
`, service(t, "", "")[1])
	file := filepath.Join(dir, "sweep.yaml")
	if err := os.WriteFile(file, []byte(scenario), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"sweep", "--scenario", file}
	for _, name := range []string{"r.txt", "r.json", "r.xml", "r.html"} {
		args = append(args, "--report", filepath.Join(dir, name))
	}
	code, p := commandtest.Run(t, args...)
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	if code != 1 || p.Stdout.String() != string(read("r.txt")) || !strings.Contains(p.Stdout.String(), "fencepost sweep --only offset_commit/before/kill/first --scenario "+file) {
		t.Errorf("exit code %d, or the text is wrong", code)
	}
	var result result.Result
	if err := json.Unmarshal(read("r.json"), &result); err != nil || result.Broken != 1 || len(result.Cells) != 2 {
		t.Fatalf("JSON has %d of %d broken cells: %v", result.Broken, len(result.Cells), err)
	}
	var suite struct {
		Failures []string `xml:"testcase>failure"`
	}
	if err := xml.Unmarshal(read("r.xml"), &suite); err != nil || len(suite.Failures) != 1 || !strings.Contains(suite.Failures[0], "o-01") {
		t.Errorf("JUnit has the failures %q: %v", suite.Failures, err)
	}
	for _, kind := range []trace.Kind{trace.Fetched, trace.Committed, trace.Killed, trace.Started} {
		isDrawn := func(e trace.Event) bool {
			return e.Kind == kind && strings.Contains(string(read("r.html")), html.EscapeString(e.Text))
		}
		if !slices.ContainsFunc(result.Cell(&result.Findings[0]).Events, isDrawn) {
			t.Errorf("the page draws no event of the kind %s", kind)
		}
	}
}
