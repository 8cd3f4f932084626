// Package cell names the cases of every sweep: their faults, their positions and their outcomes.
package cell

import (
	"cmp"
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

	Process string `json:"process,omitempty"` // that the fault hits, if the program has named ones
	Request string `json:"request,omitempty"` // that the fault is at, such as POST /orders (line 12)
	Kind    string `json:"kind,omitempty"`    // the name of the record or operation, if the fault is aimed at a further kind
}

// The phases of cells.
const (
	Before = "before"
	After  = "after"
)

var Phases = []string{Before, After}

// The positions of cells.
const (
	First  = "first"
	Middle = "middle"
	Last   = "last"
	Each   = "each"

	FirstIn = "first-in-" // before the name of a topic
)

// New returns the cell with the four parts of a name, and a fault rule.
func New(api, phase, fault, position, rule string) Cell {
	return Cell{API: api, Phase: phase, Fault: fault, Position: position, Rule: rule}
}

// WithFault returns the cell that has another fault in the same process, and at the same position. It has no rule.
func (c Cell) WithFault(api, phase, fault string) Cell {
	other := New(api, phase, fault, c.Position, "")
	other.Process, other.Request, other.Kind = c.Process, c.Request, c.Kind
	return other
}

// Name returns api/phase/fault/position, such as produce/after/disconnect/each. The name of a process comes first, as in relay:produce/after/kill/first.
func (c Cell) Name() string {
	if c.Process != "" {
		return c.Process + ":" + c.nameInProcess()
	}
	return c.nameInProcess()
}

func (c Cell) nameInProcess() string {
	return c.API + "/" + c.Phase + "/" + c.Fault + "/" + c.Position
}

// Matches reports whether a pattern matches the name of the cell, such as produce/after/*/*, the name without its
// position, or one part of the name, such as disconnect. Patterns are those of path.Match. A pattern matches in every process, unless
// it begins with one, as relay:kill does. The name of a process matches all its cells. A route matches all its operations,
// and a pattern matches the cells of all kinds of records, unless it ends with one, as kill@events-9 does. The cells without a record are @1.
// The first two parts of the name match, too, if the pattern spells them out, as offset_commit/after does.
func (c Cell) Matches(pattern string) bool {
	if process, rest, hasProcess := strings.Cut(pattern, ":"); hasProcess && c.Process != "" {
		return matches(process, c.Process) && c.Matches(rest)
	}
	if general, kind, hasKind := strings.Cut(pattern, KindSign); hasKind && c.Request == "" {
		return matches(kind, cmp.Or(c.Kind, "1")) && c.Matches(cmp.Or(general, "*"))
	}
	c.Position = c.positionFor(pattern)
	name := c.nameInProcess()
	if pattern == path.Dir(path.Dir(name)) {
		return true
	}
	route := c.Route()
	parts := append(strings.Split(name, "/"), name, path.Dir(name))
	if c.Request != "" {
		parts = append(parts, route, path.Dir(name)+"/"+route)
	}
	return c.Process != "" && matches(pattern, c.Process) || slices.ContainsFunc(parts, func(part string) bool { return matches(pattern, part) })
}

// Route returns the part of the position that names the route, if the cell is at a request.
func (c Cell) Route() string {
	route, _, _ := strings.Cut(c.Position, ".")
	return route
}

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name)
	return ok
}

// A Position is one of the requests that a program sends.
type Position struct {
	Name string
	Nth  int // counted from 1
}

var FirstRequest = Position{First, 1}

// Condition returns the condition of a fault rule that selects the request.
func (p Position) Condition() string {
	if p.Nth == 1 {
		return "" // rules fire on the first match
	}
	return fmt.Sprintf(" nth=%d", p.Nth)
}

// Positions returns the first, the middle and the last of n requests, without repetitions.
func Positions(n int) (all []Position) {
	if n > 0 {
		all = append(all, Position{First, 1})
	}
	if n > 2 {
		all = append(all, Position{Middle, (n + 1) / 2})
	}
	if n > 1 {
		all = append(all, Position{Last, n})
	}
	return all
}

// KindSign comes before the kind in a position. It is in no route and in no topic.
const KindSign = "@"

// positionFor returns the position of a cell, without its record, and with the number of its operation only if a pattern has one.
func (c Cell) positionFor(pattern string) string {
	operation := c.Position
	if c.Request != "" {
		operation = c.Route()
	}
	route, number, _ := strings.Cut(operation, KindSign)
	if strings.Contains(pattern, KindSign) {
		route += KindSign + cmp.Or(number, "1")
	}
	return route + c.Position[len(operation):]
}
