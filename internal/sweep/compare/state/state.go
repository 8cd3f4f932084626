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

// A Comparer says which fields of which sinks are compared. It does not change.
type Comparer struct {
	last    func(sink string) compare.Part
	ignores func(name string) bool
	clock   compare.Clock
	tables  map[string][]compare.Column
	links   compare.Links
	fields  map[string][]field         // by sink
	paths   map[string]map[string]bool // by sink, the paths that the runs without faults have; true for those of bookkeeping
	used    map[string]int             // the sinks that are compared, with their rows in the end
	early   View

	arrays   map[string][]string // by sink, see findArrays
	requests *compare.Index
}

// A field is compared by its value, or else by whether it has one.
type field struct {
	path    string
	byValue bool
	role    compare.Role
}

// Runs are what a program does without faults.
type Runs struct {
	Early compare.Run // before the first request
	Steps []Change    // of each request of one run
	Other compare.Run // in the end of another run, which has to agree with the last step
	// Witness is the end of a third run, or nil. Where it has as many rows, it keeps fields out on which two runs agree by chance.
	Witness compare.Run
	// Last returns the part to compare if a topic holds updates of an aggregate for each key, or nil. It may be nil.
	Last func(sink string) compare.Part
	// Ignores reports whether the user ignores a field, see compare.FieldName. It may be nil.
	Ignores func(name string) bool
	Clock   compare.Clock
	// Tables and Requests decide which foreign keys are followed. Requests also has the ids that arrays may list.
	Tables   map[string][]compare.Column
	Requests []compare.Input
}

// NewComparer chooses what to compare. The error is a *compare.Disagreement.
func NewComparer(r Runs) (*Comparer, error) {
	l := &Comparer{last: r.Last, ignores: r.Ignores, clock: r.Clock, fields: map[string][]field{}, paths: map[string]map[string]bool{}, used: map[string]int{}}
	l.arrays, l.requests = map[string][]string{}, compare.NewIndex(r.Requests)
	var end compare.Run
	for _, c := range r.Steps {
		end = c.Apply(end)
	}
	l.tables, l.links = r.Tables, compare.FindLinks(r.Requests, r.Tables, r.Early, end, r.Other)
	first, second, third := l.links.Follow(end), l.links.Follow(r.Other), l.links.Follow(r.Witness)
	both := maps.Clone(end)
	maps.Copy(both, r.Other)
	for _, sink := range sortedKeys(both) {
		choose := func() {
			rows, others := l.distinctRows(sink, first), [][]compare.Fields{l.distinctRows(sink, second)}
			if witness := l.distinctRows(sink, third); len(witness) == len(rows) {
				others = append(others, witness)
			}
			l.chooseFields(sink, rows, others, l.earlierRows(sink, r, end))
		}
		if a, b := len(l.distinct(sink, first)), len(l.distinct(sink, second)); a != b {
			return nil, &compare.Disagreement{Sink: sink, Detail: fmt.Sprintf("one has %d in the end, and the other %d", a, b)}
		}
		choose()
		l.arrays[sink] = l.findArrays(sink, first[sink], second[sink])
		if l.arrays[sink] != nil {
			choose() // the rows have more fields now
		}
	}
	l.early = l.View(r.Early)
	steps := l.Views(r.Steps)
	for _, step := range steps {
		for _, sink := range changed(l.early, step, func(sink string) bool { return !l.compares(sink) }) {
			l.used[sink] = steps[len(steps)-1].Count(sink)
		}
	}
	return l, nil
}

// The fields of a key are joined by a byte that UTF-8 does not have, and begin with a mark unless they are null.
const (
	fieldBreak  = "\xff"
	hasValue    = "="
	isSet       = "+"
	hasElements = "["
)

func keyOf(row compare.Fields, on []field) string {
	var key strings.Builder
	for _, f := range on {
		switch value, ok := row[f.path]; {
		case f.role == compare.Unordered:
			key.WriteString(hasElements + strings.ReplaceAll(value, fieldBreak, `\xff`))
		case ok && f.byValue:
			key.WriteString(hasValue + strings.ReplaceAll(value, fieldBreak, `\xff`))
		case ok:
			key.WriteString(isSet)
		}
		key.WriteString(fieldBreak)
	}
	return key.String()
}

// compared returns the records of a sink that count.
func (l *Comparer) compared(sink string, records []compare.Record) []compare.Record {
	if l.last != nil && l.last(sink) != nil {
		return lastOfEachKey(records, l.last(sink))
	}
	return records
}

// A content is the key and the value of a record. In a topic, a record with the content of an earlier one is a repeat.
type content [2]string

func contentOf(r *compare.Record) content { return content{string(r.Key), string(r.Value)} }

func (l *Comparer) distinctRows(sink string, run compare.Run) (rows []compare.Fields) {
	for _, r := range l.distinct(sink, run) {
		rows = append(rows, l.fieldsOf(sink, r))
	}
	return rows
}

func (l *Comparer) distinct(sink string, run compare.Run) (rows []*compare.Record) {
	kind, _ := compare.SplitSink(sink)
	records, seen := l.compared(sink, run[sink]), map[content]bool{}
	for i := range records {
		r := &records[i]
		if kind != compare.TopicSink || !seen[contentOf(r)] {
			rows = append(rows, r)
		}
		seen[contentOf(r)] = true
	}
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

// Early returns the state before the first request.
func (l *Comparer) Early() View { return l.early }

// Changed returns the compared sinks that differ between two states, sorted.
func (l *Comparer) Changed(a, b View) []string { return changed(a, b, l.compares) }

// changed looks only at the sinks for which matters reports true.
func changed(a, b View, matters func(sink string) bool) []string {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return slices.DeleteFunc(sortedKeys(both), func(sink string) bool { return !matters(sink) || differingKeys(a[sink].rows, b[sink].rows) == nil })
}

func (l *Comparer) compares(sink string) bool {
	_, ok := l.used[sink]
	return ok
}

// Sinks says how each sink is compared.
func (l *Comparer) Sinks() (all []compare.Sink) {
	for _, sink := range sortedKeys(l.used) {
		s := compare.Sink{Name: sink, Method: compare.ByRows, Records: l.used[sink]}
		for _, path := range sortedKeys(l.paths[sink]) {
			i := slices.IndexFunc(l.fields[sink], func(f field) bool { return f.path == path })
			switch {
			case l.isInComparedArray(sink, path):
			case l.paths[sink][path]:
				s.Skipped = append(s.Skipped, compare.Skipped{Field: path, Why: compare.IsBookkeeping})
			case i >= 0 && l.fields[sink][i].role == compare.Time:
				s.Skipped = append(s.Skipped, compare.Skipped{Field: path, Why: compare.IsTime})
			case i < 0 || !l.fields[sink][i].byValue:
				s.Skipped = append(s.Skipped, compare.Skipped{Field: path, Why: compare.Varies})
			default:
				s.Values = append(s.Values, path)
			}
		}
		all = append(all, s)
	}
	return all
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
