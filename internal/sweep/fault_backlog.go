package sweep

import "github.com/fencepostmq/fencepost/internal/sweep/trace"

const faultBacklog = "backlog"

// backlogFault lets input wait before the first start.
var backlogFault = &Fault{
	Name: faultBacklog, Trouble: troubleStop, Moment: "input was waiting before the first start", Tried: "a backlog",
	// Where a share group begins is a config of the user's cluster, which the service cannot set.
	OnRequest: (*Load).isShareConsumer,
	Cells: func(l *Load) ([]Trial, []Untried) {
		if l.Records == 0 {
			return nil, untried("a backlog", noInput, "")
		}
		return scripted("start", before, faultBacklog), nil
	},
	Script: func(p *player) {
		p.stage.Input.Feed(p.spec.input.Thirds(1))
		p.note(trace.Fed, "the program is not running yet")
		p.reach()
		p.begin()
		p.finish()
	},
	Cause: func(e *evidence) *cause {
		if e.isLoss() && e.input == nil && e.beganLate() {
			return e.skipped()
		}
		return nil
	},
}
