package sweep

import "github.com/fencepostmq/fencepost/internal/sweep/compare"

const faultAborted = "aborted"

// abortedFault writes one input record only in an aborted transaction.
var abortedFault = &Fault{
	Name: faultAborted, Trouble: troubleInput, Moment: "an input record was in an aborted transaction", Tried: "aborted input",
	OnRequest:    func(*Load) bool { return true }, // Java's consumer reads aborted records by default
	EndsAtCommit: true,
	Cells: func(l *Load) ([]Trial, []Untried) {
		if l.Records == 0 {
			return nil, nil
		}
		return scripted("input", before, faultAborted), nil
	},
	Script: func(p *player) {
		p.begin()
		p.stage.Input.Feed(abortedRecord(p.base))
		p.stage.Input.FeedAborted(faultAborted)
		p.reach()
		p.finish()
	},
	Compare: func(b *Baseline, outputs compare.Run) []compare.Finding {
		return b.Reference.CompareAborted(outputs, abortedRecord(b))
	},
	Cause: func(e *evidence) *cause {
		return &cause{text: "in " + sinkName(e.finding.Sink) + ", although the transaction was aborted", advice: "set isolation.level=read_committed"}
	},
}

func abortedRecord(b *Baseline) int { return b.Effective[len(b.Effective)/2] }
