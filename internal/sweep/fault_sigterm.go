package sweep

import (
	"cmp"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const faultSigterm = "sigterm"

// sigtermFault stops the program just after it has fetched records, as a deployment does.
var sigtermFault = &Fault{
	Name: faultSigterm, Moment: "the program got SIGTERM while it worked", Tried: "SIGTERM", Trouble: troubleStop, Needs: needsWrite,
	Cells: func(l *Load) ([]Trial, []Untried) {
		switch {
		case !l.has(needsInput):
			return nil, nil
		case l.Records == 0:
			return scripted("start", after, faultSigterm), nil
		}
		return scripted("fetch", after, faultSigterm), nil
	},
	Script: func(p *player) {
		p.begin()
		p.feedWaves(2)
		p.awaitGoal(pace.GotInput)
		p.stage.Sleep(p.spec.Timers.Handler) // the client passes the records to the program
		p.reach()
		p.terminate(p.stage.Target, faultSigterm, "as in a deployment")
		p.restart(p.stage.Reader)
		p.finish()
	},
	AtRequest: &AtRequest{
		Moment: theProcess + " got SIGTERM while a Produce was held", Cells: atProduce(hit{before, faultSigterm, stage.Withhold, firstAttempt}),
		AtTrap: func(q *requester) { // the broker never gets the Produce, so a process that waits for it is killed in the end
			q.stage.Target.Note(trace.Stopped, faultSigterm, "SIGTERM, as in a deployment")
			q.stage.Target.Stop(q.spec.Timers.Flush)
			q.trap.Drop()
		},
	},
	Cause: func(e *evidence) *cause {
		if !e.isRepeat() || !e.reread || e.rec.Trace.IsShareConsumer() {
			return nil
		}
		return cmp.Or(e.oneShort(), &cause{
			text:   e.again() + ", because the input was read again after a shutdown",
			advice: "on SIGTERM, finish the work and commit it before the exit" + e.orAllow(),
		})
	},
}
