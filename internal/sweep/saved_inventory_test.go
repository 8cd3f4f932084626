package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	judging "github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

var (
	movesCancellation = recordedSweep{
		design: "inventory", input: "cancellations.jsonl", schema: "inventory.sql", only: list{"DATABASE_URL/before/cut/2@orders-9"}, outcome: cell.Moved,
	}
	losesCancellation = recordedSweep{
		design: "inventory", bug: "skips-failures", input: "cancellations.jsonl", schema: "inventory.sql", only: movesCancellation.only, outcome: cell.Lost,
		bugs: mistakes{cause.CommitsPastFailure}, cellsMean: "the cancellation undo-11 is missing",
	}
	staysPending = recordedSweep{
		design: "confirms-later", schema: "inventory.sql", only: list{"DATABASE_URL/before/cut/3"}, outcome: cell.Lost, bugs: mistakes{cause.MarksBeforeWork},
	}
	lastWindow = recordedSweep{
		design: "last-window", input: "orders-12.jsonl", schema: "inventory.sql", only: list{"DATABASE_URL/*/outage"}, outcome: cell.Undecided, mentions: list{"--wait"},
	}
)

func TestSavedInventory(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{movesCancellation, losesCancellation, staysPending, lastWindow})
}

// repeatsChangeNoRow lets each write of the saved sweep "subtracts" change no row when it runs again.
func repeatsChangeNoRow(r *recording.Recording) {
	seen := map[string]bool{}
	for i, a := range r.Acts {
		key := fmt.Sprint(a.Shape, a.Carries)
		if a.Writes && a.Rows != nil && seen[key] {
			r.Acts[i].Rows = new(0)
		}
		seen[key] = true
	}
}

func TestWriteOfNoRowIsNoRepeat(t *testing.T) {
	program, all := subtracts.load(t)
	repeatsChangeNoRow(cellsOf(all)[0])
	problems := judge(t, program, all).Cells[0].Problems
	p := problems[len(problems)-1]
	if p.Sink != "stock" || !p.Breaks {
		t.Errorf("want a wrong stock:\n%s", p.Lines(""))
	}
	savedtext.Check(t, "means: a wrong stock, which is not said to be booked twice, and no advice to make it idempotent", p.Lines(""))
}

func TestMissingCancellation(t *testing.T) {
	losesAnother := func(_ *spec.Spec, r *recording.Recording) {
		isRelease := func(a trace.Act) bool { return strings.Contains(a.Text, "FROM holds") && a.Applied }
		r.Acts[slices.IndexFunc(r.Acts, isRelease)].Rows = new(0)
	}
	checkDecisions(t, movesCancellation, map[string]decisionCase{
		"a dead letter excuses no other record": {changes: []change{losesAnother}, outcome: cell.WrongValue, breaks: true, says: mentions("shelf.units")},
	})
}

func TestLateOutput(t *testing.T) {
	windows := compare.TableSink.Named("windows")
	neverComes := func(_ *spec.Spec, r *recording.Recording) { r.Late.Outputs[windows] = r.Late.Outputs[windows][:3] }
	repeatsFirst := func(_ *spec.Spec, r *recording.Recording) {
		r.Outputs[windows] = append(r.Outputs[windows], r.Outputs[windows][0])
	}
	losesEarly := updates("windows", "bob", "orders", "2")
	losesLate := func(_ *spec.Spec, r *recording.Recording) {
		r.Late.Outputs[windows][5].Headers[2].Value = []byte("2") // the orders in the last window of bob
	}
	checkDecisions(t, lastWindow, map[string]decisionCase{
		"beside a real loss":              {changes: []change{losesEarly}, outcome: cell.WrongValue, breaks: true, says: means(inText, `orders of "bob, 0" is 2, and 3`)},
		"it is too low itself":            {changes: []change{losesLate}, outcome: cell.Undecided, says: means(inText, `orders of "bob, 1" is 1, and 2`)},
		"a loss hides no copy":            {changes: []change{repeatsFirst, losesEarly}, outcome: cell.Duplicated, breaks: true},
		"a longer wait does not bring it": {changes: []change{neverComes}, outcome: cell.Duplicated, breaks: true},
		"it excuses no copy":              {changes: []change{repeatsFirst}, outcome: cell.Duplicated, breaks: true},
	})
}

func TestStatusOfGivingUp(t *testing.T) {
	voids := func(_ *spec.Spec, r *recording.Recording) {
		a := &r.Acts[slices.IndexFunc(r.Acts, func(a trace.Act) bool { return a.Fault != "" })]
		a.Shape, a.Applied, a.Rows, a.Txn = "update payments set status reason", true, new(1), ""
	}
	checkDecisions(t, staysPending, map[string]decisionCase{
		"a statement of its own": {changes: []change{voids, updates("payments", "o-02", "status", "VOID")}, outcome: cell.Lost, breaks: true, says: mentions("--given-up VOID")},
	})
}

// TestSharedIDAfterStall lacks the rows of a customer, who has orders before and after the record at which the program was stuck.
func TestSharedIDAfterStall(t *testing.T) {
	lacksRows := drops(compare.TableSink.Named("windows"), "bob")
	stuckBefore := func(record int) change {
		return func(_ *spec.Spec, r *recording.Recording) { r.StuckBefore = record }
	}
	checkDecisions(t, lastWindow, map[string]decisionCase{
		"a later record has the id": {changes: []change{lacksRows, stuckBefore(6)}, outcome: cell.Undecided, says: means(inText, "stuck in an earlier file")},
		"no later record has it":    {changes: []change{lacksRows, stuckBefore(11)}, outcome: cell.Lost, breaks: true},
	})
}

// TestLateOutputBesideDuplicate wants the longer wait also if another table has a real duplicate.
func TestLateOutputBesideDuplicate(t *testing.T) {
	program, all := lastWindow.load(t)
	r, arrivals := cellsOf(all)[0], compare.TableSink.Named("arrivals")
	want := r.Late.Wait
	r.Late, r.Outputs[arrivals] = nil, append(r.Outputs[arrivals], r.Outputs[arrivals][0])
	if got := judging.LateWait(judge(t, program, all).Cells[0].Breaking(), r, calibrate(t, program, all)); got != want {
		t.Errorf("got a wait of %s, want %s", got, want)
	}
}
