package ended

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/google/go-cmp/cmp"
)

func TestCellsOfCluster(t *testing.T) {
	one := Workload{Produces: 1, HandledProduces: 1, Inits: 1, HandledInits: 1}
	several := one
	several.Brokers, several.Commits, several.TxnEnds = 3, 1, 1
	lengths := Lengths{Delay: time.Second}
	var added []string
	for _, c := range StrictCells(several, lengths) {
		if c.Fault == cell.Crash || c.Fault == cell.Move {
			added = append(added, c.Rule)
		}
	}
	want := []string{
		"crash 500ms before produce attempt=1", "move before produce attempt=1", "crash 500ms after produce attempt=1", "move after produce attempt=1",
		"crash 500ms before init_producer_id", "crash 500ms after init_producer_id",
		"crash 500ms before offset_commit", "crash 500ms before end_txn", "move before offset_commit", "move before end_txn",
		"crash 500ms after offset_commit", "crash 500ms after end_txn", "move after offset_commit", "move after end_txn",
	}
	if diff := cmp.Diff(want, added); diff != "" {
		t.Errorf("rules of several brokers (-want +got):\n%s", diff)
	}
	if a, b := len(StrictCells(one, lengths)), len(StrictCells(several, lengths)); a+len(want) != b {
		t.Errorf("one broker has %d cells and three have %d", a, b)
	}
}
