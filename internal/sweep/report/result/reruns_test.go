package result

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
)

// runOf returns a run of a cell that has broken the topic invoices in some ways.
func runOf(fault, position string, outcomes ...cell.Outcome) CellResult {
	c := CellResult{Cell: cell.New("produce", cell.Before, fault, position, ""), Outcome: cell.ExactlyOnce, compared: true}
	for _, o := range outcomes {
		c.Problems = append(c.Problems, Breaking(judge.Problem{Outcome: o, Sink: "invoices"}))
	}
	c.Regate(Policy{})
	return c
}

func killed(outcomes ...cell.Outcome) CellResult { return runOf(cell.Kill, cell.First, outcomes...) }

func notReachedRun() CellResult {
	c := killed()
	c.Outcome = cell.NotReached
	return c
}

func outcomesOf(problems []Problem) (all []cell.Outcome) {
	for _, p := range problems {
		all = append(all, p.Outcome)
	}
	return all
}

func TestNeedsRepeat(t *testing.T) {
	for name, c := range map[string]struct {
		CellResult
		want bool
	}{
		"a loss":                     {killed(cell.Lost), true},
		"a pass":                     {killed(), false},
		"a program that hangs":       {killed(cell.Hung), false},
		"a program that fails":       {killed(cell.ProgramFailed), false},
		"a disorder without a fault": {runOf(cell.KeyOrder, cell.First, cell.Reordered), false},
	} {
		if c.NeedsRepeat() != c.want || c.IsConfirmed() != (c.Breaks && !c.want) {
			t.Errorf("%s: needs a repeat is %v, and confirmed is %v", name, c.NeedsRepeat(), c.IsConfirmed())
		}
	}
}

func TestRepeats(t *testing.T) {
	c := killed(cell.Lost, cell.Duplicated)
	if got := outcomesOf(c.Repeats()); !slices.Equal(got, []cell.Outcome{cell.Duplicated}) {
		t.Errorf("got %v", got)
	}
}

func TestJoin(t *testing.T) {
	for name, c := range map[string]struct {
		first, second CellResult
		outcome       cell.Outcome
		problems      []cell.Outcome
	}{
		"only the second run breaks":      {killed(), killed(cell.Lost), cell.Lost, []cell.Outcome{cell.Lost}},
		"only the first run breaks":       {killed(cell.Lost), killed(), cell.Lost, []cell.Outcome{cell.Lost}},
		"only the second run is reached":  {notReachedRun(), killed(), cell.ExactlyOnce, nil},
		"the same bug, and a further one": {killed(cell.Lost), killed(cell.Lost, cell.Duplicated), cell.Lost, []cell.Outcome{cell.Lost, cell.Duplicated}},
	} {
		if got := c.first.Join(c.second); got.Outcome != c.outcome || !slices.Equal(outcomesOf(got.Problems), c.problems) {
			t.Errorf("%s: got %s with %v", name, got.Outcome, outcomesOf(got.Problems))
		}
	}
}

func TestJudgeInOrder(t *testing.T) {
	for name, c := range map[string]struct {
		again      CellResult
		outcome    cell.Outcome
		brokeAgain bool
	}{
		"the loss stays":           {killed(cell.Lost), cell.Lost, true},
		"the order explains it":    {killed(), cell.Undecided, false},
		"the fault is not reached": {notReachedRun(), cell.Lost, false},
	} {
		if got := JudgeInOrder(killed(cell.Lost), c.again, []string{"customers", "orders"}); got.Outcome != c.outcome || (got.BrokeAgain != nil) != c.brokeAgain {
			t.Errorf("%s: got %s, and broke again is %v", name, got.Outcome, got.BrokeAgain)
		}
	}
}
