package play

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// A clock is the time limit of a run. It starts again at each fault of the cell, so that those do not use it up.
type clock struct {
	limit   time.Duration
	waiting func(what string)

	began, restarted time.Time // zero while there is no limit
	faults           int
	firedAt          time.Time     // of the last fault
	told             time.Duration // since began
}

func (c *clock) start() { c.began, c.restarted = time.Now(), time.Now() }

func (c *clock) restart() {
	if !c.began.IsZero() {
		c.restarted = time.Now()
	}
}

// maxResponseWait is how long one dropped response may stop the clock. kafkajs makes six attempts of 30 s over the same connection.
const maxResponseWait = 200 * time.Second

// isClockStopped reports whether the program waits for a response that a fault has dropped, and that wait does not count.
func (p *Player) isClockStopped() bool {
	if p.Base.Program != spec.Ends || p.Spec.Timeout > 0 {
		return false
	}
	return p.Stage.Kafka.Server.Faults.IsResponseAwaited() && time.Since(p.clock.firedAt) < maxResponseWait
}

// lastRejection returns when an outage that waits for the client has last rejected a batch, or the zero time.
func (p *Player) lastRejection() time.Time {
	if !p.Trial.AwaitsClient {
		return time.Time{}
	}
	reaction, _ := p.Stage.Kafka.Server.Faults.Reaction(p.Trial.Rule) // the program may have removed the rule
	return reaction.RejectedAt
}

// pendingEnd says what a program that ends waits for.
func (p *Player) pendingEnd() string {
	if p.Stage.Kafka.Server.Faults.IsResponseAwaited() {
		return "its client waits for the dropped response, until its request timeout"
	}
	return "it has not ended"
}
