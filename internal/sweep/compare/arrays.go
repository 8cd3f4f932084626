package compare

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file compares the arrays in the rows of a table without their order, such as the ids of a customer's orders.

// elements counts the elements of an array, each as a text without its times.
type elements map[string]int

// An array expects the elements at one path in each group of rows.
type array struct {
	column, path string
	want         map[string]elements // by the identity of the rows
	isLog        bool                // of attempts or errors, which a fault adds to
}

// sqlElement matches an element of an array as PostgreSQL prints it: {o-1,"a b"}.
var sqlElement = text.Regexp(`"(?:[^"\\]|\\.)*"|[^{},]+`)

// arraysIn returns the outermost arrays that some rows have in a column, by their paths.
func arraysIn(rows []*Record, column string, clock Clock) map[string]elements {
	all := map[string]elements{}
	add := func(path, element string) {
		if all[path] == nil {
			all[path] = elements{}
		}
		all[path][clock.withoutTimes(element)]++
	}
	for _, row := range rows {
		content := string(cell(row, column))
		if !strings.HasPrefix(content, "{") && !strings.HasPrefix(content, "[") {
			continue
		}
		isJSON := withJSON(content, func(value any) { eachElement(column, value, add) })
		if !isJSON && strings.HasSuffix(content, "}") {
			for _, element := range sqlElement().FindAllString(content, -1) {
				add(column, element)
			}
		}
	}
	return all
}

func eachElement(path string, value any, visit func(path, element string)) {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			eachElement(path+"."+name, member, visit)
		}
	case []any:
		if isTimeArray(v) {
			return
		}
		for _, item := range v {
			element, _ := json.Marshal(item) // it was JSON
			visit(path, string(element))
		}
	}
}

// arraysOf returns the arrays in a column, by path and group.
func (g groups) arraysOf(column string, clock Clock) map[string]map[string]elements {
	all := map[string]map[string]elements{}
	for id, rows := range g.rows {
		for path, found := range arraysIn(rows, column, clock) {
			if all[path] == nil {
				all[path] = map[string]elements{}
			}
			all[path][id] = found
		}
	}
	return all
}

// expectArrays returns the arrays that s has skipped, and on whose elements the second run without faults agrees. It lists them in s as compared.
func (r *Rules) expectArrays(s *Sink, v *values, second []Record) (all []array) {
	other := groupRows(second, v.identity)
	for _, c := range r.Tables[s.Name] {
		a, b := v.want.arraysOf(c.Name, r.Clock), other.arraysOf(c.Name, r.Clock)
		for _, path := range slices.Sorted(maps.Keys(a)) {
			isPart := func(f Skipped) bool { return f.Field == path || strings.HasPrefix(f.Field, path+"[") }
			isSkipped := slices.ContainsFunc(s.Skipped, func(f Skipped) bool { return isPart(f) || f.Field == c.Name })
			if !isSkipped || r.ignores(s.Name, path) || len(all) == MaxFields {
				continue
			}
			if !maps.EqualFunc(a[path], b[path], maps.Equal) {
				continue
			}
			found := array{c.Name, path, a[path], isLog(path, a[path])}
			all = append(all, found)
			if !found.isLog {
				s.Skipped, s.Fields = slices.DeleteFunc(s.Skipped, isPart), append(s.Fields, path)
			}
		}
	}
	return all
}

// isLog reports whether an array is named like errors, or has an element like {"order": "o-1", "attempt": 1}.
func isLog(path string, groups map[string]elements) bool {
	if naming.IsBookkeeping(path) || naming.IsBookkeeping(strings.TrimSuffix(path, "s")) {
		return true
	}
	for _, found := range groups {
		for element := range found {
			if slices.ContainsFunc(memberName().FindAllString(element, -1), naming.IsBookkeeping) {
				return true
			}
		}
	}
	return false
}

var memberName = text.Regexp(`"[^"\\]+":`)

// compareArrays returns the records that an array of a table has lost or has twice, and a wrong value for any other difference.
func (r *Reference) compareArrays(sink string, rows []Record) (all []Difference) {
	t, isTable := r.expectations[sink].(*table)
	if !isTable || t.arrays == nil {
		return nil
	}
	want, run := t.values.want, groupRows(rows, t.values.identity)
	for _, id := range want.ids {
		if len(run.rows[id]) != len(want.rows[id]) || sameRows(run.rows[id], want.rows[id]) {
			continue // the words or the count report a row that is missing or extra
		}
		for _, a := range t.arrays {
			got := arraysIn(run.rows[id], a.column, r.rules.Clock)[a.path]
			all = append(all, a.compare(r.rules.Input, sink, a.want[id], got)...)
		}
	}
	return all
}

func (a array) compare(x *Index, sink string, want, got elements) (all []Difference) {
	gone, added := want.beyond(got), got.beyond(want)
	if gone == nil && added == nil {
		return nil
	}
	other := Difference{WrongValue, sink, Subject{Input: NoInput, Field: a.path, Role: Unordered}}
	if a.isLog {
		return []Difference{other}
	}
	if gone != nil && added != nil { // as in a list of the last ten orders
		return []Difference{other}
	}
	for _, element := range slices.Concat(gone, added) {
		inputs, _ := x.Carried(&Record{Value: []byte(element)})
		switch {
		case len(inputs) != 1, want[element] == 0:
			all = append(all, other)
		case gone == nil:
			all = append(all, Difference{Duplicated, sink, Subject{Name: x.Name(inputs[0]), Input: inputs[0], Shared: x.HasEqual(inputs[0])}})
		default:
			all = append(all, Difference{Lost, sink, Subject{Name: x.Name(inputs[0]), Input: inputs[0], Shared: x.HasEqual(inputs[0])}})
		}
	}
	return all
}

// beyond returns the elements that e has more often than other, sorted.
func (e elements) beyond(other elements) (all []string) {
	for element, n := range e {
		if n > other[element] {
			all = append(all, element)
		}
	}
	slices.Sort(all)
	return all
}

// addFromArrays adds the lost and duplicated records of compareArrays, unless the words have named them already.
func (d differences) addFromArrays(found []Difference) {
	slices.SortStableFunc(found, func(a, b Difference) int { return a.Input - b.Input })
	for _, one := range found {
		if one.Kind == WrongValue {
			continue
		}
		if !slices.ContainsFunc(d.add(one.Kind, 0).Subjects, func(s Subject) bool { return s.Input == one.Input }) {
			d.name(one.Kind, one.Subject)
		}
	}
}
