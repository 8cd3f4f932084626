package state

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// Repeated is the kind of a difference in which a topic has a record again, with the same key and value.
const Repeated compare.Kind = "repeated"

// A Difference is one row that differs, or one field of it. Its kind is Lost, Unexpected, Duplicated, WrongValue or Repeated.
type Difference struct {
	compare.Difference
	Rows   int      // 1, unless Merge has returned it
	Beside []string // of a wrong value, the values in its row that are right

	number int      // of the row among those that differ in the sink
	keys   []string // of the rows as they should be
	found  []string // of the rows with a wrong value, as they are
}

func newDifference(kind compare.Kind, sink, key string) Difference {
	return Difference{Difference: compare.Difference{Kind: kind, Sink: sink, Subject: compare.Subject{Input: compare.NoInput}}, Rows: 1, keys: []string{key}}
}

// Compare returns how a state differs from another, in the order of the sinks' names.
func (l *Comparer) Compare(want, got View) (all []Difference) {
	for _, sink := range sortedKeys(l.used) {
		all = append(all, l.compareSink(sink, want[sink], got[sink])...)
	}
	return all
}

func (l *Comparer) compareSink(sink string, want, got bag) (all []Difference) {
	var missing, again, unexpected, repeated []string
	for _, key := range differingKeys(want.rows, got.rows) {
		w, g := want.rows.of(key), got.rows.of(key)
		if w.total == 0 {
			unexpected = append(unexpected, slices.Repeat([]string{key}, g.distinct)...)
			continue
		}
		more := max(0, g.distinct-w.total)
		missing = append(missing, slices.Repeat([]string{key}, max(0, w.total-g.total, w.distinct-g.distinct))...)
		again = append(again, slices.Repeat([]string{key}, more)...)
		repeated = append(repeated, slices.Repeat([]string{key}, max(0, g.total-w.total-more))...)
	}
	add := func(kind compare.Kind, keys []string) {
		for n, key := range keys {
			d := newDifference(kind, sink, key)
			d.number = n
			all = append(all, d)
		}
	}
	wrong, missing, unexpected := l.pair(sink, missing, unexpected)
	add(compare.Lost, missing)
	add(compare.Duplicated, again)
	add(compare.Unexpected, unexpected)
	all = append(all, wrong...)
	add(Repeated, repeated)
	return all
}

// maxPaired is the number of missing rows among which the one is looked for that an unexpected row is most like.
const maxPaired = 200

// pair takes each unexpected row for a missing one with wrong values, and returns the rows that are left.
func (l *Comparer) pair(sink string, missing, unexpected []string) (wrong []Difference, restMissing, restUnexpected []string) {
	surplus := l.surplusElements(sink, missing, unexpected)
	for number := 0; len(missing) > 0 && len(unexpected) > 0; number++ {
		s, m := mostAlike(unexpected, missing[:min(len(missing), maxPaired)])
		got, want := fieldsOfKey(unexpected[s]), fieldsOfKey(missing[m])
		for _, i := range differing(missing[m], got) {
			f, d := l.fields[sink][i], newDifference(compare.WrongValue, sink, missing[m])
			d.Subject = compare.WrongField(f.path, f.role, shown(got[i]), shown(want[i]))
			if f.role == compare.Unordered {
				d.Subject = l.wrongArray(f.path, got[i], want[i], surplus[i])
			}
			d.IsOfInput = l.links.IsOfInput(sink, d.Subject)
			d.number, d.found, d.Beside = number, []string{unexpected[s]}, equalValues(want, got)
			wrong = append(wrong, d)
		}
		missing[m], unexpected[s] = missing[0], unexpected[0]
		missing, unexpected = missing[1:], unexpected[1:]
	}
	return wrong, missing, unexpected
}

// maxRivals is the number of unexpected rows that compete for a missing one.
const maxRivals = 8

// mostAlike returns the indexes of the unexpected row and the missing row that differ in the fewest fields.
func mostAlike(unexpected, missing []string) (s, m int) {
	least := -1
	for i, key := range unexpected[:min(len(unexpected), maxRivals)] {
		row := fieldsOfKey(key)
		for j := range missing {
			if n := len(differing(missing[j], row)); least < 0 || n < least {
				s, m, least = i, j, n
			}
		}
	}
	return s, m
}

func fieldsOfKey(key string) []string { return strings.Split(key, fieldBreak) }

