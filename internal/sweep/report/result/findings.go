package result

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file groups the problems of all cells by what has to change.

// A Finding is one mistake in one place of a process, with the problems of all cells that it explains. Its Problem is that of the first cell.
type Finding struct {
	Problem
	Cells   []string `json:"cells"`
	Sinks   []string `json:"sinks,omitempty"`  // of all its problems
	Kinds   []string `json:"kinds,omitempty"`  // the same, if the mistake is one of a handler and the input has several kinds
	Moments []string `json:"moments"`          // what happened in these cells, each once
	Repeat  string   `json:"repeat,omitempty"` // the command for Result.RepeatOf; the caller of sweep.Run sets it

	members []cellProblem
}

// A cellProblem is a problem in its cell.
type cellProblem struct {
	*Problem
	cell    *CellResult
	handler lists.Position // the same for problems in one handler; none if it may be any

	isInEveryKind bool // see showsInEveryKind
}

// Cell returns the result of the first cell of a finding.
func (r *Result) Cell(f *Finding) *CellResult {
	return &r.Cells[slices.IndexFunc(r.Cells, func(c CellResult) bool { return c.Name() == f.Cells[0] })]
}

// Widest returns the problem of a finding's first cell that has its outcome for the most records. The finding's own problem is
// the one that explains the cause best, and may be in an output with far fewer rows, such as a table of totals.
func (r *Result) Widest(f *Finding) *Problem {
	widest, problems := &f.Problem, r.Cell(f).Problems
	for i := range problems {
		if p := &problems[i]; p.Number == f.Number && p.Outcome == f.Outcome && p.Records > widest.Records {
			widest = p
		}
	}
	return widest
}

// FindingsOf returns the bugs first. A stall and a doubt are findings, although they may break nothing.
func FindingsOf(cells []CellResult) []Finding {
	all := []Finding{}
	for _, s := range sightingsOf(cells) {
		i := slices.IndexFunc(all, func(f Finding) bool { return f.hasCauseOf(s.Problem) && f.mayBeIn(s) })
		if i < 0 {
			i = slices.IndexFunc(all, func(f Finding) bool { return slices.ContainsFunc(f.members, s.follows) })
		}
		if i < 0 {
			i, all = len(all), append(all, Finding{Problem: *s.Problem})
		}
		all[i].add(s)
	}
	all = joinSharedCode(all)
	for i := range all {
		all[i] = all[i].withReliableLead()
	}
	order := append([]string{string(cell.Lost), string(cell.HalfDone), string(cell.Unexpected), string(cell.WrongValue)}, cell.OutcomeNames()...)
	const (
		breakingBug = iota
		knownBug
		open
		warning
		undecided
	)
	rank := func(f Finding) int {
		switch {
		case f.Breaks && f.IsBug():
			return breakingBug
		case f.IsBug():
			return knownBug
		case f.IsOpen:
			return open
		case f.Outcome != cell.Undecided:
			return warning
		}
		return undecided
	}
	slices.SortStableFunc(all, func(a, b Finding) int {
		return cmp.Or(rank(a)-rank(b), slices.Index(order, string(a.Outcome))-slices.Index(order, string(b.Outcome)))
	})
	return all
}

// isWarning reports whether a problem is a finding even if it breaks nothing.
func isWarning(p *Problem) bool {
	return p.warns || p.Outcome == cell.Stalled || p.Outcome == cell.Undecided
}

// sightingsOf returns the problems that are best at explaining their finding first. Equals keep the order of the plan.
func sightingsOf(cells []CellResult) (all []cellProblem) {
	for i := range cells {
		for j := range cells[i].Problems {
			if p := &cells[i].Problems[j]; p.Breaks || p.IsBug() || isWarning(p) {
				all = append(all, cellProblem{Problem: p, cell: &cells[i]})
			}
		}
	}
	setHandlers(all)
	for i, s := range all {
		all[i].isInEveryKind = s.handler.IsSet() && showsInEveryKind(s, cells)
	}
	slices.SortStableFunc(all, byExplanation)
	return all
}

// byExplanation puts the problem first that explains a finding better.
func byExplanation(a, b cellProblem) int {
	const (
		explainedBreak = iota
		explained
		unexplainedBreak
		unexplained
	)
	standing := func(s cellProblem) int {
		switch {
		case s.Mistake != "" && s.Breaks:
			return explainedBreak
		case s.Mistake != "":
			return explained
		case s.Breaks:
			return unexplainedBreak
		}
		return unexplained
	}
	const (
		knownHandler = iota
		anyHandler
	)
	precision := func(s cellProblem) int {
		if s.handler.IsSet() {
			return knownHandler
		}
		return anyHandler
	}
	return cmp.Or(standing(a)-standing(b), cmp.Compare(a.Reach, b.Reach), precision(a)-precision(b))
}

