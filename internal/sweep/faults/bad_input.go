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
			case profile.Overwritten != nil: // the snapshots show a loss
			case profile.HasTotals:
				return nil, cell.NotTried("bad input", "an aggregate or a count may change with one more record", "")
			case !profile.HasWords:
				return nil, cell.NotTried("bad input", cell.NoWords, "")
			}
			return cell.Scripted("input", cell.Before, name), nil
		},
		Script: func(p *play.Player) {
			next, end := placeOfBadRecord(p.Base)
			p.Begin()
			if p.Base.Profile.Overwritten != nil {
				p.FeedCalmly(next - 1) // or else a batch might end with the bad record
			}
			p.Stage.Input.FeedAround(end, play.BadRecord(p.Spec, next, value), next, name, what)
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

// maxBehindBad is the number of records that come behind a bad one, if later ones could repair their loss.
const maxBehindBad = 4

// placeOfBadRecord returns the record that follows a bad one, and up to which record the input comes together with them.
func placeOfBadRecord(b *baseline.Baseline) (next, end int) {
	if b.Profile.Overwritten == nil { // the second record with an effect, in the same batch as the first if they share their partition
		return b.Effective[min(1, len(b.Effective)-1)], b.Spec.Input.Len()
	}
	next = b.Profile.Kinds[0].Record
	return next, b.Stepwise.Next(min(b.Stepwise.Until(next), next+maxBehindBad))
}

// lostByWords returns the named records that are missing. The bad record may have outputs of its own.
func lostByWords(b *baseline.Baseline, outputs compare.Run) (lost []compare.Finding) {
	if b.Words == nil {
		return nil
	}
	for _, f := range b.Words.Compare(outputs) {
		if f.Records = len(f.Subjects); (f.Kind == compare.Lost || f.Kind == compare.Waiting) && f.Records > 0 {
			lost = append(lost, f)
		}
	}
	return lost
}
