package faults

import (
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const faultRetryTopic = "retry-topic"

// retryTopicFault fails a call of two records, so that they go to a retry topic, and holds the second call of the earlier one. If a commit
// in that topic passes the record meanwhile, the program is killed, and the call is dropped.
var retryTopicFault = &Fault{
	Name: faultRetryTopic, Class: cell.ClassStop, Needs: cell.NeedsWrite, Moment: "a failure {} sent a record to a retry topic, and its next call was held", Tried: "a slow retry", Untried: "a retry topic",
	Cells: retryTopicCells, Script: playRetryTopic, Follows: showsRetryTopic, Applies: func(profile *cell.Profile) bool { return profile.Reads() && writesToDependency(profile) },
	Lenient: always, Breaks: losses,
	// A retry topic changes the order of the work, and with it fields such as a running total. With Compare, those are not judged.
	Aim: baseline.Aim{Compare: func(b *baseline.Baseline, outputs compare.Run) []compare.Finding { return b.Reference.Compare(outputs) }},
}

func retryTopicCells(profile *cell.Profile) (all []cell.Trial, _ []cell.Untried) {
	for _, failure := range []dependency.Action{dependency.Cut, dependency.Unavailable} {
		all = append(all, profile.AtCalls(cell.Before, faultRetryTopic, stage.Action(failure), func(c *cell.Calls, _ dependency.Point) bool {
			return c.Kind.Failure() == failure && c.Dependency != stage.RegistryVariable // a client asks the registry only once
		})...)
	}
	return all, nil
}

// showsRetryTopic reports whether the failure with which a cell of this fault begins has sent a record to a retry topic.
func showsRetryTopic(r *recording.Recording, b *baseline.Baseline) bool {
	hasFailed := func(c cell.Calls) bool { return c.Dependency == r.Cell.API && string(c.Kind.Failure()) == r.Cell.Fault }
	return r.Cell.Phase == cell.Before && slices.ContainsFunc(b.Profile.Calls, hasFailed) && len(retryWrites(r.Acts, &r.Trace, r.Name, b)) > 0
}

// retryWrites returns the writes of input records after a failed call, to topics that the program reads and does not write without faults.
func retryWrites(acts []trace.Act, state *trace.State, run string, b *baseline.Baseline) (all []trace.Act) {
	failed := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Called && a.Fault != "" })
	if failed < 0 {
		return nil
	}
	usual := slices.Concat(b.Survey.Written, b.Survey.Skipped)
	for _, a := range acts {
		hasRecord := a.Kind == trace.Written && a.Applied && len(a.Inputs)+len(a.Numbers) > 0
		if !hasRecord || a.Seconds < acts[failed].Seconds || slices.Contains(usual, stage.PlainName(a.Topic, run)) {
			continue
		}
		if slices.ContainsFunc(slices.Collect(maps.Keys(endsIn(a.Topic, state))), state.Reads) {
			all = append(all, a)
		}
	}
	return all
}

// endsIn returns the offset after the last record that the program has written to each partition of a topic.
func endsIn(topic string, state *trace.State) map[trace.Partition]int64 {
	ends := maps.Clone(state.Written)
	maps.DeleteFunc(ends, func(p trace.Partition, _ int64) bool { return p.Topic != topic })
	return ends
}

// A heldRetry is the call for a record of a retry topic, while it is held.
type heldRetry struct {
	*play.Player
	trap   stage.CallTrap
	spares []stage.CallTrap          // hold the calls that come while the script looks at an earlier one
	ends   map[trace.Partition]int64 // of the topic, when the call came
	delay  time.Duration             // from the write of the record to the call
}

func playRetryTopic(p *play.Player) {
	s := p.Stage
	p.Begin()
	p.WarmUp(p.Base.Profile.RecordOf(p.Trial.Point.Dependency))
	r := &heldRetry{Player: p}
	for range maxCallsAtOnce {
		r.arm(p.Trial.Point.Call.Nth + 1)
	}
	input := p.Spring()
	r.await()
	for _, spare := range r.spares {
		spare.Release()
	}
	if p.Failed() {
		return
	}
	p.Reach()
	// The consumer of the retry topic may commit on a timer, which no run without faults has shown.
	patience := min(max(p.Base.Pace.CommitTime(), p.Spec.Timers.LongestPause()), p.Spec.Timers.Silent)
	r.failFollowers(patience)
	p.Reach()
	isPassed := r.isPassed(p.AwaitFor(r.delay+patience, r.isDecided))
	if isPassed {
		r.awaitInputCommit(s.Input.Locations()[input], patience)
	}
	switch {
	case r.hasEnded(): // a second failure is more than this cell asks a program to survive
		p.Abandon("the program has not waited for the held call")
	case isPassed:
		p.Rec.Retry.Killed = true
		p.Note(trace.Disturbed, "a commit in %s passes the record, whose call is held", phrase.Quote(p.Rec.Retry.Topic))
		caller := r.trap.Call().Instance
		s.Instances[slices.IndexFunc(s.Instances, func(in *stage.Instance) bool { return in.Number == caller })].Kill()
		r.trap.Drop()
	}
	r.trap.Release()
	p.Reach()
	p.AwaitFor(p.Spec.Timers.Silent, func(v *stage.Snapshot) bool { return v.Ready && v.Idle >= r.delay+p.Spec.Timers.Wave })
	p.Finish()
}

