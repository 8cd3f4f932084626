package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultDisturb = "disturb"

// disturbFault feeds input while the user's command breaks a dependency: after the first third, and before the first record. Later, a schema or
// a token may be in a cache.
var disturbFault = &Fault{
	Name: faultDisturb, Class: cell.ClassFailure, Moment: "--disturb broke a dependency", Tried: "--disturb", Script: playDisturb,
	Applies: func(profile *trial.Profile) bool {
		return profile.Disturbs && profile.Request != nil && profile.Reads()
	},
	Lenient: func(c cell.Cell) bool { return c.API == "start" }, Wrong: damage,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		switch {
		case !profile.Disturbs:
			return nil, nil
		case profile.Records == 0:
			return trial.Scripted("input", cell.Before, faultDisturb), nil
		}
		return append(trial.Scripted("input", cell.Before, faultDisturb), trial.Scripted("start", cell.Before, faultDisturb)...), nil
	},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !isCommittedPastFailure(e) {
			return nil
		}
		if e.Rec.Life(e.Commit.Life).End != "" {
			return nil // the process of the commit has ended, so its end may have caused the loss
		}
		return &cause.Cause{Text: e.Missing() + ", and committed although a dependency was broken", Mistake: cause.CommitsPastFailure, Advice: cause.DoNotSkip}
	},
}

// playDisturb starts the command of --disturb, gives it a moment to break the dependency, and feeds input while it runs.
func playDisturb(p *play.Player) {
	s := p.Stage
	p.Begin()
	if p.Trial.API == "input" && p.Spec.Input.Len() > 0 { // without input, the program is at work now
		p.FeedWaves(1)
		p.AwaitGoal(pace.NextWave)
	}
	g := s.Commands.Disturb(p.Spec.Disturb)
	if g == nil {
		return
	}
	p.Reach()
	p.Note(trace.Disturbed, "--disturb begins")
	hasEnded := func(*stage.Snapshot) bool { _, exited := g.ExitCode(); return exited }
	p.AwaitFor(2*p.Spec.Timers.Wave, hasEnded)
	s.Input.Feed(p.Spec.Input.Thirds(2))
	p.Await(hasEnded)
	s.Commands.Check("--disturb", g)
	s.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "--disturb ends"})
	p.Finish()
}
