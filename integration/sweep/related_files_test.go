//go:build unix

package sweep_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
)

// relatedLines returns the lines of the orders o-01 to o-12, or of their payments p-51 to p-62.
func relatedLines(t *testing.T, topic string) []string {
	return slices.Collect(strings.Lines(readFile(t, "testdata/related/"+topic+".jsonl")))
}

// inputOf returns the flag for an input file with some lines.
func inputOf(t *testing.T, topic string, lines []string) string {
	return "--input=" + topic + "=" + commandtest.WriteFile(t, topic+".jsonl", strings.Join(lines, ""))
}

func ordersAndPayments(t *testing.T) []string {
	return []string{inputOf(t, "orders", relatedLines(t, "orders")), inputOf(t, "payments", relatedLines(t, "payments"))}
}

// keylessEvents returns the flags for a topic with two partitions, and one file without keys in which each payment follows its order.
func keylessEvents(t *testing.T) []string {
	var events []string
	orders, payments := relatedLines(t, "orders"), relatedLines(t, "payments")
	for i := range 6 {
		events = append(events, orders[i], payments[i])
	}
	return []string{"--env=TOPICS=events", "--topic=events:2", inputOf(t, "events", events)}
}

// sweepRelated sweeps a design of ../service/related.go.
func sweepRelated(t *testing.T, design, bug string, flags ...string) result.Result {
	t.Helper()
	command := service(t, design, bug)
	return sweepCommand(t, nil, append(flags, withTables(t, "related.sql")), command)
}

// TestRelatedLostUpdate has a saga that commits an order whose UPDATE has failed. Only the status shows that, and the orders are the first file.
func TestRelatedLostUpdate(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const update = "DATABASE_URL/before/cut/2@orders-2"
	// This order stays NEW without faults. Otherwise the cell is undecided, because NEW might be a status that gives work up.
	const olderOrder = "INSERT INTO orders VALUES ('o-00', 'bob', 100, 'NEW');"
	command := service(t, "saga", "skips-failures")
	database := postgres.Get(t).NewDatabase(t, readFile(t, "../service/related.sql")+olderOrder)
	r := sweepCommand(t, nil, append(ordersAndPayments(t), "--dependency=DATABASE_URL="+database, "--only="+update), command)
	c := wantCellWith(t, r, update, problem{outcome: cell.WrongValue, data: data{"o-02", "NEW", "PAID"}})
	if !c.Breaks || !strings.HasPrefix(c.Call, "UPDATE orders") {
		t.Errorf("breaks is %v at %q; want a cell that breaks at the UPDATE", c.Breaks, c.Call)
	}
}

// TestRelatedFinishedTopic has a join that reads no payment until it has read an order. Only a kill after the last order leaves it none.
func TestRelatedFinishedTopic(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const kill = "offset_commit/after/kill/first@orders-12"
	for bug, outcome := range map[string]cell.Outcome{"needs-an-order": cell.Hung, "": cell.ExactlyOnce} {
		t.Run(string(outcome), func(t *testing.T) {
			t.Parallel()
			r := sweepRelated(t, "order-view", bug, append(ordersAndPayments(t), "--only="+kill, "--forbid=unproven")...)
			if c := wantCell(t, r, kill, outcome); c.Breaks != (bug != "") {
				t.Errorf("breaks is %v", c.Breaks)
			}
		})
	}
}

// TestRelatedSkippedCancellation has a consumer that begins after a cancellation. The stock is then off by the amount of an order, which is not to blame.
func TestRelatedSkippedCancellation(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const backlog = "start/before/backlog/first@cancellations-1"
	events := strings.SplitAfter(readFile(t, "../../internal/sweep/testdata/cancellations.jsonl"), "\n")
	command := service(t, "inventory", "latest")
	r := sweepCommand(t, nil, []string{
		inputOf(t, "orders", events[:8]), inputOf(t, "cancellations", events[8:9]), "--env=TOPICS=orders,cancellations", "--in-order",
		withTables(t, "inventory.sql"), "--ignore=handled", "--only=" + backlog,
	}, command)
	wantCellWith(t, r, backlog, problem{outcome: cell.WrongValue, mistake: cause.BeginsLate, data: data{"undo-11", "auto.offset.reset=earliest"}})
}

// TestRelatedWithoutKeys has one file in which each payment follows its order. Two partitions would separate them.
func TestRelatedWithoutKeys(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const kill = "offset_commit/after/kill/first"
	r := sweepRelated(t, "order-view", "drops-early-payment", append(keylessEvents(t), "--only="+kill+"@1")...)
	wantCell(t, r, kill, cell.ExactlyOnce)
	if !r.Passed() || !r.GroupedByID {
		t.Errorf("passed is %v, and grouped by id is %v; want both", r.Passed(), r.GroupedByID)
	}
}

