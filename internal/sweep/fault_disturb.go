package sweep

import (
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const faultDisturb = "disturb"

// disturbFault feeds input while the user's command breaks a dependency: after the first third, and before the first record. Later, a schema or
// a token may be in a cache.
var disturbFault = &Fault{
	Name: faultDisturb, Trouble: troubleFailure, Moment: "--disturb broke a dependency", Tried: "--disturb", Script: playDisturb,
	Gentle: func(c Cell) bool { return c.API == "start" }, Breaks: damage,
	Cells: func(l *Load) ([]Trial, []Untried) {
		switch {
		case !l.Disturbs:
			return nil, nil
		case l.Records == 0:
			return scripted("input", before, faultDisturb), nil
		}
		return append(scripted("input", before, faultDisturb), scripted("start", before, faultDisturb)...), nil
	},
	Cause: func(e *evidence) *cause {
		if !e.isLoss() || e.commit == nil || e.commitsEarly() || e.wasSkippedLater() || e.rec.life(e.commit.Life).End != "" {
			return nil
		}
		return &cause{text: e.missing() + ", and committed although a dependency was broken", advice: retryOrExit}
	},
}

func playDisturb(p *player) {
	s := p.stage
	p.begin()
	if p.trial.API == "input" && p.spec.input.Len() > 0 { // without input, the program is at work now
		p.feedWaves(1)
		p.awaitGoal(pace.NextWave)
	}
	g := s.Commands.Start(p.spec.Disturb)
	if g == nil {
		return
	}
	p.reach()
	p.note(trace.Disturbed, "--disturb begins")
	hasEnded := func(*stage.Snapshot) bool { _, exited := g.ExitCode(); return exited }
	p.awaitFor(2*p.spec.Timers.Wave, hasEnded)
	s.Input.Feed(p.spec.input.Thirds(2))
	p.await(hasEnded)
	s.Commands.Check("--disturb", g)
	s.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "--disturb ends"})
	p.finish()
}
