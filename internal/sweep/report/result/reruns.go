package result

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

// This file has what the scheduler asks before it runs a cell again, and combines the runs of one cell.

// NeedsRepeat reports whether a second run tells more about a cell. A program that fails has already done so many times.
func (c *CellResult) NeedsRepeat() bool {
	if c.Fault == cell.KeyOrder {
		return false // it only reports the runs without faults
	}
	if c.Outcome == cell.Hung || c.Outcome == cell.ProgramFailed {
		return false
	}
	return c.Breaks && c.compared
}

// IsConfirmed reports whether a cell breaks, and another run would not tell more.
func (c *CellResult) IsConfirmed() bool {
	if !c.Breaks || c.mayTurnOutKnown() {
		return false
	}
	brokeInSecondRun := c.BrokeAgain != nil && *c.BrokeAgain
	return brokeInSecondRun || c.BrokenRuns > 1 || !c.NeedsRepeat()
}

// HasDamage reports whether the judge has found wrong outputs, whatever the user allows.
func (c *CellResult) HasDamage() bool { return slices.ContainsFunc(c.Problems, isDamage) }

func isDamage(p Problem) bool { return p.IsWrong && !p.IsApart && p.harm() != "" }

// ReportsDamage is HasDamage for the problems that are not allowed.
func (c *CellResult) ReportsDamage() bool {
	return slices.ContainsFunc(c.Problems, func(p Problem) bool { return isDamage(p) && (p.IsBug() || p.warns) })
}

// AddDamageOf adds the damage that only a further run has shown, and that is no bug. The cell gets nothing else from that run,
// because its doubts and notes could count in a cell that the user has allowed.
func (c *CellResult) AddDamageOf(further CellResult) {
	for _, p := range further.Problems {
		isSame := func(own Problem) bool { return own.IsWrong && own.Outcome == p.Outcome && own.Sink == p.Sink }
		if !isDamage(p) || p.IsBug() || slices.ContainsFunc(c.Problems, isSame) {
			continue
		}
		c.Problems = append(slices.Clip(c.Problems), p)
	}
	c.rewriteReport()
}

// Breaking returns the problems that break the cell. A run that can only acquit skips the others: an allowed problem might become
// undecided, and leave the sweep so.
func (c *CellResult) Breaking() (all []judge.Problem) {
	for _, p := range c.Problems {
		if p.Breaks {
			all = append(all, p.Problem)
		}
	}
	return all
}

// Repeats returns the problems of a cell in which work is done twice. The cell may be nil.
func (c *CellResult) Repeats() (all []Problem) {
	for i := 0; c != nil && i < len(c.Problems); i++ {
		if c.Problems[i].harm() == cell.Duplicated {
			all = append(all, c.Problems[i])
		}
	}
	return all
}

// CallsFor reports whether a cell calls for a postponed fault, see Fault.Follows.
func (c *CellResult) CallsFor(fault string) bool { return slices.Contains(c.followUps, fault) }

// Doubled returns the outputs that are doubled by the run that delivers all input again.
func (c *CellResult) Doubled() []compare.Difference { return c.doubled }

// SideSinks returns the sinks outside the usual flow that the run has written to.
func (c *CellResult) SideSinks() []string { return c.sideSinks }

// AddSecondRun records whether a broken cell has broken again.
func (c *CellResult) AddSecondRun(again CellResult) { c.BrokeAgain = new(again.Breaks) }

// KeepNotesOf adds the notes of a run that c replaces.
func (c *CellResult) KeepNotesOf(first CellResult) { c.notes = slices.Concat(first.notes, c.notes) }

// KeepProblemsOf adds what fails a run that c replaces, or leaves it undecided, unless c has a bug of its own to report.
func (c *CellResult) KeepProblemsOf(first CellResult) {
	if c.Breaks {
		return
	}
	c.Problems = slices.Concat(c.Problems, lists.Filter(first.Problems, func(p Problem) bool { return p.Breaks || p.IsOpen }))
	c.rewriteReport()
}

// KeepFollowUpsOf lets c call for the same faults as a run that it replaces.
func (c *CellResult) KeepFollowUpsOf(first CellResult) { c.followUps = first.followUps }

