package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

const faultLateRetry = "late-retry"

const lateRetryTried = "a failed write before a newer record for its row"

// lateRetryFault fails a write, and at once feeds the next record for the same row. A retry that comes after that one leaves the old
// value, and the input ends before a third record could repair it.
var lateRetryFault = &Fault{
	Name: faultLateRetry, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Applies: never, Slow: true, Lenient: always, Wrong: damage,
	Moment: "an error came {}, and a newer record for its row followed", Tried: lateRetryTried, Cells: lateRetryCells,
	Script: func(p *play.Player) {
		p.Begin()
		p.Spring()
		p.Stage.Input.FeedRest()
		p.AwaitFor(p.Spec.Timers.Lost, func(*stage.Snapshot) bool { return false }) // the row is right until the retry comes
		if p.Base.Pace.Commits {                                                    // a restart before the commit would repair the row
			p.AwaitFor(max(p.Base.Pace.CommitTime(), p.Spec.Timers.Silent), func(v *stage.Snapshot) bool { return v.Settled })
		}
		p.Finish()
	},
}

// lateRetryCells returns one cell for the two records of Profile.Overwrite. It fails the last step with which the older one writes to their sink.
func lateRetryCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	pair := profile.Overwrite
	if pair == nil && profile.Overwritten != nil {
		return nil, trial.NotTried(lateRetryTried, "that needs two early records for one row, and each row in one partition", "")
	}
	if pair == nil {
		return nil, nil
	}
	for _, s := range slices.Backward(ownSteps(profile, pair.Kind)) {
		if !mayWriteTo(s, pair.Sink) {
			continue
		}
		action := trial.Action(dependency.Cut)
		if s.IsProduce() {
			action = trial.Action(ended.FatalError.Produce)
		}
		t := profile.AtStep(&profile.Kinds[pair.Kind], s, cell.Before, faultLateRetry, action).For(pair.Older)
		t.InputEnd = pair.Until
		return []trial.Trial{t}, nil
	}
	return nil, trial.NotTried(lateRetryTried, "the sweep has not seen the call that writes the row", "")
}

// mayWriteTo reports whether a step may be the write to a sink.
func mayWriteTo(s trial.Step, sink string) bool {
	kind, name := compare.SplitSink(sink)
	if kind == compare.TopicSink || s.IsProduce() {
		return s.Topic == sink
	}
	if kind == compare.EffectsSink {
		return s.Writes // nothing shows which write the lines of --effects come from
	}
	return s.Writes && s.Access().WritesTo(name)
}
