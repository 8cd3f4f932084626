package ended

import (
	"fmt"
	"slices"
	"time"
)

// DefaultDelay is the length of the fault delay in real time.
const DefaultDelay = 5 * time.Second

// Settings are what the options of a sweep in a Go test have set. Option is kafkatest.Option, which this package cannot import.
type Settings[Option any] struct {
	Only, Skip []string // patterns, see Cell.Matches
	All        bool     // also the lenient cells
	Delay      time.Duration
	Broker     []Option

	RealTime   bool
	AtOnce     int // runs in real time; 0 for all
	NoForcedGC bool
}

// NoCell is the error of a sweep in which Select returns no cell.
const NoCell = "SweepOnly and SweepSkip leave no cell; see fencepost docs cells#select-and-allow-cells"

// Select returns the cells that the patterns choose, and a note for each pattern of Only that matches no cell.
func (s *Settings[Option]) Select(all []Cell) (cells []Cell, notes []string) {
	for _, pattern := range s.Only {
		if !slices.ContainsFunc(all, func(c Cell) bool { return c.Matches(pattern) }) {
			notes = append(notes, fmt.Sprintf("SweepOnly(%q) matches no cell of this sweep", pattern))
		}
	}
	for _, c := range all {
		if Selects(c, s.Only, s.Skip) {
			cells = append(cells, c)
		}
	}
	return cells, notes
}
