package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const killsTried = "kills of the program at {}"

// killFault sends SIGKILL before and after each kind of write.
var killFault = &Fault{
	Name: cell.Kill, Class: cell.ClassStop, Needs: trial.NeedsWrite, Verb: "was", Moment: "killed {}", Tried: killsTried, Cells: killCells, Script: playKill,
	Untried: "kills", Applies: writesToBroker,
	AtRequest: &AtRequest{Moment: trial.TheProcess + " was killed {}", Tried: killsTried, Cells: killsAtRequest, AtTrap: killHeld},
	Lenient:   isBeforeFirstCommit, Wrong: damage,
}

// killInFlight keeps a Produce request in flight before the kill, so that a program that does not wait for the
// acknowledgement has the time to commit.
const killInFlight = "delay 500ms, kill"

// killCells returns the kills of a process in a service: around its Produce requests and commits, after a Fetch, and after each call that writes.
// The kill after a Fetch comes at the next Fetch, which usually waits for the next wave. So it finds only work that takes longer than Timers.Wave.
func killCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	all = slices.Concat(profile.Trials(profile.ProduceTarget(), cell.Before, cell.Kill, killInFlight), profile.Trials(profile.ProduceTarget(), cell.After, cell.Kill, "kill"))
	for _, t := range profile.CommitTargets() {
		all = slices.Concat(all, profile.Trials(t, cell.Before, cell.Kill, "kill"), profile.Trials(t, cell.After, cell.Kill, "kill"))
	}
	all = append(all, profile.Trials(profile.FetchTarget(), cell.After, cell.Kill, "kill")...)
	if at := profile.InLastFile; at != nil && profile.Has(trial.NeedsInput) {
		// The first Fetch with records is in the first file. A restart there cannot show that the work of the last one is repeated.
		all = append(all, profile.FetchTarget().Trial(cell.After, cell.Kill, "kill", cell.FirstRequest).At(at.Name, at.Record))
	}
	atWrites := profile.AtCalls(cell.After, cell.Kill, trial.Hold, isWrite)
	return slices.Concat(all, profile.InEachTopic(cell.Kill, killInFlight), atWrites), nil
}

func playKill(p *play.Player) {
	p.Begin()
	if p.Trial.Point.Dependency != "" {
		// At a call, the proxy holds the response while the script kills the process.
		p.Spring()
		if !p.Failed() {
			p.Stage.Target.Kill()
			p.Trap.Drop()
		}
	} else {
		// At a Kafka request, the broker's fault rule does the kill.
		// A program that holds its outputs back comes to the request sooner when it is stopped.
		v := awaitRule(p, func(v *stage.Snapshot) bool { return p.Has(pace.HeldBack, v) })
		if !p.Reached() && p.Has(pace.HeldBack, v) {
			p.Stop(play.StopFlush)
			p.Restart(p.Stage.Reader)
		}
	}
	p.Finish()
}

// killsAtRequest returns the kills of a process for one HTTP request: before and after its calls, its Produce requests and its commits.
func killsAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	all := slices.Concat(
		profile.HitCalls(trial.AnyCall, trial.NewHit(cell.Before, cell.Kill, trial.Hold, ""), trial.NewHit(cell.After, cell.Kill, trial.Hold, "")),
		profile.HitProduces(trial.NewHit(cell.Before, cell.Kill, killInFlight, trial.FirstAttempt), trial.NewHit(cell.After, cell.Kill, "kill", trial.FirstAttempt)),
	)
	for _, t := range profile.CommitTargets() {
		if t.Requests == 0 {
			continue
		}
		if t.Api == "txn_offset_commit" {
			continue // the transaction would be aborted, as it is by the kill before its EndTxn
		}
		for _, phase := range cell.Phases {
			all = append(all, profile.Request.Trial(profile.Request.Route, trial.NewHit(phase, cell.Kill, "kill", ""), trial.Point{Requests: t.Api}))
		}
	}
	return append(all, killBeforeFirstCommit(profile)...), nil
}

// killBeforeFirstCommit returns the cell at the first record of a group. Without a commit, the next process begins where auto.offset.reset says.
func killBeforeFirstCommit(profile *trial.Profile) []trial.Trial {
	r := profile.Request.Openers[profile.Process.Instance]
	if r == nil || profile.Commits+profile.TxnCommits == 0 {
		return nil
	}
	i := slices.IndexFunc(r.Processes, func(s trial.ProcessProfile) bool { return s.Instance == profile.Process.Instance && s.FirstWork != nil })
	if i < 0 {
		return nil
	}
	return []trial.Trial{r.Trial(cell.First, trial.NewHit(cell.Before, cell.Kill, trial.Withhold, ""), *r.Processes[i].FirstWork).Named("fetch", cell.After)}
}

// isBeforeFirstCommit reports whether a cell comes from killBeforeFirstCommit, the only kill of an application that is named after a Fetch.
func isBeforeFirstCommit(c cell.Cell) bool {
	return isInApplication(c) && c.Fault == cell.Kill && c.API == "fetch"
}

// killHeld kills the process whose request or call is held.
func killHeld(q *play.RequestPlayer) {
	if q.Trial.Action != trial.Hold && q.Trial.Action != trial.Withhold {
		return // nothing is held, because the broker's fault rule does the kill itself
	}
	if q.Trial.Phase == cell.Before { // a wrong program gets the time to respond or to commit before its write is done
		q.Stage.Sleep(q.Spec.Timers.Hold)
		q.AwaitEarlyCommit()
	}
	q.Stage.Target.Kill()
	q.Trap.Drop()
}
