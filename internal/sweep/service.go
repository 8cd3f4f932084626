package sweep

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// begin runs Setup, starts the program, and waits until it reads its input.
func (r *run) begin() {
	r.setUp()
	r.deadline = time.Now().Add(r.timeout())
	r.start()
	r.awaitReady()
	if r.err != nil || r.input.Len() == 0 || len(r.written) > 0 || r.reference != nil {
		return
	}
	r.readEffects()
	r.early = map[string]int{compare.Effects: len(r.effects)}
	for name, topic := range r.Trace.State().Topics {
		r.early[r.plainName(name)] = topic.Records
	}
}

// feedWaves feeds the first n thirds of the input, each after the program has got the one before.
func (r *run) feedWaves(n int) {
	for wave := 1; wave <= n; wave++ {
		if len(r.written) < r.thirds(wave) {
			if len(r.written) > 0 {
				r.awaitFetched(wavePause)
			}
			r.feed(r.thirds(wave))
		}
	}
}

// finishAlone waits until a program is done whose result is not known beforehand, and stops it.
func (r *run) finishAlone() {
	for r.err == nil {
		v := r.await(r.isDoneAlone)
		if r.err == nil && !v.fetched {
			r.fail(r.withOutput("the program stopped reading its input, and was silent for %s", v.idle.Round(time.Second)))
		}
		if r.stopAndLook(v, stopDone) {
			return
		}
		r.restart()
	}
}

func (r *run) isDoneAlone(v *view) bool {
	t := r.Timers
	if v.quiet < t.Quiet || r.hasOpenTransaction(&v.State) {
		return false
	}
	if v.fetched && r.lookedAt.Before(v.active) {
		r.look()
	}
	switch {
	case v.quiet >= t.Silent:
		return true
	case !v.fetched:
		return false
	case r.effectsErr != nil:
		return v.quiet >= t.Lost
	case r.input.Len() == 0:
		return v.quiet >= t.Flush && countOutputs(r.outputs) > 0
	case r.covered: // wait for the commit of a group, because cells need to know how long it takes
		return v.settled || len(v.Members) == 0
	case len(v.Members) == 0 && countOutputs(r.outputs) > 0: // there may never be a commit
		return v.quiet >= t.Lost
	}
	return v.settled && v.quiet >= t.Flush
}

func countOutputs(outputs compare.Run) (n int) {
	for _, records := range outputs {
		n += len(records)
	}
	return n
}

// stopAndLook stops the program and reads its outputs. It reports false if a fault hit the shutdown, after which the
// program has to get another chance.
func (r *run) stopAndLook(v *view, reason string) bool {
	r.stop(reason)
	if r.err != nil {
		return true
	}
	r.broker.Finish(r.ctx)
	r.lookLast()
	if r.fired() == v.fired || r.interrupted == maxFailures {
		return true
	}
	r.interrupted++
	return false
}

// serveCell runs a service with the fault of its cell, until the result is whole or cannot become so.
func (r *run) serveCell() {
	if r.cell.Fault == faultBacklog {
		r.feed(r.thirds(1))
		r.note(trace.Fed, faultBacklog, "the program is not running yet")
	}
	r.begin()
	switch {
	case r.cell.Fault == faultRebalance:
		r.rebalance()
	case r.cell.Fault == faultSigterm:
		r.sigterm()
	case r.cell.Fault == faultDisturb:
		r.disturb()
	case r.cell.Fault == faultAborted:
		r.feed(r.aborted)
		r.feedAborted()
	case !r.cell.isFirst():
		r.feedWaves(3)
	case r.hasPrelude():
		r.feed(r.prelude)
		r.awaitFetched(wavePause)
		r.fail(r.broker.Fault(r.cell.Rule))
		r.feed(r.prelude + 1)
		r.awaitFault()
	case r.cell.Rule != "":
		r.awaitFault()
	}
	r.feedRest()
	r.finish()
}

// hasPrelude reports whether the rule of the cell is added only after the program has got the records that it filters out.
// A fault at their commit would show nothing.
func (r *run) hasPrelude() bool {
	return r.serves && r.prelude > 0 && r.cell.Rule != "" && r.cell.isFirst() && r.cell.API != "produce" && r.cell.API != "fetch"
}

// reached reports whether the fault of the cell has happened.
func (r *run) reached() bool {
	if r.cell.Rule == "" {
		return r.disturbed || r.cell.Fault == faultBacklog || r.cell.Fault == faultAborted
	}
	fired, _ := r.broker.Fired(r.cell.Rule) // 0 while the rule is not there
	return fired > 0
}

// holdsBack reports whether the program keeps its outputs for a long time, and probably writes them when it is stopped.
func (r *run) holdsBack() bool { return r.pace.silence > r.Timers.Stalled }

// awaitFault feeds two thirds of the input, and waits until the rule of the cell has fired or does not seem to.
func (r *run) awaitFault() {
	r.feedWaves(2)
	v := r.await(func(v *view) bool {
		return r.reached() && v.InFlight == 0 || v.settled && v.idle >= r.Timers.Quiet && len(r.ends) > 0 ||
			v.idle >= r.pace.patience(r.Timers.Flush) || v.fetched && v.idle >= r.Timers.Flush && r.holdsBack() && r.cell.Fault == faultKill
	})
	if r.err == nil && !r.reached() && !v.settled && r.holdsBack() && r.cell.Fault == faultKill {
		r.stop(stopFlush)
		r.restart()
	}
}

