package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file gives the consumers of an application the fault of backlog.go, at the first request that gives them a record.

func backlogAtRequest(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
	r := profile.Request.Openers[profile.Process.Instance]
	if r == nil {
		return nil, nil
	}
	own := r.Processes[slices.IndexFunc(r.Processes, func(s cell.ProcessProfile) bool { return s.Instance == profile.Process.Instance })]
	writesInput := slices.ContainsFunc(own.Outputs, func(topic string) bool { return slices.Contains(own.Inputs, topic) })
	switch what := "a backlog" + profile.OfProcess(); {
	case len(r.Processes) < 2 || profile.FixedAddress || writesInput || r.First != nil && r.FirstWriter().Instance == own.Instance:
		return nil, cell.NotTried(what, "the same process writes those records, or takes the request", "")
	case profile.Commits+profile.TxnCommits == 0:
		return nil, cell.NotTried(what, whyNoCommit(profile), "")
	}
	t := r.Trial(cell.First, cell.NewHit(cell.Before, FaultBacklog, "", ""), stage.Point{}).Named("start", cell.Before)
	t.Topics = own.Inputs
	return []cell.Trial{t}, nil
}
