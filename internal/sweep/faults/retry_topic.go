package faults

import (
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

const faultRetryTopic = "retry-topic"

// retryTopicFault fails a call of two records, so that they go to a retry topic, and holds the second call of the earlier one. If a commit
// in that topic passes the record meanwhile, the program is killed, and the call is dropped.
var retryTopicFault = &Fault{
	Name: faultRetryTopic, Class: cell.ClassStop, Needs: trial.NeedsWrite, Moment: "a failure {} sent a record to a retry topic, and its next call was held", Tried: "a slow retry", Untried: "a retry topic",
	Cells: retryTopicCells, Script: playRetryTopic, Follows: showsRetryTopic, Applies: func(profile *trial.Profile) bool { return profile.Reads() && writesToDependency(profile) },
	Lenient: always, Wrong: losses,
	// A retry topic changes the order of the work, and with it fields such as a running total. With Compare, those are not judged.
	Aim: shortfall.Aim{Compare: func(b *baseline.Baseline, outputs compare.Run) []compare.Finding { return b.Reference.Compare(outputs) }},
}

// retryTopicCells returns a cell at each call, with the failure that fits its dependency: a cut connection, or status 503.
func retryTopicCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	for _, failure := range []dependency.Action{dependency.Cut, dependency.Unavailable} {
		all = append(all, profile.AtCalls(cell.Before, faultRetryTopic, trial.Action(failure), func(c *trial.Calls, _ dependency.Point) bool {
			return c.Kind.Failure() == failure && c.Dependency != spec.RegistryVariable // a client asks the registry only once
		})...)
	}
	return all, nil
}

