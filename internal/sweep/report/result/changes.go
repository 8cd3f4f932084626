package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file compares the bugs of a sweep with those of an earlier report. It has no clock and no I/O.

// Changes are the differences from an earlier report.
type Changes struct {
	File         string   `json:"file"`
	InputChanged bool     `json:"input_changed,omitempty"`
	Bugs         []Change `json:"bugs"`

	Findings  []ChangedFinding `json:"findings"`
	NotesGone []string         `json:"notes_gone,omitempty"` // by name

	earlier *Result
}

// A Change is what has become of a bug.
type Change struct {
	Bug
	Status Status   `json:"status"`
	Cells  []string `json:"cells"` // that show it, or showed it before
	// Untried says that the earlier sweep has tried none of these cells, or has not compared the output.
	Untried bool `json:"not_tried_before,omitempty"`
}

// A Status says whether a bug is in the earlier sweep, in this one, or in both.
type Status string

// The statuses, in the order of a report.
const (
	BugNew     Status = "new"
	StillThere Status = "still there"
	NotTried   Status = "not tried"
	BugGone    Status = "gone"
	NewAllowed Status = "new, but allowed"
)

var statuses = []Status{BugNew, StillThere, NotTried, BugGone, NewAllowed}

// Count returns how many findings have a status.
func (c *Changes) Count(s Status) int {
	return len(slices.DeleteFunc(slices.Clone(c.Findings), func(f ChangedFinding) bool { return f.Status != s }))
}

// A tally has the bugs of some cells.
type tally struct {
	order []Bug
	cells map[Bug][]string
}

// tallyOf returns the problems that match, by bug.
func tallyOf(cells []CellResult, matches func(*Problem) bool) tally {
	t := tally{cells: make(map[Bug][]string)}
	for _, c := range cells {
		for _, p := range c.Problems {
			if b := bugOf(p, c.Cell); matches(&p) {
				t.order, t.cells[b] = text.AppendNew(t.order, b), text.AppendNew(t.cells[b], c.Name())
			}
		}
	}
	return t
}

func (t tally) has(b Bug) bool { return b.isAmong(t.order) }

// CellsWithBugs returns the names of the cells in which an earlier report has a bug.
func CellsWithBugs(earlier *Result) (names []string) {
	for _, c := range earlier.Cells {
		if len(c.bugs()) > 0 {
			names = append(names, c.Name())
			if c.Request != "" && cell.HasCallNumber(c.Position) { // the name of an earlier release
				names = append(names, cell.AtAnyCall(c.Cell))
			}
		}
	}
	return names
}

// maxWitnesses is the number of cells that run again for a bug that seems gone.
const maxWitnesses = 3

// witnesses returns the indexes of the cells that would show an earlier bug: those that have shown it. If the program no longer has any of
// them, because its calls have changed, those with the same class of fault stand in. It returns none if a cell that has shown it was left out.
func witnesses(b Bug, showed []string, cells []CellResult, plan []string) (indexes []int) {
	showed = slices.DeleteFunc(slices.Clone(showed), func(name string) bool { return !slices.Contains(plan, name) })
	for i, c := range cells {
		if slices.Contains(showed, c.Name()) || len(showed) == 0 && faults.Of(cell.Cell{Fault: c.Fault}).Class == b.Class {
			indexes = append(indexes, i)
		}
	}
	if len(indexes) < len(showed) {
		return nil
	}
	return indexes
}

// ToRunAgain returns the indexes of the cells that have to run once more before a bug is called gone.
func ToRunAgain(earlier *Result, cells []CellResult, plan []string) (indexes []int) {
	before, now := tallyOf(earlier.Cells, (*Problem).IsBug), tallyOf(cells, (*Problem).IsBug)
	for _, b := range before.order {
		if all := witnesses(b, before.cells[b], cells, plan); !now.has(b) {
			indexes = append(indexes, all[:min(len(all), maxWitnesses)]...)
		}
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// compares reports whether a sweep has compared an output. Problems without one, and those of the verdict, always count as compared.
func (r *Result) compares(sink string) bool {
	return sink == "" || slices.ContainsFunc(r.Compared, func(s compare.Sink) bool { return phrase.UserName(s.Name) == sink && s.Method != compare.NotAtAll })
}

// CompareWith sets Changes to the differences from an earlier sweep. plan has the names of all cells that the program has now.
// isEnded says that all chosen cells have run.
func (r *Result) CompareWith(earlier *Result, file string, plan []string, isEnded bool) {
	r.Changes = r.changesSince(earlier, file, plan, isEnded)
}

func (r *Result) changesSince(earlier *Result, file string, plan []string, isEnded bool) *Changes {
	c := &Changes{File: file, Bugs: []Change{}, earlier: earlier}
	c.InputChanged = r.Input != earlier.Input || !slices.Equal(r.InputTopics, earlier.InputTopics) || earlier.InputHash != "" && earlier.InputHash != r.InputHash
	anyProblem := func(p *Problem) bool { return p.Outcome != cell.CouldNotRun && !p.IsOpen }
	before, now := tallyOf(earlier.Cells, (*Problem).IsBug), tallyOf(r.Cells, (*Problem).IsBug)
	seenBefore, seenNow := tallyOf(earlier.Cells, func(*Problem) bool { return true }), tallyOf(r.Cells, anyProblem)
	for _, b := range seenNow.order {
		change := Change{Bug: b, Status: BugNew, Cells: seenNow.cells[b]}
		wasTried := func(c CellResult) bool { return c.IsDecided() && slices.Contains(change.Cells, c.Name()) }
		change.Untried = r.compares(b.Sink) && !earlier.compares(b.Sink) || !slices.ContainsFunc(earlier.Cells, wasTried)
		switch {
		case before.has(b):
			change.Status, change.Untried = StillThere, false
		case !now.has(b) && seenBefore.has(b):
			continue
		case !now.has(b):
			change.Status = NewAllowed
		}
		c.Bugs = append(c.Bugs, change)
	}
	for _, b := range slices.DeleteFunc(before.order, seenNow.has) {
		change := Change{Bug: b, Status: NotTried, Cells: before.cells[b]}
		isSeen := r.compares(b.Sink) || !earlier.compares(b.Sink) // neither compares dead letters, which only their own cell judges
		if isEnded && isSeen && slices.ContainsFunc(witnesses(b, change.Cells, r.Cells, plan), func(i int) bool { return r.Cells[i].IsDecided() }) {
			change.Status = BugGone
		}
		c.Bugs = append(c.Bugs, change)
	}
	slices.SortStableFunc(c.Bugs, func(a, b Change) int { return slices.Index(statuses, a.Status) - slices.Index(statuses, b.Status) })
	return c
}
