package faults

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// The faults of this file delay the event of one request, and send a later request about the same entity meanwhile. See baseline/plan/lags.go.

// relayLagFault fails a send of a relay, whose retry the next event with that key must not overtake.
var relayLagFault = &Fault{
	Name: cell.Lag, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Tried: trial.LagTried, Lenient: always, Applies: never,
	Moment:    "a send of " + trial.TheProcess + " failed, and the next request for that key came before the retry",
	Owns:      func(c cell.Cell) bool { return isInApplication(c) && c.API == "produce" },
	AtRequest: &AtRequest{Cells: relayLagCells},
}

// maxFailedSends is 2 for a relay that goes on after a failed row, and retries it at its next poll. Only that poll has the later row, too.
// One failure is for a relay that puts the row off, because there a second would hit the later row.
const maxFailedSends = 2

func relayLagCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	for _, lag := range ownLags(profile) {
		for sends := 1; sends <= maxFailedSends && lag.IsAtRelay(); sends++ {
			hit := trial.NewHit(cell.Before, cell.Lag, trial.Action(ended.FatalError.Produce), fmt.Sprint(" times=", sends))
			t := profile.Request.Trial(fmt.Sprint(profile.Request.Route, ".", sends), hit, trial.Point{Requests: trial.ProducesTo(lag.Topic)})
			all = append(all, withLag(t, lag))
		}
	}
	return all, nil
}

// consumerLagFault returns no records of one topic or partition for a while, so that an event in another one overtakes them.
var consumerLagFault = &Fault{
	Name: cell.Lag, Class: cell.ClassFailure, Tried: trial.LagTried, Unproven: mayNeverOvertake, Lenient: always, Applies: never,
	Moment:    "an event reached " + trial.TheProcess + " only after that of a later request",
	Owns:      func(c cell.Cell) bool { return isInApplication(c) && c.API == "fetch" },
	AtRequest: &AtRequest{Cells: consumerLagCells, Before: (*play.RequestPlayer).BeginLag},
}

// lagUntilReleased is longer than any script lets a topic lag.
const lagUntilReleased trial.Action = "lag 1h"

func consumerLagCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	for _, lag := range ownLags(profile) {
		if lag.IsAtRelay() {
			continue
		}
		if profile.IsShareConsumer() {
			return nil, trial.NotTried(trial.LagTried, "a share consumer sends no Fetch", "")
		}
		at := trial.Point{Requests: "fetch" + trial.TopicCondition([]string{lag.Topic})}
		position := profile.Request.Route
		if lag.OfPartition {
			position += ".partition"
		}
		all = append(all, withLag(profile.Request.Trial(position, trial.NewHit(cell.Before, cell.Lag, lagUntilReleased, ""), at), lag))
	}
	return all, nil
}

// anyLags are those of the imaginary application of PossibleRequestTrials.
var anyLags = []trial.Lag{
	{Second: 1, Topic: "*", SecondTopic: "*", Label: "POST /"},
	{Second: 1, Topic: "*", SecondTopic: "other", Label: "POST /", Instance: 1},
}

// ownLags returns the lags of a process that begin with a request of the profile's operation.
func ownLags(profile *trial.Profile) (own []trial.Lag) {
	for _, lag := range profile.Lags {
		if lag.Instance == profile.Process.Instance && slices.Contains(profile.Request.Peers, lag.First) {
			own = append(own, lag)
		}
	}
	return own
}

func withLag(t trial.Trial, lag trial.Lag) trial.Trial {
	t.Request, t.RequestIndex, t.Lag = lag.Label, lag.First, lag
	return t
}
