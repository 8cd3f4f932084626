package faults

import (
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

const fetchDisconnectTried = "a Fetch whose connection closes"

// The input flows for some rounds. Each has several steps, and one new leader.
const (
	flowRounds    = 3
	stepsPerRound = 8
	flowStep      = 250 * time.Millisecond
)

// fetchDisconnectFault gives the input new leaders while it flows, and closes the connection of a Fetch each time.
// A client that checks its position at the new leader, while another Fetch is under way, may return those records twice.
var fetchDisconnectFault = &Fault{
	Name: cell.Disconnect, Class: cell.ClassFailure, Moment: "the leader of the input changed, and the connection of a Fetch closed", Tried: fetchDisconnectTried,
	Owns: func(c cell.Cell) bool { return c.API == "fetch" }, Slow: true, HasOwnPace: true, Lenient: always, Wrong: damage, MayGiveUp: true,
	Script: playFetchDisconnect, Cause: (*cause.Evidence).RepeatedFetch,
	// A program may exit at the error.
	Parts: func(c cell.Cell) []cell.Cell { return []cell.Cell{c.WithFault(c.API, cell.After, cell.Kill)} },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if profile.Records == 0 || len(profile.Inputs) == 0 {
			return nil, nil
		}
		if why := whyNoNewLeader(profile); why != nil {
			return nil, why
		}
		if why := whyBatchesMustStay(profile, fetchDisconnectTried); why != nil {
			return nil, why
		}
		return trial.Scripted("fetch", cell.Before, cell.Disconnect), nil
	},
	AtRequest: &AtRequest{
		Moment: "the leader of a topic changed, and the connection of a Fetch of " + trial.TheProcess + " closed",
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if why := whyNoNewLeader(profile); why != nil {
				return nil, why
			}
			return onceForTopics(profile, "fetch", cell.Disconnect), nil
		},
		Before: func(q *play.RequestPlayer) {
			q.Trap = armAtFetch(q.Player, q.Trial.Topics, "move", 1)
			armAtFetch(q.Player, q.Trial.Topics, "disconnect", 2)
		},
	},
}

func whyNoNewLeader(profile *trial.Profile) []trial.Untried {
	switch {
	case profile.IsShareConsumer():
		return trial.UsuallyNotTried(fetchDisconnectTried, "a share consumer sends no Fetch", "")
	case profile.Upstream:
		return trial.NotTried(fetchDisconnectTried, "the cluster is a real one", "")
	}
	return nil
}

// armAtFetch sets a trap at the next Fetch of some topics. Each trap of a run needs its own number.
func armAtFetch(p *play.Player, topics []string, action trial.Action, number int) stage.Trap {
	return p.Stage.Arm(trial.Point{Phase: cell.Before, Requests: "fetch" + trial.TopicCondition(topics) + " name=sweep-fetch-" + strconv.Itoa(number)}, action)
}

// playFetchDisconnect moves a leader just before its next record. The connection closes only half a round later, because a client that
// has to connect again has no Fetch under way when it learns of the new leader.
func playFetchDisconnect(p *play.Player) {
	const steps = flowRounds * stepsPerRound
	in, records := p.Stage.Input, p.Spec.Input.Len()
	p.Begin()
	for step := 0; step < steps && !in.FedAll() && !p.Failed(); step++ {
		switch phase := step % stepsPerRound; {
		case p.Trial.WithoutFault:
			p.Reach()
		case phase == 1: // the consumer has a position by then
			next := in.Locations()[in.Fed()].Partition
			p.Stage.Kafka.MoveLeader(next)
			p.Note(trace.Disturbed, "%s gets a new leader", next)
			p.Reach()
		case phase == 1+stepsPerRound/2:
			armAtFetch(p, p.Base.Profile.Inputs, "disconnect", step)
		}
		in.Feed(((step+1)*records + steps - 1) / steps)
		p.AwaitFor(flowStep, func(*stage.Snapshot) bool { return false })
	}
	p.Finish()
}
