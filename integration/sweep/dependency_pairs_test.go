//go:build unix

package sweep_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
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
	if r.RunError() != nil {
		want = 2
	} else if r.Broken > 0 || slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Forbidden }) {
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

// balanceOfCem is the problem of an account that has 100026 without faults. more begins with the wrong balance.
func balanceOfCem(direction string, more ...string) problem {
	return problem{outcome: cell.WrongValue, sink: "accounts", name: "cem", direction: direction, data: append(data{"accounts.balance", "100026"}, more...)}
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

// TestDependencyPairs runs each bug in the cell that is there to find it, and the right programs. The weekly tier has their whole sweeps.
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
		want              problem
		quick             bool
	}{
		{"sql-cache", "marks-first", "REDIS_URL/after/cut/1", problem{outcome: cell.Lost, mistake: cause.MarksBeforeWork, name: "o-02", data: data{"SETNX seen"}}, quick},
		{"sql-inbox", "two-transactions", "DATABASE_URL/after/cut/2", problem{outcome: cell.Duplicated, sink: "ledger", name: "o-02", data: data{"INSERT INTO ledger"}}, !quick},
		{"sql-inbox", "checks-first", "DATABASE_URL/before/pause/2", problem{outcome: cell.Duplicated, sink: "ledger", name: "o-02"}, !quick},
		{"sql-inbox", "swallows-errors", "DATABASE_URL/before/cut/2", problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure, name: "o-02"}, !quick},
		{"sql-balance", "retries-commit", "DATABASE_URL/after/cut/5", balanceOfCem(tooHigh, "100028", "o-02", commit, "UPDATE accounts SET balance"), quick},
		{"sql-balance", "no-inbox", "DATABASE_URL/after/kill/1", problem{outcome: cell.WrongValue, mistake: cause.RepeatsWork, data: data{"accounts.balance", "o-02"}}, !quick},
		{"sql-balance", "charges-a-fee", "DATABASE_URL/after/cut/4", problem{outcome: cell.WrongValue, mistake: cause.RepeatsWork, direction: tooHigh, data: data{"o-02"}}, !quick},
		{"sql-transfer", "two-statements", "DATABASE_URL/before/cut/6", problem{outcome: cell.WrongValue, name: "shop", direction: tooLow, data: data{"accounts.balance", "76", "78"}}, !quick},
		{"sql-latest", "overwrites", "DATABASE_URL/before/pause/1", problem{outcome: cell.WrongValue, mistake: cause.Overwrites, data: data{"latest.cents", "cem", "2", "11"}}, !quick},
		{"sql-outbox", "no-outbox", "DATABASE_URL/after/cut/5", problem{outcome: cell.Lost, sink: "invoices", name: "o-02"}, !quick},
		{"payments", "no-key", "PAYMENTS_URL/after/cut/1", problem{outcome: cell.Duplicated, sink: "POST /charges", name: "o-02"}, !quick},
		{"payments", "new-key", "PAYMENTS_URL/after/cut/1", problem{outcome: cell.Duplicated, sink: "POST /charges", name: "o-02"}, quick},
		{"payments", "swallows-503", "PAYMENTS_URL/before/503/1", problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure, name: "o-02", data: data{"503"}}, !quick},
	} {
		t.Run("wrong/"+c.design+"/"+c.bug, func(t *testing.T) {
			if c.design == "payments" {
				skipOnMySQL(t, server)
			}
			if !c.quick {
				tier.Need(t, longTier(server))
			}
			t.Parallel()
			flags := append(dependencyFlags(t, server, c.design), "--only", c.cell)
			if c.design == "sql-latest" { // its values are those of the record that the fault hits in a single partition
				flags = append(flags, "--topic", "orders:1")
			}
			wantFinding(t, sweepCommand(t, nil, flags, service(t, c.design, c.bug)), c.want)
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
				tier.Need(t, tier.Weekly)
			}
			flags := dependencyFlags(t, server, c.design)
			if !tier.Runs(tier.Weekly) { // a whole sweep takes the machine for its own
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
