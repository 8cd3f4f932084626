package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestWriterOf(t *testing.T) {
	inbox, ledger := compare.TableSink.Named("inbox"), compare.TableSink.Named("ledger")
	kinds := []trial.Kind{{Sinks: []string{inbox}}, {Sinks: []string{inbox, ledger}}}
	for sink, want := range map[string]int{"ledger": 1, "inbox": 0, "other": 0} {
		if got := writerOf(kinds, 0, sink); got != want {
			t.Errorf("%s is written by kind %d, want %d", sink, got, want)
		}
	}
}
