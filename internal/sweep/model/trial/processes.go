package trial

import (
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file gives each process of a service the cells of its own requests and calls.

// A ProcessProfile is what one process sends to the broker.
type ProcessProfile struct {
	Name     string
	Instance int

	Inputs, Outputs                        []string // topics
	Produces, Commits, TxnCommits, TxnEnds int
	Acknowledges                           int

	// These are set only for one request.
	Group     Membership
	FirstWork *Point // its first write after it has got a record, or nil
	IsNew     bool   // no earlier route gives it records of the same topics
}

// of returns the profile of one process.
func (pr Profile) of(s ProcessProfile) *Profile {
	pr.Outputs, pr.Produces = s.Outputs, s.Produces
	pr.Commits, pr.TxnCommits, pr.TxnEnds, pr.Acknowledges = s.Commits, s.TxnCommits, s.TxnEnds, s.Acknowledges
	if s.Instance != trace.ReaderInstance {
		pr.Inputs = s.Inputs
	}
	pr.Processes, pr.Process = nil, s
	return &pr
}

// makes reports whether the process of a profile makes a call.
func (pr *Profile) makes(at dependency.Point) bool {
	return at.Instance == 0 || at.Instance == pr.Process.Instance
}

// PointsIn returns the points among the calls for one record or request. With several processes, each point belongs to one.
func PointsIn(s *spec.Spec, idle, busy []dependency.Call) (points []dependency.Point) {
	if s.ProcessCount() == 1 {
		return dependency.Points(idle, busy)
	}
	for i := range s.Members {
		points = append(points, dependency.PointsOf(trace.InstanceOf(i), idle, busy)...)
	}
	return points
}
