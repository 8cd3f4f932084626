package kinds

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds what may select a handler: a path, a shape, or the value of a field with few values.
//
// A field either selects a handler, seems to be data, or is ignored. Each value of a field that selects a handler gets a kind.
// The values of data get none by default, but the guess may be wrong, so the report names the field. The first rule that applies decides:
//
//  1. A field inside an array, or with more than maxNames values, is ignored: items[0].color, an email address.
//  2. A field that is named like a type and has the numbers of an enum selects a handler. With more than maxValues numbers it is data.
//  3. A field with three or more values that differ in digits is ignored: o-01, o-02 and o-03, or amounts.
//  4. A field that is named like a type selects a handler: eventType.
//  5. A field with more than half as many values as records is ignored: 30 names in 50 records.
//  6. A field with more than maxValues values is data: 12 countries in 50 records.
//  7. A header, a result, or a field that is named like a status or a method selects a handler: payment_method.
//  8. The record's key is data. So is a field with three or more values of which none is rare: 5 customers with 10 records each.
//  9. A field that only identifies a user is data. It is named like one, or its values pair up with those of an id: name with player_id.
//  10. Any other field selects a handler: express, with true and false.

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
	name      string
	isResult  bool
	values    map[string][]int // nil once there are more than maxNames
	count     int              // of the units that have it
	isKey     bool             // it always has the value of the record's key
	isCommon  bool             // all units of the source have it
	mirrorsID bool             // each of its values goes with exactly one value of an id
	features  []*feature
}

// findFeatures gives each unit its features: its path, the values that may select a handler, and its shape.
// It returns the fields that seem to be data.
func (c *chooser) findFeatures() (data []*field) {
	bySource := c.findPaths()
	// Also judge each field in all sources together, because one topic may have only a few of the customers.
	isDataOverall := map[string]bool{}
	allUnits := slices.Concat(slices.Collect(maps.Values(bySource))...)
	for _, f := range c.fieldsOf(allUnits) {
		isDataOverall[f.name] = f.isData()
	}
	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		for _, f := range c.fieldsOf(bySource[source]) {
			seemsData := isDataOverall[f.name] || f.isData()
			if !seemsData {
				c.addNames(f)
			}
			if !f.maySelect() {
				continue
			}
			if seemsData || f.hasManyValues() {
				data = append(data, f)
			} else {
				c.add(f.features)
			}
		}
		c.add(c.shapesOf(bySource[source]))
	}
	return data
}

// findPaths gives each unit its first feature, which it shares with the units that have the same source and path.
// It returns the units of each source.
func (c *chooser) findPaths() map[string][]int {
	bySource, paths := map[string][]int{}, map[string]*feature{}
	for i, u := range c.units {
		if u.Source == "" {
			continue // the unit belongs to no kind
		}
		key := u.Source + "\n" + strings.Join(u.Path, "\n")
		if paths[key] == nil {
			paths[key] = &feature{}
		}
		paths[key].units = append(paths[key].units, i)
		c.features[i] = []*feature{paths[key]}
		bySource[u.Source] = append(bySource[u.Source], i)
	}
	return bySource
}

// add gives each feature to its units, so that one of them is chosen to cover it.
// It prefers the units that cause a write or a call, because the program may filter the others out.
func (c *chooser) add(features []*feature) {
	for _, f := range features {
		units := lists.Filter(f.units, c.causesWork)
		if len(units) == 0 {
			units = f.units
		}
		for _, i := range units {
			c.features[i] = append(c.features[i], f)
		}
	}
}

func (c *chooser) causesWork(unit int) bool { return len(c.units[unit].Path) > 0 }

// addNames lets the values of a field serve as labels of kinds, as in type=refund.
func (c *chooser) addNames(f *field) {
	if f.hasIDs() {
		return
	}
	isNamedLikeSelector := f.isType() || naming.IsSelector(f.name)
	if !f.valuesRepeat() && !isNamedLikeSelector {
		return
	}
	for _, v := range f.features {
		for _, i := range v.units {
			c.names[i] = append(c.names[i], v)
		}
	}
}

