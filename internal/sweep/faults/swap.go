package faults

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

const faultSwap = "swap"

// swapFault is for a route whose first request lacks an effect even without faults. Every other cell would take that for right.
var swapFault = &Fault{
	Name: faultSwap, Class: cell.ClassNone, Needs: trial.NeedsWrite, Moment: "another request came first", Tried: "another request first", Applies: never,
	Judge: judgeSwap,
	AtRequest: &AtRequest{
		Script: play.Swapped,
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			r := profile.Request
			if !r.Swap.IsSet() || profile.Process.Instance != r.Processes[0].Instance {
				return nil, nil
			}
			t := r.Trial(r.Route, trial.NewHit(cell.Before, faultSwap, "", ""), trial.Point{}).Named("request", cell.Before)
			t.Swap = r.Swap
			return []trial.Trial{t}, nil
		},
	},
}

func judgeSwap(r *recording.Recording, b *baseline.Baseline) []judge.Problem {
	swap := r.Requests.Swap
	if !swap.IsSet() {
		return nil
	}
	first, second := b.App.Requests[swap.First], b.App.Requests[swap.Second]
	why := "the first request of " + first.Route + " is not in " + phrase.PlaceList(swap.Sinks)
	return []judge.Problem{{
		Outcome: cell.Lost, IsWrong: true, Sink: phrase.UserName(swap.Sinks[0]), Records: 1, Names: []string{first.String()}, Cause: why,
		Text:     fmt.Sprintf("%s gets %d, but is not in %s. It is there if %s comes first, and then that one is missing", first, b.App.Whole.Statuses[swap.First], phrase.PlaceList(swap.Sinks), second),
		Unproven: "the first request may lack that effect on purpose",
		Advice:   "connect the producer and the database before the first request, or let that request wait for the connection",
	}}
}
