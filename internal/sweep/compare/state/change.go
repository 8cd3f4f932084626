package state

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file stores the outputs after a step as their difference from those before it, so that memory follows rows plus changes.

// A Change makes the outputs after a step from those before it. It has each sink that exists after the step. It is plain data.
type Change map[string]Edit

// An Edit makes the records of one sink, in their order.
type Edit struct {
	Added []compare.Record `json:",omitempty"`
	Spans []Span           `json:",omitempty"`
}

// A Span is some records in a row: earlier ones, or those of Edit.Added.
type Span struct {
	From, To int
	IsAdded  bool `json:",omitempty"`
}

// Diff returns the change from some outputs to others. It refers only to the records that are new.
func Diff(before, after compare.Run) Change {
	c := make(Change, len(after))
	for sink, records := range after {
		c[sink], _ = diff(before[sink], records)
	}
	return c
}

// Apply returns the outputs after the change.
func (c Change) Apply(before compare.Run) compare.Run {
	after := make(compare.Run, len(c))
	for sink, e := range c {
		records := make([]compare.Record, 0, e.Len())
		for _, s := range e.Spans {
			from := before[sink]
			if s.IsAdded {
				from = e.Added
			}
			records = append(records, from[s.From:s.To]...)
		}
		after[sink] = records
	}
	return after
}

// Len returns how many records the sink has after the edit.
func (e Edit) Len() (n int) {
	for _, s := range e.Spans {
		n += s.To - s.From
	}
	return n
}

func (e *Edit) take(i int, isAdded bool) {
	if last := len(e.Spans) - 1; last >= 0 && e.Spans[last].IsAdded == isAdded && e.Spans[last].To == i {
		e.Spans[last].To++
		return
	}
	e.Spans = append(e.Spans, Span{i, i + 1, isAdded})
}

// diff also returns the earlier records that are gone. A record may move, as a row does when PostgreSQL begins a scan in the middle.
func diff(before, after []compare.Record) (e Edit, removed []compare.Record) {
	same := 0
	for same < min(len(before), len(after)) && isSame(&before[same], &after[same]) {
		e.take(same, false)
		same++
	}
	var h maphash.Hash
	unused := make(map[uint64][]int, len(before)-same)
	for i := same; i < len(before); i++ {
		sum := hashOf(&h, &before[i])
		unused[sum] = append(unused[sum], i)
	}
	for i := same; i < len(after); i++ {
		sum := hashOf(&h, &after[i])
		if found := unused[sum]; len(found) > 0 && isSame(&before[found[0]], &after[i]) {
			e.take(found[0], false)
			unused[sum] = found[1:]
			continue
		}
		e.take(len(e.Added), true)
		e.Added = append(e.Added, after[i])
	}
	for _, indexes := range unused {
		for _, i := range indexes {
			removed = append(removed, before[i])
		}
	}
	return e, removed
}

func isSame(a, b *compare.Record) bool {
	equal := func(x, y []byte) bool { return bytes.Equal(x, y) && (x == nil) == (y == nil) }
	isSamePosition := a.Partition == b.Partition && a.Offset == b.Offset && a.Timestamp.Equal(b.Timestamp)
	return isSamePosition && equal(a.Key, b.Key) && equal(a.Value, b.Value) &&
		slices.EqualFunc(a.Headers, b.Headers, func(x, y readback.Header) bool { return x.Key == y.Key && equal(x.Value, y.Value) })
}

func hashOf(h *maphash.Hash, r *compare.Record) uint64 {
	write := func(value []byte) {
		h.Write(value)
		if value != nil {
			h.WriteByte(0xfe)
		}
		h.WriteByte(0xff)
	}
	h.Reset()
	maphash.WriteComparable(h, [2]int64{int64(r.Partition), r.Offset})
	write(r.Key)
	write(r.Value)
	for _, cell := range r.Headers {
		write(cell.Value)
	}
	return h.Sum64()
}
