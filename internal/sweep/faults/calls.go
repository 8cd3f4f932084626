package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// The faults of this file hit a call to a dependency. So do kill, pause and overtaken.

var cutFault = &Fault{
	Name: string(dependency.Cut), Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "the connection was cut {}", Script: playCall,
	Lenient: isAtStream, Wrong: damage, Untried: "calls that fail", Applies: writesToDependency,
	AtRequest: &AtRequest{
		Moment: "the connection of " + trial.TheProcess + " was cut {}",
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			const cut = dependency.Cut
			all := profile.HitCalls(trial.AnyCall, trial.NewHit(cell.Before, string(cut), trial.Action(cut), ""), trial.NewHit(cell.After, string(cut), trial.Action(cut), ""))
			return append(all, streamCells(profile)...), nil
		},
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		const cut = dependency.Cut
		var none []trial.Untried
		for _, c := range profile.Calls {
			isCalled := slices.ContainsFunc(profile.Kinds, func(k trial.Kind) bool { return trial.PointsAt(k.Steps, c.Dependency) != nil })
			if len(c.Points) > 0 || dependency.HidesCalls(c.Obstacle) {
				continue
			}
			if !isCalled {
				none = append(none, trial.Untried{What: "faults at " + c.Dependency, Why: whyNoCall(profile, c)})
			} else if profile.GetsInputAtOnce { // a kind gets only some faults, and no pause, for example
				none = append(none, trial.Untried{What: "some faults at " + c.Dependency, Why: trial.NotAlone})
			}
		}
		before, after := profile.AtCalls(cell.Before, string(cut), trial.Action(cut), trial.AnyCall), profile.AtCalls(cell.After, string(cut), trial.Action(cut), trial.AnyCall)
		return slices.Concat(before, after, streamCells(profile)), none
	},
}

func whyNoCall(profile *trial.Profile, c trial.Calls) string {
	if c.Obstacle != "" {
		return c.Obstacle
	}
	if profile.GetsInputAtOnce {
		return trial.NotAlone
	}
	return "the records that were fed alone have caused no call to it"
}

var unavailableFault = &Fault{
	Name: string(dependency.Unavailable), Class: cell.ClassFailure, Needs: trial.NeedsWrite, Verb: "met", Moment: "status 503 {}", Script: playCall,
	Applies: never, // it has a cell wherever an HTTP call is cut
	AtRequest: &AtRequest{
		Moment: trial.TheProcess + " got status 503 {}",
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			return profile.HitCalls(trial.IsHTTP, trial.NewHit(cell.Before, string(dependency.Unavailable), trial.Action(dependency.Unavailable), "")), nil
		},
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		const status = dependency.Unavailable
		return profile.AtCalls(cell.Before, string(status), trial.Action(status), trial.IsHTTP), nil
	},
}

// playCall feeds input until the cell's call has met its fault, lets the program react, and then feeds the rest.
func playCall(p *play.Player) {
	p.Begin()
	p.Spring()
	p.AwaitGoal(pace.NextWave)
	p.Finish()
}

// hasCall reports whether the process of a profile makes a matching call that can get a fault in a phase.
// The phase matters only for the schema registry, which gets no fault after a call.
func hasCall(profile *trial.Profile, phase string, matches func(*trial.Calls, dependency.Point) bool) bool {
	const noFault, noAction = "", ""
	return profile.AtCalls(phase, noFault, noAction, matches) != nil
}

// isCommittedPastFailure reports whether a record is lost because the program has gone on after its failed call.
func isCommittedPastFailure(e *cause.Evidence) bool {
	if !e.IsLoss() || e.Commit == nil {
		return false
	}
	if e.CommitsEarly() {
		return false // as with auto-commit, which loses the record at any fault
	}
	return !e.WasSkippedLater() // as by a retry that finds the mark of the first attempt
}
