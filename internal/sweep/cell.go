package sweep

import (
	"fmt"
	"path"
	"slices"
	"strconv"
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

// The faults of cells.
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
	faultKill       = "kill"
	faultSigterm    = "sigterm"
	faultRebalance  = "rebalance"
	faultBacklog    = "backlog"
	faultDisturb    = "disturb"
	faultAborted    = "aborted"
)

// The positions of cells.
const (
	first  = "first"
	middle = "middle"
	last   = "last"
	each   = "each"

	firstIn = "first-in-" // before the name of a topic
)

func (c Cell) isFirst() bool { return strings.HasPrefix(c.Position, first) }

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

// A Selection chooses cells. The zero value chooses all that run by default.
type Selection struct {
	Only, Skip []string // patterns, see Cell.Matches
	Shard      Shard
}

// Includes reports whether the patterns choose a cell.
func (s Selection) Includes(c Cell) bool {
	return (len(s.Only) == 0 || slices.ContainsFunc(s.Only, c.Matches)) && !slices.ContainsFunc(s.Skip, c.Matches)
}

// requests reports whether a pattern that matches the cell spells out a word.
func (s Selection) requests(c Cell, word string) bool {
	return slices.ContainsFunc(s.Only, func(p string) bool { return c.Matches(p) && slices.Contains(strings.Split(p, "/"), word) })
}

// choose returns the chosen cells of a plan. possible has the cells that such a plan may have on any machine. The shard of
// a cell follows from them, because two machines may count different requests.
func (s Selection) choose(plan, possible []Cell, includes func(Cell) bool) (cells []Cell) {
	possible = slices.DeleteFunc(possible, func(c Cell) bool { return !includes(c) })
	for _, c := range plan {
		i := slices.IndexFunc(possible, func(p Cell) bool { return p.Name() == c.Name() })
		if includes(c) && (s.Shard.Count == 0 || max(i, 0)%s.Shard.Count == s.Shard.Index-1) {
			cells = append(cells, c)
		}
	}
	return cells
}

// A Shard is one of several parts of a sweep. The zero value is the whole sweep.
type Shard struct{ Index, Count int }

// maxShards is far more than the cells of any sweep.
const maxShards = 1000

// ParseShard reads INDEX/COUNT.
func ParseShard(text string) (Shard, error) {
	index, count, _ := strings.Cut(text, "/")
	i, _ := strconv.Atoi(index)
	n, _ := strconv.Atoi(count)
	if i < 1 || i > n || n > maxShards {
		return Shard{}, fmt.Errorf("invalid --shard %q: want I/N with I from 1 to N, and N up to %d, such as 2/8", text, maxShards)
	}
	return Shard{i, n}, nil
}

// CheckPattern returns an error if a pattern matches no cell of any sweep.
func CheckPattern(pattern string) error {
	anyTopic, _, hasTopic := strings.Cut(pattern, firstIn)
	matches := func(c Cell) bool { return c.Matches(pattern) || hasTopic && c.Matches(anyTopic+first) }
	if !slices.ContainsFunc(slices.Concat(possibleCells(2, false), possibleServiceCells(2, false)), matches) {
		return fmt.Errorf("%q matches no cell: want API/PHASE/FAULT/POSITION such as produce/after/disconnect/first, with * for any, or one part such as kill; "+
			"see docs/sweep.md and docs/services.md", pattern)
	}
	return nil
}
