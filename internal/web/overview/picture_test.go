package overview

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

func TestWindowOfRetryAcrossRestart(t *testing.T) {
	retry := &journal.Event{Number: 1, FirstSequence: 4, LastSequence: 5, Result: journal.Result{Outcome: journal.Duplicate, BaseOffset: 4}}
	if w := windowAfter(retry, nil); !slices.Equal(w.Batches, []Sequences{{4, 5}}) || !w.HasEarlier {
		t.Errorf("got %+v, want the batch of the retry after earlier ones", w)
	}
}