// Join returns the result of a cell after another run. It is that of the run that says most, with the other bugs and doubts of both.
func (c CellResult) Join(other CellResult) CellResult {
	const (
		breaks = iota
		hasBug
		isOpen
		hasProblem
		passes
		showsNothing
	)
	rank := func(r *CellResult) int {
		switch {
		case r.Breaks:
			return breaks
		case len(r.bugs()) > 0:
			return hasBug
		case r.IsOpen:
			return isOpen
		case len(r.Problems) > 0:
			return hasProblem
		case r.IsDecided():
			return passes
		}
		return showsNothing
	}
	if rank(&other) < rank(&c) {
		c, other = other, c
	}
	c.Seconds, c.notes = c.Seconds+other.Seconds, slices.Concat(c.notes, other.notes)
	c.Runs, c.BrokenRuns = c.Runs+other.Runs, c.BrokenRuns+other.BrokenRuns
	c.followUps = slices.Concat(c.followUps, other.followUps)
	if other.HasDamage() {
		c.AddDamageOf(other)
	}
	counts := func(p *Problem) bool { return p.IsBug() || p.IsOpen }
	known := tallyOf([]CellResult{c}, counts)
	for _, p := range other.Problems {
		if counts(&p) && !known.has(bugOf(p, c.Cell)) {
			c.Problems, c.Report = append(slices.Clip(c.Problems), p), c.Report+"\n"+p.Lines("")
			c.hasAdvice = c.hasAdvice || p.Advice != ""
		}
	}
	c.setOutcome()
	return c
}

// JudgeInOrder decides about a cell that has lacked a record with its files side by side, and has run again with each file whole before the next.
func JudgeInOrder(first, again CellResult, topics []string) CellResult {
	if again.Outcome == cell.NotReached {
		return first
	}
	if !slices.ContainsFunc(again.Problems, DependsOnOrder) {
		first = BlameOrder(first, topics, "that does not happen if each input file is whole before the next")
	}
	if again.HasBugs() && first.HasBugs() {
		first.BrokeAgain = new(true)
	}
	return first
}

// BlameOrder makes the problems of a cell undecided that the order of several inputs can explain.
func BlameOrder(c CellResult, topics []string, why string) CellResult {
	c.notes = append(slices.Clip(c.notes), note.OfTopicOrder(topics))
	for i, p := range c.Problems {
		if DependsOnOrder(p) {
			c.Problems[i] = c.count(judge.Problem{
				Outcome: cell.Undecided, Sink: p.Sink, Records: p.Records, Names: p.Names, Log: p.Log, Key: "order", Text: p.Text + "; " + why,
				Advice: "if a record may arrive before the one that it needs from another topic, keep it until then; if it cannot, use --in-order",
			}, false)
		}
	}
	c.rewriteReport()
	return c
}

// BlamePartitions makes the problems of a cell undecided that it has only if some topics have two partitions.
func BlamePartitions(c CellResult, topics []string) CellResult {
	numbered := func(n string) string { return "--topic " + strings.Join(topics, n+" --topic ") + n }
	for i, p := range c.Problems {
		if MayBeOvertaken(p) {
			c.Problems[i] = c.count(judge.Problem{
				Outcome: cell.Undecided, Sink: p.Sink, Records: p.Records, Names: p.Names, Log: p.Log, Key: "partitions",
				Text:   p.Text + "; that does not happen with one partition for " + phrase.TopicList(topics),
				Advice: "give related records the same key. If production has one partition there, use " + numbered(":1") + "; with " + numbered(":2") + " this is a bug",
			}, false)
		}
	}
	c.rewriteReport()
	return c
}

// MayBeOvertaken reports whether a problem breaks its cell, and another order of related records can explain it.
func MayBeOvertaken(p Problem) bool {
	return p.Breaks && p.IsWrong && p.harm() != cell.Duplicated && p.Mistake != cause.BeginsLate
}

// DependsOnOrder reports whether the order of several inputs can explain a problem.
func DependsOnOrder(p Problem) bool {
	if !p.IsBug() || p.Mistake == cause.BeginsLate {
		return false
	}
	if p.Outcome == cell.Stalled && p.IsWrong {
		return true // for example, in the cell gaps, the program seems to stop at a refund that has overtaken its request
	}
	mayBeEmptyJoin := p.Outcome == cell.WrongValue && p.Direction == "" && p.Mistake == ""
	lacksAmount := p.Outcome == cell.WrongValue && p.harm() == cell.Lost
	return lacksAmount || p.Outcome == cell.Lost || p.Outcome == cell.Unexpected || mayBeEmptyJoin
}
