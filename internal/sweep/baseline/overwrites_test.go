package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestWritesLate(t *testing.T) {
	b, commit := &Baseline{watched: []string{"totals"}}, trace.Act{Event: trace.Event{Kind: trace.Committed}}
	write := func(topic string) trace.Act {
		return trace.Act{Event: trace.Event{Kind: trace.Written}, Topic: topic, Writes: true}
	}
	if b.WritesLateIn([]trace.Act{commit, write("totals"), commit, write("audit")}, "run") {
		t.Error("a write before the last commit is late")
	}
	if !b.WritesLateIn([]trace.Act{commit, write("totals")}, "run") {
		t.Error("a write after the last commit is not late")
	}
}

func TestHasOtherOutputs(t *testing.T) {
	records := []compare.Record{{Value: []byte("o-1")}, {Value: []byte("o-2")}}
	usual := compare.Run{"totals": records, "audit": records}
	words, err := compare.NewReference(compare.Rules{Input: compare.NewIndex([]compare.Input{{Record: records[0]}, {Record: records[1]}})}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	b := &Baseline{Words: words, watched: []string{"totals"}}
	for fed, want := range map[int]bool{1: true, 2: false} {
		if got := b.HasOtherOutputs(compare.Run{"audit": records[:1]}, fed); got != want {
			t.Errorf("after %d records: got %v", fed, got)
		}
	}
}
