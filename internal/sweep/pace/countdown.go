package pace

import "time"

// A Countdown is a time limit that stands still while the machine does. After a stall of the machine, the sweep and its program wake up
// together, and the program has not had the time that the clock shows.
type Countdown struct {
	left   time.Duration
	looked time.Time
}

// NewCountdown starts a Countdown.
func NewCountdown(limit time.Duration) *Countdown { return &Countdown{left: limit, looked: time.Now()} }

// Tick subtracts the time since the last call, but at most two slow ticks.
func (c *Countdown) Tick() {
	c.left -= min(time.Since(c.looked), 2*SlowTick)
	c.looked = time.Now()
}

// IsOver reports whether the time is up.
func (c *Countdown) IsOver() bool { return c.left < 0 }
