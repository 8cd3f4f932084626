package compare

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/text"
)

// last expects the last value of each key to be as without faults. A smaller number means that input was lost, and a
// greater one that input was counted twice, unless the numbers go both ways.
type last struct {
	part   Part
	lines  bool     // the key is the first column of the value
	keys   []string // in the order of their first output
	values map[string][]byte
	swings bool // a value has shrunk, or the input has a negative number
}

// lastValues returns the last value of each key. lines says that the outputs are lines of --effects, which have their key in the value.
func lastValues(part Part, lines bool, outputs []Record) *last {
	l := &last{part: part, lines: lines, values: make(map[string][]byte)}
	seen := make(map[string]bool)
	for _, r := range outputs {
		if lines {
			takeKeyFromLine(&r)
		}
		key := string(r.Key)
		if !seen[key] {
			seen[key] = true
			l.keys = append(l.keys, key)
		}
		value, hasValue := part(&r)
		if !hasValue || r.Value == nil { // such as a tombstone
			delete(l.values, key)
			continue
		}
		if old, ok := l.values[key]; ok && !l.swings {
			l.swings = kindOfValue(old, value) == Lost // it has shrunk
		}
		l.values[key] = value
	}
	return l
}

// takeKeyFromLine splits a line such as cem|1250 into the key cem and the value 1250. The key of a JSON object is its first member.
func takeKeyFromLine(r *Record) {
	if bytes.HasPrefix(r.Value, []byte("{")) {
		if i := bytes.IndexByte(r.Value, ','); i >= 0 {
			r.Key = r.Value[1:i]
		}
	} else if i := bytes.IndexAny(r.Value, "|,\t "); i >= 0 {
		r.Key, r.Value = r.Value[:i], r.Value[i+1:]
	}
}

var negative = text.Regexp(`(^|[\s:,=|"\[(])-[0-9]`)

// expectLast expects the last values of run a. If run b does not meet that, problem says how.
func expectLast(part Part, lines bool, x *Index, a, b []Record) (l *last, problem string) {
	l = lastValues(part, lines, a)
	// With a negative amount in the input, a smaller total need not be a loss.
	l.swings = l.swings || slices.ContainsFunc(x.input, func(in Input) bool { return negative().Match(in.Value) })
	if len(l.values) == 0 && slices.ContainsFunc(a, func(r Record) bool { return r.Value != nil }) && !hasPart(part, a) {
		return l, "no record has the field of --last"
	}
	d := differences{}
	l.compare(b, d)
	for _, kind := range Kinds {
		if f := d[kind]; f != nil {
			return l, fmt.Sprintf("the last value of %q differs: %s", f.Subjects[0].Name, f.Subjects[0].Detail)
		}
	}
	return l, ""
}

func (l *last) compare(outputs []Record, d differences) {
	run := lastValues(l.part, l.lines, outputs)
	for _, key := range l.keys {
		want, wanted := l.values[key]
		if got, ok := run.values[key]; wanted && !ok {
			d.name(Lost, Subject{Name: key, Input: NoInput, Detail: "none instead of " + readable(want)})
		} else if wanted && !bytes.Equal(got, want) {
			kind := Unexpected
			if !l.swings {
				kind = kindOfValue(want, got)
			}
			d.name(kind, Subject{Name: key, Input: NoInput, Detail: readable(got) + " instead of " + readable(want)})
		}
	}
	for _, key := range run.keys {
		_, wanted := l.values[key]
		if got, ok := run.values[key]; ok && !wanted {
			d.name(Unexpected, Subject{Name: key, Input: NoInput, Detail: readable(got) + " instead of none"})
		}
	}
}

// kindOfValue returns what it means that an aggregate has another value. A total that is closer to 0 lacks input, and one that is
// further from 0 has input twice. The change is Unexpected if the numbers are equal, or their count differs.
func kindOfValue(want, got []byte) Kind {
	a, b := numbers(want), numbers(got)
	if len(a) != len(b) || slices.Equal(a, b) {
		return Unexpected
	}
	for i := range a {
		if math.Abs(b[i]) < math.Abs(a[i]) {
			return Lost
		}
	}
	return Duplicated
}

var decimal = text.Regexp(`-?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?`)

// numbers returns the numbers in a value: those of Kafka's serializers for long and int, or all decimal ones.
func numbers(value []byte) (all []float64) {
	switch binaryValue := isBinary(value); {
	case binaryValue && len(value) == 8:
		return []float64{float64(int64(binary.BigEndian.Uint64(value)))}
	case binaryValue && len(value) == 4:
		return []float64{float64(int32(binary.BigEndian.Uint32(value)))}
	case binaryValue:
		return nil
	}
	for _, text := range decimal().FindAll(value, -1) {
		n, _ := strconv.ParseFloat(string(text), 64) // infinite if it is too large
		all = append(all, n)
	}
	return all
}

// maxShown is the length of the longest value that a finding shows, in bytes.
const maxShown = 60

// readable formats a value for a finding: a single number as it is, and anything else in quotes and shortened.
func readable(value []byte) string {
	if n := numbers(value); len(n) == 1 && (isBinary(value) || len(decimal().Find(value)) == len(value)) {
		return strconv.FormatFloat(n[0], 'f', -1, 64)
	}
	if len(value) > maxShown {
		return strconv.Quote(string(value[:maxShown])) + "..."
	}
	return strconv.Quote(string(value))
}
