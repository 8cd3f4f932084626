package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file is the last check of a cell that would pass: its outputs, as a multiset, must be those without faults.

func isAllowedDuplicate(p Problem) bool { return p.Outcome == cell.Duplicated && !p.IsWrong }

// mismatches returns an undecided problem for each sink that differs in a way that no other comparison has found, and so no excuse explains.
func mismatches(b *baseline.Baseline, differences *classified, wrongFields []compare.Difference) (all []Problem) {
	known := slices.Clone(wrongFields)
	for _, f := range differences.findings {
		known = append(known, f.Differences()...)
	}
	for _, m := range b.Reference.Mismatches(differences.outputs, known, b.AllowsDuplicates) {
		p := Problem{
			Outcome: cell.Undecided, Sink: phrase.UserName(m.Sink), Records: max(m.Records, 1), Names: NamesOf(&m.Finding),
			Cause: "the outputs in " + phrase.SinkName(m.Sink) + " are not those without faults",
		}
		check, condition, name := "check what the program writes there", "if that may differ after a fault", p.Sink
		if m.Field != "" {
			check, condition, name = "check that value", "if it may differ after a fault", compare.FieldName(m.Sink, m.Field)
			p.Cause = name + " is not as without faults"
		}
		if m.Field != "" && m.Sink == compare.Effects {
			check += "; if each line is a key and its total, --last effects decides"
		}
		p.Advice, p.Offer = offerIgnore(check, condition, name)
		p.Text = fmt.Sprintf("%s: %s missing and %d extra%s", p.Cause, text.Plural(m.Missing, "output is", "outputs are"), m.Extra, exampleOf(m))
		if m.Records > 0 {
			p.Text = phrase.RecordsText(b.Spec.Input.Index, &m.Finding) + ": " + p.Text
		}
		all = append(all, p)
	}
	return all
}

// exampleOf shows the first fields of an output that are no secret, or returns "".
func exampleOf(m compare.Mismatch) string {
	fields, which := m.Example, "an extra"
	if m.Extra == 0 {
		which = "a missing"
	}
	if shown := shownFields(fields); shown != "" {
		return "; " + which + " one has " + shown
	}
	return ""
}