// rebalance lets the group rebalance just after the program has fetched records. A member learns of it from a heartbeat,
// so one is held until then.
func (r *run) rebalance() {
	r.feedWaves(1)
	v := r.await(func(v *view) bool { return v.fetched || v.idle >= r.stallTime(v) })
	hold := "hold before heartbeat name=sweep-rebalance"
	if v.Requests[kmsg.ConsumerGroupHeartbeat].Arrived > v.Requests[kmsg.JoinGroup].Arrived {
		hold = "hold before consumer_group_heartbeat name=sweep-rebalance"
	}
	if v.Requests[kmsg.StreamsGroupHeartbeat].Arrived > 0 {
		hold = "hold before streams_group_heartbeat name=sweep-rebalance"
	}
	if r.err != nil {
		return
	}
	r.fail(r.broker.Fault(hold))
	r.awaitFor(r.Timers.Stalled, func(now *view) bool { return now.fired > v.fired })
	r.feed(r.thirds(2))
	r.awaitFor(r.Timers.Quiet, func(v *view) bool { return v.fetched })
	r.sleep(wavePause / 2) // the client passes the records to the program
	v = r.view()
	for _, group := range slices.Sorted(maps.Keys(v.Members)) {
		if r.broker.Rebalance(group) == nil {
			r.disturbed = true
			r.note(trace.Disturbed, faultRebalance, "group %s rebalances", group)
		}
	}
	r.broker.RemoveFault(hold) //nolint:errcheck // the program may have removed it
	joins := func(v *view) int { return v.Requests[kmsg.SyncGroup].Handled + v.Requests[kmsg.OffsetFetch].Handled }
	r.awaitFor(r.stallTime(v), func(now *view) bool { return joins(now) > joins(v) && now.idle >= wavePause })
}

// sigterm stops the program just after it has fetched records, as a deployment does.
func (r *run) sigterm() {
	r.feedWaves(2)
	r.awaitFetched(0)
	r.sleep(wavePause / 4) // the client passes the records to the program
	r.disturbed = true
	r.stop(stopFault)
	r.restart()
}

// disturb feeds the second third of the input while Disturb runs.
func (r *run) disturb() {
	r.feedWaves(1)
	r.awaitFetched(wavePause * time.Duration(min(1, r.input.Len()))) // without input, the program is at work now
	g := r.startHelper(r.Disturb)
	if g == nil {
		return
	}
	r.disturbed = true
	r.note(trace.Disturbed, faultDisturb, "--disturb begins")
	ended := func(*view) bool { _, exited := g.ExitCode(); return exited }
	r.awaitFor(2*wavePause, ended)
	r.feed(r.thirds(2))
	r.await(ended)
	r.checkHelper("--disturb", g)
	r.note(trace.Disturbed, "", "--disturb ends")
}

// An ending is the reason to stop a program and to look at its result.
type ending uint8

const (
	notYet     ending = iota
	endWhole          // nothing is missing
	endFlush          // the program may hold the rest back
	endStalled        // it does not get on, and gets one restart
	endMissing        // waiting longer does not help
)

// finish waits until a run with a reference is over, and stops the program.
func (r *run) finish() {
	flushed := -1 // how often rules had fired when the program was last stopped to flush
	for r.err == nil {
		var end ending
		v := r.await(func(v *view) bool {
			end = r.ending(v, flushed != v.fired)
			return end != notYet
		})
		undisturbed := r.stopAndLook(v, cmp.Or(map[ending]string{endFlush: stopFlush, endStalled: stopStalled}[end], stopDone))
		switch {
		case r.err != nil || !undisturbed:
		case end == endMissing && !v.fetched:
			r.fail(errTimeout)
		case end == endWhole || end == endMissing || v.fetched && !r.isMissing():
			return
		case end == endFlush:
			flushed = v.fired
		default:
			r.stalled = v.idle
		}
		r.restart()
	}
}

// isMissing reports whether the outputs at the last look may still become whole.
func (r *run) isMissing() bool {
	if r.cell.Fault == faultAborted {
		return true // only a commit shows that the program has passed the record
	}
	return compare.Has(r.findings, compare.Lost) || r.effectsErr != nil || len(r.aggregates) > 0 && compare.Has(r.findings, compare.Unexpected)
}

func (r *run) ending(v *view, mayFlush bool) ending {
	t, p := r.Timers, r.pace
	if v.quiet < t.Quiet {
		return notYet
	}
	open := r.hasOpenTransaction(&v.State)
	if open && slices.Contains(slices.Collect(maps.Values(v.Transactions)), trace.Abandoned) {
		r.abandoned = cmp.Or(r.abandoned, time.Now())
		r.waited = time.Since(r.abandoned)
		return notYet
	}
	if v.fetched && !open && r.lookedAt.Before(v.active) {
		r.look()
	}
	switch idle := v.fetched && !open; {
	case idle && !r.isMissing() && (v.settled || r.reached() || v.quiet >= p.patience(t.Flush)):
		return endWhole
	case idle && r.holdsBack() && mayFlush && v.quiet >= t.Flush:
		return endFlush
	case idle && v.settled && len(r.ends) > 0:
		if v.quiet >= p.patience(t.Lost) {
			return endMissing
		}
	case r.stalled == 0 && v.quiet >= r.stallTime(v):
		return endStalled
	case !open && v.quiet >= max(p.patience(t.Silent)-r.stalled, r.stallTime(v)):
		return endMissing
	}
	return notYet
}
