package sweep

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A finisher takes the steps that Next decides on.
type finisher struct {
	player *player

	outputs  pace.Outputs
	lookedAt time.Time
	flushed  int       // how many faults had happened when the program was last stopped to flush; -1 if it was not
	orphaned time.Time // since when the transaction of a dead process has kept the run from ending
	commits  int
	progress time.Time // when that number last changed
}

// finish feeds the rest of the input, waits until the run is over, stops the program, and reads its outputs.
func (p *player) finish() {
	p.revive()
	p.stage.Input.FeedRest()
	f := &finisher{player: p, flushed: -1, progress: time.Now()}
	for interrupted := 0; !p.failed(); p.restart(p.stage.Reader) {
		step, v := f.await()
		if p.rec.Survey != nil {
			p.surveyEnd(v)
		}
		if step == pace.GiveUp && p.trial.fault.Goal == pace.AnyOutputs {
			p.stage.Fail(p.stage.Commands.Errorf("the program stopped reading its input, and was silent for %s", v.Idle.Round(time.Second)))
		}
		p.rec.Silence, p.rec.Terminated = v.Idle, p.stage.Reader.IsAlive()
		p.stop(cmp.Or(map[pace.Step]string{pace.Flush: stopFlush, pace.Restart: stopStalled}[step], stopDone))
		p.lookLast()
		after := p.stage.Snapshot()
		if after.Fired != v.Fired && interrupted < pace.MaxFailures { // a fault has hit the shutdown, so the program gets another chance
			interrupted++
		} else if f.isOver(step, v, after) {
			break
		}
	}
	if p.trial.fault.Goal != pace.AnyOutputs {
		p.lookAtRemains()
	}
}

// await returns the first step that stops the program.
func (f *finisher) await() (step pace.Step, v *stage.Snapshot) {
	p := f.player
	v = p.await(func(v *stage.Snapshot) bool {
		s := f.situation(v)
		if step = p.next(s); step == pace.Look {
			f.lookedAt, p.rec.Outputs = time.Now(), p.stage.Outputs.Look()
			f.outputs = p.assess(&v.State)
			s.Outputs = f.outputs
			step = p.next(s)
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
	started, _, _ := p.stage.Reader.Times()
	s := p.situation(p.trial.fault.Goal, v)
	s.Reached, s.HasTables = p.reached(), p.stage.Outputs.HasTables()
	patience := min(p.spec.Timers.Silent, p.clock.limit/3) // it leaves most of a short --timeout to the restart
	if ago, ok := p.lastFailure(v); ok {
		s.HadFailure, s.MayRetry = true, ago < patience
	}
	s.SinceInput, s.SinceCommit = sinceInput(p.stage, v), min(time.Since(f.progress), time.Since(started), time.Since(v.Starting))
	s.Unassigned, s.MayFlush, s.Stalled = assignments(v) < p.dueAssignments, f.flushed != v.Fired, p.rec.Stalled
	s.FirstPass = s.SinceCommit < patience && !hasReadAgain(&v.State)
	s.MayKill = p.trial.mayKill && !p.rec.Killed
	if f.lookedAt.After(v.Active) {
		s.Outputs = f.outputs
	}
	s.MayAbort = s.HasOrphans && s.Goal != pace.AnyOutputs && !p.trial.keepOrphans
	if v.Quiet >= p.spec.Timers.Quiet && p.stage.Outputs.HasOpenTransaction(&v.State) {
		if s.Transaction = pace.Open; s.HasOrphans {
			f.orphaned = cmp.Or(f.orphaned, time.Now())
			s.Transaction, p.rec.Waited = pace.Orphaned, time.Since(f.orphaned)
		}
	}
	return s
}

// hasReadAgain reports whether any record was delivered more than once.
func hasReadAgain(s *trace.State) bool {
	for _, in := range s.Inputs {
		if len(in.Repeated) > 0 {
			return true
		}
	}
	return false
}

// lastFailure returns how long ago a call or a write of the running process has failed, and reports whether one has.
func (p *player) lastFailure(v *stage.Snapshot) (ago time.Duration, ok bool) {
	s, last := p.stage, -1.0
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
	if p.failed() || step == pace.Done {
		return true
	}
	s := p.situation(p.trial.fault.Goal, after)
	s.Fetched, s.Outputs, s.Stalled = v.Fetched, p.assess(&after.State), p.rec.Stalled
	_, s.HadFailure = p.lastFailure(after)
	switch pace.AfterStop(step, s, p.base.Pace) {
	case pace.EndStuck:
		p.rec.Stalled = v.Idle
		p.end(Stuck, "the program does not get on")
	case pace.EndHung:
		p.end(TimedOut, p.busyWith(v))
	case pace.StartAgain:
		if step == pace.Flush {
			f.flushed = v.Fired
		} else {
			p.rec.Stalled = v.Idle
		}
		return false
	}
	return true
}

// lookLast reads all outputs after the program has ended.
func (p *player) lookLast() {
	if s := p.stage; !p.failed() {
		p.broker.Finish(s.Context())
		s.Outputs.PollLast()
		p.rec.Outputs = s.Outputs.Look()
	}
}

// lookAtRemains stops a program that has not come to its end, and reads its outputs, because they may prove a loss. If they cannot be
// read, the ending says enough.
func (p *player) lookAtRemains() {
	s := p.stage
	if !slices.ContainsFunc([]Ending{Stuck, Crashing, TimedOut}, p.hasEnded) {
		return
	}
	for _, in := range slices.Insert(s.Processes(), 0, s.Twin) {
		if in.IsAlive() {
			p.rec.Silence, p.rec.Terminated = 0, true
			p.terminate(in, "", stopDone)
		}
	}
	p.lookLast()
	p.rec.Hidden = s.Outputs.HasOpenTransaction(new(s.Kafka.Trace.State()))
	if p.failed() && s.Context().Err() == nil {
		s.Recover() //nolint:errcheck // the ending is the result
		p.rec.Outputs = nil
	}
}

// assess says whether the outputs of the last look may still change for the better.
func (p *player) assess(state *trace.State) pace.Outputs {
	outputs := p.rec.Outputs
	switch fault := p.trial.fault; {
	case p.stage.Outputs.Unreadable() != nil:
		return pace.Unreadable
	case fault.Goal == pace.AnyOutputs && countOutputs(outputs) == 0:
		return pace.None
	case fault.Goal == pace.AnyOutputs && len(p.spec.input.Index.Trace(outputs).None) == 0:
		return pace.Whole
	case fault.Goal == pace.AnyOutputs, fault.EndsAtCommit:
		return pace.Some
	}
	outlook := newShortfall(standing{p.rec.Name, p.stage.Input.Locations(), state, outputs}, p.base, p.trial.fault).outlook()
	isRejected := slices.ContainsFunc(state.Failures, func(f trace.Failure) bool { return f.Rejected })
	if outlook == pace.Whole && isRejected && len(p.spec.aggregates) > 0 {
		return pace.Doubtful
	}
	return outlook
}

func countOutputs(outputs compare.Run) (n int) {
	for _, records := range outputs {
		n += len(records)
	}
	return n
}
