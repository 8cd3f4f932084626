package sweep

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A finisher takes the steps that Next decides on.
type finisher struct {
	player *player

	outputs  Outputs
	lookedAt time.Time
	flushed  int       // how many faults had happened when the program was last stopped to flush; -1 if it was not
	orphaned time.Time // since when the transaction of a dead process has kept the run from ending
	commits  int
	progress time.Time // when that number last changed
}

// finish feeds the rest of the input, waits until the run is over, stops the program, and reads its outputs.
func (p *player) finish() {
	p.await(func(*stage.Snapshot) bool { return true }) // starts the program again if the script has killed it
	p.stage.Input.FeedRest()
	f := &finisher{player: p, flushed: -1, progress: time.Now()}
	for interrupted := 0; !p.failed(); p.restart() {
		step, v := f.await()
		if survey := p.rec.Survey; survey != nil {
			survey.Settled = v.Settled
		}
		if step == GiveUp && p.trial.fault.Goal == AnyOutputs {
			p.stage.Fail(p.stage.Commands.Errorf("the program stopped reading its input, and was silent for %s", v.Idle.Round(time.Second)))
		}
		p.stop(cmp.Or(map[Step]string{Flush: stopFlush, Restart: stopStalled}[step], stopDone))
		p.lookLast()
		after := p.stage.Snapshot()
		if after.Fired != v.Fired && interrupted < maxFailures { // a fault has hit the shutdown, so the program gets another chance
			interrupted++
		} else if f.isOver(step, v, after) {
			break
		}
	}
	if p.trial.fault.Goal == PastBadRecord && p.hasEnded(Stuck) {
		p.lookLast()
	}
}

// await returns the first step that stops the program.
func (f *finisher) await() (step Step, v *stage.Snapshot) {
	p := f.player
	v = p.await(func(v *stage.Snapshot) bool {
		s := f.situation(v)
		if step = Next(s, p.base.Pace, p.spec.Timers); step == Look {
			f.lookedAt, p.rec.Outputs = time.Now(), p.stage.Outputs.Look()
			f.outputs = p.assess(&v.State)
			s.Outputs = f.outputs
			step = Next(s, p.base.Pace, p.spec.Timers)
		}
		if step == Abort {
			for _, id := range p.stage.Kafka.AbortAbandoned() {
				p.rec.Aborted = true
				p.stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the sweep aborts transaction " + quote(id) + " of a dead process"})
			}
		}
		return step >= Done
	})
	return step, v
}

func (f *finisher) situation(v *stage.Snapshot) Situation {
	p := f.player
	if len(v.Commits) != f.commits {
		f.commits, f.progress = len(v.Commits), time.Now()
	}
	started, _, _ := p.stage.First.Times()
	s := Situation{
		Goal: p.trial.fault.Goal, HasInput: p.spec.input.Len() > 0, HasGroup: len(v.Groups) > 0,
		Connected: v.Connected, Ready: v.Ready, Fetched: v.Fetched, Settled: v.Settled, Reached: p.reached(),
		Quiet: v.Quiet, SinceInput: sinceInput(p.stage, v), SinceCommit: min(time.Since(f.progress), time.Since(started), time.Since(v.Starting)),
		Unassigned: assignments(v) < p.dueAssignments, MayFlush: f.flushed != v.Fired, Stalled: p.rec.Stalled,
	}
	if f.lookedAt.After(v.Active) {
		s.Outputs = f.outputs
	}
	hasOrphans := len(v.Abandoned()) > 0
	s.MayAbort = hasOrphans && s.Goal != AnyOutputs && !p.trial.keepOrphans
	if v.Quiet >= p.spec.Timers.Quiet && p.stage.Outputs.HasOpenTransaction(&v.State) {
		if s.Transaction = Open; hasOrphans {
			f.orphaned = cmp.Or(f.orphaned, time.Now())
			s.Transaction, p.rec.Waited = Orphaned, time.Since(f.orphaned)
		}
	}
	return s
}

// sinceInput returns for how long the program has got no records, or since when it runs.
func sinceInput(s *stage.Stage, v *stage.Snapshot) time.Duration {
	started, _, _ := s.First.Times()
	since := min(time.Since(started), time.Since(s.Input.FedAt()))
	for _, l := range v.Lives {
		since = min(since, time.Since(l.Delivered))
	}
	return since
}

// isOver reports whether the run is over after the program was stopped for a step. v is the snapshot of that step.
func (f *finisher) isOver(step Step, v, after *stage.Snapshot) bool {
	p := f.player
	if p.failed() || step == Done {
		return true
	}
	isWhole := v.Fetched && p.assess(&after.State) >= Doubtful
	switch {
	case step == Block && isWhole && (after.Settled || p.trial.fault.Goal == PastBadRecord):
	case step == Block:
		p.rec.Stalled = v.Idle
		p.end(Stuck, "the program does not get on")
	case step == GiveUp && !v.Fetched:
		p.end(TimedOut, p.busyWith(v))
	case step == GiveUp || isWhole:
	case step == Flush:
		f.flushed = v.Fired
		return false
	default:
		p.rec.Stalled = v.Idle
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

// assess says whether the outputs of the last look may still change for the better.
func (p *player) assess(state *trace.State) Outputs {
	outputs, hasAggregates := p.rec.Outputs, len(p.spec.aggregates) > 0
	mayHeal := func(f compare.Finding) bool {
		isBookedTwice := !slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means != compare.Duplicated })
		return f.Kind == compare.Lost || f.Kind == compare.Unexpected && hasAggregates || f.Kind == compare.WrongValue && !isBookedTwice
	}
	switch fault := p.trial.fault; {
	case p.stage.Outputs.Unreadable() != nil:
		return Unreadable
	case fault.Goal == AnyOutputs && countOutputs(outputs) == 0:
		return None
	case fault.Goal == AnyOutputs && len(p.spec.input.Index.Trace(outputs).None) == 0:
		return Whole
	case fault.Goal == AnyOutputs, fault.EndsAtCommit, slices.ContainsFunc(fault.differences(p.base, outputs), mayHeal):
		return Some
	case hasAggregates && slices.ContainsFunc(state.Failures, func(f trace.Failure) bool { return f.Rejected }):
		return Doubtful
	}
	return Whole
}

func countOutputs(outputs compare.Run) (n int) {
	for _, records := range outputs {
		n += len(records)
	}
	return n
}
