// Package state compares whole states: all tables, topics and effects of two runs, each as a bag of rows.
//
// It compares only the fields on which the runs without faults agree, so it needs no word of the input. It is pure, and knows no requests.
package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// A Lens says which fields of which sinks are compared. It does not change.
type Lens struct {
	last   func(sink string) compare.Part
	fields map[string][]field // by sink
	used   map[string]int     // the sinks that are compared, with their rows in the end
	early  View
}

// A field is compared by its value, or else by whether it has one.
type field struct {
	path    string
	byValue bool
}

// Runs are what a program does without faults.
type Runs struct {
	Early compare.Run   // before the first request
	Steps []compare.Run // after each request of one run
	Other compare.Run   // in the end of another run, which has to agree with the last step
	// Witness is the end of a third run, or nil. Where it has as many rows, it keeps fields out on which two runs agree by chance.
	Witness compare.Run
	// Last returns the part to compare if a topic holds updates of an aggregate for each key, or nil. It may be nil.
	Last func(sink string) compare.Part
}

// NewLens chooses what to compare. The error is a *compare.Disagreement.
func NewLens(r Runs) (*Lens, error) {
	l := &Lens{last: r.Last, fields: map[string][]field{}, used: map[string]int{}}
	end := r.Steps[len(r.Steps)-1]
	both := maps.Clone(end)
	maps.Copy(both, r.Other)
	for _, sink := range sortedKeys(both) {
		a, b, c := l.distinctRows(sink, end), l.distinctRows(sink, r.Other), l.distinctRows(sink, r.Witness)
		if len(a) != len(b) {
			return nil, &compare.Disagreement{Sink: sink, Detail: fmt.Sprintf("one has %d in the end, and the other %d", len(a), len(b))}
		}
		others := [][]fields{b}
		if len(c) == len(a) {
			others = append(others, c)
		}
		l.fields[sink] = commonFields(a, others)
	}
	l.early = l.View(r.Early)
	final := l.View(end)
	for _, step := range r.Steps {
		for _, sink := range changed(l.early, l.View(step)) {
			l.used[sink] = final.Count(sink)
		}
	}
	return l, nil
}

// commonFields returns the fields on which the rows of some runs agree, also together.
func commonFields(rows []fields, others [][]fields) []field {
	paths := map[string]bool{}
	for _, row := range rows {
		for path := range row {
			if len(paths) < maxFields {
				paths[path] = true
			}
		}
	}
	agree := func(on ...field) bool {
		counts := countRows(rows, on)
		return !slices.ContainsFunc(others, func(other []fields) bool { return !maps.Equal(counts, countRows(other, on)) })
	}
	var alone, together []field
	for _, path := range slices.DeleteFunc(sortedKeys(paths), isBookkeeping) {
		if f := (field{path, true}); agree(f) {
			alone = append(alone, f)
		} else if f := (field{path, false}); agree(f) {
			alone = append(alone, f)
		}
	}
	if agree(alone...) {
		return alone
	}
	for _, f := range alone {
		if more := append(slices.Clip(together), f); agree(more...) {
			together = more
		}
	}
	return together
}

func countRows(rows []fields, on []field) map[string]int {
	counts := make(map[string]int, len(rows))
	for _, row := range rows {
		counts[keyOf(row, on)]++
	}
	return counts
}

// The cells of a key are joined by a byte that UTF-8 does not have, and begin with a mark unless they are null.
const (
	cellBreak = "\xff"
	hasValue  = "="
	isSet     = "+"
)

func keyOf(row fields, on []field) string {
	var key strings.Builder
	for _, f := range on {
		switch value, ok := row[f.path]; {
		case ok && f.byValue:
			key.WriteString(hasValue + strings.ReplaceAll(value, cellBreak, `\xff`))
		case ok:
			key.WriteString(isSet)
		}
		key.WriteString(cellBreak)
	}
	return key.String()
}

// each calls use for each row of a sink. isRepeat says that a topic has an earlier record with the same key and value.
func (l *Lens) each(sink string, records []compare.Record, use func(row fields, isRepeat bool)) {
	kind, _ := compare.SplitSink(sink)
	if l.last != nil && l.last(sink) != nil {
		records = lastOfEachKey(records, l.last(sink))
	}
	seen := map[[2]string]bool{}
	for i := range records {
		r, isRepeat := &records[i], false
		if kind == compare.TopicSink {
			content := [2]string{string(r.Key), string(r.Value)}
			isRepeat, seen[content] = seen[content], true
		}
		use(fieldsOf(kind, r), isRepeat)
	}
}

func (l *Lens) distinctRows(sink string, run compare.Run) (rows []fields) {
	l.each(sink, run[sink], func(row fields, isRepeat bool) {
		if !isRepeat {
			rows = append(rows, row)
		}
	})
	return rows
}

func lastOfEachKey(records []compare.Record, part compare.Part) (all []compare.Record) {
	last := map[string]compare.Record{}
	for i := range records {
		value, _ := part(&records[i])
		last[string(records[i].Key)] = compare.Record{Key: records[i].Key, Value: value}
	}
	for _, key := range sortedKeys(last) {
		all = append(all, last[key])
	}
	return all
}

// A View is a state as a Lens sees it, by sink.
type View map[string]bag

// A bag has the rows of one sink, by the key of their compared fields.
type bag struct {
	rows     map[string]count
	total    int
	failures map[string]int // how many rows have each status that says so
}

// A count is how many rows have one key. In a topic, records with the same key and value are one of distinct.
type count struct{ total, distinct int }

// View returns the state of a run. A table that the run has not read is as it was before the first request.
func (l *Lens) View(run compare.Run) View {
	v := View{}
	for sink, b := range l.early {
		if kind, _ := compare.SplitSink(sink); kind == compare.TableSink {
			v[sink] = b
		}
	}
	for sink, records := range run {
		b := bag{rows: map[string]count{}, failures: map[string]int{}}
		l.each(sink, records, func(row fields, isRepeat bool) { b.add(row, l.fields[sink], isRepeat) })
		v[sink] = b
	}
	return v
}

func (b *bag) add(row fields, on []field, isRepeat bool) {
	key := keyOf(row, on)
	c := b.rows[key]
	b.total++
	c.total++
	if !isRepeat {
		c.distinct++
	}
	b.rows[key] = c
	for path, value := range row {
		if isFailure(path, value) {
			b.failures[value]++
		}
	}
}

// Count returns how many rows a sink has.
func (v View) Count(sink string) int { return v[sink].total }

// Early returns the state before the first request.
func (l *Lens) Early() View { return l.early }

// Changed returns the compared sinks that differ between two states, sorted.
func (l *Lens) Changed(a, b View) []string {
	return slices.DeleteFunc(changed(a, b), func(sink string) bool { return !l.compares(sink) })
}

func changed(a, b View) []string {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return slices.DeleteFunc(sortedKeys(both), func(sink string) bool { return maps.Equal(a[sink].rows, b[sink].rows) })
}

func (l *Lens) compares(sink string) bool {
	_, ok := l.used[sink]
	return ok
}

// Sinks says how each sink is compared.
func (l *Lens) Sinks() (all []compare.Sink) {
	for _, sink := range sortedKeys(l.used) {
		s := compare.Sink{Name: sink, Method: compare.ByRows, Records: l.used[sink]}
		for _, f := range l.fields[sink] {
			if f.byValue {
				s.Values = append(s.Values, f.path)
			}
		}
		all = append(all, s)
	}
	return all
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
