package play

import (
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// Replay lets the program handle all input, kills it, sets its groups back to the first record, and lets it handle that again.
func Replay(p *Player) {
	s := p.Stage
	p.Begin()
	s.Input.FeedRest()
	p.AwaitFinish()
	if p.Failed() {
		return
	}
	s.Reader.Kill()
	members := s.Snapshot().Current(s.Reader.Number).Members
	p.bury(s.Reader, 0)
	s.Kafka.RemoveMembers(members) // static ones, too
	s.Kafka.Rewind(s.Input.Locations())
	p.Reach()
	p.Rec.Restarts++
	s.Reader.Start()
	p.Await(func(v *stage.Snapshot) bool {
		life, hasAll := v.Current(s.Reader.Number), true
		for at, end := range s.Input.Ends() {
			hasAll = hasAll && max(life.Positions[at].First, life.Positions[at].Fetched) >= end
		}
		return hasAll && p.Has(pace.Rested, v) || v.Idle >= p.Base.Pace.StallTime(p.Spec.Timers, v.Ready)
	})
	p.Stop(stopDone)
	p.lookLast()
	p.LookAtRemains()
}
