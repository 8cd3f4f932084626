package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file gives the consumers of an application the records of bad_input.go.

func badRecordCells(name string) func(*trial.Profile) ([]trial.Trial, []trial.Untried) {
	return func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		switch {
		case !profile.Process.IsNew:
			return nil, nil // an earlier request has the cell for the same topics
		case profile.Commits+profile.TxnCommits == 0:
			return nil, trial.NotTried("bad input"+profile.OfProcess(), "it commits no offsets, so nothing shows whether it gets past a record", "")
		}
		return onceForTopics(profile, "input", name), nil
	}
}

// onceForTopics returns a scripted cell for a consumer of an application, unless an earlier request has it for the same topics.
func onceForTopics(profile *trial.Profile, api, fault string) []trial.Trial {
	if !profile.Process.IsNew {
		return nil
	}
	t := profile.Request.Trial(profile.Request.Route, trial.NewHit(cell.Before, fault, "", ""), trial.Point{}).Named(api, cell.Before)
	t.Topics = profile.Inputs
	return []trial.Trial{t}
}
