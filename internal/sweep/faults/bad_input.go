package faults

import (
	"bytes"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// These faults put one more record among the input. A program may stop at it, but must not skip others.
var (
	tombstoneFault = badInputFault("tombstone", nil)
	garbageFault   = badInputFault(cell.Garbage, garbage)
)

// No format reads garbage: it is not UTF-8, has no magic byte of a schema registry, and begins with an invalid tag or length.
var garbage = append(bytes.Repeat([]byte{0xff}, 11), 0, 0xc1)

// badInputFault returns the fault that adds a record with a bad value. It finds a consumer that drops a whole batch for one bad record.
func badInputFault(name string, value []byte) *Fault {
	what := cell.BadRecords[name]
	return &Fault{
		Name: name, Moment: "the input had " + what, Tried: "bad input", Class: cell.ClassBadInput,
		Aim: shortfall.Aim{Goal: pace.PastBadRecord, Compare: lostByWords}, Slow: true, Lenient: always, Wrong: losses, TestsRetries: true,
		AtRequest: &AtRequest{Moment: trial.TheProcess + " got " + what + " before a good one", Cells: badRecordCells(name), Before: func(q *play.RequestPlayer) { q.InjectBad(value) }},
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			switch {
			case profile.Records == 0:
				return nil, trial.NotTried("bad input", trial.NoInput, "")
			case profile.Overwritten != nil: // the snapshots show a loss
			case profile.HasTotals:
				return nil, trial.NotTried("bad input", "an aggregate or a count may change with one more record", "")
			}
			return trial.Scripted("input", cell.Before, name), nil
		},
		Script: func(p *play.Player) {
			next, end := placeOfBadRecord(p.Base, 1)
			p.Begin()
			if p.Base.Profile.Overwritten != nil {
				p.FeedCalmly(next - 1) // or else a batch might end with the bad record
			}
			p.FeedAround(end, play.BadRecord(p.Spec, next, value), next)
			p.Finish()
		},
		Cause: func(e *cause.Evidence) *cause.Cause {
			if !e.IsLoss() || e.Commit == nil {
				return nil
			}
			if e.CommitsEarly() && !e.HasGoneOnWithout() {
				return nil // the record may still have waited behind the bad one
			}
			if e.Commit.Seconds < e.Rec.StartOfFault() {
				return nil // it was committed before the bad record came
			}
			if slices.ContainsFunc(e.GotBy, func(life int) bool { return e.Rec.Life(life).End == lifecycle.Exited }) {
				return nil // a process that had the lost record has exited, so the exit may have caused the loss
			}
			return &cause.Cause{
				Text: e.Missing() + ", and committed together with a bad record", Mistake: cause.DropsBatch, Advice: cause.DropsBatchAdvice,
			}
		},
	}
}

// maxBehindBad is the number of records that come behind a bad one, if later ones could repair their loss.
const maxBehindBad = 4

// placeOfBadRecord returns where a bad record goes: just before the input record next. The input up to end is fed together with it.
// earlier is the number of records with an effect that should precede it.
func placeOfBadRecord(b *baseline.Baseline, earlier int) (next, end int) {
	if b.Profile.Overwritten == nil {
		// It is in one batch with the record before it, if they share their partition.
		return b.Target(earlier), b.Spec.Input.Len()
	}
	// Records overwrite each other. So stop before a later record could repair the loss of next, at a record with a snapshot.
	next = b.Profile.Kinds[0].Record
	end = min(b.Stepwise.Until(next), next+maxBehindBad)
	return next, b.Stepwise.Next(end)
}

// lostByWords returns the input records whose outputs are missing. It ignores extra outputs, because a bad record may have its own.
func lostByWords(b *baseline.Baseline, outputs compare.Run) (lost []compare.Finding) {
	if b.Words == nil {
		return nil
	}
	for _, f := range b.Words.Compare(outputs) {
		isMissing := f.Kind == compare.Lost || f.Kind == compare.Waiting
		if isMissing && len(f.Subjects) > 0 {
			f.Records = len(f.Subjects)
			lost = append(lost, f)
		}
	}
	return lost
}
