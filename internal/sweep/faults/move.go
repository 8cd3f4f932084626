package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// With the faults of this file, another broker takes over a partition, a group or a transaction.

const (
	movedLeaders      = "leaders that move"
	movedCoordinators = "coordinators that move"
)

var (
	moveFault = &Fault{
		Name: cell.Move, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a leader moved {}", Tried: movedLeaders, Script: playRule,
		// With one broker, the entry of crash names the flag.
		Applies: func(profile *trial.Profile) bool { return profile.Brokers > 1 && produces(profile) },
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			return atCluster(profile, cell.Move, profile.ProduceTarget()), whyOneBroker(profile, movedLeaders, true)
		},
	}
	moveCoordinatorFault = &Fault{
		Name: cell.Move, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a coordinator moved {}", Tried: movedCoordinators, Script: playRule,
		Owns: func(c cell.Cell) bool { return c.API != "produce" && c.API != "fetch" }, Applies: never,
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			// A share group has no coordinator for its acknowledgements, and their rules name no partitions.
			return atCluster(profile, cell.Move, profile.CoordinatorTargets()...), nil
		},
	}
	moveInputFault = &Fault{
		Name: cell.Move, Class: cell.ClassFailure, Moment: "a leader of the input moved {}", Tried: movedLeaders, Script: playRule,
		Owns: func(c cell.Cell) bool { return c.API == "fetch" }, Lenient: always, Wrong: damage, MayGiveUp: true,
		Applies: func(profile *trial.Profile) bool { return profile.Brokers > 1 && !profile.Upstream && profile.Reads() },
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			return atCluster(profile, cell.Move, profile.FetchTarget()), nil
		},
		// A program may exit at the error of the old leader.
		Parts: func(c cell.Cell) []cell.Cell { return []cell.Cell{c.WithFault(c.API, c.Phase, cell.Kill)} },
	}
)