// showsRetryTopic reports whether r is a cell with one failed call, a cut or a 503, after which the program wrote a record to a retry topic.
func showsRetryTopic(r *recording.Recording, b *baseline.Baseline) bool {
	hasFailed := func(c trial.Calls) bool {
		return c.Dependency == r.Cell.API && string(c.Kind.Failure()) == r.Cell.Fault
	}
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
		if !hasRecord || a.Seconds < acts[failed].Seconds {
			continue
		}
		if slices.Contains(usual, naming.PlainName(a.Topic, run)) {
			continue // the program also writes the topic without faults
		}
		partitions := slices.Collect(maps.Keys(endsIn(a.Topic, state)))
		if slices.ContainsFunc(partitions, state.Reads) {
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

// playRetryTopic checks that a record is not lost on its way through a retry topic.
func playRetryTopic(p *play.Player) {
	s := p.Stage
	p.Begin()
	p.WarmUp(p.Base.Profile.RecordOf(p.Trial.Point.Dependency))

	// The call fails, and the program sends the record to the retry topic. When it makes the call again from there, that call is held.
	r := &heldRetry{Player: p}
	for range maxCallsAtOnce { // a trap holds one call, and calls for other records may come before the retry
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

	// The call of a later record fails, too, so that this record follows the held one into the retry topic.
	// The consumer of the retry topic may commit on a timer, which no run without faults has shown.
	patience := min(max(p.Base.Pace.CommitTime(), p.Spec.Timers.LongestPause()), p.Spec.Timers.Silent)
	r.failFollowers(patience)
	p.Reach()

	// If the program commits past the held record in the retry topic, it is killed.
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

// arm adds a spare trap for the nth call like that of the cell, in any process. A call triggers only the oldest trap.
func (r *heldRetry) arm(nth int) {
	at := r.Trial.Point
	at.Call.Nth, at.Call.Instance = nth, dependency.AnyInstance
	trap, ok := r.Stage.Arm(at, trial.Hold).(stage.CallTrap)
	if ok { // nil after an error
		r.spares = append(r.spares, trap)
	}
}

// await lets calls pass until one is for a record that the program has fetched from a retry topic. Without one, it abandons the cell.
func (r *heldRetry) await() {
	deadline := time.Now().Add(r.Spec.Timers.Silent)
	for !r.Failed() {
		r.trap, r.spares = r.spares[0], r.spares[1:]
		r.AwaitFor(time.Until(deadline), func(v *stage.Snapshot) bool { return r.trap.Fired() > 0 || r.expectsNoRetry(v) })
		if r.trap.Fired() == 0 || time.Now().After(deadline) {
			r.trap.Release()
			r.Abandon("no call has come again by way of a retry topic")
			return
		}
		call, v := r.trap.Call(), r.Stage.Snapshot()
		if write, ok := r.fetchedWriteOf(call.Inputs, v); ok {
			r.Rec.Retry = recording.Retry{Topic: naming.PlainName(write.Topic, r.Rec.Name)}
			r.ends = endsIn(write.Topic, &v.State)
			seconds := r.Stage.Kafka.Trace.Seconds(call.Began) - write.Ended
			r.delay = max(0, time.Duration(seconds*float64(time.Second)))
			return
		}
		// The call is not the retry. Replace its trap, and let it pass.
		r.arm(1)
		r.trap.Release()
	}
}

// writes returns the writes to retry topics so far.
func (r *heldRetry) writes(v *stage.Snapshot) []trace.Act {
	return retryWrites(r.Stage.Kafka.Trace.Acts(), &v.State, r.Rec.Name, r.Base)
}

// expectsNoRetry reports whether the program has been idle for long, and has committed all that it has written to retry topics.
func (r *heldRetry) expectsNoRetry(v *stage.Snapshot) bool {
	if v.Idle < r.Base.Pace.Patience(r.Spec.Timers.LongestPause()) {
		return false
	}
	return lists.Every(r.writes(v), func(a trace.Act) bool { return len(uncommitted(endsIn(a.Topic, &v.State), v)) == 0 })
}

// fetchedWriteOf returns the last write of one of a call's input records to a retry topic from which the program has fetched.
// If the call names no record, the write of any record will do.
func (r *heldRetry) fetchedWriteOf(inputs []int, v *stage.Snapshot) (write trace.Act, ok bool) {
	for _, a := range slices.Backward(r.writes(v)) {
		isOfRecord := len(inputs) == 0 || slices.ContainsFunc(inputs, func(n int) bool { return slices.Contains(a.Inputs, n) })
		if isOfRecord && wasFetched(a.Topic, v) {
			return a, true
		}
	}
	return trace.Act{}, false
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
		// The held record is in one of the uncommitted partitions of the retry topic, so each of them needs a later record.
		hasGrown := func(p trace.Partition) bool { return v.Written[p] != r.ends[p] }
		return r.hasEnded() || lists.Every(uncommitted(r.ends, v), hasGrown)
	}
	next, _ := slices.BinarySearch(r.Base.Effective, s.Input.Fed())
	for _, input := range r.Base.Effective[next:min(next+maxFollowers, len(r.Base.Effective))] {
		if isFollowed(s.Snapshot()) || input >= r.Spec.Input.EndOfFile(s.Input.Fed()-1) {
			return
		}
		failure := s.Arm(r.Trial.Point, r.Trial.Action)
		if r.Failed() {
			return
		}
		s.Input.Feed(input + 1)
		at := s.Input.Locations()[input]
		isTried := func(v *stage.Snapshot) bool {
			isCommitted := v.Inputs[at.Partition].Committed > at.Offset // as when the program filters the record out
			return failure.Fired() > 0 || isCommitted
		}
		v := r.AwaitFor(patience, isTried)
		failure.Release()
		if !isTried(v) {
			return // one thread reads both topics, and waits for the held call
		}
		r.AwaitFor(r.delay+r.Spec.Timers.Quiet, isFollowed) // the next failure must not hit its retry
	}
}

// awaitInputCommit keeps the next process from getting the record from the input again. Some programs commit it only after later records.
func (r *heldRetry) awaitInputCommit(at trace.Location, patience time.Duration) {
	if !r.AwaitCommit(at, patience) {
		r.Stage.Input.FeedRest()
		r.AwaitCommit(at, patience)
	}
}

// uncommitted returns the partitions in which some group has not committed up to their ends.
func uncommitted(ends map[trace.Partition]int64, v *stage.Snapshot) (behind []trace.Partition) {
	for p, end := range ends {
		in := v.Inputs[p]
		lowest := in.Committed
		for _, offset := range in.Groups {
			lowest = min(lowest, offset)
		}
		if lowest < end {
			behind = append(behind, p)
		}
	}
	return behind
}

// hasEnded reports whether the program has stopped waiting for the held call.
func (r *heldRetry) hasEnded() bool { return !r.trap.Call().Ended.IsZero() }

// isPassed reports whether the program has committed past the held record in the retry topic.
func (r *heldRetry) isPassed(v *stage.Snapshot) bool { return len(uncommitted(r.ends, v)) == 0 }

func (r *heldRetry) isDecided(v *stage.Snapshot) bool { return r.isPassed(v) || r.hasEnded() }
