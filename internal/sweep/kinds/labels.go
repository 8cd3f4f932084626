package kinds

import (
	"maps"
	"slices"
	"strings"
)

// This file says what sets each kind apart.

func (c *chooser) describe(chosen []pick) (kinds []Kind) {
	for n, p := range chosen {
		path := c.path(p.unit)
		k := Kind{Unit: p.unit}
		k.Label, k.Members = c.labelOfPath(p.unit)
		if f := c.markOf(chosen, n); f != nil && f.label != k.Label {
			k.Members = slices.DeleteFunc(slices.Clone(f.units), func(i int) bool { return c.path(i) != path && !c.units[i].IsUntraced })
			if len(k.Members) == len(f.units) {
				k.Label = ""
			}
			k.Label = strings.TrimPrefix(k.Label+", "+f.label, ", ")
		}
		for _, f := range p.fresh {
			if f.field != nil && f.field.isCommon {
				k.NewValues++
			}
		}
		kinds = append(kinds, k)
	}
	return kinds
}

// markOf returns the feature that tells a kind from the others with its path, or nil if it is the only one. That is its rarest new one. The
// first kind of a path takes its own value in the field that marks the second.
func (c *chooser) markOf(chosen []pick, n int) *feature {
	p := chosen[n]
	path := c.path(p.unit)
	if !slices.Contains(p.fresh, path) {
		return rarest(p.fresh)
	}
	if c.units[p.unit].IsUntraced && len(p.fresh) > 1 {
		return rarest(p.fresh[1:])
	}
	second := slices.IndexFunc(chosen[n+1:], func(other pick) bool { return c.path(other.unit) == path && other.fresh != nil })
	if second < 0 {
		return nil
	}
	field := rarest(chosen[n+1+second].fresh).field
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

// labelOfPath returns a value or a shape that the units with the path of one have, and no unit that is known to have another. members have it.
func (c *chooser) labelOfPath(unit int) (label string, members []int) {
	path := c.path(unit)
	isOnOtherPath := func(i int) bool { return c.units[i].IsUntraced && c.path(i) != path }
	label = c.stepOfPath(unit)
	for _, f := range slices.Concat(c.names[unit], c.features[unit][1:]) {
		if label != "" && slices.Equal(slices.DeleteFunc(slices.Clone(f.units), isOnOtherPath), path.units) {
			return f.label, f.units
		}
	}
	for _, f := range c.names[unit] { // the rest of a type, beside its rare paths
		isLacking := func(i int) bool { return !slices.Contains(f.units, i) }
		if label != "" && (f.field.isType() || strings.HasPrefix(f.field.name, Header)) && 2*len(path.units) > len(f.units) && !slices.ContainsFunc(path.units, isLacking) {
			return f.label, path.units
		}
	}
	return label, path.units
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
	if lacked != "" && alsoLack < alsoHave {
		return "without " + lacked
	}
	return "with " + rarest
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
