package play

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A finisher takes the steps that Next decides on.
type finisher struct {
	player *Player

	outputs  pace.Outputs
	lookedAt time.Time
	flushed  int       // how many faults had happened when the program was last stopped to flush; -1 if it was not
	orphaned time.Time // since when the transaction of a dead process has kept the run from ending
	commits  int
	progress time.Time // when that number last changed
	stall    *stallWait
}

func (p *Player) newFinisher() *finisher {
	return &finisher{player: p, flushed: -1, progress: time.Now(), stall: p.newStallWait()}
}

// Finish feeds the rest of the input, waits until the run is over, stops the program, and reads its outputs.
func (p *Player) Finish() {
	p.revive()
	p.lookForStale()
	p.admitNext()
	if p.KeepsLastRecord {
		p.feedAllButLast()
	}
	p.Stage.Input.FeedRest()
	if p.Trial.KeepsBack {
		p.feedKeptBack()
	}
	f := p.newFinisher()
	for interrupted := 0; !p.Failed(); p.Restart(p.Stage.Reader) {
		step, v := f.await()
		if p.Rec.Survey != nil {
			p.surveyEnd(v)
		}
		if step == pace.GiveUp && p.script.Goal == pace.AnyOutputs {
			p.Stage.Fail(p.stoppedReading(v))
		}
		p.Rec.Silence, p.Rec.Terminated = v.Idle, p.Stage.Reader.IsAlive()
		p.Rec.Failing = cmp.Or(p.failing(v), p.Rec.Failing)
		p.Stop(cmp.Or(map[pace.Step]string{pace.Flush: StopFlush, pace.Recheck: stopUnsaved, pace.Restart: p.stopStalled()}[step], stopDone))
		p.lookLast()
		after := p.Stage.Snapshot()
		if after.Fired != v.Fired && interrupted < pace.MaxFailures { // a fault has hit the shutdown, so the program gets another chance
			interrupted++
		} else if f.isOver(step, v, after) {
			break
		}
	}
	if p.script.Goal != pace.AnyOutputs {
		p.LookAtRemains()
	}
}

// A StuckError says that a program has asked for all partitions of its input, and has stopped reading before their end, without any fault.
// It may wait for a record that comes earlier in production.
type StuckError struct{ error }

// stoppedReading returns the error of a run without faults whose program has not fetched all of its input.
func (p *Player) stoppedReading(v *stage.Snapshot) error {
	err := p.Stage.Commands.Errorf("the program stopped reading its input, and was silent for %s", v.Idle.Round(time.Second))
	if !v.Ready {
		return err
	}
	return StuckError{err}
}

// AwaitFinish waits as finish does, but returns the step that would stop the program.
func (p *Player) AwaitFinish() (pace.Step, *stage.Snapshot) {
	return p.newFinisher().await()
}

// await returns the first step that stops the program.
func (f *finisher) await() (step pace.Step, v *stage.Snapshot) {
	p := f.player
	v = p.Await(func(v *stage.Snapshot) bool {
		s := f.situation(v)
		if step = p.next(s); step == pace.Look {
			f.lookedAt, p.Rec.Outputs = time.Now(), p.Stage.Outputs.Look()
			f.outputs = p.assess(&v.State)
			s.Outputs = f.outputs
			step = p.next(s)
		}
		if p.Stage.Input.IsHolding() && p.mustAwaitNextFile(step) {
			step = pace.Wait
		}
		if step == pace.Wait && p.isProbablyWhole(s, v) {
			p.shareSoFar(v)
		}
		return p.take(step)
	})
	return step, v
}

