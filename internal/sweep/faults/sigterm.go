package faults

import (
	"cmp"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultSigterm = "sigterm"

// sigtermFault stops the program just after it has fetched records, as a deployment does.
var sigtermFault = &Fault{
	Name: faultSigterm, Moment: "the program got SIGTERM while it worked", Tried: "SIGTERM", Class: cell.ClassStop, Needs: trial.NeedsWrite,
	Applies: func(profile *trial.Profile) bool { return profile.Reads() || produces(profile) },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		switch {
		case !profile.Has(trial.NeedsInput) && !profile.Reads() && produces(profile):
			return nil, trial.NotTried("SIGTERM"+profile.OfProcess(), noReader, "")
		case !profile.Has(trial.NeedsInput):
			return nil, nil
		case profile.Records == 0:
			return trial.Scripted("start", cell.After, faultSigterm), nil
		}
		return trial.Scripted("fetch", cell.After, faultSigterm), nil
	},
	Script: func(p *play.Player) {
		p.Begin()
		p.FeedWaves(2)
		p.AwaitGoal(pace.GotInput)
		p.Stage.Sleep(p.Spec.Timers.Handler) // the client passes the records to the program
		p.Reach()
		p.Terminate(p.Stage.Target, faultSigterm, "as in a deployment")
		p.Restart(p.Stage.Reader)
		p.Finish()
	},
	AtRequest: &AtRequest{
		Moment: trial.TheProcess + " got SIGTERM while a Produce was held", Cells: trial.AtProduce(trial.NewHit(cell.Before, faultSigterm, trial.Withhold, trial.FirstAttempt)),
		AtTrap: (*play.RequestPlayer).TerminateAtTrap,
	},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !e.IsRepeat() || !e.Reread || e.Rec.Trace.IsShareConsumer() {
			return nil
		}
		c := cmp.Or(e.OneShort(), &cause.Cause{
			Text: e.Again() + ", because the input was read again after a shutdown", Mistake: cause.RepeatsWork, Reach: cause.AtThisFault,
			Advice: "on SIGTERM, finish the work and commit it before the exit" + e.OrAllow(),
		})
		if e.AllowsDuplicates && e.Rec.KilledAfter == 0 {
			c.Note = &note.Note{Name: note.Sigterm, Text: "the program repeats work after SIGTERM, and so at each deployment: it has not committed what was done"}
		}
		return c
	},
}
