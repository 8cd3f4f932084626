package sweep

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

const faultHandover = "handover"

// handoverFault moves partitions to a second instance and back, and then lets the group rebalance. A cooperative member that is alone never
// gives a partition up.
var handoverFault = &Fault{
	Name: faultHandover, Trouble: troubleStop, Moment: "partitions moved to a second instance and back, and the group rebalanced", Tried: "partitions that leave and come back",
	Cells: handoverCells, Script: playHandover, Cause: causeOfRebalance, TwoInstances: true, Slow: true, Gentle: always, Breaks: damage,
}

// enoughRecords is the size of an input that fills the small buffers of a client library.
const enoughRecords = 50

func handoverCells(l *Load) ([]Trial, []Untried) {
	const what = "partitions that leave and come back"
	switch {
	case l.whyOneInstance() != nil:
		return nil, l.whyOneInstance()
	case l.whyNoRebalance() != "":
		return nil, untried(what, l.whyNoRebalance(), "")
	case l.Partitions < 2:
		return nil, untried(what, "the input has one partition", "--topic "+l.Inputs[0]+":2")
	}
	var few []Untried
	if l.Records < enoughRecords {
		few = untried("a full buffer", "an input of "+text.Plural(l.Records, "record")+" may hide a bug in a buffer", fmt.Sprint("--input with ", enoughRecords))
	}
	return scripted("fetch", after, faultHandover), few
}

func playHandover(p *player) {
	s, records := p.stage, p.spec.input.Len()
	limit := p.base.Pace.MoveTime(p.spec.Timers)
	p.begin()
	p.startSecond()
	reads := func(v *stage.Snapshot) bool { return len(v.Current(stage.TwinNumber).Positions) > 0 }
	if v := p.awaitFor(limit, func(v *stage.Snapshot) bool { return reads(v) || !s.Twin.IsAlive() }); !reads(v) {
		p.abandon(noPartition)
	}
	s.Input.Feed(records / 4)
	v := p.await(func(v *stage.Snapshot) bool {
		return p.has(pace.Handled, v) || !s.Twin.IsAlive() || !s.Target.IsAlive()
	})
	p.endSecond()
	p.awaitFor(limit, func(now *stage.Snapshot) bool {
		return (now.Current(s.Target.Number).Assigned > v.Current(s.Target.Number).Assigned || p.rec.Restarts > 0) && now.Ready && now.Idle >= p.spec.Timers.Wave
	})
	p.rebalance(max(1, records*3/4))
	p.awaitGoal(pace.Handled)
	p.finish()
}
