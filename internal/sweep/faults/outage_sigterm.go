package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// outageSigtermFault stops a program that retries a write, as a deployment during an outage does.
// It finds a retry loop that ends at a shutdown, and whose caller then commits the record.
var outageSigtermFault = &Fault{
	Name: cell.SigtermInOutage, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Tried: "SIGTERM during an outage",
	Moment:  "an outage began {}, and " + trial.TheProcess + " got SIGTERM during it",
	Applies: func(profile *trial.Profile) bool { return profile.Request == nil && writesToDependency(profile) },
	Cells:   outageSigtermCells, Cause: causeAtShutdown, Slow: true, Lenient: always, Wrong: losses, MayGiveUp: true, TestsRetries: true,
	Parts: func(c cell.Cell) []cell.Cell {
		sigterm := cell.New("fetch", cell.After, faultSigterm, cell.First, "")
		sigterm.Process = c.Process
		return []cell.Cell{c.WithFault(c.API, c.Phase, cell.Outage), sigterm}
	},
	Script: func(p *play.Player) {
		p.Begin()
		p.Spring()
		p.TerminateInOutage()
		p.Finish()
	},
}

// outageSigtermCells returns one cell for each dependency, because a shutdown is the same for all handlers.
func outageSigtermCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	all := firstOfEachDependency(profile, outageCandidates(profile))
	for i, t := range all {
		all[i].Cell = t.WithFault(t.API, t.Phase, cell.SigtermInOutage)
	}
	return all, nil
}

func causeAtShutdown(e *cause.Evidence) *cause.Cause {
	if !isCommittedPastFailure(e) {
		return nil
	}
	precedesCommit := func(a trace.Act) bool {
		isSigtermOfCell := a.Kind == trace.Stopped && a.Fault != ""
		return isSigtermOfCell && a.Life == e.Commit.Life && a.Seconds <= e.Commit.Seconds
	}
	if !slices.ContainsFunc(e.Rec.Acts, precedesCommit) {
		return nil // the program had given the record up before
	}
	return &cause.Cause{
		Text: e.Missing() + ", and committed after SIGTERM, although its write had not succeeded", Mark: "at the shutdown",
		Mistake: cause.CommitsAtShutdown, Reach: cause.AtShutdown,
		Advice: "when a shutdown ends the retries, report the record as not done, and make sure that neither your loop nor the closing client commits it or a later one",
	}
}
