package log

import (
	"bytes"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"pgregory.net/rapid"
)

// TestRewrite appends, trims, truncates and replaces batches, and compares the log with a list.
func TestRewrite(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		l := &Log{sizes: threePerSegment}
		l.SetRecycling(rapid.Bool().Draw(t, "recycling"))
		var want [][]byte
		var held, heldCopy [][]byte // by readers
		start, end := int64(0), int64(0)
		border := func() int64 { // between two batches
			if i := rapid.IntRange(0, len(want)).Draw(t, "border"); i < len(want) {
				return batchHeader(want[i]).baseOffset()
			}
			return end
		}
		remove := func(f func(h batchHeader) bool) { want = slices.DeleteFunc(want, func(b []byte) bool { return f(b) }) }
		trim := func(t *rapid.T) {
			start = rapid.Int64Range(start, end).Draw(t, "start")
			l.trimTo(start)
			remove(func(h batchHeader) bool { return h.lastOffset() < start })
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				n := rapid.IntRange(1, 7).Draw(t, "batches")
				want, end = append(want, appendN(l, n, 3, 100)...), end+3*int64(n)
			},
			"trim": trim,
			"truncate": func(*rapid.T) {
				end = border()
				l.Truncate(end)
				start = min(start, end)
				remove(func(h batchHeader) bool { return h.baseOffset() >= end })
			},
			"replace": func(t *rapid.T) {
				before, r, dropped := border(), &Replacement{Log{sizes: threePerSegment}}, map[int64]bool{}
				batches := l.Batches(before)
				if rapid.Bool().Draw(t, "trim meanwhile") {
					trim(t)
					want, end = append(want, appendN(l, 4, 3, 100)...), end+12
				}
				for b := range batches {
					if rapid.Bool().Draw(t, "keep") {
						r.Add(b)
					} else {
						dropped[batchHeader(b).baseOffset()] = true
					}
				}
				l.Replace(before, r)
				remove(func(h batchHeader) bool { return dropped[h.baseOffset()] })
			},
			"": func(t *rapid.T) {
				checkInvariants(t, l)
				if l.Start() != start || l.End() != end || l.Size() != int64(100*len(want)) {
					t.Fatalf("the log has %d bytes from %d to %d, want %d batches from %d to %d", l.Size(), l.Start(), l.End(), len(want), start, end)
				}
				from := rapid.Int64Range(start, end).Draw(t, "from")
				got, err := l.ReadRange(from, end, 1<<20)
				rest := slices.DeleteFunc(slices.Clone(want), func(b []byte) bool { return batchHeader(b).lastOffset() < from })
				if err != nil || !bytes.Equal(got.Bytes(), bytes.Join(rest, nil)) {
					t.Fatalf("read %d bytes from %d (%v), want %d batches", got.Size(), from, err, len(rest))
				}
				held, heldCopy = append(held, got.First), append(heldCopy, bytes.Clone(got.First))
				if !slices.EqualFunc(held, heldCopy, bytes.Equal) {
					t.Fatal("bytes that a reader holds have changed")
				}
			},
		})
	})
}