// withReliableLead returns the finding with another first cell, if its own did not break a second time and another explains it as well.
// A second run that did break changes nothing, because whichever cell happens to finish first gets that run.
func (f Finding) withReliableLead() Finding {
	lead := f.members[0]
	i := slices.IndexFunc(f.members, func(s cellProblem) bool { return !s.cell.brokeOnlyOnce() && byExplanation(s, lead) == 0 })
	if i <= 0 {
		return f
	}
	reordered := Finding{Problem: *f.members[i].Problem}
	for _, s := range slices.Concat(f.members[i:i+1], f.members[:i], f.members[i+1:]) {
		reordered.add(s)
	}
	return reordered
}

// hasCauseOf takes a problem that names no process for one of any.
func (f *Finding) hasCauseOf(p *Problem) bool {
	if f.IsBug() && p.IsBug() && p.Mistake != "" {
		return f.Mistake == p.Mistake && (f.Process == p.Process || f.Process == "" || p.Process == "")
	}
	return f.CauseKey() == p.CauseKey()
}

// follows reports whether damage without a known cause belongs to another problem: it is in the same run, or the same kind of fault
// does the same harm to the same output.
func (s cellProblem) follows(other cellProblem) bool {
	if s.Mistake == cause.CommitsAtShutdown { // a program that gives up in any outage does so after SIGTERM, too
		return other.cell.Fault == cell.Outage && other.Sink == s.Sink && other.harm() == cell.Lost
	}
	if s.Reach == cause.UnlessLate {
		return other.Mistake == cause.BeginsLate
	}
	if s.Mistake != "" || !s.IsBug() || !other.IsBug() || s.harm() == "" || other.harm() == "" {
		return false
	}
	isAlike := s.Sink == other.Sink && s.harm() == other.harm() && s.kindOfFault() == other.kindOfFault()
	return s.cell == other.cell || isAlike && !s.isInOtherHandlerThan(other)
}

// kindOfFault takes a pause for a stop, because in both another process goes on from the commits of the first.
func (s cellProblem) kindOfFault() cell.FaultClass {
	if t := faults.Of(s.cell.Cell).Class; t != cell.ClassPause {
		return t
	}
	return cell.ClassStop
}

func (p *Problem) harm() cell.Outcome { return harmOf(&p.Problem) }

// harmOf returns "" for a problem that is no damage in an output.
func harmOf(p *judge.Problem) cell.Outcome {
	switch {
	case p.Verdict != "":
		return ""
	case p.Outcome == cell.Lost, p.Outcome == cell.HalfDone, p.Direction == phrase.Direction(false):
		return cell.Lost
	case p.Outcome == cell.Duplicated, p.Direction == phrase.Direction(true):
		return cell.Duplicated
	case p.Outcome == cell.WrongValue, p.Outcome == cell.Unexpected:
		return p.Outcome
	}
	return ""
}

func (f *Finding) add(s cellProblem) {
	f.members = append(f.members, s)
	f.Cells, f.Moments = text.AppendNew(f.Cells, s.cell.Name()), text.AppendNew(f.Moments, faults.MomentOf(s.cell.asPlayed(), s.cell.Call)+s.cell.addedFault)
	if s.Sink != "" {
		f.Sinks = text.AppendNew(f.Sinks, s.Sink)
	}
	if s.handler.IsSet() && s.Kind != "" && f.Mistake.IsOfHandler() {
		f.Kinds = text.AppendNew(f.Kinds, s.Kind)
	}
	f.countWith(s.Problem)
}

// bugs returns what a baseline has of a finding.
func (f *Finding) bugs() (all []Bug) {
	for _, s := range f.members {
		all = text.AppendNew(all, bugOf(*s.Problem, s.cell.Cell))
	}
	return all
}

// withdrawIgnores keeps each problem from offering --ignore for an output that has lost a record in any cell.
func withdrawIgnores(all []cellProblem) {
	hasLoss := map[string]bool{}
	for _, s := range all {
		if s.IsBug() && s.Outcome == cell.Lost {
			hasLoss[s.Sink] = true
		}
	}
	for _, s := range all {
		if s.Sink != "" && hasLoss[s.Sink] {
			s.WithdrawIgnore()
		}
	}
}

// Summarize counts the broken cells, and groups their problems.
func (r *Result) Summarize() {
	withdrawIgnores(sightingsOf(r.Cells))
	for _, c := range r.Cells {
		if c.Breaks {
			r.Broken++
		}
		if c.Breaks && c.Outcome == cell.CouldNotRun {
			r.CouldNotRun++
		}
	}
	r.Findings = FindingsOf(r.Cells)
	for i := range r.Findings {
		r.Findings[i].Number = i + 1
		for _, s := range r.Findings[i].members {
			s.Number = i + 1
		}
	}
	if r.Changes != nil {
		r.Changes.group(r)
	}
	r.Question = r.question()
}
