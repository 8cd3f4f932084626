//go:build unix

package sweep_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// dependencyFlags returns the flags that a design needs. None has --effects.
func dependencyFlags(t *testing.T, server sqlServer, design string) []string {
	flags := []string{"--input", "orders=" + ordersFile(t)}
	if design == "payments" {
		return append(flags, "--dependency", "PAYMENTS_URL=stub", "--calls", "POST /charges")
	}
	flags = append(flags, "--dependency", "DATABASE_URL="+newBilling(t, server))
	switch design {
	case "sql-cache":
		redis := servertest.Find(t, "redis-server", "redis-server")
		return append(flags, "--setup", redis+" --bind 127.0.0.1 --port {port:cache} --dir {dir} &", "--dependency", "REDIS_URL=redis://127.0.0.1:{port:cache}")
	case "sql-outbox":
		return append(flags, "--expect", "invoices=at-least-once")
	}
	return flags
}

// sweepCommand sweeps a command, which begins with --. Its output must not have the password.
func sweepCommand(t *testing.T, env, flags, command []string) result.Result {
	t.Helper()
	r, _ := sweepProcess(t, env, flags, command)
	return r
}

func sweepProcess(t *testing.T, env, flags, command []string) (r result.Result, p *commandtest.Process) {
	t.Helper()
	args := slices.Concat([]string{"sweep", "--output", "json"}, flags, command)
	p = commandtest.Start(t, env, "", commandtest.Path(t), args...)
	<-p.Ended
	r = readReport(t, p.Stdout.String(), p.Wait(t))
	if strings.Contains(p.Stdout.String()+p.Stderr.String(), "s3cret") {
		t.Error("the output has the password")
	}
	return r, p
}

// readReport returns a JSON report, and fails unless the exit code belongs to its result.
func readReport(t *testing.T, report string, code int) (r result.Result) {
	t.Helper()
	if err := json.Unmarshal([]byte(report), &r); err != nil {
		t.Fatalf("exit code %d: %v", code, err)
	}
	want := 0
	if r.Broken > 0 {
		want = 1
	} else if r.Question != nil {
		want = 3
		t.Log("undecided:", r.Question.Values)
	}
	if code != want {
		t.Fatalf("exit code %d, want %d; %d cells break", code, want, r.Broken)
	}
	return r
}

// wantState fails unless a sweep has a result.
func wantState(t *testing.T, r result.Result, want result.State) {
	t.Helper()
	if r.State() != want {
		t.Errorf("the sweep is %s, want %s; %d cells break, and the notes are %v", r.State(), want, r.Broken, r.Notes)
	}
}

// wantFinding fails unless a finding has an outcome and, in its text, the words.
func wantFinding(t *testing.T, r result.Result, outcome cell.Outcome, words ...string) {
	t.Helper()
	var found []string
	for _, f := range r.Findings {
		problems := []result.Problem{f.Problem}
		for _, c := range r.Cells { // one mistake may do another harm to another output
			problems = append(problems, slices.DeleteFunc(slices.Clone(c.Problems), func(p result.Problem) bool { return p.Number != f.Number || p.Outcome == f.Outcome })...)
		}
		for _, p := range problems {
			text := strings.Join(append(f.Moments, p.Text, p.Because, f.Advice), "\n")
			if p.Breaks && p.Outcome == outcome && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(text, w) }) {
				return
			}
			found = append(found, string(p.Outcome)+": "+text)
		}
	}
	t.Errorf("want %s with %q, got:\n%s", outcome, words, strings.Join(found, "\n\n"))
}

var badRecords = []string{"tombstone", "garbage", "empty-object", "unstorable"}

// wantPass fails unless the sweep has passed, and has reached each cell at a call. Each cell that it has reached must be exactly once, or have
// an outcome that others lists for its fault.
func wantPass(t *testing.T, r result.Result, others map[cell.Outcome][]string) {
	t.Helper()
	calls := 0
	for _, c := range r.Cells {
		if c.Call != "" {
			calls++
		}
		isExpected := c.Outcome == cell.ExactlyOnce || c.Outcome == cell.NotReached && c.Call == "" || slices.Contains(others[c.Outcome], c.Fault)
		if c.Breaks || !isExpected {
			t.Errorf("%s: %s\n%s", c.Name(), c.Outcome, c.Report)
		}
	}
	if calls == 0 || !r.Passed() {
		t.Errorf("%d of %d cells are at a call, and %d break", calls, len(r.Cells), r.Broken)
	}
	t.Logf("%d cells, %d at a call, %.0f s", len(r.Cells), calls, r.Seconds)
}