// differing returns the indexes of the fields in which a key differs from a row.
func differing(key string, row []string) (indexes []int) {
	for i, field := range fieldsOfKey(key) {
		if field != row[i] {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// valuesOfRow returns the values in the key of a row, without its times and its empty fields.
func valuesOfRow(key string) []string {
	fields := fieldsOfKey(key)
	return equalValues(fields, fields)
}

// equalValues returns the values that two rows have in the same field, without times.
func equalValues(a, b []string) (values []string) {
	for i, field := range a {
		if value, ok := strings.CutPrefix(field, hasValue); ok && field == b[i] && value != compare.AnyTime {
			values = append(values, value)
		}
	}
	return values
}

// IsSet is the value of a field of which only its presence is compared.
const IsSet = "set"

func shown(field string) string {
	if field == isSet || field == hasValue+compare.AnyTime {
		return IsSet
	}
	return strings.TrimPrefix(field, hasValue)
}

// An extraField is a field of a row that is no part of its key.
type extraField struct{ key, path, value string }

const extraFieldBreak = "\xfe\xff\xfe"

func (a extraField) String() string {
	return a.key + extraFieldBreak + a.path + extraFieldBreak + a.value
}

func parseExtraField(s string) extraField {
	parts := strings.SplitN(s, extraFieldBreak, 3)
	return extraField{parts[0], parts[1], parts[2]}
}

// CompareExtraFields returns the wrong values that Compare leaves out: those of bookkeeping, and of fields that no row has without faults.
func (l *Comparer) CompareExtraFields(want, got View) (all []Difference) {
	for _, sink := range sortedKeys(l.used) {
		w, g := want[sink].extraFields, got[sink].extraFields
		for n, key := range differingKeys(w, g) {
			a := parseExtraField(key)
			if g.of(key).total <= w.of(key).total || w.of(key).total > 0 {
				continue
			}
			if l.isInComparedArray(sink, a.path) {
				continue
			}
			d, role := newDifference(compare.WrongValue, sink, a.key), compare.Unset
			if l.paths[sink][a.path] {
				role = compare.Bookkeeping
			} else if compare.MayEcho(a.value) && slices.Contains(fieldsOfKey(a.key), hasValue+a.value) {
				role = compare.Echo
			}
			d.Subject, d.number, d.found = compare.WrongField(a.path, role, a.value, ""), n, d.keys
			all = append(all, d)
		}
	}
	return all
}

// Merge returns one difference for each kind and sink. It has the field of the first, and the rows of all.
func Merge(all []Difference) (merged []Difference) {
	var last []int // the number of the row that each has got last
	for _, d := range all {
		i := slices.IndexFunc(merged, func(other Difference) bool { return other.Kind == d.Kind && other.Sink == d.Sink })
		switch {
		case i < 0:
			d.keys, d.found = slices.Clone(d.keys), slices.Clone(d.found)
			merged, last = append(merged, d), append(last, d.number)
		case last[i] != d.number:
			m := &merged[i]
			m.Rows, m.keys, m.found, last[i] = m.Rows+1, append(m.keys, d.keys...), append(m.found, d.found...), d.number
		}
	}
	return merged
}

// Row identifies the row of a difference, as the state has it. Equal rows are one.
func (d *Difference) Row() string {
	return d.Sink + fieldBreak + append(slices.Clip(d.found), d.keys...)[0]
}

// IsAsWanted reports whether the row with a wrong value is as another difference wants its row.
func (d *Difference) IsAsWanted(other *Difference) bool {
	return d.Sink == other.Sink && slices.Equal(d.found, other.keys)
}

// Growth returns how many more rows like those of a difference one state has than another.
func (d *Difference) Growth(before, after View) (n int) {
	for _, key := range d.keys {
		n = max(n, after[d.Sink].rows.of(key).total-before[d.Sink].rows.of(key).total)
	}
	return n
}

// IsMadeBy reports whether a step from one state to the next adds a row that the difference is about.
func (d *Difference) IsMadeBy(before, after View) bool { return d.Growth(before, after) > 0 }

// IsRightIn reports whether another state has a row as it is, with its wrong value or although it is not expected.
func (d *Difference) IsRightIn(other View) bool {
	rows := d.found
	if d.Kind == compare.Unexpected {
		rows = d.keys
	}
	return slices.ContainsFunc(rows, func(key string) bool { return other[d.Sink].rows.of(key).total > 0 })
}

// SideSinks returns the sinks that are not compared, and have more rows than they should.
func (l *Comparer) SideSinks(want, got View) []string {
	return slices.DeleteFunc(sortedKeys(got), func(sink string) bool { return got.Count(sink) <= want.Count(sink) || l.compares(sink) })
}
