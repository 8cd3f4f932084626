package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

const FaultBacklog = "backlog"

// backlogFault lets input wait before the first start.
var backlogFault = &Fault{
	Name: FaultBacklog, Class: cell.ClassStop, Moment: "input was waiting before the first start", Tried: "a backlog",
	// Where a share group begins is a config of the user's cluster, which the service cannot set.
	OnRequest: (*trial.Profile).IsShareConsumer,
	Lenient:   isInApplication, Wrong: damage,
	AtRequest: &AtRequest{Moment: "a record was waiting for " + trial.TheProcess + ", whose group had no commit yet", Cells: backlogAtRequest, Before: (*play.RequestPlayer).KeepDown},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if profile.Records == 0 {
			return nil, trial.NotTried("a backlog", trial.NoInput, "")
		}
		all := trial.Scripted("start", cell.Before, FaultBacklog)
		if last := profile.LastTopic; last != nil { // the usual backlog has only the first file, which may be a table without a group
			all = append(all, all[0].At(last.Name, last.Record))
		}
		return all, nil
	},
	Script: playBacklog,
	Cause: func(e *cause.Evidence) *cause.Cause {
		if e.IsLoss() && e.Input == nil && e.BeganLate() {
			return e.Skipped()
		}
		return nil
	},
}

func playBacklog(p *play.Player) {
	if p.Trial.Kind != "" {
		playLaterBacklog(p)
		return
	}
	p.Stage.Input.Feed(p.Spec.Input.Thirds(1))
	p.Note(trace.Fed, "the program is not running yet")
	p.Reach()
	p.Begin()
	p.Finish()
}

// playLaterBacklog lets the first records of a later file wait. The program has handled the earlier files, and has no commit in that topic.
func playLaterBacklog(p *play.Player) {
	p.Begin()
	p.OpenFileOf(p.Trial.Record)
	p.AwaitRest()
	p.Stop("while the program is idle")
	p.Stage.Input.Feed(p.Trial.Record + 1)
	p.Note(trace.Fed, "the program is not running")
	p.Reach()
	p.Restart(p.Stage.Reader)
	p.Finish()
}
