package play

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file ends a start without faults in which several processes keep exiting.

// startExits are the exits of a process during that start.
type startExits struct {
	count, code int // the code of the last one
	first, last time.Time
}

func (e startExits) loop() pace.ExitLoop {
	return pace.ExitLoop{Exits: e.count, SinceFirst: time.Since(e.first), SinceLast: time.Since(e.last)}
}

// countStartExit counts the exit of a process, and fails the run if the start is hopeless.
func (p *Player) countStartExit(in *stage.Instance) {
	e := p.startExits[in]
	if e.count == 0 {
		e.first = time.Now()
	}
	e.count, e.code, e.last = e.count+1, in.ExitCode(), time.Now()
	p.startExits[in] = e
	var loops []pace.ExitLoop
	for _, other := range p.Stage.Processes() {
		loops = append(loops, p.startExits[other].loop())
	}
	if exiting := p.keepExiting(); len(exiting) > 0 && pace.IsHopeless(loops, p.Spec.Timeout, p.Spec.Timers) {
		p.Stage.Fail(p.exitLoopError(exiting))
	}
}

// keepExiting returns the processes that still exit again and again.
func (p *Player) keepExiting() (all []*stage.Instance) {
	for _, in := range p.Stage.Processes() {
		if p.startExits[in].loop().GoesOn(p.Spec.Timers) {
			all = append(all, in)
		}
	}
	return all
}

func (p *Player) exitLoopError(exiting []*stage.Instance) error {
	var each []string
	for _, in := range exiting {
		e := p.startExits[in]
		each = append(each, fmt.Sprintf("%s (%d times, last with exit code %d)", phrase.NameOf(in.Name), e.count, e.code))
	}
	return p.Stage.Commands.Errorf("even without faults %s exit again and again%s; if they wait for something slow, set --timeout; %s",
		text.JoinAnd(each), topicHint(&p.Stage.Snapshot().State), p.exitHint(exiting[0], p.startExits[exiting[0]].code))
}
