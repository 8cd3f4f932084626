package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file judges the kill in the last file of a program that commits nothing. If it then reads all files again, the sweep cannot keep their order.

// doubtAfterRereading marks the problems that another order of the files may explain.
// For example, a view is built again at each start, and one of its columns names the topic that has last changed the row.
func doubtAfterRereading(decision *Decision, r *recording.Recording, b *baseline.Baseline) {
	if !slices.ContainsFunc(r.Fed[:b.Spec.Input.StartOfLastFile()], wasRepeatedIn(r)) {
		return
	}
	decision.Notes = nil // --forbid would count the differences that they name
	for i := range decision.Problems {
		p := &decision.Problems[i]
		if !showsRepeat(p, b) {
			p.Unproven = "after its restart the program has read several files at once, and a correct one may then take another way"
		}
	}
}

// showsRepeat reports whether a problem is work that was done twice, whatever the order.
func showsRepeat(p *Problem, b *baseline.Baseline) bool {
	if p.Outcome == cell.Duplicated {
		return true
	}
	if p.Finding == nil {
		return false
	}
	if !b.Reference.MayOverwrite(sinkNamed(b, p.Finding.Sink)) {
		return false // a ledger has the balance after each transfer, which depends on the order
	}
	return slices.ContainsFunc(p.Finding.Subjects, func(s compare.Subject) bool { return isWrongSum(s, b.Spec.Input.Index) })
}

func isWrongSum(s compare.Subject, x *compare.Index) bool {
	if !isWrongAmount(s) || s.IsVersion {
		return false
	}
	for input := range x.Len() {
		if x.Mentions(input, s.Got) {
			return false // such as the time of the event that has last changed the row
		}
	}
	return true
}
