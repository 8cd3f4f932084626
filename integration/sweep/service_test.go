//go:build unix

package sweep_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
)

var buildService = sync.OnceValues(func() (string, error) {
	path := filepath.Join(commandtest.Dir(), "service")
	if out, err := exec.Command("go", "build", "-o", path, "../service").CombinedOutput(); err != nil {
		return "", fmt.Errorf("%v: %s", err, out)
	}
	return path, fixture.DependOn("../service")
})

// service returns the end of a command line that runs a design of the program in the directory service.
func service(t *testing.T, design, bug string) []string {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	return serviceInAnyTier(t, design, bug)
}

func serviceInAnyTier(t *testing.T, design, bug string) []string {
	t.Helper()
	path, err := buildService()
	if err != nil {
		t.Fatal(err)
	}
	return []string{"--", path, design, "{dir}", bug}
}

// ordersFile has the orders o-01 to o-12 of three customers.
func ordersFile(t *testing.T) string { return fileOfOrders(t, 12) }

func fileOfOrders(t *testing.T, n int) string {
	var lines strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&lines, `{"id": "o-%02d", "customer": %q, "cents": %d}`+"\n", i, []string{"ana", "bob", "cem"}[i%3], i)
	}
	return commandtest.WriteFile(t, "orders.jsonl", lines.String())
}

// flagsOf returns the flags that a design needs.
func flagsOf(t *testing.T, design string) []string {
	if design == "outbox" {
		return []string{"--service", "--setup", "seq -f o-%02g 12 > {dir}/outbox", "--identity", "field=order", "--expect", "at-least-once"}
	}
	flags := []string{"--input", "orders=" + ordersFile(t)}
	switch design {
	case "ledger", "position", "buffer", "job", "queue", "noisy", "client", "reminder", "inbox", "cooperative", "batch", "tracker", "token":
		return append(flags, "--effects", "cat {dir}/ledger*")
	case "forward":
		return append(flags, "--input-key", "customer")
	case "totals":
		return append(flags, "--last", "totals")
	}
	return flags
}

func sweepService(t *testing.T, env []string, design, bug string, flags ...string) (r result.Result) {
	t.Helper()
	args := slices.Concat([]string{"sweep", "--output", "json"}, flagsOf(t, design), flags, service(t, design, bug))
	p := commandtest.Start(t, env, "", commandtest.Path(t), args...)
	code := p.Wait(t)
	r = readReport(t, p.Stdout.String(), code)
	for _, c := range r.Cells {
		if !strings.Contains(p.Stderr.String(), c.Name()) {
			t.Errorf("standard error has no line for %s", c.Name())
		}
	}
	return r
}

var (
	disturb      = []string{"--disturb", "touch {dir}/down; sleep 2; rm {dir}/down"}
	threeBrokers = []string{"--brokers", "3"}
	// With two partitions on different brokers, chance decides which order comes first.
	oneInputOfThree = []string{"--brokers", "3", "--topic", "orders:1"}
	onePartition    = []string{"--topic", "orders:1"} // for a test that names the record after another
	twoPartitions   = []string{"--topic", "orders:2"}
)

// TestWrongAndRightService is the real sweep of the default tier. Its cells kill at a request, so their outcomes do not depend on speed.
func TestWrongAndRightService(t *testing.T) {
	t.Parallel()
	sweep := func(t *testing.T, bug string) result.Result {
		t.Parallel()
		return sweepCommand(t, nil, append(flagsOf(t, "ledger"), "--only", "offset_commit/*/kill/first"), serviceInAnyTier(t, "ledger", bug))
	}
	t.Run("wrong", func(t *testing.T) {
		wantFinding(t, sweep(t, "commits-first"), problem{outcome: cell.Lost, mistake: cause.CommitsEarly, name: "o-01"})
	})
	t.Run("right", func(t *testing.T) {
		r := sweep(t, "")
		if len(r.Cells) != 2 {
			t.Errorf("%d cells, want 2", len(r.Cells))
		}
		for _, c := range r.Cells {
			if c.Outcome != cell.ExactlyOnce {
				t.Errorf("%s: %s\n%s", c.Name(), c.Outcome, c.Report)
			}
		}
	})
}

