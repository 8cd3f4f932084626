package state

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// Repeated is the kind of a difference in which a topic has a record again, with the same key and value.
const Repeated compare.Kind = "repeated"

// A Difference is one kind of difference in one sink.
type Difference struct {
	Kind compare.Kind // Lost, Unexpected, Duplicated, WrongValue or Repeated
	Sink string
	Rows int

	// A wrong value has the first field that differs in its first row. A value is "" if it is null.
	Field, Got, Want string
	Beside           []string // the values in that row that are right
	Excess           int      // 1 if a number is too high, -1 if it is too low

	keys  []string // of the rows as they should be
	found []string // of the rows with a wrong value, as they are
}

// Compare returns how a state differs from another, in the order of the sinks' names.
func (l *Lens) Compare(want, got View) (all []Difference) {
	for _, sink := range sortedKeys(l.used) {
		all = append(all, l.compareSink(sink, want[sink], got[sink])...)
	}
	return all
}

func (l *Lens) compareSink(sink string, want, got bag) (all []Difference) {
	var missing, again, strange, repeated []string
	for _, key := range differingKeys(want.rows, got.rows) {
		w, g := want.rows.of(key), got.rows.of(key)
		if w.total == 0 {
			strange = append(strange, slices.Repeat([]string{key}, g.distinct)...)
			continue
		}
		more := max(0, g.distinct-w.total)
		missing = append(missing, slices.Repeat([]string{key}, max(0, w.total-g.total, w.distinct-g.distinct))...)
		again = append(again, slices.Repeat([]string{key}, more)...)
		repeated = append(repeated, slices.Repeat([]string{key}, max(0, g.total-w.total-more))...)
	}
	add := func(kind compare.Kind, keys []string) {
		if len(keys) > 0 {
			all = append(all, Difference{Kind: kind, Sink: sink, Rows: len(keys), keys: keys})
		}
	}
	wrong, missing, strange := l.pair(sink, missing, strange)
	add(compare.Lost, missing)
	add(compare.Duplicated, again)
	add(compare.Unexpected, strange)
	if wrong.Rows > 0 {
		all = append(all, wrong)
	}
	add(Repeated, repeated)
	return all
}

// maxPaired is the number of missing rows among which the one is looked for that a strange row is most like.
const maxPaired = 200

// pair takes each strange row for a missing one with a wrong value, and returns the rows that are left.
func (l *Lens) pair(sink string, missing, strange []string) (wrong Difference, restMissing, restStrange []string) {
	wrong = Difference{Kind: compare.WrongValue, Sink: sink}
	for ; len(missing) > 0 && len(strange) > 0; strange = strange[1:] {
		got := strings.Split(strange[0], cellBreak)
		want := slices.MinFunc(missing[:min(len(missing), maxPaired)], func(a, b string) int { return len(differing(a, got)) - len(differing(b, got)) })
		if wrong.Rows == 0 {
			i := differing(want, got)[0]
			wrong.describe(l.fields[sink][i].path, got[i], strings.Split(want, cellBreak)[i])
			wrong.Beside = equalValues(strings.Split(want, cellBreak), got)
		}
		wrong.Rows++
		wrong.keys, wrong.found = append(wrong.keys, want), append(wrong.found, strange[0])
		missing[slices.Index(missing, want)] = missing[0]
		missing = missing[1:]
	}
	return wrong, missing, strange
}

// differing returns the indexes of the cells in which a key differs from a row.
func differing(key string, row []string) (indexes []int) {
	for i, cell := range strings.Split(key, cellBreak) {
		if cell != row[i] {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func equalValues(a, b []string) (values []string) {
	for i, cell := range a {
		if value, ok := strings.CutPrefix(cell, hasValue); ok && cell == b[i] && value != anyTime {
			values = append(values, value)
		}
	}
	return values
}

func (d *Difference) describe(path, got, want string) {
	valueOf := func(cell string) string {
		if cell == isSet || cell == hasValue+anyTime {
			return "set"
		}
		return strings.TrimPrefix(cell, hasValue)
	}
	d.Field, d.Got, d.Want = path, valueOf(got), valueOf(want)
	g, errGot := strconv.ParseFloat(d.Got, 64)
	w, errWant := strconv.ParseFloat(d.Want, 64)
	switch {
	case errGot != nil || errWant != nil:
	case g > w:
		d.Excess = 1
	case g < w:
		d.Excess = -1
	}
}

// IsMadeBy reports whether a step from one state to the next adds a row that the difference is about.
func (d *Difference) IsMadeBy(before, after View) bool {
	return slices.ContainsFunc(d.keys, func(key string) bool { return after[d.Sink].rows.of(key).total > before[d.Sink].rows.of(key).total })
}

// IsRightIn reports whether another state has a row as it is with its wrong value.
func (d *Difference) IsRightIn(other View) bool {
	return slices.ContainsFunc(d.found, func(key string) bool { return other[d.Sink].rows.of(key).total > 0 })
}

// Failure returns a status such as FAILED that more rows of a sink have than they should, or "". A word in usual is no sign of a failure.
func Failure(want, got View, usual []string) (sink, status string) {
	isUnusual := func(word string) bool { return !slices.Contains(usual, word) }
	for _, sink := range sortedKeys(got) {
		for _, status := range differingKeys(want[sink].failures, got[sink].failures) {
			if got[sink].failures.of(status).total > want[sink].failures.of(status).total && slices.ContainsFunc(failureWords(status), isUnusual) {
				return sink, status
			}
		}
	}
	return "", ""
}

// FailureWords returns the words such as "cancel" in the statuses that a step from one state to the next adds.
func FailureWords(before, after View) (words []string) {
	for sink, b := range after {
		for status, n := range b.failures.all() {
			if n.total > before[sink].failures.of(status).total {
				words = append(words, failureWords(status)...)
			}
		}
	}
	return words
}

// Strays returns the sinks that are not compared, or are named like dead letters, and have more rows than they should.
func (l *Lens) Strays(want, got View) []string {
	return slices.DeleteFunc(sortedKeys(got), func(sink string) bool {
		return got.Count(sink) <= want.Count(sink) || l.compares(sink) && !IsForFailures(sink)
	})
}

// IsForFailures reports whether a sink is named like one for dead letters or failed work.
func IsForFailures(sink string) bool {
	_, name := compare.SplitSink(sink)
	return compare.IsDeadLetterName(name) || failedWork().MatchString(name)
}
