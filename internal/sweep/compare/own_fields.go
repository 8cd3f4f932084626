package compare

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file compares the fields in the outputs of each input record.

// maxOwners is the number of input records whose outputs are compared by their fields: the first ones.
const maxOwners = 10_000

// ownFields expects the outputs of each input record to have the values that they have without faults.
type ownFields struct {
	sink    string
	rules   *Rules
	words   *words
	labels  []Column            // of a table, in which the words are
	owners  map[wordMatch]int   // an index of words.records
	want    [][]Fields          // by the same index
	roles   map[string]Role     // of the compared fields
	counted map[fieldValue]bool // the values of the fields that follow the input
	known   map[string]bool     // all fields that the runs without faults have
}

// A fieldValue is one value of one field.
type fieldValue struct {
	path, value string
}

// expectOwnFields sets which fields of a sink are compared. It returns nil if an output belongs to several records, as a batch does.
func (r *Rules) expectOwnFields(s *Sink, w *words, labels []Column, a, b []Record) *ownFields {
	o := &ownFields{sink: s.Name, rules: r, words: w, labels: labels, owners: map[wordMatch]int{}, roles: map[string]Role{}, known: map[string]bool{}}
	o.counted = map[fieldValue]bool{}
	for i, e := range w.records[:min(len(w.records), maxOwners)] {
		for _, seen := range e.matches {
			o.owners[seen] = i
		}
	}
	want, isBatched := o.byOwner(a)
	if isBatched {
		return nil
	}
	o.want = want
	other, _ := o.byOwner(b)
	inputs := make([]Fields, len(o.want))
	for i := range inputs {
		inputs[i] = FieldsOf(TopicSink, &r.Input.input[o.subjectOf(i).Input].Record, r.Clock)
	}
	for _, path := range pathsOf(slices.Concat(slices.Concat(o.want...), slices.Concat(other...))) {
		o.known[path] = true
		isAmountOrState := slices.Contains(s.Values, path) // the table compares those
		if !isAmountOrState && !r.ignores(s.Name, path) {
			o.learnField(s, path, inputs, other)
		}
	}
	return o
}

// subjectOf returns the input record with an index of words.records.
func (o *ownFields) subjectOf(owner int) Subject {
	return o.words.subjectOf(o.words.records[owner].matches[0])
}

// learnField records the role of a field, and lists the field in s as compared or as skipped.
func (o *ownFields) learnField(s *Sink, path string, inputs []Fields, other [][]Fields) {
	role, agree := o.learnRole(path, inputs, other)
	switch {
	case !agree:
		s.Skipped = append(s.Skipped, Skipped{path, Varies})
	case role == Time:
		s.Skipped = append(s.Skipped, Skipped{path, IsTime})
	case role == Bookkeeping || role == Tally: // a difference still gives a note
		s.Skipped = append(s.Skipped, Skipped{path, IsBookkeeping})
		o.roles[path] = role
	default:
		s.Fields = append(s.Fields, path)
		o.roles[path] = role
	}
}