// TestServiceBugs runs each bug in the cell that is there to find it. TestRightServices and correctPrograms have the corrected programs.
func TestServiceBugs(t *testing.T) {
	t.Parallel()
	seen := map[cause.Mistake]bool{}
	for _, c := range []struct {
		design, bug, cell string
		flags             []string
		outcome           cell.Outcome
		mistake           cause.Mistake
		record            string
		advice            string // a flag or a setting that it names
	}{
		{"ledger", "commits-first", "offset_commit/after/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-01", ""},
		{"ledger", "filters-and-commits-first", "offset_commit/after/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-03", ""},
		{"relay", "forgets-audit", "produce/before/fatal/first-in-audit", nil, cell.Lost, cause.CommitsPastFailure, "o-01", ""},
		{"ledger", "not-idempotent", "offset_commit/before/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"ledger", "pool", "fetch/after/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-04", ""},
		{"position", "stores-first", "fetch/after/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-04", ""},
		{"position", "ignores-errors", "produce/before/fatal/first", []string{"--wait", "1s"}, cell.Lost, cause.CommitsPastFailure, "o-01", ""},
		{"relay", "does-not-wait", "produce/before/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-01", ""},
		{"relay", "", "produce/after/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", "--expect at-least-once"},
		{"outbox", "marks-first", "produce/before/kill/first", nil, cell.Lost, cause.RelayDrops, "o-01", ""},
		{"txn", "output-outside", "txn_offset_commit/before/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"txn", "output-outside", "txn_offset_commit/after/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"txn", "output-outside", "end_txn/before/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"txn", "offsets-outside", "end_txn/after/kill/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"queue", "pool", "share_acknowledge/after/kill/first", nil, cell.Lost, cause.CommitsEarly, "o-01", ""},
		{"queue", "rejects-retries", "share_acknowledge/before/kill/first", nil, cell.Lost, cause.RejectsRecord, "o-04", ""},
		{"totals", "forgets", "produce/before/kill/first", nil, cell.Lost, cause.ForgetsState, "bob", ""},

		{"relay", "logs-errors", "produce/before/fatal/first", nil, cell.Lost, cause.CommitsPastFailure, "o-01", ""},
		{"txn", "no-rewind", "produce/before/fatal/first", nil, cell.Lost, cause.CommitsPastFailure, "o-01", ""},
		{"relay", "resends", "produce/before/outage/first", nil, cell.Duplicated, cause.Resends, "o-01", ""},
		{"relay", "no-idempotence", "produce/after/disconnect/first", nil, cell.Duplicated, cause.Resends, "o-01", "kgo.DisableIdempotentWrite"},
		{"buffer", "keeps-revoked", "fetch/after/rebalance/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"buffer", "no-shutdown-hook", "fetch/after/sigterm/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", "SIGTERM"},
		{"ledger", "latest", "start/before/backlog/first", nil, cell.Lost, cause.BeginsLate, "o-01", "auto.offset.reset=earliest"},
		{"ledger", "skips-failures", "input/before/disturb/first", disturb, cell.Lost, cause.CommitsPastFailure, "o-05", ""},
		{"guarded", "no-idempotence", "produce/after/crash/first", oneInputOfThree, cell.Duplicated, cause.Resends, "o-01", "kgo.DisableIdempotentWrite"},
		{"relay", "no-idempotence", "produce/after/move/first", oneInputOfThree, cell.Duplicated, cause.Resends, "o-01", "kgo.DisableIdempotentWrite"},
		{"ledger", "reads-aborted", "input/before/aborted/first", nil, cell.Unexpected, cause.ReadsAborted, "o-07", "read_committed"},

		{"inbox", "checks-first", "fetch/after/pause/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"relay", "", "produce/before/pause/first", nil, cell.Duplicated, cause.RepeatsWork, "o-01", ""},
		{"cooperative", "forgets-late", "fetch/after/handover/first", twoPartitions, cell.Lost, cause.CommitsEarly, "", ""},
		{"timer", "does-not-flush", "produce/before/overtaken/first", nil, cell.Lost, cause.CommitsEarly, "o-01", ""},
		{"ledger", "commits-first", "offset_commit/after/ahead/first", onePartition, cell.Lost, cause.CommitsEarly, "o-02", ""}, // at o-01, --effects still fails
		{"batch", "skips-the-rest", "input/before/tombstone/first", nil, cell.Lost, cause.DropsBatch, "o-02", ""},
		{"batch", "skips-the-rest", "input/before/garbage/first", onePartition, cell.Lost, cause.DropsBatch, "o-11", ""},
		{"token", "skips-without-token", "start/before/disturb/first", disturb, cell.Lost, cause.CommitsPastFailure, "o-01", ""},
		{"forward", "retries-later", "produce/before/fatal/first", []string{"--ordered"}, cell.Reordered, cause.Reorders, "o-01", ""},
		{"reminder", "timers-in-memory", "offset_commit/after/kill/first", []string{"--wait", "5s"}, cell.Lost, cause.CommitsEarly, "o-01", ""},
	} {
		t.Run(c.design+" "+c.bug+" "+c.cell, func(t *testing.T) {
			if seen[c.mistake] { // one program for each mistake is enough before a commit
				tier.Need(t, tier.Full)
			}
			seen[c.mistake] = true
			if c.design == "outbox" { // without input, the sweep waits for more than a minute before it calls a record lost
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			r := sweepService(t, nil, c.design, c.bug, append(c.flags, "--only", c.cell)...)
			if len(r.Cells) != 1 || len(r.Findings) != 1 {
				t.Fatalf("%d cells and %d findings, want one of each", len(r.Cells), len(r.Findings))
			}
			f := r.Findings[0]
			if want := (problem{outcome: c.outcome, mistake: c.mistake, name: c.record}); !want.matchesFields(f.Problem) || !strings.Contains(f.Advice, c.advice) {
				t.Errorf("%s\n%s\nto do: %s\nwant %+v, and %q", describeProblem(f.Problem), f.Text, f.Advice, want, c.advice)
			}
			if r.Cells[0].BrokeAgain == nil || !strings.HasPrefix(f.Repeat, "fencepost sweep --only "+c.cell+" --") {
				t.Errorf("the cell did not run again, or the command to repeat it is %q", f.Repeat)
			}
		})
	}
}

var blockedAtBadRecords = map[string]cell.Outcome{"input/before/tombstone/first": cell.Blocked, "input/before/garbage/first": cell.Blocked}

const resentCell = "input/after/resent/first" // neither a transaction nor a sum recognizes a copy at a new offset

// wantServiceOutcomes fails unless no cell breaks, and each is exactly once or has the outcome that others lists for it.
func wantServiceOutcomes(t *testing.T, r result.Result, cells int, others map[string]cell.Outcome) {
	t.Helper()
	if !r.Passed() || len(r.Cells) != cells || !r.Service {
		t.Errorf("%d of %d cells break, want 0 of %d of a service", r.Broken, len(r.Cells), cells)
	}
	for _, got := range r.Cells {
		if want, ok := others[got.Name()]; ok && got.Outcome != want || !ok && got.Outcome != cell.ExactlyOnce {
			t.Errorf("%s: %s\n%s", got.Name(), got.Outcome, got.Report)
		}
	}
}

// TestRightServices has every cell reached, and none broken.
func TestRightServices(t *testing.T) {
	t.Parallel()
	only := func(patterns ...string) (flags []string) {
		for _, p := range patterns {
			flags = append(flags, "--only", p)
		}
		return flags
	}
	blockedAndResent := map[string]cell.Outcome{resentCell: cell.Duplicated}
	maps.Copy(blockedAndResent, blockedAtBadRecords)
	for _, c := range []struct {
		name, design string
		flags        []string
		cells        int
		others       map[string]cell.Outcome // than exactly once
	}{
		{"an idempotent effect", "ledger", append(only("*", "aborted"), disturb...), 23, blockedAtBadRecords},
		{"a buffer", "buffer", only("rebalance", "sigterm"), 2, nil},
		{"transactions", "txn", []string{"--topic", "orders:3"}, 34, blockedAndResent},
		{"idempotence and a dead letter topic", "guarded", append(only("fatal", "outage", "disconnect", "crash", "move"), threeBrokers...), 9,
			map[string]cell.Outcome{"produce/before/fatal/first": cell.Moved}},
		{"at least once", "relay", append(only("produce/*/kill/first", "produce/after/kill/last"), "--expect", "at-least-once"), 3,
			map[string]cell.Outcome{"produce/after/kill/first": cell.Duplicated, "produce/after/kill/last": cell.Duplicated}},
		{"an outbox", "outbox", only("produce"), 7, map[string]cell.Outcome{"produce/after/kill/first": cell.Duplicated}},
		{"a zombie", "inbox", only("pause"), 2, nil},
		{"a cooperative queue", "cooperative", append(only("handover"), twoPartitions...), 1, nil},
		{"a commit on a timer", "timer", only("overtaken", "ahead"), 2, nil},
		{"bad input", "batch", only("tombstone", "garbage"), 2, nil},
		{"gaps", "tracker", only("gaps"), 1, nil},
		{"a token", "token", append(only("start/before/disturb"), disturb...), 1, nil},
		{"order", "forward", append(only("fatal"), "--ordered"), 1, nil},
		{"timers in a file", "reminder", append(only("offset_commit/after/kill"), "--wait", "5s"), 1, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			wantServiceOutcomes(t, sweepService(t, nil, c.design, "", c.flags...), c.cells, c.others)
		})
	}
}

func TestServiceThatStalls(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepService(t, nil, "relay", "stalls", "--only", "fatal")
	if c := r.Cells[0]; c.Outcome != cell.Stalled || c.Breaks || c.Restarts != 1 || len(r.Findings) != 1 {
		t.Errorf("%s with %d restarts and %d findings; want a stall that is reported and breaks nothing", c.Outcome, c.Restarts, len(r.Findings))
	}
	wantState(t, r, result.Undecided)
}

func TestServiceThatWaitsAtGap(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepService(t, nil, "tracker", "counts-offsets", "--only", "gaps")
	if c := r.Cells[0]; c.Outcome != cell.Stalled || !c.Breaks || r.Findings[0].Advice == "" {
		t.Errorf("%s, breaks is %v: %s", c.Outcome, c.Breaks, c.Report)
	}
}

// TestAbortTransactions has services whose next process cannot end the transaction of a killed one, which stays open for a minute.
func TestAbortTransactions(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, c := range []struct {
		name, bug string
		flags     []string
		want      cell.Outcome
		aborts    bool // in the run that counts
	}{
		{"once the new process is quiet", "new-transactional-id", nil, cell.ExactlyOnce, true},
		{"at once", "new-transactional-id", []string{"--abort-transactions"}, cell.ExactlyOnce, false},
		{"not in the run that counts for a cell that breaks", "new-id-and-offsets-first", nil, cell.Hung, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := sweepService(t, nil, "txn", c.bug, append(c.flags, "--only", "produce/after/kill/first", "--timeout", "15s")...).Cells[0]
			aborts := slices.ContainsFunc(got.Events, func(e trace.Event) bool { return e.Kind == trace.Disturbed }) // nothing else disturbs this cell
			if got.Outcome != c.want || aborts != c.aborts || strings.Contains(got.Note, "--abort-transactions") != (c.want == cell.Hung) {
				t.Errorf("%s with the note %q; aborts is %v", got.Outcome, got.Note, aborts)
			}
		})
	}
}

// TestAbortPendingOffsets has a killed process whose open transaction keeps the next one from reading its offsets.
func TestAbortPendingOffsets(t *testing.T) {
	t.Parallel()
	c := sweepService(t, nil, "txn", "new-transactional-id", "--only", "end_txn/before/kill/first").Cells[0]
	if c.Outcome != cell.ExactlyOnce || c.Restarts != 1 || c.Note != "" {
		t.Errorf("%s after %d restarts, with the note %q; want no wait for the transaction", c.Outcome, c.Restarts, c.Note)
	}
}

// TestSweepOfJob has a program that only consumes, and ends.
func TestSweepOfJob(t *testing.T) {
	t.Parallel()
	for bug, broken := range map[string]int{"": 0, "not-idempotent": 2} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			r := sweepService(t, []string{"ORDERS=12"}, "job", bug, "--only", "*/*/disconnect/first")
			if r.Service || len(r.Cells) != 2 || r.Broken != broken || broken > 0 && !slices.Equal(r.Findings[0].Names, []string{"o-01"}) {
				t.Errorf("service is %v, %d of %d cells break: %+v", r.Service, r.Broken, len(r.Cells), r.Findings)
			}
		})
	}
}

