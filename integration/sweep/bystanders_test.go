//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// sweepProcesses sweeps some designs of bystanders.go, each as a process with its name. A design may have a bug after a space.
func sweepProcesses(t *testing.T, designs []string, flags ...string) result.Result {
	t.Helper()
	for _, entry := range designs {
		design, bug, _ := strings.Cut(entry, " ")
		flags = append(flags, "--process="+design+"="+strings.Join(service(t, design, bug)[1:], " "))
	}
	return sweepCommand(t, nil, flags, []string{bookings(t), withTables(t, "bystanders.sql"), "--topic=receipts"})
}

func TestStatusRow(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		tier  tier.Tier
		bug   string
		flags []string
		want  result.State
	}{
		"it counts since the start": {tier.EndToEnd, "", []string{"--only=offset_commit/after/kill"}, result.Undecided},
		"in a whole sweep":          {tier.Weekly, "", nil, result.Undecided},
		"it is the only output":     {tier.Full, "", []string{"--only=offset_commit/after/kill", "--ignore=sales"}, result.Failed},
		"it adds to a stored total": {tier.Full, "not-idempotent", []string{"--only=offset_commit/before/kill"}, result.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			r := sweepCommand(t, nil, append(c.flags, bookings(t), withTables(t, "bystanders.sql")), service(t, "status-row", c.bug))
			wantState(t, r, c.want)
			offersFlag := func(f result.Finding) bool {
				return strings.Contains(f.Advice, "--ignore worker_status.handled")
			}
			if slices.ContainsFunc(r.Findings, offersFlag) != (c.want == result.Undecided) {
				t.Errorf("the findings are %+v", r.Findings)
			}
		})
	}
}

func TestRepeatOfRelay(t *testing.T) {
	t.Parallel()
	const afterSend = "--only=receipts:produce/after/kill/first"
	for name, c := range map[string]struct {
		tier            tier.Tier
		designs, flags  []string
		process, advice string // "" if the sweep passes
	}{
		"an equal record": {tier.EndToEnd, []string{"intake", "receipts"}, []string{afterSend}, "", ""},
		"another key":     {tier.Full, []string{"intake", "receipts new-key"}, []string{afterSend}, "receipts", "same key"},
		"a strict topic":  {tier.Full, []string{"intake", "receipts"}, []string{afterSend, "--expect=receipts=exactly-once"}, "receipts", "--expect receipts=exactly-once"},
		"two rows":        {tier.Full, []string{"intake not-idempotent", "receipts"}, []string{"--only=intake:offset_commit/before/kill/first"}, "intake", ""},
	} {
		t.Run(name, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			r := sweepProcesses(t, c.designs, c.flags...)
			wantCells(t, r, 1, cell.Duplicated)
			if passes := c.process == ""; r.Passed() != passes || hasNote(r, note.Repeated) != passes {
				t.Fatalf("the sweep is %s, with the notes %v", r.State(), r.Notes)
			}
			if c.process != "" {
				wantAdviceFor(t, r, "receipts", c.process, c.advice)
			}
		})
	}
}

// TestProcessToChange has one process that passes each order on, and one that stores it.
func TestProcessToChange(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for name, c := range map[string]struct {
		tier      tier.Tier
		bug, only string
		process   string
	}{
		"the first may repeat a record": {tier.EndToEnd, "", "passes-on:offset_commit/before/kill/first", "books-receipts"},
		"the first loses a record":      {tier.Full, "commits-first", "passes-on:produce/before/kill/first", "passes-on"},
	} {
		t.Run(name, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			r := sweepProcesses(t, []string{"passes-on " + c.bug, "books-receipts"}, "--expect=receipts=at-least-once", "--only="+c.only)
			wantAdviceFor(t, r, "books", c.process, "")
		})
	}
}

// wantAdviceFor fails unless the sweep has a bug in a sink, and each such bug is that of a process.
func wantAdviceFor(t *testing.T, r result.Result, sink, process, advice string) {
	t.Helper()
	found := false
	for _, c := range r.Cells {
		for _, p := range c.Problems {
			if !p.Breaks || p.Sink != sink {
				continue
			}
			found = true
			if p.Process != process || !strings.Contains(p.Advice, advice) {
				t.Errorf("want %q in %s, got %q in %q: %s", advice, process, p.Advice, p.Process, p.Text)
			}
		}
	}
	if !found {
		t.Errorf("no bug in %s: %+v", sink, r.Cells)
	}
}

func lastOrderFlags(t *testing.T) []string {
	return []string{"--input=orders=" + ordersFile(t), "--input-key=id", withTables(t, "schema.sql")}
}

// The sweep falls back to one partition, and partition-error exists only with two.
func TestTwoPartitionsBesideVaryingTable(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	command := service(t, "last-order", "")
	r := sweepCommand(t, nil, append(lastOrderFlags(t), "--only=partition-error"), command)
	wantCells(t, r, 1, cell.ExactlyOnce)
}
