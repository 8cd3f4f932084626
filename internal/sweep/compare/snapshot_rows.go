package compare

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"
)

// This file reads a table, the lines of --effects or a topic of --last as rows that can be compared after any part of the input.

// A rowState is what a sink has under one id. The id is the key of the row. Without a key it is all that is compared of the row, so an
// update removes one row and adds another.
type rowState struct {
	id     string
	count  int // of the rows
	fields Fields
}

func (r rowState) equal(other rowState) bool {
	return r.count == other.count && maps.Equal(r.fields, other.fields)
}

// A rowReader reads one sink. It keeps only the fields on which the runs without faults agree.
type rowReader struct {
	rules     *Rules
	sink      string
	key       []Column            // of a table, or nil
	last      *last               // of a sink of --last, or nil
	isKeyless bool                // the Kafka key of a record is a field like any other
	paths     []string            // of the compared fields, sorted
	parsed    map[string]rowState // by textOf; it saves parsing the rows that the input does not touch
}

func (r *Reference) newRowReader(sink string, a, b Run) *rowReader {
	reader := &rowReader{rules: &r.rules, sink: sink, parsed: map[string]rowState{}}
	reader.key = keyOf(r.rules.Tables[sink], r.rules.Early[sink], reader.records(a), reader.records(b))
	reader.last, _ = r.expectations[sink].(*last)
	reader.paths, _ = reader.agreedPaths(reader.records(a), reader.records(b))
	for _, record := range reader.records(a) {
		reader.parsed[reader.textOf(&record)] = reader.parse(&record)
	}
	return reader
}

func (r *rowReader) hasKey() bool { return r.key != nil || r.last != nil }

// records returns the rows that the sink has in a run. With --last, there is one row for each key, with its last value.
func (r *rowReader) records(run Run) []Record {
	records := r.rules.links.rows(run, r.sink)
	if r.last == nil {
		return records
	}
	var latest []Record
	for key, value := range lastValues(r.last.part, r.last.lines, records).values {
		if isBinary(value) && len(numbers(value)) == 1 { // such as a count of Kafka Streams
			value = []byte(readable(value))
		}
		latest = append(latest, Record{Key: []byte(key), Value: value})
	}
	return latest
}

// keyOf returns the Kafka key of a record, or the key columns of a row.
func (r *rowReader) keyOf(record *Record) string {
	if r.isKeyless {
		return ""
	}
	return string(record.Key) + joinCells(record, r.key)
}

// textOf returns the whole content of a record or a row, as a key of r.parsed.
func (r *rowReader) textOf(record *Record) string {
	return string(record.Key) + "\x00" + string(record.Value) + joinCells(record, r.rules.Tables[r.sink])
}

// minAge is the age from which a time in a row is data, in seconds. A database writes the time of a measurement in another format than the input.
const minAge = 2 * 24 * 3600

// allFields fills a map with the fields of a row without its generated columns. It keeps a time that is too old to come from the program's clock.
func (r *rowReader) allFields(record *Record, fields Fields) Fields {
	kind, _ := SplitSink(r.sink)
	fields.read(kind, record, r.rules.Clock)
	for _, c := range r.rules.Tables[r.sink] {
		if c.Generated { // a statement that fails uses up an id
			delete(fields, c.Name)
		}
		if fields[c.Name] != AnyTime {
			continue
		}
		value := string(cell(record, c.Name))
		if seconds, _, isTime := r.rules.Clock.DayBefore(value); isTime && seconds < r.rules.Clock.Began-minAge {
			fields[c.Name] = value
		}
	}
	return fields
}

// agreedPaths returns the fields that have the same values in two runs, apart from times, bookkeeping, and what the user ignores.
// values has those in a, by path.
func (r *rowReader) agreedPaths(a, b []Record) (paths []string, values map[string][]string) {
	// Equal bags of values have equal sums of hashes. Counting each value instead takes more memory than the rows do.
	seed, surplus := maphash.MakeSeed(), map[string]uint64{}
	hash := func(row *Record, value string) uint64 {
		return maphash.Comparable(seed, [2]string{r.keyOf(row), value})
	}
	values = map[string][]string{}
	fields := Fields{}
	for i := range a {
		for path, value := range r.allFields(&a[i], fields) {
			surplus[path] += hash(&a[i], value)
			values[path] = append(values[path], value)
		}
	}
	for i := range b {
		for path, value := range r.allFields(&b[i], fields) {
			surplus[path] -= hash(&b[i], value)
		}
	}
	maps.DeleteFunc(values, func(path string, _ []string) bool { return surplus[path] != 0 })
	for _, path := range slices.Sorted(maps.Keys(values)) {
		role := RoleOf(path, values[path], r.rules.Clock)
		if role != Time && role != Bookkeeping && !r.rules.ignores(r.sink, path) {
			paths = append(paths, path)
		}
	}
	return paths[:min(len(paths), MaxFields)], values
}

// parse reduces a row to its compared fields. Without a key, their values are its id.
func (r *rowReader) parse(record *Record) rowState {
	row := rowState{id: r.keyOf(record), fields: r.allFields(record, Fields{})}
	maps.DeleteFunc(row.fields, func(path, _ string) bool {
		_, isCompared := slices.BinarySearch(r.paths, path)
		return !isCompared
	})
	if !r.hasKey() {
		row.id = r.joinFields(row.fields)
	}
	return row
}

// joinFields returns the values of the compared fields as one text.
func (r *rowReader) joinFields(fields Fields) string {
	values := make([]string, len(r.paths))
	for i, path := range r.paths {
		values[i] = fields[path]
	}
	return strings.Join(values, ", ")
}

// read returns the rows of a run by their ids.
func (r *rowReader) read(run Run) map[string]rowState {
	rows := map[string]rowState{}
	for _, record := range r.records(run) {
		row, isParsed := r.parsed[r.textOf(&record)]
		if !isParsed {
			row = r.parse(&record)
		}
		row.count = rows[row.id].count + 1
		rows[row.id] = row
	}
	return rows
}

// differingPaths returns the fields in which two rows differ.
func (r *rowReader) differingPaths(a, b rowState) (paths []string) {
	for _, path := range r.paths {
		if a.fields[path] != b.fields[path] {
			paths = append(paths, path)
		}
	}
	return paths
}
