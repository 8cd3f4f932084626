package fencepost

import "github.com/fencepostmq/fencepost/internal/ended"

// DefaultSweepDelay is the default of SweepDelay in SweepCommand.
const DefaultSweepDelay = ended.DefaultDelay

type sweepConfig = ended.Settings[Option]

func newSweepConfig(options []SweepOption) (c sweepConfig) {
	c.Delay = DefaultSweepDelay
	for _, o := range options {
		o(&c)
	}
	return c
}
