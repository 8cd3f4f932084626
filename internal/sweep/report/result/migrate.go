package result

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has all that the report of an earlier release needs as --baseline. The exception is judge.Alias, which needs a run.

// migrate fills in what the report of an earlier release lacks. A name that has changed belongs here, too.
func (r *Result) migrate() {
	for n := range r.Cells {
		c := &r.Cells[n]
		c.Problems = append(c.Problems, r.repeatsInNotes(c)...)
		wasNote := slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == c.Fault && slices.Contains(notedFaults, n.Name) })
		for i := range c.Problems {
			p := &c.Problems[i]
			if wasNote && p.harm() != "" {
				p.markKnown()
			}
			if p.Outcome == cell.WrongValue && p.Direction == "" {
				p.Direction = directionIn(p.Text)
			}
			if p.IsBug() && p.Number == 0 {
				p.Number = 1 + slices.IndexFunc(r.Findings, func(f Finding) bool { return f.mayHave(p, c.Name()) })
			}
		}
	}
}

// notedFaults are those whose damage an earlier report has as a note with the fault's name, and not as a bug.
var notedFaults = []string{cell.Lag, "transaction-timeout"}

// repeatedByClient matches the topic in the note that an earlier report has for a producer without idempotence in an application.
var repeatedByClient = text.Regexp(`topic "(.+)" gets a record again, .*: a producer without idempotence resends it`)

// repeatsInNotes returns those notes as the known bugs of the cell that has shown them.
func (r *Result) repeatsInNotes(c *CellResult) (all []Problem) {
	if c.Fault != cell.Disconnect || c.Request == "" {
		return nil
	}
	for _, n := range r.Notes {
		if m := repeatedByClient().FindStringSubmatch(n.Text); m != nil {
			p := Problem{Problem: judge.Problem{Outcome: cell.Duplicated, Sink: m[1]}}
			p.markKnown()
			all = append(all, p)
		}
	}
	return all
}

// wrongAmount matches the two amounts in the text of a wrong value.
var wrongAmount = text.Regexp(` is (-?[0-9.]+), and (-?[0-9.]+) without faults`)

// directionIn returns Problem.Direction for a report that has it only in the text.
func directionIn(text string) string {
	m := wrongAmount().FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	got, _ := strconv.ParseFloat(m[1], 64)
	want, _ := strconv.ParseFloat(m[2], 64)
	return phrase.Direction(got > want)
}

func (f *Finding) mayHave(p *Problem, cell string) bool {
	return f.IsBug() && f.Outcome == p.Outcome && slices.Contains(f.Cells, cell) && (len(f.Sinks) == 0 || slices.Contains(f.Sinks, p.Sink))
}

// allowedBy returns the allowances that follow from an earlier report. If that has no long outage for each topic,
// a duplicate in its one outage covers those in other topics. A known bug would not, because a compared output is a part of a bug.
func allowedBy(earlier *Result) []ended.Selector {
	if slices.ContainsFunc(earlier.Cells, func(c CellResult) bool { return ended.IsTopicOutage(c.Cell) }) {
		return nil
	}
	isCopyInOutput := func(b Bug) bool { return b.Outcome == cell.Duplicated && b.Sink != "" }
	for _, c := range earlier.Cells {
		if c.Fault == cell.LongOutage && slices.ContainsFunc(c.bugs(), isCopyInOutput) {
			return []ended.Selector{{Pattern: ended.TopicOutages}}
		}
	}
	return nil
}
