package play

import (
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// This file lets one more record follow in each partition when a program has fallen silent. They are the last records of the input,
// so the run still has to end with the usual outputs.

// keepBack ends the input before the last record of each partition. It leaves the fault at least half of the last third.
func (p *Player) keepBack() {
	at, input := p.Stage.Input.Locations(), p.Spec.Input
	last := map[trace.Partition]int{}
	for i, l := range at {
		last[l.Partition] = i
	}
	end := len(at) - 1
	for _, i := range last {
		end = min(end, max(i, (input.Thirds(2)+input.Len()+1)/2))
	}
	p.Stage.Input.EndAt(end)
}

// feedKeptBack feeds the rest once the program has committed its input so far, or seems to stall.
func (p *Player) feedKeptBack() {
	p.Await(func(v *stage.Snapshot) bool {
		return v.Settled || v.Quiet >= p.Base.Pace.StallTime(p.Spec.Timers, v.Ready)
	})
	p.Stage.Input.EndAt(p.Spec.Input.Len())
	p.Stage.Input.FeedRest()
	p.clock.restart()
}