// situation adds what only the end of a run depends on.
func (f *finisher) situation(v *stage.Snapshot) pace.Situation {
	p := f.player
	if len(v.Commits) != f.commits {
		f.commits, f.progress = len(v.Commits), time.Now()
	}
	started, _, _ := p.Stage.Reader.Times()
	s := p.situation(p.script.Goal, v)
	s.Reached, s.HasTables = p.Reached(), p.Stage.Outputs.HasTables()
	patience := min(p.Spec.Timers.Silent, p.clock.limit/3) // it leaves most of a short --timeout to the restart
	if ago, ok := p.lastFailure(v); ok {
		s.HadFailure, s.MayRetry = true, ago < patience
	}
	s.SinceInput, s.SinceCommit = sinceInput(p.Stage, v), min(time.Since(f.progress), time.Since(started), time.Since(v.Starting))
	s.Unassigned, s.MayFlush, s.Stalled = assignments(v) < p.dueAssignments, f.flushed != v.Fired, p.Rec.Stalled
	s.FirstPass = s.SinceCommit < patience && !v.HasReadAgain()
	s.MustRestart = p.Trial.KeepsBack
	s.MayKill = p.Trial.MayKill && !p.Rec.Killed
	s.MayNeverCommit = !p.Rec.Rechecked && p.mayNeverCommit(v)
	s.NeverCommits = p.isLikeUncommitted(v)
	f.stall.apply(&s, v)
	if f.lookedAt.After(v.Active) {
		s.Outputs = f.outputs
	}
	s.MayAbort = s.HasOrphans && s.Goal != pace.AnyOutputs && p.Trial.Purpose.AbortsOrphans()
	if v.Quiet >= p.Spec.Timers.Quiet && p.Stage.Outputs.HasOpenTransaction(&v.State) {
		if s.Transaction = pace.Open; s.HasOrphans {
			f.orphaned = cmp.Or(f.orphaned, time.Now())
			s.Transaction, p.Rec.Waited = pace.Orphaned, time.Since(f.orphaned)
		}
	}
	return s
}

// isLikeUncommitted reports whether the run has no commit either, and as many outputs as Setting.Uncommitted at its last look.
func (p *Player) isLikeUncommitted(v *stage.Snapshot) bool {
	if p.at.Uncommitted == nil || len(v.Commits) > 0 {
		return false
	}
	return baseline.CountOutputs(p.Rec.Outputs) >= baseline.CountOutputs(p.at.Uncommitted.Outputs)
}

// lastFailure returns how long ago a call or a write of the running process has failed, and reports whether one has.
func (p *Player) lastFailure(v *stage.Snapshot) (ago time.Duration, ok bool) {
	s, last := p.Stage, -1.0
	for _, proxy := range s.Proxies {
		for _, c := range proxy.Failed() {
			last = max(last, c.Seconds)
		}
	}
	for _, f := range v.Failures {
		if !v.Lives[f.Life].Ended {
			last = max(last, f.Seconds)
		}
	}
	started, _, _ := s.Target.Times()
	return time.Duration((s.Kafka.Trace.Seconds(time.Now()) - last) * float64(time.Second)), last >= s.Kafka.Trace.Seconds(started)
}

// sinceInput returns for how long the program has got no records, or since when it runs.
func sinceInput(s *stage.Stage, v *stage.Snapshot) time.Duration {
	started, _, _ := s.Reader.Times()
	since := min(time.Since(started), time.Since(s.Input.FedAt()))
	for _, l := range v.Lives {
		since = min(since, time.Since(l.Delivered))
	}
	return since
}

// isOver reports whether the run is over after the program was stopped for a step. v is the snapshot of that step.
func (f *finisher) isOver(step pace.Step, v, after *stage.Snapshot) bool {
	p := f.player
	if p.Failed() || step == pace.Done {
		return true
	}
	s := p.situation(p.script.Goal, after)
	s.Fetched, s.Outputs, s.Stalled = v.Fetched, p.assess(&after.State), p.Rec.Stalled
	_, s.HadFailure = p.lastFailure(after)
	switch pace.AfterStop(step, s, p.Base.Pace) {
	case pace.EndStuck:
		p.noteStall(v)
		p.end(recording.Stuck, "the program does not get on")
	case pace.EndHung:
		p.timeOut(v)
	case pace.StartAgain:
		switch step {
		case pace.Flush:
			f.flushed = v.Fired
		case pace.Recheck:
			p.Rec.Rechecked, p.Rec.Unsaved = true, v.Unsaved()
		default:
			p.noteStall(v)
		}
		return false
	}
	return true
}

