package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file gives the consumers of an application the fault of backlog.go, at the first request that gives them a record.

// backlogAtRequest returns the cell that keeps a consumer down until its first record is written.
func backlogAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	r := profile.Request.Openers[profile.Process.Instance]
	if r == nil {
		return nil, nil // the consumer gets its first record from another operation
	}
	own := r.Processes[slices.IndexFunc(r.Processes, func(s trial.ProcessProfile) bool { return s.Instance == profile.Process.Instance })]
	what := "a backlog" + profile.OfProcess()
	if feedsItself(r, own) {
		return nil, trial.NotTried(what, "the same process writes those records, or takes the request", "")
	}
	// A consumer that never commits may begin at the end on purpose, such as one that pushes live events to browsers.
	if profile.Commits+profile.TxnCommits == 0 {
		return nil, trial.NotTried(what, whyNoCommit(profile), "")
	}
	t := r.Trial(cell.First, trial.NewHit(cell.Before, FaultBacklog, "", ""), trial.Point{}).Named("start", cell.Before)
	t.Topics = own.Inputs
	return []trial.Trial{t}, nil
}

// feedsItself reports whether nothing would write the record of a request while its consumer is down.
func feedsItself(r *trial.RequestProfile, consumer trial.ProcessProfile) bool {
	if len(r.Processes) < 2 {
		return true // No other process could write it. With --listen, all processes count as one.
	}
	if slices.ContainsFunc(consumer.Outputs, func(topic string) bool { return slices.Contains(consumer.Inputs, topic) }) {
		return true // the process produces to a topic that it reads
	}
	return r.First != nil && r.FirstWriter().Instance == consumer.Instance // the process also serves the HTTP request
}
