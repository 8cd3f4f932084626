package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
)

const faultGaps = "gaps"

// gapsFault writes the input in committed transactions, whose markers take offsets. Nothing fails, so a stall breaks its cell.
var gapsFault = &Fault{
	Name: faultGaps, Trouble: troubleInput, Moment: "the offsets of the input had gaps", Tried: "gaps in the offsets", Goal: pace.SameCommits, Gentle: always,
	Cells: func(l *Load) ([]Trial, []Untried) {
		switch {
		case l.Records == 0:
			return nil, untried("gaps in the offsets", noInput, "")
		case !l.HasWords:
			return nil, untried("gaps in the offsets", noWords, "")
		}
		return scripted("input", before, faultGaps), nil
	},
	Script: func(p *player) {
		p.begin()
		p.stage.Input.FeedCommitted(faultGaps)
		p.reach()
		p.finish()
	},
	// Outputs without a word may be one for each batch, and the batches are smaller here.
	Compare: func(b *Baseline, outputs compare.Run) []compare.Finding {
		return slices.DeleteFunc(b.Words.Compare(outputs), func(f compare.Finding) bool { return len(f.Subjects) == 0 })
	},
}

// stuckAtGap is the problem of a program that does not get past a gap.
func stuckAtGap(r *Recording) Problem {
	p := Problem{Outcome: Stalled, Breaks: true, Text: "the program stopped before the end of its input: cause unknown"}
	for _, at := range r.Fed {
		if committed := r.Trace.Inputs[at.Partition].Committed; committed > 0 && committed == at.Offset-1 {
			p.Text = "the program commits " + at.Partition.String() + " no further than to an offset that a transaction marker has"
			p.Advice = "do not wait for the next offset: markers and compaction leave gaps. Keep the offsets that were delivered, and commit up to the first that is not done"
		}
	}
	return p
}