// TestDependencyPairs runs each bug in the cell that is there to find it, and the right programs.
func TestDependencyPairs(t *testing.T) {
	t.Parallel()
	testDependencyPairs(t, postgres.Get(t))
}

func testDependencyPairs(t *testing.T, server sqlServer) {
	const quick = true // it also runs in the end-to-end tier
	commit := "commit" // as the driver spells it
	if isMySQL(server) {
		commit = "COMMIT"
	}
	for _, c := range []struct {
		design, bug, cell string
		outcome           cell.Outcome
		words             []string
		quick             bool
	}{
		{"sql-cache", "marks-first", "REDIS_URL/after/cut/1", cell.Lost, []string{"o-02", "SETNX seen", "takes the record for done"}, quick},
		{"sql-inbox", "two-transactions", "DATABASE_URL/after/cut/2", cell.Duplicated, []string{"o-02", "ledger", "INSERT INTO ledger"}, !quick},
		{"sql-inbox", "checks-first", "DATABASE_URL/before/pause/2", cell.Duplicated, []string{"o-02", "ledger"}, !quick},
		{"sql-inbox", "swallows-errors", "DATABASE_URL/before/cut/2", cell.Lost, []string{"o-02"}, !quick},
		{"sql-balance", "retries-commit", "DATABASE_URL/after/cut/5", cell.WrongValue,
			[]string{`accounts.balance of "cem" is 100028, and 100026 without faults`, "o-02", commit, "UPDATE accounts SET balance"}, quick},
		{"sql-balance", "no-inbox", "DATABASE_URL/after/kill/1", cell.WrongValue, []string{"accounts.balance", "o-02"}, !quick},
		{"sql-balance", "charges-a-fee", "DATABASE_URL/after/cut/4", cell.WrongValue, []string{`"o-02" (line 2) was booked twice`, "make the effect idempotent"}, !quick},
		{"sql-transfer", "two-statements", "DATABASE_URL/before/cut/6", cell.WrongValue, []string{`accounts.balance of "shop" is 76, and 78`}, !quick},
		{"sql-latest", "overwrites", "DATABASE_URL/before/pause/1", cell.WrongValue, []string{`latest.cents of "cem" is 2, and 11 without faults`, "a paused instance wrote"}, !quick},
		{"sql-outbox", "no-outbox", "DATABASE_URL/after/cut/5", cell.Lost, []string{"o-02", "invoices"}, !quick},
		{"payments", "no-key", "PAYMENTS_URL/after/cut/1", cell.Duplicated, []string{"o-02", "POST /charges"}, !quick},
		{"payments", "new-key", "PAYMENTS_URL/after/cut/1", cell.Duplicated, []string{"o-02", "POST /charges"}, quick},
		{"payments", "swallows-503", "PAYMENTS_URL/before/503/1", cell.Lost, []string{"o-02", "503"}, !quick},
	} {
		t.Run("wrong/"+c.design+"/"+c.bug, func(t *testing.T) {
			if c.design == "payments" {
				skipOnMySQL(t, server)
			}
			if !c.quick {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			flags := append(dependencyFlags(t, server, c.design), "--only", c.cell)
			if c.design == "sql-latest" { // its words name the record that the fault hits in a single partition
				flags = append(flags, "--topic", "orders:1")
			}
			wantFinding(t, sweepCommand(t, nil, flags, service(t, c.design, c.bug)), c.outcome, c.words...)
		})
	}
	for _, c := range []struct{ design, quickCell string }{
		{"sql-cache", "REDIS_URL/after/cut/1"}, {"sql-balance", "DATABASE_URL/after/cut/4"}, {"payments", "PAYMENTS_URL/after/cut/1"},
		{"sql-inbox", ""}, {"sql-transfer", ""}, {"sql-latest", ""}, {"sql-outbox", ""},
	} {
		t.Run("right/"+c.design, func(t *testing.T) {
			if c.design == "payments" {
				skipOnMySQL(t, server)
			}
			if c.quickCell == "" {
				tier.Need(t, tier.Full)
			}
			flags := dependencyFlags(t, server, c.design)
			if !tier.Runs(tier.Full) { // a whole sweep takes the machine for its own
				t.Parallel()
				flags = append(flags, "--only", c.quickCell)
			}
			others := map[cell.Outcome][]string{cell.Blocked: badRecords}
			if c.design == "sql-outbox" { // its relay may send an invoice again, and dies with the process at a bad record
				others[cell.Duplicated], others[cell.Undecided] = []string{"kill", "sigterm", "pause", "handover", "join", "cut", "mid-poll", "outage", "sigterm-in-outage", "overtaken", "ahead", "alone"}, badRecords
			}
			wantPass(t, sweepCommand(t, nil, flags, service(t, c.design, "")), others)
		})
	}
}
