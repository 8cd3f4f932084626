package result

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has all that the report of an earlier release needs as --baseline. The exception is judge.Alias, which needs a run.

// migrate fills in what the report of an earlier release lacks. A name that has changed belongs here, too.
func (r *Result) migrate() {
	for i := range r.Findings {
		if f := &r.Findings[i]; f.WasUnconfirmed {
			f.markKnown()
		}
	}
	for _, c := range r.Cells {
		for i := range c.Problems {
			p := &c.Problems[i]
			if p.WasUnconfirmed || r.wasOnlyNoted(p, c.Cell) {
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

// wasOnlyNoted reports whether a report has a proved problem as a note with the name of its fault, such as transaction-timeout.
func (r *Result) wasOnlyNoted(p *Problem, c cell.Cell) bool {
	isItsNote := func(n note.Note) bool {
		return n.Name == c.Fault && strings.HasPrefix(n.Text, string(p.Outcome)+" when ")
	}
	return faults.Of(c).Unproven == "" && slices.ContainsFunc(r.Notes, isItsNote)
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

// allowedBy returns the allowances that follow from an earlier report.
func allowedBy(earlier *Result) []ended.Selector {
	all := outagesAllowedBy(earlier)
	isRepeatByClient := func(n note.Note) bool { return strings.Contains(n.Text, ": a producer without idempotence resends it") }
	if slices.ContainsFunc(earlier.Notes, isRepeatByClient) { // it has that duplicate of an application only as a note
		all = append(all, ended.Selector{Pattern: "produce/after/" + cell.Disconnect, Outcome: cell.Duplicated})
	}
	return all
}

// outagesAllowedBy is a part of allowedBy. If the report has no long outage for each topic,
// a duplicate in its one outage covers those in other topics. A known bug would not, because a compared output is a part of a bug.
func outagesAllowedBy(earlier *Result) []ended.Selector {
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