// TestRelatedInOrder has two files for each topic. The service drops early payments, so each file must wait, also after a restart.
func TestRelatedInOrder(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	orders, payments := relatedLines(t, "orders"), relatedLines(t, "payments")
	const kill, backlog = "offset_commit/after/kill/first", "start/before/backlog/first"
	r := sweepRelated(t, "order-view", "drops-early-payment", "--in-order", "--only="+kill, "--only="+backlog,
		inputOf(t, "orders", orders[:6]), inputOf(t, "payments", payments[:6]), inputOf(t, "orders", orders[6:]), inputOf(t, "payments", payments[6:]))
	if !r.Passed() || !r.InOrder || r.Input != 24 {
		t.Errorf("passed is %v, and in order is %v, with %d records; want both, with 24", r.Passed(), r.InOrder, r.Input)
	}
	wantCell(t, r, kill+"@orders-2", cell.ExactlyOnce)
	c := wantCell(t, r, backlog, cell.ExactlyOnce)

	var fetched []string
	for _, e := range c.Events {
		if e.Kind == trace.Fetched {
			fetched = append(fetched, regexp.MustCompile("orders|payments").FindString(e.Text))
		}
	}
	if diff := cmp.Diff([]string{"orders", "payments", "orders", "payments"}, slices.Compact(fetched)); diff != "" {
		t.Errorf("the fetched topics differ (-want +got):\n%s", diff)
	}
}

// TestRelatedPatterns pins the statements that a pattern with @ selects, because users have such patterns in their scenarios.
// Side by side, the runs of order-view disagree, and those of saga differ only in a field. The sweep feeds the files of both in order.
func TestRelatedPatterns(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const insert, update = "INSERT INTO orders", "UPDATE orders SET status = ?"
	for _, c := range []struct {
		design, bug, at string
		calls           []string // how each begins
	}{
		{"order-view", "drops-early-payment", "@1", []string{update + ", payment = $2"}},
		{"order-view", "drops-early-payment", "@orders-2", []string{insert}},
		{"saga", "", "@1", []string{update + " WHERE id = $1 AND status = ?"}},
		{"saga", "", "@orders-2", []string{insert, update + " WHERE id = $1 AND status = ? AND cents"}},
	} {
		t.Run(c.design+c.at, func(t *testing.T) {
			t.Parallel()
			r := sweepRelated(t, c.design, c.bug, append(ordersAndPayments(t), "--list", "--only=DATABASE_URL/before/cut"+c.at)...)
			var calls []string
			for _, listed := range r.Listed {
				if listed.Call != "" {
					calls = append(calls, listed.Call)
				}
			}
			if !r.InOrder || !slices.EqualFunc(calls, c.calls, strings.HasPrefix) {
				t.Errorf("in order is %v, with the calls %q; want true, with %q", r.InOrder, calls, c.calls)
			}
		})
	}
}

// TestRelatedPatternWithoutCell has files that the sweep feeds in order. Their cells are named after records, so @other selects none.
func TestRelatedPatternWithoutCell(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const pattern = "DATABASE_URL/before/cut@other"
	for design, bug := range map[string]string{"order-view": "drops-early-payment", "saga": ""} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			flags := append(ordersAndPayments(t), withTables(t, "related.sql"), "--only="+pattern, "--only=garbage")
			code, r, _ := sweepWithReports(t, nil, append(flags, service(t, design, bug)...)...)
			if code != 2 || !strings.Contains(r.Error, "--only "+pattern) {
				t.Errorf("exit code %d, with the error %q", code, r.Error)
			}
		})
	}
}

// TestRelatedExcuses has a service that loses a record at each cut, and excuses that with a pattern or a stored report.
func TestRelatedExcuses(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const atOrder, atPayment = "DATABASE_URL/before/cut/1@orders-2", "DATABASE_URL/before/cut/1"
	sweep := func(t *testing.T, flag string) (r result.Result, orderBreaks, paymentBreaks bool) {
		t.Parallel()
		r = sweepRelated(t, "order-view", "drops-early-payment,skips-failures", append(ordersAndPayments(t), flag, "--only="+atOrder, "--only="+atPayment+"@1")...)
		return r, wantCell(t, r, atOrder, cell.Lost).Breaks, wantCell(t, r, atPayment, cell.Lost).Breaks
	}
	t.Run("allow @orders-2", func(t *testing.T) {
		if _, order, payment := sweep(t, "--allow=@orders-2"); order || !payment {
			t.Errorf("breaks is %v at the order and %v at the payment; want only the payment", order, payment)
		}
	})
	t.Run("allow @1", func(t *testing.T) {
		if _, order, payment := sweep(t, "--allow=cut@1"); !order || payment {
			t.Errorf("breaks is %v at the order and %v at the payment; want only the order", order, payment)
		}
	})
	t.Run("baseline", func(t *testing.T) {
		// In this report the cell at the INSERT is called @other. The events of its cells are left out.
		old := commandtest.WriteFile(t, "known.json", readFile(t, "testdata/related/old-report.json"))
		r, _, _ := sweep(t, "--baseline="+old)
		if !r.Passed() || r.Changes.InputChanged || len(r.Changes.Bugs) != 1 {
			t.Errorf("passed is %v, with the changes %+v; want one known bug for the same input", r.Passed(), r.Changes)
		}
	})
}
