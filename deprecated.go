package fencepost

import (
	"time"
)

// This file keeps the names of earlier versions. docs/upgrading.md lists them with their successors.

// Only is the old name of SweepOnly.
//
// Deprecated: Use SweepOnly.
func Only(patterns ...string) SweepOption { return SweepOnly(patterns...) }

// Skip is the old name of SweepSkip.
//
// Deprecated: Use SweepSkip.
func Skip(patterns ...string) SweepOption { return SweepSkip(patterns...) }

// With is the old name of SweepBroker.
//
// Deprecated: Use SweepBroker.
func With(options ...Option) SweepOption { return SweepBroker(options...) }

// Delay is the old name of SweepDelay.
//
// Deprecated: Use SweepDelay.
func Delay(d time.Duration) SweepOption { return SweepDelay(d) }

// DefaultDelay is the old name of DefaultSweepDelay.
//
// Deprecated: Use DefaultSweepDelay.
const DefaultDelay = DefaultSweepDelay

// Grid returns the cells for the Produce and InitProducerId requests of a workload.
//
// Deprecated: Use SweepCells.
func Grid(w Workload, delay time.Duration) []Cell {
	return SweepCells(Workload{Produces: w.Produces, HandledProduces: w.Produces, Inits: w.Inits, HandledInits: w.Inits}, delay)
}