// fieldsOf returns the fields that have several values among the units: first those of the input, and then those of the results.
func (c *chooser) fieldsOf(units []int) (all []*field) {
	for _, isResult := range []bool{false, true} {
		byName := c.collectFields(units, isResult)
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			f := byName[name]
			if len(f.values) <= 1 {
				continue // the field is constant, or has more than maxNames values
			}
			if strings.Contains(name, "[") {
				continue // the field is inside an array, such as items[0].color
			}
			f.isCommon = f.count == len(units)
			f.findFeatures()
			all = append(all, f)
		}
	}
	for _, f := range all {
		f.mirrorsID = slices.ContainsFunc(all, f.mirrors)
	}
	return all
}

// mirrors reports whether a field splits the units exactly as another does, which has ids.
func (f *field) mirrors(id *field) bool {
	if id.isResult || len(f.values) != len(id.values) {
		return false
	}
	if !id.hasIDs() && !naming.IsUser(id.name) {
		return false
	}
	groups := slices.Collect(maps.Values(id.values))
	return lists.Every(slices.Collect(maps.Values(f.values)), func(units []int) bool {
		return slices.ContainsFunc(groups, func(other []int) bool { return slices.Equal(units, other) })
	})
}

// collectFields groups the Fields of the units, or else their Results, by name.
func (c *chooser) collectFields(units []int, isResult bool) map[string]*field {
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
			isKey := strings.HasPrefix(name, Key+".") || value == own[Key] // a part of the key, or a copy
			byName[name].add(i, value, isKey)
		}
	}
	return byName
}

// add records the value that a unit has in the field. Beyond maxNames different values, the field drops them all.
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

// findFeatures makes a feature of each value of the field, with a label such as type=refund.
func (f *field) findFeatures() {
	for _, value := range slices.Sorted(maps.Keys(f.values)) {
		label := f.name + "=" + value
		if f.mayBeSecret(value) {
			label = "one value of " + f.name
		} else if !plainWord().MatchString(value) {
			label = f.name + "=" + phrase.Quote(value)
		}
		f.features = append(f.features, &feature{f, label, f.values[value]})
	}
}

// mayBeSecret reports whether a label must hide a value of the field.
func (f *field) mayBeSecret(value string) bool {
	if phrase.IsSecretValue(compare.Subject{Field: f.name}) {
		return true // by the name of the field
	}
	if f.isType() && !hasDigit(version().ReplaceAllString(value, "")) {
		return false // the long name of a type may look like a token, but has no digit outside its version
	}
	return text.IsToken(value)
}

// maySelect reports whether a field may select a handler. Any other field is ignored.
func (f *field) maySelect() bool {
	if f.hasIDs() {
		return false
	}
	return f.isType() || f.valuesRepeat()
}

// valuesRepeat reports whether a field has at most half as many values as units. 30 names in 50 records do not repeat.
func (f *field) valuesRepeat() bool { return 2*len(f.values) <= f.count }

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

// isType reports whether a field of the input is named like the type of an event, such as eventType. A wrong guess only adds kinds.
func (f *field) isType() bool { return !f.isResult && naming.IsType(f.name) }

// version matches the v1 of order.paid.v1.
var version = text.Regexp(`(\b|_)v\d{1,2}\b|\BV\d{1,2}$`)

func hasDigit(s string) bool { return strings.ContainsAny(s, "0123456789") }

// hasIDs reports whether a field has more than two values that differ in digits, as o-01, o-02 and o-03 or amounts do.
// A version such as .v2 does not count.
func (f *field) hasIDs() bool {
	if len(f.values) <= 2 || f.isNumericType() {
		return false
	}
	var values []string
	for v := range f.values {
		values = append(values, version().ReplaceAllString(v, ""))
	}
	prefix, suffix := commonEnds(values)
	return slices.ContainsFunc(values, func(v string) bool {
		ownPart := strings.TrimSuffix(strings.TrimPrefix(v, prefix), suffix)
		return hasDigit(ownPart)
	})
}

