package sweep

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

const faultKill = "kill"

// killFault sends SIGKILL before and after each kind of write.
var killFault = &Fault{Name: faultKill, Trouble: troubleStop, Moment: "killed {}", Tried: "kills at {}", Cells: killCells, Script: playKill}

// killInFlight keeps a Produce request in flight before the kill, so that a program that does not wait for the
// acknowledgement has the time to commit.
const killInFlight = "delay 500ms, kill"

func killCells(l *Load) (all []Trial, _ []Untried) {
	all = slices.Concat(l.trials(l.produces(), before, faultKill, killInFlight), l.trials(l.produces(), after, faultKill, "kill"))
	for _, t := range l.commits() {
		all = slices.Concat(all, l.trials(t, before, faultKill, "kill"), l.trials(t, after, faultKill, "kill"))
	}
	if l.Records > 0 && len(l.Inputs) > 0 && !l.isShareConsumer() { // not the first fetches, which are empty: the program has got records when it reads from a later offset
		fetches := target{"fetch", fmt.Sprintf("%s offset=1..%d", topicCondition(l.Inputs), l.Records), 1}
		all = append(all, l.trials(fetches, after, faultKill, "kill")...)
	}
	atWrites := l.atCalls(after, faultKill, stage.Hold, func(_ *Calls, at dependency.Point) bool { return at.Writes })
	return slices.Concat(all, l.inEachTopic(faultKill, killInFlight), atWrites), nil
}

func playKill(p *player) {
	p.begin()
	if p.trial.point.Dependency != "" {
		if p.spring(); !p.failed() {
			p.stage.Target.Kill()
			p.trap.Drop()
		}
	} else {
		// A program that holds its outputs back comes to the request sooner when it is stopped.
		v := p.awaitRule(func(v *stage.Snapshot) bool { return p.has(pace.HeldBack, v) })
		if !p.reached() && p.has(pace.HeldBack, v) {
			p.stop(stopFlush)
			p.restart(p.stage.Reader)
		}
	}
	p.finish()
}
