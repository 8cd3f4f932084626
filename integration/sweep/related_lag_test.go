//go:build unix

package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const lateOrders = "input/before/lag/first-in-orders"

// TestRelatedLag has a service for each wrong way to handle a payment that comes before its order.
func TestRelatedLag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		bug  string
		tier tier.Tier // of the sweep without flags
		want problem
	}{
		// Only the wording says how a status has come about, and why the program stalls.
		{"drops-early-payment", tier.EndToEnd, problem{outcome: cell.Lost, sink: "orders", records: 12}},
		{"drops-early-status", tier.Full, problem{outcome: cell.WrongValue, data: data{"NEW", "stays"}}},
		{"resets-status", tier.Full, problem{outcome: cell.WrongValue, data: data{"PAID", "NEW", "back"}}},
		{"waits-for-order", tier.Full, problem{outcome: cell.Stalled, data: data{"poll loop"}}},
		{"sets-early-aside", tier.Full, problem{outcome: cell.Moved, data: data{"dead_letters"}}},
	} {
		c.want.mistake, c.want.data = cause.NeedsOrder, append(c.want.data, "p-51", "o-01")
		sweep := func(t *testing.T, need tier.Tier, flags ...string) result.Result {
			tier.Need(t, need)
			t.Parallel()
			r := sweepRelated(t, "order-view", c.bug, slices.Concat(ordersAndPayments(t), flags, []string{"--only=lag"})...)
			wantCellWith(t, r, lateOrders, c.want)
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
	wantCellWith(t, r, "input/before/lag/first", problem{outcome: cell.WrongValue, mistake: cause.NeedsOrder, data: data{"PAID", "NEW"}})
	wantState(t, r, result.Undecided)
}
