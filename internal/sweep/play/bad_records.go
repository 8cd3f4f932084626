package play

import (
	"bytes"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// InjectBad gives a consumer two bad records. The first comes alone, and ends the Fetch that is waiting. The next Fetch is held until the
// request has written its record behind the second, so that both come in one batch.
func (q *RequestPlayer) InjectBad(value []byte) {
	s, t := q.Stage, q.Spec.Timers
	hold := s.Arm(trial.Point{Phase: cell.Before, Requests: "fetch" + trial.TopicCondition(q.Trial.Topics) + " times=all"}, trial.Hold)
	q.injectEverywhere(value)
	if q.injected == nil {
		q.Abandon("the process reads no topic that is compared")
	}
	q.Reach()
	if q.Failed() {
		return
	}
	restarts := q.Rec.Restarts
	v := q.AwaitFor(t.Quiet, func(v *stage.Snapshot) bool {
		return q.isPastInjected(v) && hold.Fired() > 0 || q.Rec.Restarts > restarts
	})
	if q.Rec.Restarts > restarts || hold.Fired() == 0 {
		hold.Release()
		q.awaitUp() // a process that exits there takes no request
		return
	}
	q.injectEverywhere(value)
	q.afterSend = func() {
		q.awaitRecord(v)
		hold.Release()
	}
}

// injectEverywhere writes a bad record to each partition from which the process gets the request's records.
func (q *RequestPlayer) injectEverywhere(value []byte) {
	s := q.Stage
	for at := range s.Snapshot().Current(s.Target.Number).Positions {
		topic := s.Outputs.PlainName(at.Topic)
		usual := q.Base.App.Usual.Outputs[topic]
		if !slices.Contains(q.Trial.Topics, topic) || len(usual) == 0 {
			continue
		}
		isTaken := func(key []byte) bool {
			hasIt := func(r compare.Record) bool { return bytes.Equal(r.Key, key) }
			return slices.ContainsFunc(usual, hasIt) || slices.ContainsFunc(q.Rec.Outputs[topic], hasIt) || q.Spec.RequestFile.Mentions(string(key))
		}
		q.injected = append(q.injected, s.Input.Inject(at, lookalike(usual[0], usual, value, isTaken), q.Trial.Fault, cell.BadRecords[q.Trial.Fault]))
	}
}

// isBefore reports whether a group that commits without faults has not committed past a record.
func (q *RequestPlayer) isBefore(v *stage.Snapshot, at trace.Location) bool {
	first := q.Base.First
	for group, offset := range v.Inputs[at.Partition].Groups {
		isOwn := func(c trace.Commit) bool {
			return naming.PlainName(c.Group, first.Name) == naming.PlainName(group, q.Rec.Name)
		}
		if offset <= at.Offset && slices.ContainsFunc(first.Trace.Commits, isOwn) {
			return true
		}
	}
	return v.Inputs[at.Partition].Committed <= at.Offset
}

// isPastInjected reports whether all groups have committed past the bad records.
func (q *RequestPlayer) isPastInjected(v *stage.Snapshot) bool {
	return !slices.ContainsFunc(q.injected, func(at trace.Location) bool { return q.isBefore(v, at) })
}

// awaitUnblocked ends a cell whose request waits behind a bad record. It goes by time, because a process that tries again and again is never silent.
func (q *RequestPlayer) awaitUnblocked() {
	if q.injected == nil {
		return
	}
	t, usual := q.Spec.Timers, q.Base.Pace
	waits := func(v *stage.Snapshot) bool {
		return slices.ContainsFunc(q.injected, func(at trace.Location) bool {
			return q.isBefore(v, at) && v.Written[at.Partition] > at.Offset
		})
	}
	isThrough := func(v *stage.Snapshot) bool {
		return q.isPastInjected(v) || !waits(v) && v.Idle >= usual.Patience(t.Quiet)
	}
	limit := max(usual.StallTime(t, true), usual.CommitPause(t)) + usual.Startup
	v := q.AwaitFor(limit, isThrough)
	if waits(v) && !q.isBefore(v, q.injected[0]) { // it is past the first, and may need as long for the second
		v = q.AwaitFor(limit, isThrough)
	}
	if waits(v) {
		q.end(recording.Stuck, "the program does not get on")
	}
}

// withoutInjected returns the outputs without the bad records.
func (q *RequestPlayer) withoutInjected(outputs compare.Run) compare.Run {
	if q.injected == nil {
		return outputs
	}
	outputs = maps.Clone(outputs)
	for _, at := range q.injected {
		if topic := q.Stage.Outputs.PlainName(at.Partition.Topic); outputs[topic] != nil {
			outputs[topic] = slices.DeleteFunc(slices.Clone(outputs[topic]), func(r compare.Record) bool {
				return r.Partition == at.Partition.Partition && r.Offset == at.Offset
			})
		}
	}
	return outputs
}

// BadRecord returns a record that looks like an input record but for its value. It has a new key, and only the headers that all records of the
// topic share, because another one may be an id.
func BadRecord(s *spec.Spec, like int, value []byte) compare.Record {
	in := s.Input
	var ofTopic []compare.Record
	keys := make(map[string]bool)
	for i, other := range in.Records {
		if keys[string(other.Key)] = true; in.Index.Input(i).Topic == in.Index.Input(like).Topic {
			ofTopic = append(ofTopic, other)
		}
	}
	return lookalike(in.Records[like], ofTopic, value, func(key []byte) bool { return keys[string(key)] || in.Index.HasWord(string(key)) })
}

func lookalike(like compare.Record, ofTopic []compare.Record, value []byte, isTaken func(key []byte) bool) compare.Record {
	r := compare.Record{Key: newKey(like.Key, isTaken), Value: value, Headers: slices.Clone(like.Headers)}
	for _, other := range ofTopic {
		r.Headers = slices.DeleteFunc(r.Headers, func(h readback.Header) bool {
			return !slices.ContainsFunc(other.Headers, func(o readback.Header) bool { return o.Key == h.Key && bytes.Equal(o.Value, h.Value) })
		})
	}
	return r
}

// newKey changes the letters and digits of a key from its end, so that the key keeps its format. In a key without those, it changes the last byte.
func newKey(like []byte, isTaken func([]byte) bool) []byte {
	for i := range slices.Backward(like) {
		key := bytes.Clone(like)
		for _, alphabet := range []string{"9876543210", "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"} {
			for j := 0; j < len(alphabet) && slices.Contains([]byte(alphabet), like[i]); j++ {
				if key[i] = alphabet[j]; !isTaken(key) {
					return key
				}
			}
		}
	}
	for b := byte(126); len(like) > 0 && b > 0; b-- {
		if key := append(bytes.Clone(like[:len(like)-1]), b); !isTaken(key) {
			return key
		}
	}
	return []byte("fencepost")
}
