package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what leaves a whole sweep undecided, and the flags that decide it.

// A Question is what an undecided sweep asks the user. Its values together cover all that is open, and as little else as they can.
type Question struct {
	Values []string `json:"values"` // for --allow or --forbid

	// The outputs that no flag names. Ignore says that they are none, and Calls and Copies say that they are.
	Ignore []string `json:"ignore,omitempty"`
	Calls  []string `json:"calls,omitempty"`
	Copies []string `json:"copy,omitempty"`

	// The flags of each answer. The caller of sweep.Run replaces them by the whole command.
	Allow  string `json:"allow"`
	Forbid string `json:"forbid"`
}

// maxFaults is the number of faults that a question names for one outcome. If more have it, it does not depend on the fault.
const maxFaults = 3

// question returns nil unless the sweep is undecided.
func (r *Result) question() *Question {
	if r.State() != Undecided {
		return nil
	}
	q := &Question{Values: []string{}}
	var all []ended.Selector
	mayIgnore := !r.doubtsEveryOutput()
	for i := range r.Cells {
		c := &r.Cells[i]
		for _, p := range c.Problems {
			switch {
			case !p.IsOpen:
			case c.asksForName(&p) && mayIgnore:
				q.addNaming(p.Naming)
			case c.asksForName(&p):
				p.Naming = judge.Naming{} // the answer is then about this damage in that output
				fallthrough
			default:
				all = text.AppendNew(all, c.selectorFor(&p))
			}
		}
	}
	for _, s := range r.Compared {
		if kind, route := compare.SplitSink(s.Name); kind == compare.CallsSink && len(q.Calls) > 0 {
			q.Calls = text.AppendNew(q.Calls, route) // --calls leaves out each route that it does not name
		}
	}
	for _, s := range all {
		q.addSelector(s, all)
	}
	for _, n := range r.Notes {
		switch {
		case !n.IsOpen:
		case n.Ignore != "":
			q.Ignore = text.AppendNew(q.Ignore, n.Ignore)
		case n.Dependency != "":
			q.Values = text.AppendNew(q.Values, ended.Selector{Pattern: "*", Outcome: cell.Outcome(n.Name), Place: n.Dependency}.String())
		default:
			q.Values = text.AppendNew(q.Values, n.Name)
		}
	}
	q.Allow, q.Forbid = text.ShellLine(q.IfRight()...), text.ShellLine(q.IfBug()...)
	return q
}

// doubtsEveryOutput reports whether nothing would be left to compare if the user ignored each output that the sweep asks about.
func (r *Result) doubtsEveryOutput() bool {
	isAsked := map[string]bool{}
	for i := range r.Cells {
		for _, p := range r.Cells[i].Problems {
			isAsked[p.Sink] = isAsked[p.Sink] || p.IsOpen && r.Cells[i].asksForName(&p)
		}
	}
	isLeft := func(s compare.Sink) bool { return s.Method != compare.NotAtAll && !isAsked[phrase.UserName(s.Name)] }
	return len(r.Compared) > 0 && !slices.ContainsFunc(r.Compared, isLeft)
}

func (q *Question) addNaming(n judge.Naming) {
	q.Ignore = text.AppendNew(q.Ignore, n.Ignore)
	if n.Calls != "" {
		q.Calls = text.AppendNew(q.Calls, n.Calls)
	} else {
		q.Copies = text.AppendNew(q.Copies, n.Copy)
	}
}

// addSelector adds one of all selectors, unless another covers it.
func (q *Question) addSelector(s ended.Selector, all []ended.Selector) {
	if s.Place != "" && slices.Contains(all, ended.Selector{Pattern: s.Pattern, Outcome: s.Outcome}) {
		return
	}
	// A bare hung would also allow the hangs that fail a sweep. The number of records varies by chance, in any cell.
	faultCount := lists.Count(all, func(other ended.Selector) bool { return other.Outcome == s.Outcome && other.Place == s.Place })
	switch isInAnyCell := s.Outcome != cell.Hung && faultCount > maxFaults || s.Outcome == cell.WrongCount; {
	case isInAnyCell && s.Place != "":
		s = s.InAnyCell()
	case isInAnyCell:
		s = ended.Selector{Pattern: s.Outcome.Word()}
	}
	q.Values = text.AppendNew(q.Values, s.String())
}

// IfRight returns the flags that say that the program may do all that is open.
func (q *Question) IfRight() []string {
	return slices.Concat(flagsOf("--allow", q.Values), flagsOf("--ignore", q.Ignore))
}

// IfBug returns the flags that say that it may not.
func (q *Question) IfBug() []string {
	return slices.Concat(flagsOf("--forbid", q.Values), flagsOf("--calls", q.Calls), flagsOf("--copy", q.Copies))
}

func flagsOf(flag string, values []string) (words []string) {
	for _, value := range values {
		words = append(words, flag, value)
	}
	return words
}

// doubtsAllDamage reports whether no damage in a cell proves a bug, in whichever output it is.
func (c *CellResult) doubtsAllDamage() bool {
	return c.policy.Unproven != "" || faults.Of(c.Cell).Unproven != ""
}

// asksForName reports whether the only doubt about a problem is whether its sink is an output.
func (c *CellResult) asksForName(p *Problem) bool {
	return p.Naming != judge.Naming{} && !c.doubtsAllDamage()
}

// selectorFor returns the value of --allow or --forbid that decides an open problem. It leaves the position out, which varies with the timing.
// It names the output if the doubt is about that, so that the answer lets no damage in another one pass.
func (c *CellResult) selectorFor(p *Problem) ended.Selector {
	s := ended.Selector{Pattern: c.Fault, Outcome: p.Outcome}
	if p.Doubt != "" && p.Outcome != cell.WrongCount {
		s.Outcome = cell.Unproven // its outcome would also allow a proved bug
	}
	if c.Fault == cell.Lag || s.Outcome == cell.Hung { // one order may be impossible and another not; a hang in a plain kill is a bug
		s.Pattern = cell.AtAnyCall(c.Cell)
	}
	hasOwnDoubt := p.Unproven != "" && p.Naming == judge.Naming{}
	if hasOwnDoubt || p.Outcome == cell.Undecided && p.Doubt == "" {
		s.Place = p.Sink
	}
	return s
}

// withoutCells returns a note for each dependency that the program writes, and at which no trial has a fault.
func withoutCells(b *baseline.Baseline, all []trial.Trial) (notes []note.Note) {
	if !b.Program.KeepsRunning() { // it gets no fault at a dependency, see untestedOutputs
		return nil
	}
	for _, name := range b.WrittenDependencies {
		if !slices.ContainsFunc(all, func(t trial.Trial) bool { return t.Point.Dependency == name }) {
			notes = append(notes, note.Note{
				Name: note.NoCell, Dependency: name,
				Text: "the program writes to " + name + ", but no cell has a fault there; the row \"not tried\" says why",
			})
		}
	}
	return notes
}
