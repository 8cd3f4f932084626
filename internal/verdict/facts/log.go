package facts

import (
	"slices"
	"sort"
)

// A Log says what was appended, as if retention and compaction removed nothing.
type Log struct {
	Partitions map[Partition]*PartitionLog
	// Visible is the number of records that were appended since the history began, and are neither aborted nor in an open transaction.
	Visible map[Topic]int
	// Scans has the topics whose records were read back and compared by their identity.
	Scans map[Topic]*Scan
}

// A PartitionLog lists the offsets of a partition that readers do not see. All others before End are visible records.
type PartitionLog struct {
	Start   int64 // earlier records have expired, or were deleted
	End     int64
	Deleted bool // with its topic, so open transactions get no marker
	Markers []Marker
	Aborted Spans
	Open    Spans // records of open transactions
	Lost    Spans // acknowledged records that a new leader did not have
	// Batches has, by base offset, the records that were read back because the broker took another batch for their retry.
	Batches map[int64][]Record
}

// A Marker is the control record that ends a transaction in a partition (KIP-98). Lists of markers are sorted by offset.
type Marker struct {
	Offset     int64
	ProducerID int64
	Commit     bool
}

// A Fate is what the markers in the log say about a record.
type Fate uint8

// The fates.
const (
	Absent    Fate = iota
	Visible        // committed, or outside a transaction
	Aborted        // by its producer, a new producer, or a timeout
	Undecided      // its transaction is open
)

// Fate returns the fate of the record at an offset. l may be nil.
func (l *PartitionLog) Fate(offset int64) Fate {
	switch {
	case offset < 0:
		return Absent
	case l != nil && l.Aborted.Has(offset):
		return Aborted
	case l != nil && l.Open.Has(offset):
		return Undecided
	}
	return Visible
}

// Count returns the number of visible records in some spans. l may be nil.
func (l *PartitionLog) Count(spans ...Span) (n int) {
	for _, s := range spans {
		n += s.Len()
		if l != nil && s.Len() > 0 {
			n -= l.Aborted.Within(s).Len() + l.Open.Within(s).Len() + l.MarkersBefore(s.To) - l.MarkersBefore(s.From)
		}
	}
	return max(n, 0)
}

// Lag returns the number of records that a group has still to commit. It has committed those before next, or has begun there.
// A share group has also finished some later ones. l may be nil.
func (l *PartitionLog) Lag(next int64, finished Spans) int {
	if l == nil {
		return 0
	}
	return l.Count(finished.Gaps(Span{From: max(next, l.Start), To: l.End})...)
}

// MarkersBefore returns the number of markers before an offset.
func (l *PartitionLog) MarkersBefore(offset int64) int {
	return sort.Search(len(l.Markers), func(i int) bool { return l.Markers[i].Offset >= offset })
}

// A Span is the offsets from From up to, and without, To.
type Span struct{ From, To int64 }

// Len returns the number of offsets.
func (s Span) Len() int { return int(max(s.To-s.From, 0)) }

// Spans is a set of offsets. Its spans are sorted and do not touch.
type Spans []Span

// after returns the index of the first span that ends after an offset.
func (all Spans) after(offset int64) int {
	return sort.Search(len(all), func(i int) bool { return all[i].To > offset })
}

// Has reports whether an offset is in the set.
func (all Spans) Has(offset int64) bool {
	i := all.after(offset)
	return i < len(all) && all[i].From <= offset
}

// Len returns the number of offsets.
func (all Spans) Len() (n int) {
	for _, s := range all {
		n += s.Len()
	}
	return n
}

// Add adds offsets to the set.
func (all *Spans) Add(s Span) {
	if s.Len() == 0 {
		return
	}
	first := all.after(s.From - 1)
	end := first
	for ; end < len(*all) && (*all)[end].From <= s.To; end++ {
		s = Span{min(s.From, (*all)[end].From), max(s.To, (*all)[end].To)}
	}
	*all = slices.Replace(*all, first, end, s)
}

// Within returns the offsets of s that are in the set.
func (all Spans) Within(s Span) (in Spans) {
	for i := all.after(s.From); s.Len() > 0 && i < len(all) && all[i].From < s.To; i++ {
		in = append(in, Span{max(s.From, all[i].From), min(s.To, all[i].To)})
	}
	return in
}

// Gaps returns the offsets of s that are not in the set.
func (all Spans) Gaps(s Span) (gaps Spans) {
	for _, in := range all.Within(s) {
		gaps.Add(Span{s.From, in.From})
		s.From = in.To
	}
	gaps.Add(s)
	return gaps
}
