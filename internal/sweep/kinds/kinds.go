// Package kinds chooses few input records or requests that together reach every handler of a program.
//
// A kind is a set of units that the program treats alike, as far as the runs without faults show. The package is pure: the same units give the same kinds.
package kinds

import (
	"slices"
)

// A Unit is an input record or a request.
type Unit struct {
	Source  string            // its topic or route; "" if it belongs to no kind
	Path    []string          // the writes and calls that it causes, each a phrase, sorted
	Fields  map[string]string // its members by their paths; see Key and Header
	Results map[string]string // the words in its outputs that it does not have itself, by their fields

	IsUntraced bool // nothing can name it, so its empty path says nothing
}

// The names in Unit.Fields of a record's key, and of a header before its name.
const (
	Key    = "key"
	Header = "header "
)

// A Kind is the units that one of them stands for.
type Kind struct {
	Unit    int
	Label   string // what sets it apart within its source, such as type=refund; "" if nothing does
	Members []int
	// NewValues is the number of its values that no earlier kind has, in fields that all units of its source have.
	NewValues int
}

// A Choice has the kinds of an input.
type Choice struct {
	Kinds []Kind
	Of    []int    // the kind of each unit, or None
	Data  []string // the fields that have few values and are taken for data, see isData
}

// None is the kind of a unit that has none.
const None = -1

// Max is the number of kinds that Choose looks for, besides the given ones.
const Max = 1000

// A chooser covers the features of some units.
type chooser struct {
	units    []Unit
	features [][]*feature // of each unit; its path comes first
	names    [][]*feature // the values of each unit that may name its kind
	covered  map[*feature]bool
}

// Choose returns the kinds of the given units, and then as few as cover each path, shape and value once. New paths come first.
// While they are fewer than wanted, the values of the fields that seem to be data get kinds, too.
func Choose(units []Unit, given []int, wanted int) Choice {
	c := &chooser{units: units, features: make([][]*feature, len(units)), names: make([][]*feature, len(units)), covered: map[*feature]bool{}}
	data := c.findFeatures()
	var chosen []pick
	for _, i := range given {
		chosen = append(chosen, c.take(i))
	}
	takeUpTo := func(limit int) {
		for i := c.best(); i != None && len(chosen) < limit; i = c.best() {
			chosen = append(chosen, c.take(i))
		}
	}
	takeUpTo(len(given) + Max)
	if len(chosen) < wanted {
		for _, f := range data {
			c.add(f.features)
		}
		for _, p := range chosen {
			c.take(p.unit)
		}
		takeUpTo(wanted)
	}
	choice := Choice{Kinds: c.describe(chosen)}
	choice.Of = c.assign(choice.Kinds)
	for _, f := range data {
		isOpen := func(v *feature) bool {
			return !slices.ContainsFunc(chosen, func(p pick) bool { return slices.Contains(v.units, p.unit) })
		}
		if slices.ContainsFunc(f.features, isOpen) && !slices.Contains(choice.Data, f.name) {
			choice.Data = append(choice.Data, f.name)
		}
	}
	return choice
}

// A pick is a chosen unit with the features that it is the first to cover.
type pick struct {
	unit  int
	fresh []*feature
}

func (c *chooser) take(i int) pick {
	p := pick{unit: i}
	for _, f := range c.features[i] {
		if !c.covered[f] {
			c.covered[f], p.fresh = true, append(p.fresh, f)
		}
	}
	return p
}

// best returns the unit that covers most, or None. Of equal ones it is the earliest, but not the very first, which meets cold pools and caches.
func (c *chooser) best() int {
	best, most := None, []int{0, 0, 0}
	for n := range c.units {
		i, fresh := (n+1)%len(c.units), 0
		for _, f := range c.features[i] {
			if !c.covered[f] {
				fresh++
			}
		}
		if fresh == 0 {
			continue
		}
		gain := []int{0, min(1, len(c.units[i].Path)), fresh}
		if !c.covered[c.path(i)] {
			gain[0] = 1
		}
		if slices.Compare(gain, most) > 0 {
			best, most = i, gain
		}
	}
	return best
}

func (c *chooser) path(i int) *feature { return c.features[i][0] }

// assign gives each unit the smallest kind that has it, or else the first with its path. A chosen unit has its own.
func (c *chooser) assign(kinds []Kind) []int {
	of, first := slices.Repeat([]int{None}, len(c.units)), map[*feature]int{}
	for n, k := range slices.Backward(kinds) {
		first[c.path(k.Unit)] = n
		for _, i := range k.Members {
			if of[i] == None || len(k.Members) <= len(kinds[of[i]].Members) {
				of[i] = n
			}
		}
	}
	for i := range c.units {
		if of[i] != None || c.units[i].Source == "" {
			continue
		}
		if n, ok := first[c.path(i)]; ok {
			of[i] = n
		}
	}
	for n, k := range kinds {
		of[k.Unit] = n
	}
	return of
}
