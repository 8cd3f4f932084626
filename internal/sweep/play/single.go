package play

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// Once is the script of a single run. Its faults are the user's rules.
var Once = surveying(func(p *Player) {
	s := p.Stage
	switch {
	case p.Spec.Service:
		p.beginSurvey()
		p.FeedWaves(2)
		p.AwaitGoal(pace.Idle)
		p.Finish()
	case p.Spec.MayServe(): // it may end as soon as it has read what is there
		s.Input.FeedRest()
		p.beginSurvey()
		p.checkBeginning()
		p.Finish()
	default:
		p.runToEnd()
	}
	switch {
	case !p.Failed() && p.Spec.MayServe():
		p.Rec.ExitCode = 0 // of a process that was started again
	case p.hasEnded(recording.Exited):
		p.lookLast()
	case s.Context().Err() != nil && len(s.Reader.Lives()) > 0:
		s.Recover() // the user has interrupted the run
		p.Stop(stopDone)
		if server.Of(p.broker).Finish(s.Context()); !p.Spec.MayServe() {
			p.Rec.ExitCode = s.Reader.ExitCode()
		}
	}
	p.Rec.Reached = s.Kafka.Fired() > 0
})

// checkBeginning fails the run if the program has begun to read after all of its input.
func (p *Player) checkBeginning() {
	if p.Failed() {
		return
	}
	s := p.Stage
	state := s.Kafka.Trace.State()
	if state.IsShareConsumer() { // its requests have no offsets
		got := func(v *stage.Snapshot) bool {
			return slices.ContainsFunc(s.Input.Locations(), func(at trace.Location) bool { return v.Inputs[at.Partition].Delivered != nil })
		}
		if v := p.AwaitFor(p.Spec.Timers.Lost, got); !got(v) {
			s.Fail(errors.New("the program began to read after its input: use --service to feed it once it reads, or " + phrase.ShareEarliest))
		}
		return
	}
	for partition, end := range s.Input.Ends() {
		if state.Current(1).Positions[partition].First < end {
			return
		}
	}
	if p.Rec.Restarts == 0 {
		s.Fail(errors.New("the program began to read after its input: set auto.offset.reset=earliest, or use --service to feed it once it reads"))
	}
}
