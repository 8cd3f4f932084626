package share

import (
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"pgregory.net/rapid"
)

// batches is a Log.
type batches []Batch

func (batches) LeaderEpoch() int32 { return 0 }
func (batches) StartOffset() int64 { return 0 }
func (batches) ResetOffset() int64 { return 0 }

func (all batches) Batches(offset int64, _ int) iter.Seq[Batch] {
	return func(yield func(Batch) bool) {
		for _, b := range all {
			if b.Last >= offset && !yield(b) {
				return
			}
		}
	}
}

// drawLog returns a log with gaps and hidden batches, and the offsets that have to be delivered.
func drawLog(t *rapid.T) (log batches, open map[int64]bool) {
	open = map[int64]bool{}
	next := int64(0)
	for range rapid.IntRange(1, 8).Draw(t, "batches") {
		first := next + rapid.SampledFrom([]int64{0, 0, 2, 1 << 40}).Draw(t, "gap")
		next = first + rapid.Int64Range(1, 6).Draw(t, "records")
		b := Batch{First: first, Last: next - 1, Hidden: rapid.IntRange(0, 3).Draw(t, "hidden") == 3}
		for offset := first; offset < next && !b.Hidden; offset++ {
			open[offset] = true
		}
		log = append(log, b)
	}
	return log, open
}

// Each record is with one member at a time, and is delivered until it is accepted.
func TestDeliveries(t *testing.T) {
	tier.Check(t, func(r *rapid.T) {
		s, key, holders := New(), Key{}, map[int64]Member{}
		log, open := drawLog(r)
		s.Add("g", key)
		fetch := func(m Member, records int, exact bool) {
			if s.sessions[m] == nil {
				s.Open(t.Context(), m)
				s.Update(m, []Key{key}, nil)
			}
			a, _ := s.Acquire(&Fetch{Member: m, Settings: Settings{time.Hour, 1000, 4}, Records: records, Bytes: 1, Exact: exact}, key, log)
			for _, got := range a.Ranges {
				for offset := got.FirstOffset; offset <= got.LastOffset; offset++ {
					if _, held := holders[offset]; held || !open[offset] {
						r.Fatalf("offset %d was delivered; another member has it: %v", offset, held)
					}
					holders[offset] = m
				}
			}
		}
		acknowledge := func(offset int64, kind int8) {
			if err, text := s.Acknowledge(holders[offset], key, 0, []Acknowledgement{{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{kind}}}, time.Hour); err != nil {
				r.Fatalf("offset %d: %s", offset, text)
			}
			if delete(holders, offset); kind != Release {
				delete(open, offset)
			}
		}
		for range 20 {
			fetch(Member{Group: "g", ID: fmt.Sprint(rapid.IntRange(1, 2).Draw(r, "member"))}, rapid.IntRange(1, 9).Draw(r, "records"), rapid.Bool().Draw(r, "exact"))
			b := rapid.SampledFrom(log).Draw(r, "batch")
			if offset := rapid.Int64Range(b.First, b.Last).Draw(r, "offset"); holders[offset] != (Member{}) {
				acknowledge(offset, rapid.Int8Range(Accept, Reject).Draw(r, "type"))
			}
		}
		for range 100 {
			for offset := range holders {
				acknowledge(offset, Accept)
			}
			fetch(Member{Group: "g", ID: "1"}, 9, false)
		}
		if start, _ := s.Progress("g", key); len(open) > 0 || s.records != 0 || start != log[len(log)-1].Last+1 {
			r.Fatalf("%v were not delivered, %d records are in flight, and the start offset is %d", open, s.records, start)
		}
	})
}

func TestSessionLimit(t *testing.T) {
	s := New()
	for i := range maxSessions {
		if err := s.Open(t.Context(), Member{ID: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if s.Open(t.Context(), Member{ID: "one more"}) == nil || s.Open(t.Context(), Member{ID: "0"}) != nil {
		t.Error("want an error for a new member, and none for one that replaces its session")
	}
}
