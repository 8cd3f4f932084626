package log

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
)

// A failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(string, ...any)
}

// checkInvariants checks the segments, their indexes and the counters of a log.
func checkInvariants(t failer, l *Log) {
	t.Helper()
	var stored, memory int64
	for i := range l.segments {
		s := &l.segments[i]
		stored += int64(len(s.buf))
		memory += s.memoryUsage()
		if len(s.buf) == 0 {
			t.Fatalf("segment %d is empty", i)
		}
		if want := 1 + (cap(s.buf)-1)/s.spacing; cap(s.index) != want {
			t.Fatalf("segment %d has an index for %d entries, want %d", i, cap(s.index), want)
		}
		index, end := wantIndex(t, s)
		if !slices.Equal(s.index, index) {
			t.Fatalf("segment %d has index %v, want %v", i, s.index, index)
		}
		if want := slices.MaxFunc(index, func(a, b indexEntry) int { return cmp.Compare(a.maxTimestamp, b.maxTimestamp) }).maxTimestamp; s.maxTimestamp != want {
			t.Fatalf("segment %d has max timestamp %d, want %d", i, s.maxTimestamp, want)
		}
		if end != s.end || i > 0 && s.index[0].offset < l.segments[i-1].end || end > l.end {
			t.Fatalf("segment %d has the offsets %d to %d, and end %d", i, s.index[0].offset, end, s.end)
		}
	}
	if stored != l.stored || memory != l.memory {
		t.Fatalf("the log counts %d bytes in %d, want %d in %d", l.stored, l.memory, stored, memory)
	}
	if len(l.segments) > 0 && l.segments[0].end <= l.start {
		t.Fatalf("the first segment ends at %d, the log starts at %d", l.segments[0].end, l.start)
	}
}

// wantIndex computes the index and the end offset of a segment from its batches, and checks
// that their offsets increase.
func wantIndex(t failer, s *segment) (index []indexEntry, end int64) {
	t.Helper()
	end = s.index[0].offset
	for pos := 0; pos < len(s.buf); {
		b, err := recordbatch.ParseHeader(s.buf[pos:])
		if err != nil || b.FirstOffset < end {
			t.Fatalf("base offset %d at position %d, want at least %d (%v)", b.FirstOffset, pos, end, err)
		}
		if len(index) == 0 || pos >= index[len(index)-1].position+s.spacing {
			index = append(index, indexEntry{offset: b.FirstOffset, position: pos, maxTimestamp: b.MaxTimestamp})
		}
		last := &index[len(index)-1]
		last.maxTimestamp = max(last.maxTimestamp, b.MaxTimestamp)
		end = b.FirstOffset + int64(b.LastOffsetDelta) + 1
		pos += recordbatch.PrefixSize + int(b.Length)
	}
	return index, end
}
