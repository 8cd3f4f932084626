// Package kinds chooses few input records or requests that together reach every handler of a program.
//
// A kind is a set of units that the program treats alike, as far as the runs without faults show. The package is pure: the same units give the same kinds.
// It misses a handler that has the calls and outputs of another, and is selected by an amount or by a row in the database. No report warns of that.
package kinds

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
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
	Label   string // what sets it apart within its source, such as type=refund; "" if nothing in the input does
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

// Choose returns a kind for each given unit, and then a few more, until each path, shape and value is covered once. New paths come first.
// While there are fewer kinds than wanted, the values of the fields that seem to be data get kinds, too.
//
// It does not try combinations. Payments, refunds and payments with a coupon are three kinds, and a refund with a coupon is no fourth.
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
			c.take(p.unit) // the chosen units already cover some of the new features
		}
		takeUpTo(wanted)
	}
	choice := Choice{Kinds: c.describe(chosen)}
	choice.Of = c.assign(choice.Kinds)
	choice.Data = uncoveredFields(data, chosen)
	return choice
}

// uncoveredFields returns the names of the fields with a value that no chosen unit has.
func uncoveredFields(fields []*field, chosen []pick) (names []string) {
	isCovered := func(value *feature) bool {
		return slices.ContainsFunc(chosen, func(p pick) bool { return slices.Contains(value.units, p.unit) })
	}
	for _, f := range fields {
		if !lists.Every(f.features, isCovered) && !slices.Contains(names, f.name) {
			names = append(names, f.name)
		}
	}
	return names
}

// A pick is a chosen unit with the features that it is the first to cover.
type pick struct {
	unit        int
	newFeatures []*feature
}

// take chooses the unit i, and marks its features as covered.
func (c *chooser) take(i int) pick {
	p := pick{unit: i}
	for _, f := range c.features[i] {
		if !c.covered[f] {
			c.covered[f] = true
			p.newFeatures = append(p.newFeatures, f)
		}
	}
	return p
}

// A gain is what the choice of a unit would add. The most important field comes first.
type gain struct {
	hasNewPath  bool
	causesWork  bool
	newFeatures int
}

func (g gain) exceeds(other gain) bool {
	if g.hasNewPath != other.hasNewPath {
		return g.hasNewPath
	}
	if g.causesWork != other.causesWork {
		return g.causesWork
	}
	return g.newFeatures > other.newFeatures
}

// best returns the earliest unit with the highest gain, or None if all features are covered.
func (c *chooser) best() int {
	best, most := None, gain{}
	for n := range c.units {
		i := (n + 1) % len(c.units) // the very first unit comes last, because it meets cold pools and caches
		newFeatures := 0
		for _, f := range c.features[i] {
			if !c.covered[f] {
				newFeatures++
			}
		}
		if newFeatures == 0 {
			continue
		}
		own := gain{hasNewPath: !c.covered[c.path(i)], causesWork: c.causesWork(i), newFeatures: newFeatures}
		if own.exceeds(most) {
			best, most = i, own
		}
	}
	return best
}

// path returns the feature for the writes and calls of a unit, which is always its first.
func (c *chooser) path(i int) *feature { return c.features[i][0] }

// assign returns the index of each unit's kind, or None.
func (c *chooser) assign(kinds []Kind) []int {
	kindOf := slices.Repeat([]int{None}, len(c.units))
	firstWithPath := map[*feature]int{}
	// A member of several kinds gets the smallest, and of equal ones the first.
	for n, k := range slices.Backward(kinds) {
		firstWithPath[c.path(k.Unit)] = n
		for _, i := range k.Members {
			if kindOf[i] == None || len(k.Members) <= len(kinds[kindOf[i]].Members) {
				kindOf[i] = n
			}
		}
	}
	// A member of no kind gets the first kind with its path.
	for i := range c.units {
		if kindOf[i] != None || c.units[i].Source == "" {
			continue
		}
		if n, ok := firstWithPath[c.path(i)]; ok {
			kindOf[i] = n
		}
	}
	// A chosen unit always has its own kind.
	for n, k := range kinds {
		kindOf[k.Unit] = n
	}
	return kindOf
}
