package faults

import (
	"bytes"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// These faults put one more record among the input. A program may stop at it, but must not skip others.
var (
	tombstoneFault = badInputFault("tombstone", nil)
	garbageFault   = badInputFault(cell.Garbage, garbage)
)

// No format reads garbage: it is not UTF-8, has no magic byte of a schema registry, and begins with an invalid tag or length.
var garbage = append(bytes.Repeat([]byte{0xff}, 11), 0, 0xc1)

func badInputFault(name string, value []byte) *Fault {
	what := cell.BadRecords[name]
	return &Fault{
		Name: name, Moment: "the input had " + what, Tried: "bad input", Class: cell.ClassBadInput,
		Aim: baseline.Aim{Goal: pace.PastBadRecord, Compare: lostByWords}, Slow: true, Lenient: always, Breaks: losses,
		AtRequest: &AtRequest{Moment: cell.TheProcess + " got " + what + " before a good one", Cells: badRecordCells(name), Before: func(q *play.Requester) { q.InjectBad(value) }},
		Cells: func(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
			switch {
			case profile.Records == 0:
				return nil, cell.NotTried("bad input", cell.NoInput, "")
			case profile.HasTotals:
				return nil, cell.NotTried("bad input", "an aggregate or a count may change with one more record", "")
			case !profile.HasWords:
				return nil, cell.NotTried("bad input", cell.NoWords, "")
			}
			return cell.Scripted("input", cell.Before, name), nil
		},
		Script: func(p *play.Player) {
			// The second record with an effect follows it, in the same batch as the first if they share their partition.
			next := p.Base.Effective[min(1, len(p.Base.Effective)-1)]
			p.Begin()
			p.Stage.Input.FeedAround(play.BadRecord(p.Spec, next, value), next, name, what)
			p.Reach()
			p.Finish()
		},
		Cause: func(e *cause.Evidence) *cause.Cause {
			if e.Commit == nil || e.CommitsEarly() || slices.ContainsFunc(e.GotBy, func(life int) bool { return e.Rec.Life(life).End == stage.Exited }) {
				return nil
			}
			return &cause.Cause{
				Text: e.Missing() + ", and committed together with a bad record", Mistake: cause.DropsBatch, Advice: cause.DropsBatchAdvice,
			}
		},
	}
}

// lostByWords returns the named records that are missing. The bad record may have outputs of its own.
func lostByWords(b *baseline.Baseline, outputs compare.Run) (lost []compare.Finding) {
	for _, f := range b.Words.Compare(outputs) {
		if f.Records = len(f.Subjects); (f.Kind == compare.Lost || f.Kind == compare.Waiting) && f.Records > 0 {
			lost = append(lost, f)
		}
	}
	return lost
}
