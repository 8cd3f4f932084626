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
var killFault = &Fault{
	Name: faultKill, Trouble: troubleStop, Needs: needsWrite, Moment: "killed {}", Tried: "kills at {}", Cells: killCells, Script: playKill,
	AtRequest: &AtRequest{Moment: theProcess + " was killed {}", Tried: "kills at {} to the broker", Cells: killsAtRequest, AtTrap: killHeld},
	Gentle:    Cell.isBeforeFirstCommit, Breaks: damage,
}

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

func killsAtRequest(l *Load) ([]Trial, []Untried) {
	all := slices.Concat(
		l.hitCalls(anyCall, hit{before, faultKill, stage.Hold, ""}, hit{after, faultKill, stage.Hold, ""}),
		l.hitProduces(hit{before, faultKill, killInFlight, firstAttempt}, hit{after, faultKill, "kill", firstAttempt}),
	)
	for _, t := range l.commits() {
		for _, phase := range phases {
			if t.requests > 0 && t.api != "txn_offset_commit" {
				all = append(all, l.request.trial(l.request.Route, hit{phase, faultKill, "kill", ""}, stage.Point{Requests: t.api}))
			}
		}
	}
	return append(all, l.killBeforeFirstCommit()...), nil
}

// killBeforeFirstCommit returns the cell at the first record of a group. Without a commit, the next process begins where auto.offset.reset says.
func (l *Load) killBeforeFirstCommit() []Trial {
	r := l.request.Openers[l.share.Instance]
	if r == nil || l.Commits+l.TxnCommits == 0 {
		return nil
	}
	i := slices.IndexFunc(r.Shares, func(s Share) bool { return s.Instance == l.share.Instance && s.FirstWork != nil })
	if i < 0 {
		return nil
	}
	return []Trial{r.trial(first, hit{before, faultKill, stage.Withhold, ""}, *r.Shares[i].FirstWork).named("fetch", after)}
}

func (c Cell) isBeforeFirstCommit() bool {
	return c.Request != "" && c.Fault == faultKill && c.API == "fetch"
}

// killHeld kills the process whose call is held. Before that, it has the time to respond or to commit. At the broker, the rule kills.
func killHeld(q *requester) {
	if q.trial.action != stage.Hold && q.trial.action != stage.Withhold {
		return
	}
	if q.trial.Phase == before {
		q.stage.Sleep(q.spec.Timers.Hold)
		q.awaitEarlyCommit()
	}
	q.stage.Target.Kill()
	q.trap.Drop()
}