// commonEnds returns the longest prefix and the longest suffix that all values share.
func commonEnds(values []string) (prefix, suffix string) {
	prefix, suffix = values[0], values[0]
	for _, v := range values {
		for !strings.HasPrefix(v, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
		for !strings.HasSuffix(v, suffix) {
			suffix = suffix[1:]
		}
	}
	return prefix, suffix
}

// isData reports whether a field with few values is probably a customer or the like. Nothing proves that, so a report names such a field.
func (f *field) isData() bool {
	if f.isType() || naming.IsSelector(f.name) {
		return false // such as payments.status, eventType and payment_method
	}
	if naming.IsUser(f.name) {
		return true
	}
	if f.mirrorsID && len(f.values) > 2 { // two values pair up by chance
		return true
	}
	if f.isResult {
		return false
	}
	if f.isKey {
		return true
	}
	if len(f.values) <= 2 {
		return false // such as express, with true and false
	}
	least, most := f.count, 0
	for _, units := range f.values {
		least, most = min(least, len(units)), max(most, len(units))
	}
	return most <= 2*least // no value is rare, as with 5 customers that have 10 records each
}

// numbered matches the index of an item, and a member whose name has a digit, as in a map by ids.
var numbered = text.Regexp(`\[\d+\]|[^.\[ ]*\d[^.\[]*`)

// withoutNumbers turns items[3].sku into items[].sku, and prices.sku-17 into prices.*.
func withoutNumbers(name string) string {
	return numbered().ReplaceAllStringFunc(name, func(part string) string {
		if part[0] == '[' {
			return "[]"
		}
		return "*"
	})
}

// optionalMembers returns the members that not all of the units have, each with the units that do have it.
func (c *chooser) optionalMembers(units []int) map[string][]int {
	having := map[string][]int{}
	cache := map[string]string{} // of withoutNumbers
	for _, i := range units {
		for name := range c.units[i].Fields {
			if _, ok := cache[name]; !ok {
				cache[name] = withoutNumbers(name)
			}
			member := cache[name]
			owners := having[member]
			isListed := len(owners) > 0 && owners[len(owners)-1] == i // as by another item of the same array
			if !isListed {
				having[member] = append(owners, i)
			}
		}
	}
	maps.DeleteFunc(having, func(_ string, owners []int) bool { return len(owners) == len(units) })
	return having
}

// shapesOf returns a feature for each set of optional members among the units, such as the orders "with coupon" and "without coupon".
func (c *chooser) shapesOf(units []int) (all []*feature) {
	having := c.optionalMembers(units)
	optional := slices.Sorted(maps.Keys(having))
	members := map[int][]string{} // the optional members of each unit
	for _, name := range optional {
		for _, i := range having[name] {
			members[i] = append(members[i], name)
		}
	}
	shapes := map[string][]int{} // the units, by their optional members
	for _, i := range units {
		key := strings.Join(members[i], "\n")
		shapes[key] = append(shapes[key], i)
	}
	if len(shapes) <= 1 {
		return nil
	}
	if len(shapes) > maxValues { // there are too many sets, so each member counts on its own
		for _, name := range optional[:min(len(optional), Max)] {
			lacking := lists.Filter(units, func(i int) bool { return !slices.Contains(members[i], name) })
			member := &field{}
			all = append(all, &feature{member, "with " + name, having[name]}, &feature{member, "without " + name, lacking})
		}
		return all
	}
	shape := &field{} // the shapes are alternatives, like the values of one field
	for _, key := range slices.Sorted(maps.Keys(shapes)) {
		label := "with " + listMembers(members[shapes[key][0]])
		if key == "" { // these units have no optional member
			label = "without " + listMembers(optional)
		}
		all = append(all, &feature{shape, label, shapes[key]})
	}
	return all
}

// maxMembers is the number of members that a label names.
const maxMembers = 3

func listMembers(names []string) string { return text.JoinSome(names, maxMembers, "other member") }
