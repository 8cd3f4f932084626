package sweep

import (
	"bytes"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file gives the consumers of an application the records of fault_bad_input.go.

func badRecordCells(name string) func(*Load) ([]Trial, []Untried) {
	return func(l *Load) ([]Trial, []Untried) {
		switch {
		case !l.share.IsNew:
			return nil, nil
		case l.Commits+l.TxnCommits == 0:
			return nil, untried("bad input"+l.ofProcess(), "it commits no offsets, so nothing shows whether it gets past a record", "")
		}
		t := l.request.trial(l.request.Route, hit{before, name, "", ""}, stage.Point{}).named("input", before)
		t.topics = l.Inputs
		return []Trial{t}, nil
	}
}

// injectBad writes a bad record to each partition from which the process gets the request's records, and ends the cell unless it gets past them.
func (q *requester) injectBad(value []byte) {
	s := q.stage
	for at := range s.Snapshot().Current(s.Target.Number).Positions {
		topic := s.Outputs.PlainName(at.Topic)
		usual := q.base.App.usual.Outputs[topic]
		if !slices.Contains(q.trial.topics, topic) || len(usual) == 0 {
			continue
		}
		isTaken := func(key []byte) bool {
			hasIt := func(r compare.Record) bool { return bytes.Equal(r.Key, key) }
			return slices.ContainsFunc(usual, hasIt) || slices.ContainsFunc(q.rec.Outputs[topic], hasIt) || q.spec.requests.Mentions(string(key))
		}
		q.injected = append(q.injected, s.Input.Inject(at, lookalike(usual[0], usual, value, isTaken), q.trial.Fault, badRecords[q.trial.Fault]))
	}
	if q.injected == nil {
		q.abandon("the process reads no topic that is compared")
	}
	q.reach()
	q.awaitFor(q.spec.Timers.Quiet, q.isPastInjected) // a process that exits there takes no request
	q.awaitUp()
}

// isBefore reports whether a group that commits without faults has not committed past a record.
func (q *requester) isBefore(v *stage.Snapshot, at stage.Location) bool {
	first := q.base.first
	for group, offset := range v.Inputs[at.Partition].Groups {
		isOwn := func(c trace.Commit) bool { return plainName(c.Group, first.Name) == plainName(group, q.rec.Name) }
		if offset <= at.Offset && slices.ContainsFunc(first.Trace.Commits, isOwn) {
			return true
		}
	}
	return v.Inputs[at.Partition].Committed <= at.Offset
}

// isPastInjected reports whether all groups have committed past the bad records.
func (q *requester) isPastInjected(v *stage.Snapshot) bool {
	return !slices.ContainsFunc(q.injected, func(at stage.Location) bool { return q.isBefore(v, at) })
}

// awaitUnblocked ends a cell whose request waits behind a bad record. It goes by time, because a process that tries again and again is never silent.
func (q *requester) awaitUnblocked() {
	if q.injected == nil {
		return
	}
	t, usual := q.spec.Timers, q.base.Pace
	waits := func(v *stage.Snapshot) bool {
		return slices.ContainsFunc(q.injected, func(at stage.Location) bool {
			return q.isBefore(v, at) && v.Written[at.Partition] > at.Offset
		})
	}
	isThrough := func(v *stage.Snapshot) bool {
		return q.isPastInjected(v) || !waits(v) && v.Idle >= usual.Patience(t.Quiet)
	}
	if v := q.awaitFor(max(usual.StallTime(t, true), usual.CommitPause(t))+usual.Startup, isThrough); waits(v) {
		q.end(Stuck, "the program does not get on")
	}
}

// withoutInjected returns the outputs without the bad records.
func (q *requester) withoutInjected(outputs compare.Run) compare.Run {
	if q.injected == nil {
		return outputs
	}
	outputs = maps.Clone(outputs)
	for _, at := range q.injected {
		if topic := q.stage.Outputs.PlainName(at.Partition.Topic); outputs[topic] != nil {
			outputs[topic] = slices.DeleteFunc(slices.Clone(outputs[topic]), func(r compare.Record) bool {
				return r.Partition == at.Partition.Partition && r.Offset == at.Offset
			})
		}
	}
	return outputs
}
