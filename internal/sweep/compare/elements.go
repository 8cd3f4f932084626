package compare

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reads arrays without their order, and says what a difference between two means.

// Elements counts the elements of an array, each as a text without its times.
type Elements map[string]int

// sqlElement matches an element of an array as PostgreSQL prints it: {o-1,"a b"}.
var sqlElement = text.Regexp(`"(?:[^"\\]|\\.)*"|[^{},]+`)

// ArraysIn returns the outermost arrays of some rows or records together, by their paths. It leaves out empty ones.
func ArraysIn(kind SinkKind, clock Clock, outputs ...*Record) map[string]Elements {
	all := map[string]Elements{}
	add := func(path, element string) {
		if all[path] == nil {
			all[path] = Elements{}
		}
		all[path][clock.withoutTimes(element)]++
	}
	for _, r := range outputs {
		if kind == TableSink {
			for _, c := range r.Headers {
				eachElementOfCell(c.Key, c.Value, add)
			}
		} else if bytes.ContainsRune(r.Value, '[') {
			document := r.Value[bytes.IndexAny(r.Value, "{["):] // as in POST /orders ["o-1"]
			withJSON(string(document), func(value any) { eachElement("value", value, add) })
		}
	}
	return all
}

func eachElementOfCell(column string, value []byte, visit func(path, element string)) {
	if !bytes.HasPrefix(value, []byte("{")) && !bytes.HasPrefix(value, []byte("[")) {
		return
	}
	content := string(value)
	isJSON := withJSON(content, func(value any) { eachElement(column, value, visit) })
	if !isJSON && strings.HasSuffix(content, "}") {
		for _, element := range sqlElement().FindAllString(content, -1) {
			visit(column, element)
		}
	}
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

// IsInArray reports whether a field is an array, or a part of one of its elements.
func IsInArray(field, array string) bool {
	return field == array || strings.HasPrefix(field, array+"[")
}

var memberName = text.Regexp(`"[^"\\]+"\s*:`)

// IsLog reports whether an array is named like errors, or has an element like {"order": "o-1", "attempt": 1}. A fault adds to such an array.
func (e Elements) IsLog(path string) bool {
	if naming.IsBookkeeping(path) || naming.IsBookkeeping(strings.TrimSuffix(path, "s")) {
		return true
	}
	for element := range e {
		if slices.ContainsFunc(memberName().FindAllString(element, -1), naming.IsBookkeeping) {
			return true
		}
	}
	return false
}

// beyond returns the elements that e has more often than other, sorted.
func (e Elements) beyond(other Elements) (all []string) {
	for element, n := range e {
		if n > other[element] {
			all = append(all, element)
		}
	}
	slices.Sort(all)
	return all
}

// CompareElements returns the ids of the input that an array has lost or has duplicated, and which of the two.
// hasOther reports whether it differs in any other way, also in an id that has only moved to another row, or for which counts reports false.
// surplus returns how much more often the whole sink has an element than without faults.
func (x *Index) CompareElements(want, got Elements, surplus func(element string) int, counts func(id Subject) bool) (kind Kind, ids []Subject, hasOther bool) {
	gone, added := want.beyond(got), got.beyond(want)
	if gone != nil && added != nil { // as in a list of the last ten orders
		return "", nil, true
	}
	kind = Lost
	if gone == nil {
		kind = Duplicated
	}
	hasMoved := func(element string) bool { // as to another batch, or to the list of another worker
		return (got[element]-want[element])*surplus(element) <= 0
	}
	for _, element := range slices.Concat(gone, added) {
		id, isID := x.idIn(element)
		isUsualID := isID && want[element] > 0
		if isUsualID && counts(id) && !hasMoved(element) {
			ids = append(ids, id)
		} else {
			hasOther = true
		}
	}
	return kind, ids, hasOther
}

// AnyID lets CompareElements count all ids.
func AnyID(Subject) bool { return true }

// idIn returns the word by which an element names one input record, or else several: the id of an order with two events.
func (x *Index) idIn(element string) (_ Subject, ok bool) {
	r, s := &Record{Value: []byte(element)}, scanner{index: x}
	inputs, _ := x.Carried(r)
	var ids []word
	for _, seen := range s.matches(r) {
		w := x.words[seen.word]
		isOfOne := w.tier != shared && slices.Equal(inputs, []int{int(w.input)})
		isOfSeveral := w.tier == shared && inputs == nil && strings.ContainsAny(w.text, "0123456789") // and no status, such as paid
		if isOfOne || isOfSeveral {
			ids = append(ids, w)
		}
	}
	if ids == nil {
		return Subject{}, false
	}
	w := slices.MinFunc(ids, func(a, b word) int { return cmp.Compare(a.tier, b.tier) })
	return x.subjectOf(w), true
}
