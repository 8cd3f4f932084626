package play

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// A stallWait lets a program go on by itself, in the run that decides whether it has stalled.
//
// It begins when the script has ended, because the last step of that may have begun a rebalance, of which the program learns only with its
// next heartbeat. A fault or a start begins it again. Other work does not, because a program may retry in vain for ever.
type stallWait struct {
	player      *Player
	began       time.Time
	knowsLeases bool
}

func (p *Player) newStallWait() *stallWait { return &stallWait{player: p, began: time.Now()} }

// apply puts off the restart of a silent program, and has its leases ended.
func (w *stallWait) apply(s *pace.Situation, v *stage.Snapshot) {
	p, t := w.player, w.player.Spec.Timers
	if !p.Trial.AwaitsStall || p.Rec.Stalled > 0 {
		return
	}
	waited := min(time.Since(w.began), time.Since(p.clock.restarted), time.Since(v.Starting))
	if waited < min(t.LongestStall(), p.clock.limit/2) { // it leaves half of a short --timeout to the restart
		s.Recovers = true
	}
	if w.knowsLeases || v.Quiet < p.Base.Pace.Patience(t.Lost) {
		return
	}
	// A relay whose send has failed may take the row again only when its own lease has run out.
	for _, in := range p.Stage.Processes() {
		p.findLeases(in)
	}
	w.knowsLeases, s.HasLeases = true, len(p.leases) > 0
}
