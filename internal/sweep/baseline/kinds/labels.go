package kinds

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file says what sets each kind apart.

// describe returns the kind of each chosen unit. Its label has up to two parts: what sets its path apart from other paths, and what sets
// the kind apart from others with the same path, as in "type=payment, with coupon".
func (c *chooser) describe(chosen []pick) (kinds []Kind) {
	for n, p := range chosen {
		path := c.path(p.unit)
		k := Kind{Unit: p.unit}
		k.Label, k.Members = c.labelOfPath(p.unit)
		if mark := c.markOf(chosen, n); mark != nil && mark.label != k.Label {
			mayHavePath := func(i int) bool { return c.path(i) == path || c.units[i].IsUntraced }
			k.Members = lists.Filter(mark.units, mayHavePath)
			if len(k.Members) == len(mark.units) {
				k.Label = "" // no other path has the mark, so the mark alone is enough
			}
			k.Label = strings.TrimPrefix(k.Label+", "+mark.label, ", ")
		}
		for _, f := range p.newFeatures {
			if f.field != nil && f.field.isCommon {
				k.NewValues++
			}
		}
		kinds = append(kinds, k)
	}
	return kinds
}

// markOf returns the feature that tells the kind chosen[n] from the other kinds with its path, or nil if there is none.
func (c *chooser) markOf(chosen []pick, n int) *feature {
	p := chosen[n]
	path := c.path(p.unit)
	if !slices.Contains(p.newFeatures, path) {
		return rarest(p.newFeatures) // an earlier kind has the same path, so this one was chosen for a value or a shape
	}
	if c.units[p.unit].IsUntraced && len(p.newFeatures) > 1 {
		return rarest(p.newFeatures[1:]) // the first is the path, which says nothing about a unit without an id of its own
	}
	// The first kind of a path uses the same field as the second. If that is marked by type=refund, this one gets type=payment.
	second := slices.IndexFunc(chosen[n+1:], func(other pick) bool { return c.path(other.unit) == path && other.newFeatures != nil })
	if second < 0 {
		return nil
	}
	field := rarest(chosen[n+1+second].newFeatures).field
	if i := slices.IndexFunc(c.features[p.unit], func(f *feature) bool { return f.field == field }); i >= 0 {
		return c.features[p.unit][i]
	}
	return nil
}

func rarest(all []*feature) *feature {
	if len(all) == 0 {
		return nil
	}
	return slices.MinFunc(all, func(a, b *feature) int { return len(a.units) - len(b.units) })
}

// labelOfPath returns a label for the units that have the same path as unit, and the units that the label stands for.
// It prefers a value or a shape, such as type=refund, to a step of the path. The label is "" if the source has only one path.
func (c *chooser) labelOfPath(unit int) (label string, members []int) {
	path := c.path(unit)
	step := c.stepOfPath(unit)
	if step == "" {
		return "", path.units
	}
	// Look for a feature that exactly the units of the path have. Other units may have it only if their path is not known.
	counts := func(i int) bool { return !c.units[i].IsUntraced || c.path(i) == path }
	valuesAndShapes := c.features[unit][1:]
	for _, f := range slices.Concat(c.names[unit], valuesAndShapes) {
		if slices.Equal(lists.Filter(f.units, counts), path.units) {
			return f.label, f.units
		}
	}
	// A type also names the path that most of its units take, as when only a few large orders take another.
	for _, f := range c.names[unit] {
		if !f.field.isType() && !strings.HasPrefix(f.field.name, Header) {
			continue
		}
		isMainPath := 2*len(path.units) > len(f.units)
		hasValue := func(i int) bool { return slices.Contains(f.units, i) }
		if isMainPath && lists.Every(path.units, hasValue) {
			return f.label, path.units
		}
	}
	return step, path.units
}

// stepOfPath returns the label that best tells a unit from those with another path: "with" one of its steps, or "without" one of theirs.
// It returns "" if all units of the source have one path.
func (c *chooser) stepOfPath(unit int) string {
	own, path := c.units[unit], c.path(unit)
	others, othersWith := 0, map[string]int{} // the units with another path, and how many of them have each step
	for i, u := range c.units {
		if u.Source != own.Source || c.path(i) == path {
			continue
		}
		others++
		for _, step := range u.Path {
			othersWith[step]++
		}
	}
	if others == 0 {
		return ""
	}
	if len(own.Path) == 0 {
		return "that no output names"
	}
	rarest := slices.MinFunc(own.Path, func(a, b string) int { return othersWith[a] - othersWith[b] })
	lacked := commonestExcept(othersWith, own.Path)
	alsoHave, alsoLack := othersWith[rarest], others-othersWith[lacked]
	switch {
	case lacked == "" || alsoLack >= alsoHave:
		return "with " + rarest
	case slices.Contains(own.MayHave, lacked): // an id such as 7 is not recognized there
		return "that cannot be traced to " + lacked
	}
	return "without " + lacked
}

// commonestExcept returns the step with the highest count that is not excluded, or "". Of equal ones it returns the first in the alphabet.
func commonestExcept(counts map[string]int, excluded []string) (commonest string) {
	for _, step := range slices.Sorted(maps.Keys(counts)) {
		if !slices.Contains(excluded, step) && counts[step] > counts[commonest] {
			commonest = step
		}
	}
	return commonest
}
