package play

import (
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// PaceControl is a run without faults that lets the program finish a record before the next one of its key comes.
var PaceControl = &Script{Play: func(p *Player) {
	p.Begin()
	for _, record := range p.Base.PauseAfter() {
		p.Reach()
		p.Stage.Input.Feed(record + 1)
		p.AwaitFor(p.Base.Pace.CommitTime(), func(v *stage.Snapshot) bool { return v.Settled })
		p.AwaitGoal(pace.Rested)
	}
	p.Reach()
	p.Finish()
}}
