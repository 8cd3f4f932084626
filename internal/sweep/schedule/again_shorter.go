package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// shorterInput is for a cell that passes although its state was wrong on the way. A later record or request may have overwritten the damage,
// and in production the lost one may be the last.
var shorterInput = &reason{
	name: "with a shorter input", may: convict | doubt, isAboutRun: true,
	applies: func(_ *Scheduler, a attempt) bool {
		if a.trial.InputEnd > 0 || a.recording.ShorterEnd == 0 {
			return false
		}
		if a.result.ReportsDamage() { // allowed damage does not keep the cell from finding other damage
			return false
		}
		return a.recording.Ending == recording.Completed // otherwise it has not come to the later records
	},
	change: func(_ *Scheduler, first attempt, next *setup) bool {
		next.trial.InputEnd = first.recording.ShorterEnd
		return true
	},
	merge: takeIfDamaged,
}

// proveShorter leaves a run whose input has ended early not reached, if the runs without faults cannot judge it.
func (s *Scheduler) proveShorter(a *attempt) {
	r := &a.result
	if r.Outcome == cell.NotReached {
		return
	}
	if !s.isProof(a.baseline, r, a.recording) {
		const why = "the rows after a part of the input prove nothing"
		*r = result.CellResult{Cell: r.Cell, Call: r.Call, Seconds: r.Seconds, Output: r.Output, Outcome: cell.NotReached, Note: why}
		return
	}
	if r.Breaks && r.HasDamage() && !withLeases.applies(s, *a) { // the sweep fails anyway
		s.hasAwaitedRetry.Store(true)
	}
}

func (s *Scheduler) isProof(b *baseline.Baseline, r *result.CellResult, rec *recording.Recording) bool {
	shorter := trial.Trial{InputEnd: rec.InputEnd}
	if b.Program == spec.Application {
		return !r.HasDamage() || s.control(s.runOf(b, play.ControlOfRequests, shorter)) != nil
	}
	if rec.Error != "" || !shortfall.CanJudge(b, rec) {
		return false
	}
	if !r.HasDamage() {
		return true
	}
	outputs := s.control(s.runOf(b, play.Control, shorter))
	return outputs != nil && b.Stepwise.Confirms(rec.Outputs, outputs, rec.InputEnd)
}
