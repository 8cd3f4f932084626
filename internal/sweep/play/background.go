package play

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds what a program writes without input, and keeps that apart from its work.

// ErrNeverQuiet marks the error of a run without faults that a background may have caused.
var ErrNeverQuiet = errors.New("the program writes without input")

// ErrWritesEarly is that error before any input was given.
var ErrWritesEarly = fmt.Errorf("%w", ErrNeverQuiet)

// A neverDone is the error of a run without faults whose time is up.
type neverDone struct{ error }

func (neverDone) Is(target error) bool { return target == ErrNeverQuiet }

// Idle starts the program and gives it no input. A sink has a background if it changes in each of two long pauses, so that work after the start does not count.
// It is played only if a run without faults shows a sign: outputs before the input, records with and without a word of the input in one
// topic, or no end. So it misses a timer that is silent in those runs, and a timer that is slower than one pause.
var Idle = surveying(func(p *Player) {
	survey := &recording.Survey{}
	p.Rec.Survey = survey
	p.clock.start()
	p.startProcesses()
	if p.Spec.LearnsReadiness() {
		p.learnHabits(func() string { return "" })
	} else {
		p.awaitReady(func() {})
	}
	if p.Failed() || len(survey.Unknown) > 0 && p.Spec.Topics == nil {
		return
	}
	stop, own := p.Stage.Overhear(), compare.Words{}
	sinks := p.watchPause(own)
	if len(sinks) > 0 {
		again := p.watchPause(own)
		sinks = slices.DeleteFunc(sinks, func(sink string) bool { return !slices.Contains(again, sink) })
	}
	maps.Copy(own, stop())
	slices.Sort(sinks)
	survey.Background = compare.NewBackground(sinks, p.Spec.InputWords(), own)
})

// watchPause returns the sinks that change during the longest pause of a program, and adds the words of their new records to own.
func (p *Player) watchPause(own compare.Words) (sinks []string) {
	s, t := p.Stage, p.Spec.Timers
	p.clock.restart()
	marks, before := s.Marks(), p.lookNow()
	for end := time.Now().Add(t.LongestPause()); time.Now().Before(end) && !p.Failed(); {
		p.AwaitFor(t.Wave, func(*stage.Snapshot) bool { return false })
		now := p.lookNow()
		for sink, change := range state.Diff(before, now) {
			for i := range change.Added {
				own.Add(&change.Added[i])
			}
			if len(now[sink]) != len(before[sink]) {
				sinks = text.AppendNew(sinks, sink)
			}
		}
		before = now
	}
	if sinks == nil {
		return nil
	}
	for i, proxy := range s.Proxies { // a row may leave an outbox before a look sees it
		changes := slices.DeleteFunc(proxy.Calls.CallsSince(marks[i]), func(c dependency.Call) bool { return c.Rows != nil && *c.Rows == 0 })
		for _, table := range writtenTables(s.Outputs.Tables(), changes) {
			sinks = text.AppendNew(sinks, table)
		}
	}
	return sinks
}

func (p *Player) lookNow() compare.Run {
	p.Stage.Outputs.Poll()
	return p.Stage.Outputs.Look()
}

// awaitPolls waits until an idle program has made the calls that it repeats. It fails the run if outputs grow meanwhile, and the program has not been watched for a background yet.
func (p *Player) awaitPolls() {
	limit, isWatched := p.Spec.Timers.Polls, p.Spec.MayHaveBackground() && !p.isSingle()
	if p.Spec.Background.Exists() {
		limit = p.Spec.Timers.LongestPause()
	}
	var before compare.Run
	if isWatched {
		before = p.lookNow()
	}
	p.awaitsPolls = true
	p.AwaitFor(limit, func(*stage.Snapshot) bool { return false })
	p.awaitsPolls = false
	if isWatched && baseline.CountOutputs(p.lookNow()) > baseline.CountOutputs(before) {
		p.Stage.Fail(ErrWritesEarly)
	}
}

// isBackground reports whether an act writes only records that the program also writes without input.
func (p *Player) isBackground(a trace.Act) bool {
	return a.Kind == trace.Written && !a.OfInput && p.Stage.Outputs.HasBackground(a.Topic)
}

// actsOfInput returns the acts so far, without the records of the background.
func (p *Player) actsOfInput() []trace.Act {
	acts := p.Stage.Kafka.Trace.Acts()
	if !slices.ContainsFunc(acts, p.isBackground) {
		return acts
	}
	return lists.Filter(acts, func(a trace.Act) bool { return !p.isBackground(a) })
}

// hasMissedInput reports whether the fault of a cell has hit nothing but records of the background. A fault rule cannot select by words.
func (p *Player) hasMissedInput(acts []trace.Act) bool {
	hit := lists.Filter(acts, func(a trace.Act) bool { return a.Kind == trace.Written && a.Fault != "" })
	return len(hit) > 0 && !slices.ContainsFunc(hit, func(a trace.Act) bool { return !p.isBackground(a) })
}
