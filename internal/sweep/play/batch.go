package play

import "github.com/fencepostmq/fencepost/internal/sweep/play/stage"

// BatchControl plays the input up to Trial.InputEnd without a fault. It waits as long as a cell does for records that are not committed.
var BatchControl = &Script{Play: func(p *Player) {
	p.Begin()
	p.Stage.Input.EndAt(p.Trial.InputEnd)
	p.Stage.Input.FeedRest()
	p.Reach()
	patience := p.Base.Pace.Patience(p.Spec.Timers.Silent)
	v := p.Await(func(v *stage.Snapshot) bool { return v.Fetched && (v.Settled || v.Quiet >= patience) })
	p.StopAndLook(v, stopDone)
}}
