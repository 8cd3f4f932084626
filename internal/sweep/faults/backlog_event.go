package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file gives the consumers of an application the fault of backlog.go, at the first request that gives them a record.

func backlogAtRequest(l *cell.Load) ([]cell.Trial, []cell.Untried) {
	r := l.Request.Openers[l.Share.Instance]
	if r == nil {
		return nil, nil
	}
	own := r.Shares[slices.IndexFunc(r.Shares, func(s cell.Share) bool { return s.Instance == l.Share.Instance })]
	writesInput := slices.ContainsFunc(own.Outputs, func(topic string) bool { return slices.Contains(own.Inputs, topic) })
	switch what := "a backlog" + l.OfProcess(); {
	case len(r.Shares) < 2 || l.FixedAddress || writesInput || r.First != nil && r.FirstWriter().Instance == own.Instance:
		return nil, cell.NotTried(what, "the same process writes those records, or takes the request", "")
	case l.Commits+l.TxnCommits == 0:
		return nil, cell.NotTried(what, whyNoCommit(l), "")
	}
	t := r.Trial(cell.First, cell.NewHit(cell.Before, FaultBacklog, "", ""), stage.Point{}).Named("start", cell.Before)
	t.Topics = own.Inputs
	return []cell.Trial{t}, nil
}