// maxCallsAtOnce is the number of calls that are held while the script looks for the retry among them.
const maxCallsAtOnce = 16

// arm adds a spare trap for the nth call like that of the cell, in any process. A call springs only the oldest trap.
func (r *heldRetry) arm(nth int) {
	at := r.Trial.Point
	at.Call.Nth, at.Call.Instance = nth, 0
	trap, ok := r.Stage.Arm(at, stage.Hold).(stage.CallTrap)
	if ok { // nil after an error
		r.spares = append(r.spares, trap)
	}
}

// await lets calls pass until one is for a record that the program has fetched from a retry topic. Without one, it abandons the cell.
func (r *heldRetry) await() {
	s, t := r.Stage, r.Spec.Timers
	writes := func(v *stage.Snapshot) []trace.Act {
		return retryWrites(s.Kafka.Trace.Acts(), &v.State, r.Rec.Name, r.Base)
	}
	for end := time.Now().Add(t.Silent); !r.Failed(); {
		r.trap, r.spares = r.spares[0], r.spares[1:]
		r.AwaitFor(time.Until(end), func(v *stage.Snapshot) bool {
			isWaiting := func(a trace.Act) bool { return len(uncommitted(endsIn(a.Topic, &v.State), v)) > 0 }
			return r.trap.Fired() > 0 || v.Idle >= r.Base.Pace.Patience(t.LongestPause()) && !slices.ContainsFunc(writes(v), isWaiting)
		})
		if r.trap.Fired() == 0 || time.Now().After(end) {
			r.trap.Release()
			r.Abandon("no call has come again by way of a retry topic")
			return
		}
		call, v := r.trap.Call(), s.Snapshot()
		for _, a := range slices.Backward(writes(v)) {
			isOfRecord := len(call.Inputs) == 0 || slices.ContainsFunc(call.Inputs, func(n int) bool { return slices.Contains(a.Inputs, n) })
			if isOfRecord && wasFetched(a.Topic, v) {
				r.Rec.Retry, r.ends = recording.Retry{Topic: stage.PlainName(a.Topic, r.Rec.Name)}, endsIn(a.Topic, &v.State)
				r.delay = max(0, time.Duration((s.Kafka.Trace.Seconds(call.Began)-a.Ended)*float64(time.Second)))
				return
			}
		}
		r.arm(1)
		r.trap.Release()
	}
}

// wasFetched reports whether the program has got a record that it has written to a topic.
func wasFetched(topic string, v *stage.Snapshot) bool {
	for partition, start := range v.Topics[topic].Starts {
		in := v.Inputs[trace.Partition{Topic: topic, Partition: partition}]
		if in.WasDelivered(start) {
			return true
		}
	}
	return false
}

// maxFollowers is the number of records whose call fails after that of the held one.
const maxFollowers = 4

// failFollowers fails the call of one record after the other, until one has followed the held record into its partition.
func (r *heldRetry) failFollowers(patience time.Duration) {
	s := r.Stage
	isFollowed := func(v *stage.Snapshot) bool {
		isLast := func(p trace.Partition) bool { return v.Written[p] == r.ends[p] }
		return r.hasEnded() || !slices.ContainsFunc(uncommitted(r.ends, v), isLast)
	}
	next, _ := slices.BinarySearch(r.Base.Effective, s.Input.Fed())
	for _, input := range r.Base.Effective[next:min(next+maxFollowers, len(r.Base.Effective))] {
		if isFollowed(s.Snapshot()) {
			return
		}
		failure := s.Arm(r.Trial.Point, r.Trial.Action)
		if r.Failed() {
			return
		}
		s.Input.Feed(input + 1)
		at := s.Input.Locations()[input]
		isTried := func(v *stage.Snapshot) bool {
			return failure.Fired() > 0 || v.Inputs[at.Partition].Committed > at.Offset
		} // or filtered out
		v := r.AwaitFor(patience, isTried)
		failure.Release()
		if !isTried(v) { // one thread reads both topics
			return
		}
		r.AwaitFor(r.delay+r.Spec.Timers.Quiet, isFollowed) // the next failure must not hit its retry
	}
}

// awaitInputCommit keeps the next process from getting the record from the input again. Some programs commit it only after later records.
func (r *heldRetry) awaitInputCommit(at stage.Location, patience time.Duration) {
	if !r.AwaitCommit(at, patience) {
		r.Stage.Input.FeedRest()
		r.AwaitCommit(at, patience)
	}
}

// uncommitted returns the partitions in which some group has not committed up to their ends.
func uncommitted(ends map[trace.Partition]int64, v *stage.Snapshot) (behind []trace.Partition) {
	for p, end := range ends {
		in := v.Inputs[p]
		if slices.Min(append(slices.Collect(maps.Values(in.Groups)), in.Committed)) < end {
			behind = append(behind, p)
		}
	}
	return behind
}

func (r *heldRetry) hasEnded() bool { return !r.trap.Call().Ended.IsZero() }

func (r *heldRetry) isPassed(v *stage.Snapshot) bool { return len(uncommitted(r.ends, v)) == 0 }

func (r *heldRetry) isDecided(v *stage.Snapshot) bool { return r.isPassed(v) || r.hasEnded() }
