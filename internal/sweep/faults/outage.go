package faults

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// callOutageFault lets one write to a dependency fail at every attempt. All other calls work, so the program can log in and store a dead letter.
// Refusing connections would show less, because a pool then waits.
var callOutageFault = &Fault{
	Name: cell.Outage, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "an outage began {}", Tried: "an outage of a dependency",
	Owns: func(c cell.Cell) bool { return c.API != "produce" }, Applies: writesToDependency,
	Cells: outageCells, Script: playOutage, Slow: true, Lenient: always, Wrong: damage, MayGiveUp: true, TestsRetries: true,
	AtRequest: &AtRequest{Moment: "an outage began for " + trial.TheProcess + " {}", Cells: outagesAtRequest, AtTrap: (*play.RequestPlayer).AwaitOutage},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !isCommittedPastFailure(e) || e.Rec.Life(e.Commit.Life).End == lifecycle.Exited {
			return nil
		}
		if e.Path.Has((*story.Step).ChangedSink) && !e.Path.Has((*story.Step).IsFailedRequest) {
			return nil // the attempts were those of another record, whose late retry may have overwritten this one
		}
		if c := e.Overtaken(); c != nil {
			return c
		}
		c := cause.GivesUp(e.Rec, e.Commit.Seconds)
		if c == nil {
			return nil
		}
		c.Text = e.Missing() + ", and committed after several attempts had failed"
		return c
	},
}

func writesToDependency(profile *trial.Profile) bool {
	return hasCall(profile, cell.After, isWrite)
}

func isWrite(_ *trial.Calls, at dependency.Point) bool { return at.Writes }

// outageCells returns a cell for each dependency, at a write of the first kind of record that has one.
func outageCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	all = profile.AtCalls(cell.Before, cell.Outage, stage.Outage, isEffect(profile))
	all = lists.Filter(all, func(t trial.Trial) bool { return t.Point.Call.Writes && t.API != spec.RegistryVariable })
	for n := range profile.Kinds {
		for _, s := range ownSteps(profile, n) {
			if s.IsProduce() || s.HasCells {
				continue // the calls with the usual cells were handled above
			}
			if s.Writes && s.Dependency != spec.RegistryVariable {
				all = append(all, profile.AtStep(&profile.Kinds[n], s, cell.Before, cell.Outage, stage.Outage))
			}
		}
	}
	return firstOfEachDependency(profile, all), nil
}

// A writeRank says how likely the failure of a write is to show a bug. The best comes first.
type writeRank int

const (
	consumerWrite writeRank = iota // an HTTP handler can pass a failure on to its caller, and a consumer cannot
	recordWrite                    // it has a word of the record, such as its id
	otherWrite                     // it may be housekeeping, whose failure the program ignores
	otherDelete
)

func rankOfWrite(profile *trial.Profile, t trial.Trial) writeRank {
	isDelete := t.Point.Call.Access().First().Verb == "delete"
	isHitAndHasWord := func(s trial.Step) bool { return s.IsAimed() && s.IsHitBy(t) }
	switch {
	case t.IsAfterFetch && !isDelete:
		return consumerWrite
	case hasStep(profile.Kinds, isHitAndHasWord):
		return recordWrite
	case !isDelete:
		return otherWrite
	}
	return otherDelete
}

// firstOfEachDependency sorts cells by the rank of their write, and returns the first cell at each dependency.
func firstOfEachDependency(profile *trial.Profile, all []trial.Trial) (first []trial.Trial) {
	slices.SortStableFunc(all, func(a, b trial.Trial) int { return cmp.Compare(rankOfWrite(profile, a), rankOfWrite(profile, b)) })
	for _, t := range all {
		if !slices.ContainsFunc(first, func(other trial.Trial) bool { return other.API == t.API }) {
			first = append(first, t)
		}
	}
	return first
}

// outagesAtRequest chooses one outage for each dependency of a process, among its writes for all requests.
// It is called for each request, and returns only the cells at the writes of that request.
func outagesAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	var all []trial.Trial
	for _, part := range profile.AtEachRequest() {
		all = append(all, part.HitCalls(isEffect(part), trial.NewHit(cell.Before, cell.Outage, stage.Outage, ""))...)
	}
	all = firstOfEachDependency(profile, all)
	return slices.DeleteFunc(all, func(t trial.Trial) bool { return t.RequestIndex != profile.Request.Index }), nil
}

func playOutage(p *play.Player) {
	p.Begin()
	p.Spring()
	p.AwaitOutage()
	p.AwaitGoal(pace.NextWave)
	p.Finish()
}
