package services

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/google/go-cmp/cmp"
)

// TestLayoutLedgers has the damage in each layout, whatever the sweep makes of the run.
func TestLayoutLedgers(t *testing.T) {
	lists := func(f flaw) *design {
		return plain(design{Sink: toTable, Key: true, handlers: handlers{Flawed: laterItems, Flaw: f}}).withLists(1, 2, 1, 1, 3, 1, 1, 1, 1, 1)
	}
	doubles := func(l layout) *design {
		return plain(design{layout: l, Sink: toTopic, AddsAtRetry: true, Works: timedBatches, BatchSize: 4, FlushAfter: time.Second})
	}
	wrongAmount := ledger{Wrong: []string{"o-01"}, Damaged: []string{invoicesTopic}}
	for _, c := range []struct {
		name, cell string
		design     *design
		want       ledger
	}{
		{"a first item is retried", "STORE/before/cut/1", lists("skips a failed write"), ledger{}},
		{"a later item is dropped", "STORE/before/cut/2", lists("skips a failed write"), ledger{Lost: []string{"o-03"}, Damaged: []string{"ledger"}}},
		{"only a later item is repeated", "STORE/after/kill/2", lists("repeats work"), ledger{Doubled: []string{"o-03"}, Damaged: []string{"ledger"}}},
		{"Avro", "fatal", doubles(layout{Layout: binaryOutputs, Encoding: avro, Stamp: timeStamp}), wrongAmount},
		{"Protobuf", "fatal", doubles(layout{Layout: binaryOutputs, Encoding: protobuf, Stamp: randomID}), wrongAmount},
		{"a header", "fatal", doubles(layout{Layout: idInHeader}), wrongAmount},
		{"a batch", "fatal", doubles(layout{Layout: batchedOutputs}), ledger{Wrong: []string{"o-01", "o-02", "o-03", "o-04"}, Damaged: []string{invoicesTopic}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := sweepDesign(t, c.design, only(c.cell+firstKind))
			if diff := cmp.Diff([]*ledger{&c.want}, s.ledgers); diff != "" {
				t.Errorf("(-want +got):\n%s%s", diff, s)
			}
		})
	}
}

// TestEqualBatches has a correct service whose batches are equal in the runs without faults, and differ after a kill.
func TestEqualBatches(t *testing.T) {
	d := plain(design{layout: layout{Layout: batchedOutputs}, Sink: toTopic, AtLeastOnce: true, Works: timedBatches, BatchSize: 4, FlushAfter: time.Second})
	var mu sync.Mutex
	var usual, faulty [][]string
	s := sweepDesign(t, d, func(o *sweep.Options) {
		o.Only = []string{"offset_commit/after/kill" + firstKind}
		o.Recorded = func(r *recording.Recording) {
			var batches []string
			for _, output := range r.Outputs[invoicesTopic] {
				batches = append(batches, string(output.Value))
			}
			mu.Lock()
			defer mu.Unlock()
			if r.Cell.Fault != "" {
				faulty = append(faulty, batches)
			} else if r.Outputs != nil { // the sweep does not read them in every run
				usual = append(usual, batches)
			}
		}
	})
	if len(usual) < 2 || len(faulty) != 1 {
		t.Fatalf("%d runs without faults, and %d with one:\n%s", len(usual), len(faulty), s)
	}
	for _, batches := range usual[1:] {
		if diff := cmp.Diff(usual[0], batches); diff != "" {
			t.Errorf("the batches differ without faults:\n%s", diff)
		}
	}
	if last := usual[0][len(usual[0])-1]; slices.Contains(faulty[0], last) {
		t.Errorf("the kill has not changed the batch %s", last)
	}
	if !s.Passed() || s.Undecided > 0 || s.ledgers[0].isBroken() {
		t.Errorf("want a pass without damage:\n%s", s)
	}
}
