package state

import (
	"iter"
	"maps"
	"slices"
	"sort"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file has the states of a run. They share the rows that do not change.

// A View is a state as a Comparer sees it, by sink.
type View map[string]bag

// Count returns how many rows a sink has.
func (v View) Count(sink string) int { return v[sink].total }

// A bag has the rows of one sink.
type bag struct {
	rows        tally // by the key of their compared fields
	total       int
	extraFields tally    // by the key of a row, a path and a value; see Comparer.CompareExtraFields
	added       []string // the keys of the rows that have come with this version
}

// A count is how many rows have one key. In a topic, records with the same key and value are one of distinct.
type count struct{ total, distinct int }

// A tally is one version of some counts. All versions share the history, which has an entry wherever a count has changed.
type tally struct {
	history map[string][]entry
	version int
}

type entry struct {
	version int
	count
}

func (t tally) of(key string) count { return t.among(t.history[key]) }

func (t tally) among(entries []entry) count {
	if n := sort.Search(len(entries), func(i int) bool { return entries[i].version > t.version }); n > 0 {
		return entries[n-1].count
	}
	return count{}
}

// all returns the keys that this version has, in no order.
func (t tally) all() iter.Seq2[string, count] {
	return func(yield func(string, count) bool) {
		for key, entries := range t.history {
			if c := t.among(entries); c.total > 0 && !yield(key, c) {
				return
			}
		}
	}
}

// add changes the latest version.
func (t tally) add(key string, total, distinct int) {
	entries := t.history[key]
	c := t.among(entries)
	if last := len(entries) - 1; last >= 0 && entries[last].version == t.version {
		entries = entries[:last]
	}
	t.history[key] = append(entries, entry{t.version, count{c.total + total, c.distinct + distinct}})
}

// differingKeys returns the keys whose counts differ, sorted.
func differingKeys(a, b tally) (keys []string) {
	for key, c := range a.all() {
		if b.of(key) != c {
			keys = append(keys, key)
		}
	}
	for key := range b.all() {
		if a.of(key).total == 0 {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// A Series makes the views of one run, and takes only those rows apart that have changed. Its views are safe for concurrent use after the last Next.
type Series struct {
	comparer *Comparer
	sinks    map[string]*latest
}

// latest is a sink as a Series has last seen it.
type latest struct {
	bag
	records []compare.Record
	copies  map[content]int // in a topic
}

// Series returns a Series without views.
func (l *Comparer) Series() *Series { return &Series{l, map[string]*latest{}} }

// View returns the state of a run.
func (l *Comparer) View(run compare.Run) View { return l.Series().Next(run) }

// Views returns the state after each step of a run.
func (l *Comparer) Views(steps []Change) (all []View) {
	var run compare.Run
	s := l.Series()
	for _, c := range steps {
		run = c.Apply(run)
		all = append(all, s.Next(run))
	}
	return all
}

// Next returns the state that the run has now. A table that it has not read is as it was before the first request.
func (s *Series) Next(run compare.Run) View {
	v := View{}
	maps.Copy(v, s.comparer.early)
	maps.DeleteFunc(v, func(sink string, _ bag) bool {
		kind, _ := compare.SplitSink(sink)
		return kind != compare.TableSink
	})
	for sink, records := range s.comparer.links.Follow(run) {
		v[sink] = s.update(sink, s.comparer.compared(sink, records))
	}
	return v
}

func (s *Series) update(sink string, records []compare.Record) bag {
	l := s.sinks[sink]
	if l == nil {
		l = &latest{copies: map[content]int{}}
		l.rows.history, l.extraFields.history = map[string][]entry{}, map[string][]entry{}
		s.sinks[sink] = l
	}
	e, removed := diff(l.records, records)
	l.records = records
	l.rows.version++
	l.extraFields.version++
	l.added = nil
	for i := range removed {
		l.add(s.comparer, sink, &removed[i], -1)
	}
	for i := range e.Added {
		l.added = append(l.added, l.add(s.comparer, sink, &e.Added[i], 1))
	}
	return l.bag
}

// add adds a record if n is 1, and removes it if n is -1. It returns its key.
func (l *latest) add(comparer *Comparer, sink string, r *compare.Record, n int) string {
	row, distinct := comparer.fieldsOf(sink, r), n
	if kind, _ := compare.SplitSink(sink); kind == compare.TopicSink {
		c := contentOf(r)
		before := l.copies[c]
		l.copies[c] += n
		distinct = min(1, before+n) - min(1, before)
	}
	key := keyOf(row, comparer.fields[sink])
	l.total += n
	l.rows.add(key, n, distinct)
	for path, value := range row {
		if isBookkeeping, isKnown := comparer.paths[sink][path]; isBookkeeping || !isKnown && comparer.paths[sink] != nil {
			l.extraFields.add(extraField{key, path, value}.String(), n, n)
		}
	}
	return key
}
