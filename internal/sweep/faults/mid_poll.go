package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultMidPoll = "mid-poll"

const midPollTried = "a write that fails in a full poll"

// midPollFault fails the write for the second record of a poll. It counts writes and aims at no record, because the client chooses which
// partition comes first.
var midPollFault = &Fault{
	Name: faultMidPoll, Class: cell.ClassFailure, Moment: "an error came {}, in the middle of a poll", Tried: midPollTried,
	Applies: readsInBatches, Cells: midPollCells, Script: playMidPoll, Slow: true, NeedsPartitions: true, Lenient: always, Wrong: damage, MayGiveUp: true, Parts: plainFailures,
}

// midPollCells returns one cell: at a call that writes, or else at a Produce.
func midPollCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	if len(profile.Inputs) == 0 {
		return nil, nil
	}
	if why := whyBatchesMustStay(profile, midPollTried); why != nil {
		return nil, why
	}
	var t trial.Trial
	// With the action Hold, AtCalls leaves out the registry.
	if calls := profile.AtCalls(cell.Before, faultMidPoll, trial.Hold, isWritingEffect(profile)); calls != nil {
		t = firstOfEachDependency(profile, calls)[0]
		ofRecord := profile.CallsTo(t.API)
		t.Action = trial.Action(ofRecord.Kind.Failure())
		t.Point.Call.Nth += lists.Count(ofRecord.Points, func(at dependency.Point) bool { return at.Shape == t.Point.Call.Shape })
	} else if produces(profile) {
		t = profile.ProduceTarget().Trial(cell.Before, faultMidPoll, trial.Action(ended.FatalError.Produce), cell.FirstRequest).AtNth(2)
	} else {
		return nil, whyNoWrite(profile, midPollTried)
	}
	if profile.IsShareConsumer() { // it cannot seek
		return []trial.Trial{t}, nil
	}
	return []trial.Trial{t}, whyOnePartition(profile, "a retry that skips the other partitions of its poll")
}

// plainFailures returns the cells in which the write of a mid-poll cell fails for a single record.
// For example, a service drops a rejected output on purpose, and its user has said --allow fatal=lost.
func plainFailures(c cell.Cell) (all []cell.Cell) {
	for _, fault := range failuresAt(c.API) {
		all = append(all, c.WithFault(c.API, c.Phase, fault))
	}
	return all
}

// failuresAt returns the faults that fail one write to the broker, or to a dependency.
func failuresAt(api string) []string {
	if api == "produce" {
		return []string{cell.Fatal}
	}
	return []string{string(dependency.Cut), string(dependency.Unavailable)}
}

func isWritingEffect(profile *trial.Profile) func(*trial.Calls, dependency.Point) bool {
	return func(c *trial.Calls, at dependency.Point) bool { return at.Writes && isEffect(profile)(c, at) }
}

func playMidPoll(p *play.Player) {
	p.Begin()
	p.FeedLeading()
	p.FeedPoll(halfOfRest(p))
	p.AwaitTrap(pace.Handled)
	if !p.Triggered() { // the program makes one write for a whole poll
		p.Stage.Input.Feed(halfOfRest(p))
		p.AwaitTrap(pace.PastTrap)
	}
	if !p.Triggered() {
		p.Abandon("")
	}
	p.AwaitGoal(pace.NextWave)
	p.Finish()
}

// halfOfRest returns the end of the next poll. The other half comes later, because only its commits pass the records that were dropped.
func halfOfRest(p *play.Player) int { return (p.Stage.Input.Fed() + p.Spec.Input.Len() + 1) / 2 }
