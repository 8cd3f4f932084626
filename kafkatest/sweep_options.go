package kafkatest

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
)

// A SweepOption configures [github.com/fencepostmq/fencepost/virtual.Sweep], and the sweeps of the package fencepost.
type SweepOption func(*sweepConfig)

type sweepConfig = ended.Settings[Option]

// SweepOnly runs only the cells that match one of the patterns, such as "produce/after/*/*" or
// "disconnect". A pattern of path.Match may match the name of a cell, or one part of that name.
func SweepOnly(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Only = append(c.Only, patterns...) }
}

// SweepSkip skips the cells that match one of the patterns.
func SweepSkip(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Skip = append(c.Skip, patterns...) }
}

// SweepDelay sets how long the delay cells delay a request or a response. It must be longer than
// the request timeout of the producer.
func SweepDelay(d time.Duration) SweepOption {
	return func(c *sweepConfig) { c.Delay = d }
}

// SweepBroker starts each broker with these options.
func SweepBroker(options ...Option) SweepOption {
	return func(c *sweepConfig) { c.Broker = append(c.Broker, options...) }
}

// SweepAll gives fencepost.Sweep the cells that the other sweeps always have: an outage of three seconds, a batch that is lost with
// its leader, and faults on OffsetCommit and EndTxn with one broker. They are not the default, because a test that gives up in them fails its t.
func SweepAll() SweepOption {
	return func(c *sweepConfig) { c.All = true }
}
