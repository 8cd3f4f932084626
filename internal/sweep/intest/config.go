// Package intest has the settings of a sweep within a Go test, so that the root package and the package virtual take the same options.
package intest

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
)

// A Config is what the options of a sweep have set. Option is the root package's type, which this package cannot import.
type Config[Option any] struct {
	sweep.Selection
	All    bool // also the lenient cells
	Delay  time.Duration
	Broker []Option
}
