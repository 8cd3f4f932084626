//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const lateOrders = "input/before/lag/first-in-orders"

// TestRelatedLag has a service for each wrong way to handle a payment that comes before its order.
func TestRelatedLag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		bug     string
		tier    tier.Tier // of the sweep without flags
		outcome cell.Outcome
		words   string
	}{
		{"drops-early-payment", tier.EndToEnd, cell.Lost, `12 records are not in table "orders"`},
		{"drops-early-status", tier.Full, cell.WrongValue, `the status stays "NEW"`},
		{"resets-status", tier.Full, cell.WrongValue, `the late record has set "PAID" back to "NEW"`},
		{"waits-for-order", tier.Full, cell.Stalled, "wait in its poll loop for a record that only this loop can read"},
		{"sets-early-aside", tier.Full, cell.Moved, `only in table "dead_letters"`},
	} {
		sweep := func(t *testing.T, need tier.Tier, flags ...string) result.Result {
			tier.Need(t, need)
			t.Parallel()
			r := sweepRelated(t, "order-view", c.bug, slices.Concat(ordersAndPayments(t), flags, []string{"--only=lag"})...)
			wantCell(t, r, lateOrders, c.outcome, `payments "p-51" (line 1) came before orders "o-01"`, c.words, "one topic", "store an early record")
			return r
		}
		t.Run(c.bug+" is undecided", func(t *testing.T) {
			wantState(t, sweep(t, c.tier), result.Undecided)
		})
		t.Run(c.bug+" is forbidden", func(t *testing.T) {
			if r := sweep(t, tier.Full, "--forbid=lag"); r.Broken != 1 {
				t.Errorf("%d cells break, want 1", r.Broken)
			}
		})
		t.Run(c.bug+" is excused", func(t *testing.T) {
			if r := sweep(t, tier.Full, "--forbid=lag", "--allow="+lateOrders); !r.Passed() {
				t.Errorf("%d cells break, with the notes %v; want a pass", r.Broken, r.Notes)
			}
		})
	}
}

// TestRelatedLagIsHarmless has services whose final state is right in any order, although their history or their totals differ.
func TestRelatedLagIsHarmless(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, design := range []string{"order-view", "order-history", "running-total"} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			r := sweepRelated(t, design, "", append(ordersAndPayments(t), "--only=lag")...)
			wantCell(t, r, lateOrders, cell.ExactlyOnce)
			wantState(t, r, result.Passed)
		})
	}
}

// TestRelatedLagInOneTopic gives each event its own id as the key, so an order and its payment may be in different partitions.
func TestRelatedLagInOneTopic(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepRelated(t, "order-view", "resets-status", "--env=TOPICS=events", "--topic=events:2", "--input-key=id", "--only=lag",
		"--in-order", inputOf(t, "events", relatedLines(t, "orders")), inputOf(t, "events", relatedLines(t, "payments")))
	wantCell(t, r, "input/before/lag/first", cell.WrongValue, `the late record has set "PAID" back to "NEW"`)
	wantState(t, r, result.Undecided)
}

// wantCell fails unless a cell has run with an outcome, and its report and causes have the words.
func wantCell(t *testing.T, r result.Result, name string, outcome cell.Outcome, words ...string) result.CellResult {
	t.Helper()
	i := slices.IndexFunc(r.Cells, func(c result.CellResult) bool { return c.Name() == name })
	if i < 0 {
		t.Fatalf("none of the %d cells is %s", len(r.Cells), name)
	}
	c := r.Cells[i]
	text := c.Report
	for _, p := range c.Problems {
		text += "\n" + p.Because
	}
	if c.Outcome != outcome || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(text, w) }) {
		t.Errorf("%s: %s, want %s with %q\n%s", name, c.Outcome, outcome, words, text)
	}
	return c
}