// TestServiceUpstream sweeps in front of another cluster: a second Fencepost, or Apache Kafka as in TestSweepCommand.
func TestServiceUpstream(t *testing.T) {
	t.Parallel()
	for bug, broken := range map[string]int{"": 0, "offsets-outside": 1} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			upstream := []string{"--upstream", kafkatest.RunT(t).Addr()}
			if kafka := os.Getenv("FENCEPOST_GATEWAY"); kafka != "" {
				upstream = []string{"--upstream-config", filepath.Join(kafka, "plaintext.properties")}
			}
			// A busy cluster may create a topic more slowly than the client retries, and the wrong service drops an order whose send fails.
			topics := []string{"--topic", "orders-{run}:1", "--topic", "invoices-{run}:1"}
			flags := slices.Concat([]string{"--input", "orders-{run}=" + ordersFile(t), "--only", "end_txn/*/kill/*"}, topics, upstream)
			r := sweepCommand(t, []string{"SUFFIX=run"}, flags, service(t, "txn", bug))
			if r.Broken != broken || len(r.Cells) != 2 || r.Question != nil {
				t.Errorf("%d of %d cells break, want %d of 2", r.Broken, len(r.Cells), broken)
			}
			if broken > 0 {
				wantFinding(t, r, problem{outcome: cell.Duplicated, name: "o-01", data: data{"orders-{run}"}})
			}
		})
	}
}

