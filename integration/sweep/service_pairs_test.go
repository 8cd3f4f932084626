//go:build unix

package sweep_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A pair is a design with a bug that one cell finds.
type pair struct {
	design, bug, cell string
	flags             []string
	says              string       // the report of the wrong program
	right             cell.Outcome // of the right program
}

// check wants the sweep of the wrong program to fail, and that of the right one to pass.
func (c pair) check(t *testing.T) {
	t.Run("wrong", func(t *testing.T) {
		t.Parallel()
		if _, code, out := c.sweep(t, c.bug); code != 1 || !strings.Contains(out, c.says) {
			t.Errorf("exit code %d, want 1 and %q:\n%s", code, c.says, out)
		}
	})
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		if outcome, code, out := c.sweep(t, ""); code != 0 || outcome != c.right {
			t.Errorf("exit code %d and %s, want 0 and %s:\n%s", code, outcome, c.right, out)
		}
	})
}

// sweep returns the outcome of the cell, the exit code, and the report of the cell with the notes.
func (c pair) sweep(t *testing.T, bug string) (_ cell.Outcome, code int, report string) {
	t.Helper()
	args := slices.Concat([]string{"sweep", "--output", "json", "--only", c.cell}, c.flags, service(t, c.design, bug))
	p := commandtest.Start(t, nil, "", commandtest.Path(t), args...)
	code = p.Wait(t)
	var r result.Result
	if err := json.Unmarshal([]byte(p.Stdout.String()), &r); err != nil || len(r.Cells) != 1 {
		t.Fatalf("exit code %d with %d cells, want one cell: %v\n%s", code, len(r.Cells), err, p.Stderr.String())
	}
	report = r.Cells[0].Report + "\n" + r.Cells[0].Note
	for _, n := range r.Notes {
		report += "\n" + n.Name + ": " + n.Text
	}
	return r.Cells[0].Outcome, code, report
}

func TestServiceThatStaysBroken(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := append(dependencyFlags(t, nil, "payments"), "--forbid", "cut=undecided")
	pair{"reconnect", "stays-broken", "PAYMENTS_URL/before/cut/1", flags, `still moved to "orders.DLT" after the fault was over`, cell.ExactlyOnce}.check(t)
}

func TestServiceWithFullBatches(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pair{"batches", "only-when-full", "alone", flagsOf(t, "batch"), `"o-01" (line 1)`, cell.ExactlyOnce}.check(t)
}

func TestServiceWithDeadLetters(t *testing.T) {
	t.Parallel()
	pair{"dead-letters", "only-counts", "dead-letter", flagsOf(t, "batch"), `not in "orders.DLT", and committed`, cell.ExactlyOnce}.check(t)
}

func TestServiceWithTwoRelays(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := append(flagsOf(t, "outbox"), "--instances", "2", "--forbid", "doubled")
	pair{"relays", "no-leader", "side-by-side", flags, `doubled: two instances side by side repeat outputs in "invoices"`, cell.ExactlyOnce}.check(t)
}

func TestServiceWithResponse(t *testing.T) {
	t.Parallel()
	flags := append(dependencyFlags(t, nil, "payments"), "--response", "PAYMENTS_URL="+commandtest.WriteFile(t, "rejected.json", `{"errors": true}`))
	pair{"payments", "ignores-body", "response", flags, "committed although the response had rejected it", cell.ExactlyOnce}.check(t)
}

func TestServiceWithBuffer(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := []string{"--input", "orders=" + fileOfOrders(t, 50), "--effects", "cat {dir}/ledger*", "--topic", "orders:2"}
	pair{"cooperative", "drops-overflow", "handover", flags, "committed after a rebalance", cell.ExactlyOnce}.check(t)
	t.Run("a dozen records hide the bug", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "cooperative", "drops-overflow", "--only", "handover", "--topic", "orders:2")
		if !r.Passed() || !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.What == "a full buffer" }) {
			t.Errorf("%d cells break; not tried: %v", r.Broken, r.NotTried)
		}
	})
}
