package sweep

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file gives each process of a service the cells of its own requests and calls.

// A Share is what one process sends to the broker.
type Share struct {
	Process  string
	Instance int

	Inputs, Outputs                        []string // topics
	Produces, Commits, TxnCommits, TxnEnds int
	Acknowledges                           int

	// Only the share in a request has these.
	Group     Membership
	FirstWork *stage.Point // its first write after it has got a record, or nil
	IsNew     bool         // no earlier route gives it records of the same topics
}

// sharesOf returns the share of each process in some acts of a run.
func sharesOf(s *Spec, r *Recording, acts []trace.Act) (all []Share) {
	for i, name := range s.instanceNames() {
		share, produces := Share{Process: name, Instance: stage.NumberOf(i)}, map[string]int{}
		for _, a := range acts {
			if a.Instance == share.Instance {
				share.add(&a, r, produces)
			}
		}
		all = append(all, share)
	}
	return all
}

func (s *Share) add(a *trace.Act, r *Recording, produces map[string]int) {
	for p := range a.Ranges {
		s.Inputs = appendNew(s.Inputs, plainName(p.Topic, r.Name))
	}
	slices.Sort(s.Inputs)
	if topic := plainName(a.Topic, r.Name); a.Kind == trace.Written && slices.Contains(r.Survey.Written, topic) {
		produces[topic]++
		s.Outputs, s.Produces = appendNew(s.Outputs, topic), max(s.Produces, produces[topic])
	}
	switch api, _, _ := strings.Cut(a.Text, " "); {
	case a.Kind != trace.Committed:
	case api == kmsg.OffsetCommit.Name():
		s.Commits++
	case api == kmsg.TxnOffsetCommit.Name():
		s.TxnCommits++
	case api == kmsg.EndTxn.Name():
		s.TxnEnds++
	default:
		s.Acknowledges++
	}
}

// of returns the load of one process.
func (l Load) of(s Share) *Load {
	l.Outputs, l.Produces = s.Outputs, s.Produces
	l.Commits, l.TxnCommits, l.TxnEnds, l.Acknowledges = s.Commits, s.TxnCommits, s.TxnEnds, s.Acknowledges
	if s.Instance != stage.ReaderNumber {
		l.Inputs = s.Inputs
	}
	l.Shares, l.share = nil, s
	return &l
}

// makes reports whether the process of a load makes a call.
func (l *Load) makes(at dependency.Point) bool {
	return at.Instance == 0 || at.Instance == l.share.Instance
}

// pointsIn returns the points among the calls for one record or request. With several processes, each point belongs to one.
func (s *Spec) pointsIn(idle, busy []dependency.Call) (points []dependency.Point) {
	if s.instances() == 1 {
		return dependency.Points(idle, busy)
	}
	for i := range s.members {
		points = append(points, dependency.PointsOf(stage.NumberOf(i), idle, busy)...)
	}
	return points
}