// A singleReport has some fields of the JSON report of a single run.
type singleReport struct {
	Groups  []verdict.Group     `json:"groups"`
	Program result.SingleResult `json:"program"`
}

// runOnce runs the command without a sweep. The report is empty after an error.
func runOnce(t *testing.T, args ...string) (code int, r singleReport, stderr string) {
	t.Helper()
	file, read := commandtest.ReportFile[singleReport](t)
	code, p := commandtest.Run(t, append([]string{"--report", file}, args...)...)
	if code != 2 {
		r = read()
	}
	return code, r, p.Stderr.String()
}

// hasEachOutput reports whether each of twelve records has its output, so that the run has needed no comparison.
func hasEachOutput(r result.SingleResult) bool { return r.Whole && !r.Compared && r.Input == 12 }

func TestKillInSingleRun(t *testing.T) {
	t.Parallel()
	isAsWithoutFaults := func(r result.SingleResult) bool { return r.Whole && r.Compared }
	loses := func(record, sink string, mistake cause.Mistake) func(result.SingleResult) bool {
		want := problem{outcome: cell.Lost, mistake: mistake, sink: sink, name: record}
		return func(r result.SingleResult) bool { return slices.ContainsFunc(r.Problems, want.matchesFields) }
	}
	namesSkipped := func(r result.SingleResult) bool { return data{"2", "12", "o-01", "o-02"}.in(r.Note) }
	for _, c := range []struct {
		name, design, bug, rule string
		code                    int
		holds                   func(result.SingleResult) bool // nil for an error
		err                     string
	}{
		{"a right service", "txn", "", "kill after end_txn", 0, hasEachOutput, ""},
		{"a right service that only consumes", "ledger", "", "kill after offset_commit nth=2", 0, isAsWithoutFaults, ""},
		{"a lost effect", "ledger", "commits-first", "kill after offset_commit nth=2", 1, loses("o-02", "effects", cause.CommitsEarly), ""},
		{"a loss in one of two topics", "relay", "forgets-audit", "error INVALID_RECORD before produce topic=audit nth=2", 1, loses("o-02", "audit", cause.CommitsPastFailure), ""},
		{"a consumer that begins at the end", "ledger", "latest", "kill after offset_commit", 2, nil, "use --service"},
		{"a share group that begins at the end", "queue", "", "kill after share_acknowledge", 2, nil, "share.auto.offset.reset=earliest"},
		{"records without an output", "ledger", "filters-and-commits-first", "kill after end_txn", 1, namesSkipped, ""},
		{"a pause", "ledger", "", "pause 2s after fetch", 0, hasEachOutput, ""},
		{"a lost output", "relay", "logs-errors", "error INVALID_RECORD before produce nth=3", 1, loses("o-03", "invoices", cause.CommitsPastFailure), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			code, r, stderr := runOnce(t, slices.Concat(flagsOf(t, c.design), []string{"--fault", c.rule}, service(t, c.design, c.bug))...)
			if code != c.code || !strings.Contains(stderr, c.err) {
				t.Errorf("exit code %d, want %d and the error %q", code, c.code, c.err)
			}
			if c.holds != nil && !c.holds(r.Program) {
				t.Errorf("got %+v", r.Program)
			}
		})
	}
}

// TestSingleRunInput wants all input to be there for a program that reads to the end, and to arrive later with --service.
func TestSingleRunInput(t *testing.T) {
	t.Parallel()
	t.Run("a program that ends", func(t *testing.T) {
		t.Parallel()
		copyTopic := fmt.Sprintf("%[1]s -C -b {brokers} -t orders -e -q | %[1]s -P -b {brokers} -t out", commandtest.Kcat(t))
		code, r, _ := runOnce(t, "--input", "orders="+ordersFile(t), "--", "sh", "-c", copyTopic)
		if code != 0 || !hasEachOutput(r.Program) {
			t.Errorf("exit code %d with %+v", code, r.Program)
		}
	})
	t.Run("a service that begins at the end", func(t *testing.T) {
		t.Parallel()
		code, r, _ := runOnce(t, slices.Concat(flagsOf(t, "ledger"), []string{"--service"}, service(t, "ledger", "latest"))...)
		if code != 0 || !hasEachOutput(r.Program) {
			t.Errorf("exit code %d with %+v", code, r.Program)
		}
	})
}
