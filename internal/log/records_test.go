package log

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
)

func TestRecords(t *testing.T) {
	var l Log
	want := func(when string, n int64) {
		t.Helper()
		if got := l.Records(); got != n {
			t.Errorf("%s: got %d records, want %d", when, got, n)
		}
	}
	want("at first", 0)
	for range 4 {
		appendN(&l, 1, 3, 100)
		l.Append(recordbatch.NewTxnMarker(1, 0, true, 0).Raw, 0, BatchInfo{Records: 1})
	}
	want("after four transactions", 12)
	l.trimTo(5)
	want("after a trim inside the second", 8)
	l.Truncate(12)
	want("after a truncation of the last", 5)
	l.Replace(8, &Replacement{})
	want("after a compaction of the second", 3)
}

func TestRecordsInRecycledSegments(t *testing.T) {
	var l Log
	l.SetRecycling(true)
	for range 100 {
		appendN(&l, 10, 2, 1000)
		l.trimTo(l.End() - 5)
	}
	if got := l.Records(); got != 5 {
		t.Errorf("got %d records, want 5", got)
	}
}
