package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultAlone = "alone"

// aloneFault feeds one record alone, and kills the program at a commit past it. Input that fills each batch hides a commit on a timer,
// because the buffer is then empty at every commit.
var aloneFault = &Fault{
	Name: faultAlone, Class: cell.ClassStop, Verb: "was", Moment: "killed at the commit of a record that came alone", Tried: "a kill at the commit of a single record", Untried: commitsAhead,
	Slow: true, Lenient: always, Wrong: losses, Applies: readsInBatches,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if why := whyNotAhead(profile); why != nil {
			return nil, why
		}
		return trial.Scripted("offset_commit", cell.After, faultAlone), nil
	},
	Script: func(p *play.Player) {
		s, input := p.Stage, p.Base.Profile.Leading
		p.Begin()
		p.FeedLeading()
		s.Input.Feed(input + 1)
		p.AwaitGoal(pace.GotInput)
		isPassed := p.AwaitCommit(s.Input.Locations()[input], max(p.Base.Pace.CommitTime(), p.Spec.Timers.Quiet))
		if !isPassed {
			p.Abandon("the program does not commit a record that comes alone")
			return
		}
		p.Reach()
		s.Target.Kill()
		p.Finish()
	},
}
