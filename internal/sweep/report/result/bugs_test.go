package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

func TestBaselineGoesByMistake(t *testing.T) {
	kill := cell.New("produce", cell.Before, cell.Kill, cell.First, "")
	for name, c := range map[string]struct {
		before, now CellResult
		want        Status
	}{
		"another mistake after the same fault":  {lossIn(cutInsert, cause.CommitsPastFailure, "ledger"), lossIn(cutInsert, cause.WeakAcks, "ledger"), BugNew},
		"the same mistake after another fault":  {lossIn(cutInsert, cause.CommitsEarly, "ledger"), lossIn(kill, cause.CommitsEarly, "ledger"), StillThere},
		"the same mistake in another output":    {lossIn(cutInsert, cause.CommitsEarly, "ledger"), lossIn(cutInsert, cause.CommitsEarly, "audit"), BugNew},
		"no mistake before, and the same fault": {lossIn(cutInsert, "", "ledger"), lossIn(rejectedSend, cause.CommitsEarly, "ledger"), StillThere},
		"no mistake now, and the same fault":    {lossIn(cutInsert, cause.CommitsEarly, "ledger"), lossIn(rejectedSend, "", "ledger"), StillThere},
		"no mistake now, and another fault":     {lossIn(cutInsert, cause.CommitsEarly, "ledger"), lossIn(kill, "", "ledger"), BugNew},
	} {
		t.Run(name, func(t *testing.T) {
			r := sweepAfter(sweepOf(c.before), c.now)
			isKnown := c.want == StillThere
			if r.Passed() != isKnown || r.Changes.Count(c.want) != 1 || isKnown && len(r.Changes.Findings) != 1 {
				t.Errorf("got %s with %+v, want one bug that is %s", r.State(), r.Changes.Findings, c.want)
			}
		})
	}
}

// The earlier report has the mistake that a further run has found. This sweep first sees another, until it has made that run, too.
func TestMistakeOfFurtherRunIsKnown(t *testing.T) {
	c := twice(lossIn(cutInsert, cause.CommitsEarly, "ledger"))
	c.Regate(Policy{}.Since(sweepOf(lossIn(cutInsert, cause.ForgetsState, "ledger"))))
	if !c.Breaks || c.IsConfirmed() {
		t.Errorf("breaks is %v, and confirmed is %v; --fail-fast must wait for the further run", c.Breaks, c.IsConfirmed())
	}
	c.Problems[0].Mistake = cause.ForgetsState
	c.recognize()
	if c.Breaks || !c.Problems[0].Known {
		t.Errorf("got %+v, want a known bug", c.Problems)
	}
}

func TestKnownDoubtIsNoChange(t *testing.T) {
	earlier := stall.under(t, Policy{})
	if r := sweepAfter(earlier, stall.under(t, Policy{}).Cells...); !r.Passed() || len(r.Changes.Findings) > 0 {
		t.Errorf("got %s with %+v, want a pass without a change", r.State(), r.Changes.Findings)
	}
}
