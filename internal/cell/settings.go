package cell

import "time"

// Settings are what the options of a sweep in a Go test have set. Option is kafkatest.Option, which this package cannot import.
type Settings[Option any] struct {
	Only, Skip    []string // patterns, see Cell.Matches
	Allow         []string // as for --allow
	MayChange     []string // in a real cluster
	Delay, Outage time.Duration
	Broker        []Option

	RealTime   bool
	AtOnce     int // runs in real time; 0 for all
	NoForcedGC bool
}
