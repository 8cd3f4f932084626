package faults

import "github.com/fencepostmq/fencepost/internal/sweep/model/cell"

// This file gives the consumers of an application the records of bad_input.go.

func badRecordCells(name string) func(*cell.Profile) ([]cell.Trial, []cell.Untried) {
	return func(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
		switch {
		case !profile.Process.IsNew:
			return nil, nil // an earlier request has the cell for the same topics
		case profile.Commits+profile.TxnCommits == 0:
			return nil, cell.NotTried("bad input"+profile.OfProcess(), "it commits no offsets, so nothing shows whether it gets past a record", "")
		}
		t := profile.Request.Trial(profile.Request.Route, cell.NewHit(cell.Before, name, "", ""), cell.Point{}).Named("input", cell.Before)
		t.Topics = profile.Inputs
		return []cell.Trial{t}, nil
	}
}