// noteStall keeps what a snapshot shows about a program that does not get on.
func (p *Player) noteStall(v *stage.Snapshot) {
	hasFetched := v.Requests[kmsg.Fetch].Arrived > 0 // perhaps only before its restart
	p.Rec.Stalled, p.Rec.HasStoppedFetching = v.Idle, hasFetched && v.Taken.Sub(v.Current(p.Stage.Reader.Number).Polled) > v.Idle/2
}

// lookLast reads all outputs after the program has ended.
func (p *Player) lookLast() {
	if s := p.Stage; !p.Failed() {
		server.Of(p.broker).Finish(s.Context())
		s.Outputs.PollLast()
		p.Rec.Outputs, p.Rec.Unnamed.Outputs = s.Outputs.Look(), s.Outputs.Apart().Outputs
	}
}

// StopAndLook stops the program without waiting for any output, and reads what it has written. v is the last snapshot.
func (p *Player) StopAndLook(v *stage.Snapshot, reason string) {
	if !p.Failed() {
		p.Rec.Failing = p.failing(v)
	}
	p.Stop(reason)
	p.lookLast()
}

// LookAtRemains stops a program that has not come to its end, and reads its outputs, because they may prove a loss. If they cannot be
// read, the ending says enough.
func (p *Player) LookAtRemains() {
	s := p.Stage
	if !slices.ContainsFunc([]recording.Ending{recording.Stuck, recording.Crashing, recording.TimedOut}, p.hasEnded) {
		return
	}
	for _, in := range slices.Insert(s.Processes(), 0, s.Second) {
		if in.IsAlive() {
			p.Rec.Silence, p.Rec.Terminated = 0, true
			p.Terminate(in, "", stopDone)
		}
	}
	s.Input.OpenAll() // the judge needs the offsets of the records that the program has not come to
	p.lookLast()
	p.Rec.Hidden = s.Outputs.HasOpenTransaction(new(s.Kafka.Trace.State()))
	if p.Failed() && s.Context().Err() == nil {
		s.Recover() // the ending is the result
		p.Rec.Outputs = nil
	}
}

// assess says whether the outputs of the last look may still change for the better.
func (p *Player) assess(state *trace.State) pace.Outputs {
	outputs := p.Rec.Outputs
	switch aim := p.script.Aim; {
	case p.Stage.Outputs.Unreadable() != nil:
		return pace.Unreadable
	case aim.Goal == pace.AnyOutputs && baseline.CountOutputs(outputs) == 0:
		return pace.None
	case aim.Goal == pace.AnyOutputs && len(p.Spec.Input.Index.Trace(outputs).None) == 0:
		return pace.Whole
	case aim.Goal == pace.AnyOutputs, aim.EndsAtCommit:
		return pace.Some
	}
	outlook := shortfall.New(p.progress(state, outputs), p.Base, p.script.Aim).Outlook()
	isRejected := slices.ContainsFunc(state.Failures, func(f trace.Failure) bool { return f.Rejected })
	if outlook == pace.Whole && isRejected && len(p.Spec.Aggregates) > 0 {
		return pace.Doubtful
	}
	if outlook == pace.Whole && p.lacksUnnamed(state, outputs) {
		return pace.Doubtful // a cache may stay like that, so it is no stall
	}
	return outlook
}

// lacksUnnamed reports whether more work may still complete an output that the run keeps apart.
func (p *Player) lacksUnnamed(state *trace.State, outputs compare.Run) bool {
	now := recording.Recording{Outputs: outputs, Unnamed: recording.Unnamed{Outputs: p.Stage.Outputs.Apart().Outputs}}
	r, wide, ok := p.Base.Widen(&now)
	if !ok || p.Rec.InputEnd > 0 {
		return false
	}
	return shortfall.New(p.progress(state, r.Outputs), wide, p.script.Aim).Outlook() != pace.Whole
}

func (p *Player) progress(state *trace.State, outputs compare.Run) recording.Progress {
	at := recording.ProgressOf(&p.Rec)
	at.Fed, at.Trace, at.Outputs = p.Stage.Input.Locations(), state, outputs
	return at
}
