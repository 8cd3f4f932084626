package ended

import "time"

// DefaultDelay is the length of the fault delay in real time.
const DefaultDelay = 5 * time.Second

// Settings are what the options of a sweep in a Go test have set. Option is kafkatest.Option, which this package cannot import.
type Settings[Option any] struct {
	Only, Skip []string // patterns, see Cell.Matches
	All        bool     // also the lenient cells
	Delay      time.Duration
	Broker     []Option
}

// Includes reports whether the patterns choose a cell.
func (s *Settings[Option]) Includes(c Cell) bool { return Selects(c, s.Only, s.Skip) }
