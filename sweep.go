package fencepost

import (
	"slices"
	"time"
)

// SweepT is the part of *testing.T that Sweep uses.
type SweepT[T any] interface {
	TB
	Run(name string, f func(t T)) bool
}

// A SweepOption configures Sweep.
type SweepOption func(*sweepConfig)

type sweepConfig struct {
	only, skip []string
	delay      time.Duration
	options    []Option
}

// SweepOnly runs only the cells that match one of the patterns, such as "produce/after/*/*" or
// "disconnect". See Cell.Matches.
func SweepOnly(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.only = append(c.only, patterns...) }
}

// SweepSkip skips the cells that match one of the patterns.
func SweepSkip(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.skip = append(c.skip, patterns...) }
}

// DefaultSweepDelay is the default of SweepDelay.
const DefaultSweepDelay = 5 * time.Second

// SweepDelay sets how long the delay cells delay a request or a response. It must be longer than
// the request timeout of the producer.
func SweepDelay(d time.Duration) SweepOption {
	return func(c *sweepConfig) { c.delay = d }
}

// SweepBroker starts each broker with these options.
func SweepBroker(options ...Option) SweepOption {
	return func(c *sweepConfig) { c.options = append(c.options, options...) }
}

// Sweep runs a test with every kind of fault. It first runs the test without faults and counts
// the requests. Then it runs the test once for each cell of SweepCells, as a subtest with its own
// broker. A subtest fails if a record was not written exactly once, if a topic has a different
// number of records than without faults, or if the fault did not fire.
func Sweep[T SweepT[T]](t T, test func(t T, b *Broker), options ...SweepOption) {
	t.Helper()
	c := sweepConfig{delay: DefaultSweepDelay}
	for _, o := range options {
		o(&c)
	}
	var w Workload
	if !t.Run("no faults", func(t T) { w = runWithoutFaults(t, &c, test) }) {
		t.Errorf("fencepost: the test fails without faults, so Sweep did not try any")
		return
	}
	for _, cell := range SweepCells(w, c.delay) {
		if c.includes(cell) {
			t.Run(cell.Name(), func(t T) { runCell(t, &c, w, cell, test) })
		}
	}
}

// runWithoutFaults runs the test and counts its requests. It does not use RunT, which would report that the rules of
// CountWorkload never fired.
func runWithoutFaults[T SweepT[T]](t T, c *sweepConfig, test func(t T, b *Broker)) Workload {
	b, err := Run(append([]Option{CountWorkload()}, c.options...)...)
	if err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	t.Cleanup(func() { b.Close() })
	test(t, b)
	b.Check(t)
	return b.Workload()
}

func runCell[T SweepT[T]](t T, c *sweepConfig, w Workload, cell Cell, test func(t T, b *Broker)) {
	b := RunT(t, append([]Option{Fault(cell.Rule)}, c.options...)...) // first, so that no other rule hides a request
	test(t, b)
	b.ExpectWorkload(w)
	b.Check(t)
}

func (c *sweepConfig) includes(cell Cell) bool {
	return (len(c.only) == 0 || slices.ContainsFunc(c.only, cell.Matches)) && !slices.ContainsFunc(c.skip, cell.Matches)
}
