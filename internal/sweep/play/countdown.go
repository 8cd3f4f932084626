package play

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// A countdown is a time limit that stands still while the machine does. After a stall of the machine, the sweep and its program wake up
// together, and the program has not had the time that the clock shows.
type countdown struct {
	left   time.Duration
	looked time.Time
}

func newCountdown(limit time.Duration) *countdown { return &countdown{left: limit, looked: time.Now()} }

// tick subtracts the time since the last call, but at most two slow ticks.
func (c *countdown) tick() {
	c.left -= min(time.Since(c.looked), 2*pace.SlowTick)
	c.looked = time.Now()
}

func (c *countdown) isOver() bool { return c.left < 0 }
