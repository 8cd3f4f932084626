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
	Lenient:   isInApplication, Breaks: damage,
	AtRequest: &AtRequest{Moment: "a record was waiting for " + trial.TheProcess + ", whose group had no commit yet", Cells: backlogAtRequest, Before: (*play.RequestPlayer).KeepDown},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if profile.Records == 0 {
			return nil, trial.NotTried("a backlog", trial.NoInput, "")
		}
		return trial.Scripted("start", cell.Before, FaultBacklog), nil
	},
	Script: func(p *play.Player) {
		p.Stage.Input.Feed(p.Spec.Input.Thirds(1))
		p.Note(trace.Fed, "the program is not running yet")
		p.Reach()
		p.Begin()
		p.Finish()
	},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if e.IsLoss() && e.Input == nil && e.BeganLate() {
			return e.Skipped()
		}
		return nil
	},
}
