package fencepost

import (
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// DefaultSweepDelay is the default of SweepDelay in SweepCommand.
const DefaultSweepDelay = ended.DefaultDelay

type sweepConfig = ended.Settings[kafkatest.Option]

func newSweepConfig(options []kafkatest.SweepOption) (c sweepConfig) {
	c.Delay = DefaultSweepDelay
	for _, o := range options {
		o(&c.Settings)
	}
	return c
}
