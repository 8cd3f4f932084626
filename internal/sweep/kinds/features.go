package kinds

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds what may select a handler: a path, a shape, or the value of a field with few values.

const (
	// maxValues is the number of values up to which a field may select a handler. Shapes have the same limit.
	maxValues = 8
	// maxNames is that number for a field with a name such as type. Any other field with so many may name a kind.
	maxNames = 64
)

// A feature is something that some units of one source have in common.
type feature struct {
	field *field // nil for a path
	label string
	units []int
}

// A field has the units of one source by their values.
type field struct {
	name     string
	isResult bool
	values   map[string][]int // nil once there are more than maxNames
	count    int              // of the units that have it
	isKey    bool             // it always has the value of the record's key
	isCommon bool             // all units of the source have it
	features []*feature
}

// findFeatures returns the fields that it takes for data.
func (c *chooser) findFeatures() (data []*field) {
	bySource, paths := map[string][]int{}, map[string]*feature{}
	for i, u := range c.units {
		if u.Source == "" {
			continue
		}
		key := u.Source + "\n" + strings.Join(u.Path, "\n")
		if paths[key] == nil {
			paths[key] = &feature{}
		}
		paths[key].units, c.features[i] = append(paths[key].units, i), []*feature{paths[key]}
		bySource[u.Source] = append(bySource[u.Source], i)
	}
	isData := map[string]bool{} // in all sources together, because one may have only a few of the customers
	for _, f := range c.fieldsOf(slices.Concat(slices.Collect(maps.Values(bySource))...)) {
		isData[f.name] = f.isData()
	}
	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		for _, f := range c.fieldsOf(bySource[source]) {
			seemsData := isData[f.name] || f.isData()
			if !seemsData {
				c.addNames(f)
			}
			switch {
			case !f.maySelect():
			case seemsData || f.hasManyValues():
				data = append(data, f)
			default:
				c.add(f.features)
			}
		}
		c.add(c.shapesOf(bySource[source]))
	}
	return data
}

// add lets some features count. A unit without any write or call covers only those that no other unit has, because the program may filter it out.
func (c *chooser) add(features []*feature) {
	isAtWork := func(i int) bool { return len(c.units[i].Path) > 0 }
	for _, f := range features {
		needsWork := slices.ContainsFunc(f.units, isAtWork)
		for _, i := range f.units {
			if isAtWork(i) || !needsWork {
				c.features[i] = append(c.features[i], f)
			}
		}
	}
}

func (c *chooser) addNames(f *field) {
	if f.hasIDs() || 2*len(f.values) > f.count && !f.isType() && !naming.IsSelector(f.name) {
		return
	}
	for _, v := range f.features {
		for _, i := range v.units {
			c.names[i] = append(c.names[i], v)
		}
	}
}

// fieldsOf returns the fields with several values, those of the input first. It leaves out the items of lists.
func (c *chooser) fieldsOf(units []int) (all []*field) {
	for _, isResult := range []bool{false, true} {
		byName := map[string]*field{}
		for _, i := range units {
			own := c.units[i].Fields
			if isResult {
				own = c.units[i].Results
			}
			for name, value := range own {
				if byName[name] == nil {
					byName[name] = &field{name: name, isResult: isResult, values: map[string][]int{}, isKey: true}
				}
				byName[name].add(i, value, strings.HasPrefix(name, Key+".") || value == own[Key])
			}
		}
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			if f := byName[name]; len(f.values) > 1 && !strings.Contains(name, "[") {
				f.isCommon = f.count == len(units)
				f.findFeatures()
				all = append(all, f)
			}
		}
	}
	return all
}

func (f *field) add(unit int, value string, isKey bool) {
	f.count++
	f.isKey = f.isKey && isKey
	if f.values != nil {
		f.values[value] = append(f.values[value], unit)
	}
	if len(f.values) > maxNames {
		f.values = nil
	}
}

// plainWord matches a value that needs no quotes.
var plainWord = text.Regexp(`^[\pL\pN_.:/-]{1,80}$`)

func (f *field) findFeatures() {
	for _, value := range slices.Sorted(maps.Keys(f.values)) {
		label := f.name + "=" + value
		if phrase.IsSecretValue(compare.Subject{Field: f.name}) || text.IsToken(value) && (!f.isType() || hasDigit(version().ReplaceAllString(value, ""))) {
			label = "one value of " + f.name
		} else if !plainWord().MatchString(value) {
			label = f.name + "=" + phrase.Quote(value)
		}
		f.features = append(f.features, &feature{f, label, f.values[value]})
	}
}

