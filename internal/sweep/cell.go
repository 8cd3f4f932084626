package sweep

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// A Cell is one case of a sweep: one fault at one moment.
type Cell struct {
	API      string `json:"api"`      // such as produce, init_producer_id, offset_commit or end_txn
	Phase    string `json:"phase"`    // before or after the broker handles the request
	Fault    string `json:"fault"`    // such as disconnect, drop, retriable, fatal, delay, crash, move or kill
	Position string `json:"position"` // first, middle, last or each
	Rule     string `json:"rule"`     // the fault rule; "" if the sweep itself disturbs the program

	// Deprecated: Use Phase, Fault and Rule.
	Place, Trouble, Sentence string `json:"-"`
}

// The phases of cells.
const (
	before = "before"
	after  = "after"
)

var phases = []string{before, after}

// The faults that programs which end meet, too. The others are in the files of their Fault.
const (
	faultDisconnect = "disconnect"
	faultDrop       = "drop"
	faultRetriable  = "retriable"
	faultFatal      = "fatal"
	faultDelay      = "delay"
	faultCrash      = "crash"
	faultLose       = "lose"
	faultMove       = "move"
	faultOutage     = "outage"
)

// The positions of cells.
const (
	first  = "first"
	middle = "middle"
	last   = "last"
	each   = "each"

	firstIn = "first-in-" // before the name of a topic
)

// isFirst reports whether the cell is not at a later request of its kind. The position of a call to a dependency is a number.
func (c Cell) isFirst() bool { return c.Position != middle && c.Position != last && c.Position != each }

func newCell(api, phase, fault, position, rule string) Cell {
	return Cell{API: api, Phase: phase, Fault: fault, Position: position, Rule: rule}.withDeprecated()
}

// Name returns api/phase/fault/position, such as produce/after/disconnect/each.
func (c Cell) Name() string {
	c = c.withDeprecated()
	return c.API + "/" + c.Phase + "/" + c.Fault + "/" + c.Position
}

// Matches reports whether a pattern matches the name of the cell, such as produce/after/*/*, the name without its
// position, or one part of the name, such as disconnect. Patterns are those of path.Match.
func (c Cell) Matches(pattern string) bool {
	name := c.Name()
	return slices.ContainsFunc(append(strings.Split(name, "/"), name, path.Dir(name)), func(part string) bool {
		ok, _ := path.Match(pattern, part)
		return ok
	})
}

// A position is one of the requests that a program sends.
type position struct {
	name string
	nth  int // counted from 1
}

// condition returns the condition of a fault rule that selects the request.
func (p position) condition() string {
	if p.nth == 1 {
		return "" // rules fire on the first match
	}
	return fmt.Sprintf(" nth=%d", p.nth)
}

// positions returns the first, the middle and the last of n requests, without repetitions.
func positions(n int) (all []position) {
	if n > 0 {
		all = append(all, position{first, 1})
	}
	if n > 2 {
		all = append(all, position{middle, (n + 1) / 2})
	}
	if n > 1 {
		all = append(all, position{last, n})
	}
	return all
}