func pathsOf(rows []Fields) []string {
	paths := map[string]bool{}
	for _, row := range rows {
		for path := range row {
			if len(paths) < MaxFields {
				paths[path] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(paths))
}

// byOwner returns the outputs of each record. It leaves out those of several records, and reports whether there are any.
func (o *ownFields) byOwner(outputs []Record) (rows [][]Fields, isBatched bool) {
	rows = make([][]Fields, min(len(o.words.records), maxOwners))
	kind, _ := SplitSink(o.sink)
	readable, s := outputs, scanner{index: o.words.index}
	if kind == TableSink {
		readable = asText(outputs, o.labels)
	}
	fields := Fields{}
	for i := range outputs {
		var owners []int
		for _, seen := range s.matches(&readable[i]) {
			if owner, ok := o.owners[seen]; ok && !slices.Contains(owners, owner) {
				owners = append(owners, owner)
			}
		}
		if len(owners) == 1 {
			fields.read(kind, &outputs[i], o.rules.Clock)
			rows[owners[0]] = append(rows[owners[0]], o.copyOf(owners[0], len(rows[owners[0]]), fields))
		}
		isBatched = isBatched || len(owners) > 1
	}
	return rows, isBatched
}

// copyOf returns a copy of the fields of a record's nth output. Most outputs are as without faults, and share that memory.
func (o *ownFields) copyOf(owner, n int, fields Fields) Fields {
	if o.want != nil && n < len(o.want[owner]) && maps.Equal(o.want[owner][n], fields) {
		return o.want[owner][n]
	}
	return maps.Clone(fields)
}

// valuesOf returns the different values of a field, sorted. It has "" if a row lacks the field.
func valuesOf(rows []Fields, path string) (values []string) {
	for _, row := range rows {
		values = append(values, row[path])
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// learnRole returns the role of a field, and stores its values if they follow the input. inputs has the fields of each input record, and
// other has its outputs in the second run without faults. agree is false if that run has other values.
func (o *ownFields) learnRole(path string, inputs []Fields, other [][]Fields) (_ Role, agree bool) {
	samples, all := make([]sample, 0, len(o.want)), make([]string, 0, len(o.want))
	for i, rows := range o.want {
		values := valuesOf(rows, path)
		if !slices.Equal(values, valuesOf(other[i], path)) {
			return Loose, false
		}
		values = slices.DeleteFunc(values, func(v string) bool { return v == "" })
		if len(values) > 0 {
			samples, all = append(samples, sample{inputs[i], values}), append(all, values...)
		}
	}
	role := RoleOf(path, all, o.rules.Clock)
	slices.Sort(all)
	all = slices.Compact(all)
	switch {
	case ColumnNamed(o.rules.Tables[o.sink], path).isLink():
		return Pointer, true
	case role == Time:
	case o.words.tier != shared && followsInput(path, samples): // such as a price with tax
		for _, value := range all {
			o.counted[fieldValue{path, value}] = true
		}
		return Counted, true
	case role == Counted && len(all) >= minFollowing && arePositions(all): // such as a sequence number
		return Bookkeeping, true
	case role == Counted: // such as a running total, which depends on the order of the records
		return Loose, true
	}
	return role, true
}

// compare returns the wrong values in the compared fields, and in the fields that no run without faults has.
func (o *ownFields) compare(outputs []Record) (all []Difference) {
	run, _ := o.byOwner(outputs)
	compared := slices.Collect(maps.Keys(o.roles))
	for i, rows := range run {
		if slices.EqualFunc(rows, o.want[i], maps.Equal) {
			continue
		}
		isNew := func(path string) bool { return !o.known[path] && !o.rules.ignores(o.sink, path) }
		paths := slices.Concat(compared, lists.Filter(pathsOf(rows), isNew))
		for _, path := range slices.Sorted(slices.Values(paths)) {
			if s, isWrong := o.wrongValue(i, path, rows); isWrong {
				all = append(all, Difference{WrongValue, o.sink, s})
			}
		}
	}
	return all
}

// wrongValue returns the first value of a field that the outputs of one input record have now, and do not have without faults.
func (o *ownFields) wrongValue(owner int, path string, rows []Fields) (_ Subject, isWrong bool) {
	want, got := valuesOf(o.want[owner], path), valuesOf(rows, path)
	wrong := slices.IndexFunc(got, func(value string) bool { return !slices.Contains(want, value) })
	if wrong < 0 || len(want) == 0 {
		return Subject{}, false
	}
	role, isKnown := o.roles[path]
	if !isKnown {
		var matters bool
		role, matters = roleOfNewField(got[wrong], o.want[owner], rows)
		if !matters {
			return Subject{}, false
		}
	}
	missing := slices.IndexFunc(want, func(value string) bool { return !slices.Contains(got, value) })
	if missing < 0 { // all right values are there, so only a duplicate differs
		if role == Loose { // such as a row of an outbox that is not sent yet
			return Subject{}, false
		} else if role == Counted || role == Pointer { // the duplicate may say that the work was done before
			role = Loose
		}
		missing = len(want) - 1
	}
	s := WrongField(path, role, got[wrong], want[missing])
	record := o.subjectOf(owner)
	s.Name, s.Input, s.Shared, s.IsOwn = record.Name, record.Input, record.Shared, true
	s.IsOfInput = o.rules.links.IsOfInput(o.sink, s)
	if o.counted[fieldValue{path, s.Got}] {
		s.Role = Loose // it is the value of another record: a running maximum only looks like a copy while the amounts grow
	} else if role == Tally && !s.HasGrown() {
		s.Role = Loose // a counter of attempts would have counted on
	}
	if amount, ok := amountIn(s.Want); ok && s.IsMultiple(amount) {
		s.Means = Duplicated
	}
	return s, true
}

// roleOfNewField returns the role of a field that no run without faults has. want and got are the outputs of one input record,
// without faults and now.
func roleOfNewField(value string, want, got []Fields) (_ Role, matters bool) {
	usual := mostWith(want, value)
	if usual == 0 || !MayEcho(value) {
		return Unset, true // such as the text of an error
	}
	if mostWith(got, value) > usual {
		return Echo, true // such as an item that is appended to a list twice
	}
	return Unset, false // only its name is new, as in a map with random keys
}

// mostWith counts the fields with a value in each row, and returns the highest count.
func mostWith(rows []Fields, value string) (most int) {
	for _, row := range rows {
		n := 0
		for _, other := range row {
			if other == value {
				n++
			}
		}
		most = max(most, n)
	}
	return most
}

// CompareFields returns the fields that have another value in the outputs of a record. It leaves out the columns that Compare has.
func (r *Reference) CompareFields(run Run) (all []Difference) {
	run = r.rules.links.Follow(run)
	for _, s := range r.sinks {
		all = append(all, lists.Filter(r.compareArrays(s.Name, run[s.Name]), func(d Difference) bool { return d.Kind == WrongValue })...)
		if o := r.fields[s.Name]; o != nil {
			all = append(all, r.withoutStatuses(s.Name, run[s.Name], o.compare(run[s.Name]))...)
		}
	}
	return all
}

// allFields stands for all fields of a topic.
const allFields = "*"

// unowned returns the fields that are not compared in a sink whose outputs have no single owner.
func unowned(s *Sink, e expectation, columns []Column) (all []Skipped) {
	t, isTable := e.(*table)
	if !isTable && s.Method != ByCount && s.Method != ByLast { // the report names those methods
		return []Skipped{{allFields, HasNoOwner}}
	}
	if !isTable || t.values == nil {
		return nil
	}
	for _, c := range columns {
		if !slices.Contains(s.Values, c.Name) && !slices.Contains(t.values.identity, c) {
			all = append(all, Skipped{c.Name, HasNoOwner})
		}
	}
	return all
}
