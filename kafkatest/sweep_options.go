package kafkatest

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// A SweepOption configures [github.com/fencepostmq/fencepost/virtual.Sweep], and SweepCommand of the package fencepost.
type SweepOption func(*sweepConfig)

type sweepConfig = cell.Settings[Option]

// SweepOnly runs only the cells that match one of the patterns, such as "produce/after/*/*" or
// "disconnect". A pattern of path.Match may match the name of a cell, or one part of that name.
func SweepOnly(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Only = append(c.Only, patterns...) }
}

// SweepSkip skips the cells that match one of the patterns.
func SweepSkip(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Skip = append(c.Skip, patterns...) }
}

// SweepAllow lets cells pass that would fail, as the flag --allow does. An entry is PATTERN or PATTERN=OUTCOME.
// For example, "*=program failed" accepts a returned error after any fault, but no duplicate and no silent loss.
func SweepAllow(entries ...string) SweepOption {
	return func(c *sweepConfig) { c.Allow = append(c.Allow, entries...) }
}

// SweepMayChange lets the runs change topics, groups and transactional ids that a real cluster had before the sweep, as the flag
// --may-change does. Any other change of those ends the sweep. See fencepost.Upstream.
func SweepMayChange(names ...string) SweepOption {
	return func(c *sweepConfig) { c.MayChange = append(c.MayChange, names...) }
}

// SweepOutage sets how long the fault long-outage lasts at most, and how long a broker stays down in the cells that crash it once.
// It must be longer than the time after which the producer gives a record up. The limit is a day.
func SweepOutage(d time.Duration) SweepOption {
	return func(c *sweepConfig) { c.Outage = d }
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