// maySelect reports whether a field may select a handler.
func (f *field) maySelect() bool {
	return (2*len(f.values) <= f.count || f.isType()) && !f.hasIDs()
}

// hasManyValues reports whether a field has too many values to give each a kind.
func (f *field) hasManyValues() bool {
	if f.isType() && !f.isNumericType() {
		return false // names of types are no ids, but numbers may be
	}
	return len(f.values) > maxValues
}

var wholeNumber = text.Regexp(`^-?\d+$`)

// isNumericType reports whether a field has the numbers of an enum, such as the types 1, 2 and 3.
func (f *field) isNumericType() bool {
	if !f.isType() {
		return false
	}
	if len(f.values) > max(maxValues, f.count/2) {
		return false // a field such as "event" or "transaction" may number the records
	}
	for value := range f.values {
		if !wholeNumber().MatchString(value) {
			return false
		}
	}
	return true
}

// isType goes by the name, which only ever adds kinds.
func (f *field) isType() bool { return !f.isResult && naming.IsType(f.name) }

// version matches the v1 of order.paid.v1.
var version = text.Regexp(`(\b|_)v\d{1,2}\b|\BV\d{1,2}$`)

func hasDigit(s string) bool { return strings.ContainsAny(s, "0123456789") }

// hasIDs reports whether a field has more than two values that differ in digits, as ids and amounts do. A version does not count.
func (f *field) hasIDs() bool {
	if f.isNumericType() {
		return false
	}
	var values []string
	for v := range f.values {
		values = append(values, version().ReplaceAllString(v, ""))
	}
	head, tail := values[0], values[0]
	for _, v := range values {
		for !strings.HasPrefix(v, head) {
			head = head[:len(head)-1]
		}
		for !strings.HasSuffix(v, tail) {
			tail = tail[1:]
		}
	}
	return len(values) > 2 && slices.ContainsFunc(values, func(v string) bool { return hasDigit(strings.TrimSuffix(v[len(head):], tail)) })
}

// isData reports whether a field with few values is probably a customer or the like: it is the record's key, or has more than two values of
// which none is rare. Nothing proves that, so a report names such a field.
func (f *field) isData() bool {
	if f.isResult || f.isType() || naming.IsSelector(f.name) {
		return false
	}
	least, most := f.count, 0
	for _, units := range f.values {
		least, most = min(least, len(units)), max(most, len(units))
	}
	return f.isKey || len(f.values) > 2 && most <= 2*least
}

// numbered matches the index of an item, and a member whose name has a digit, as in a map by ids.
var numbered = text.Regexp(`\[\d+\]|[^.\[ ]*\d[^.\[]*`)

// shapesOf returns a feature for each set of members. If there are many sets, each optional member counts on its own.
func (c *chooser) shapesOf(units []int) (all []*feature) {
	having, general := map[string][]int{}, map[string]string{}
	for _, i := range units {
		for name := range c.units[i].Fields {
			if general[name] == "" {
				general[name] = numbered().ReplaceAllStringFunc(name, func(part string) string { return map[bool]string{true: "[]", false: "*"}[part[0] == '['] })
			}
			if own := having[general[name]]; own == nil || own[len(own)-1] != i {
				having[general[name]] = append(own, i)
			}
		}
	}
	maps.DeleteFunc(having, func(_ string, own []int) bool { return len(own) == len(units) })
	optional, members := slices.Sorted(maps.Keys(having)), map[int][]string{}
	for _, name := range optional {
		for _, i := range having[name] {
			members[i] = append(members[i], name)
		}
	}
	shape, shapes := &field{}, map[string][]int{}
	for _, i := range units {
		key := strings.Join(members[i], "\n")
		shapes[key] = append(shapes[key], i)
	}
	if len(shapes) > maxValues {
		for _, name := range optional[:min(len(optional), Max)] {
			lacking := slices.DeleteFunc(slices.Clone(units), func(i int) bool { return slices.Contains(members[i], name) })
			member := &field{}
			all = append(all, &feature{member, "with " + name, having[name]}, &feature{member, "without " + name, lacking})
		}
		return all
	}
	for _, key := range slices.Sorted(maps.Keys(shapes)) {
		label := "with " + some(members[shapes[key][0]])
		if key == "" {
			label = "without " + some(optional)
		}
		if len(shapes) > 1 {
			all = append(all, &feature{shape, label, shapes[key]})
		}
	}
	return all
}

// maxMembers is the number of members that a label names.
const maxMembers = 3

func some(names []string) string { return text.JoinSome(names, maxMembers, "other member") }
