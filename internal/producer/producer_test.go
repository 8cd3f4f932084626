package producer_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// Producer ids.
const (
	a = int64(1000)
	b = int64(1001)
)

// A step sends one batch. The tests write it in one line:
//
//	{a, 0, 3, 2, "accepted 3"} // producer a in epoch 0 sends 2 records from sequence 3 on
type step struct {
	producer int64
	epoch    int16
	first    int32 // sequence
	records  int32
	want     string // the outcome, with the base offset of an accepted batch
}

func (s step) batch() producer.Batch {
	return producer.Batch{ProducerID: s.producer, Epoch: s.epoch, FirstSequence: s.first, RecordCount: s.records}
}

// A partition is a table and the end offset of a log.
type partition struct {
	*producer.Table
	end int64
}

func newPartition(p producer.Policy) *partition { return &partition{Table: producer.New(p)} }

// produce checks a batch and stores it if accepted.
func (p *partition) produce(batch producer.Batch) string {
	outcome := p.Check(batch)
	if outcome.Kind != producer.Accepted {
		return outcome.String()
	}
	base := p.end
	p.end += int64(batch.RecordCount)
	p.Update(batch, base, timestampAt(base))
	return fmt.Sprintf("%v %d", outcome, base)
}

// timestampAt returns the timestamp of the batch at an offset.
func timestampAt(baseOffset int64) int64 { return 1_700_000_000_000 + baseOffset }

// run sends each step and compares the outcome. Batches that are not accepted must not change the
// table.
func run(t *testing.T, p *partition, steps []step) {
	t.Helper()
	for i, s := range steps {
		end, known := p.end, slices.Collect(p.All())
		got := p.produce(s.batch())
		if got != s.want {
			t.Fatalf("step %d, %+v: %s, want %s", i+1, s.batch(), got, s.want)
		}
		if p.end != end {
			continue
		}
		if diff := cmp.Diff(known, slices.Collect(p.All())); diff != "" {
			t.Fatalf("step %d, %+v: the table changed:\n%s", i+1, s.batch(), diff)
		}
	}
}

// A trace is a list of steps with a name that says what they show.
type trace struct {
	name  string
	steps []step
}

func runTraces(t *testing.T, policy producer.Policy, traces []trace) {
	t.Helper()
	for _, s := range traces {
		t.Run(s.name, func(t *testing.T) { run(t, newPartition(policy), s.steps) })
	}
}

func TestCheck(t *testing.T) {
	run(t, newPartition(producer.Reject), []step{
		{a, 0, 0, 3, "accepted 0"},
		{a, 0, 3, 2, "accepted 3"},
		{a, 0, 3, 2, "duplicate of base offset 3"},
		{a, 0, 7, 1, "out of order: expected 5, got 7"},
		{a, 1, 7, 1, "out of order: expected 0, got 7"},
		{a, 1, 0, 1, "accepted 5"},
		{a, 0, 5, 1, "fenced by epoch 1"},
	})
}

func TestCheckUnknownProducer(t *testing.T) {
	runTraces(t, producer.Reject, []trace{
		{"begins at 0", []step{{a, 0, 0, 3, "accepted 0"}}},
		{"begins at 0 in any epoch", []step{{a, 7, 0, 3, "accepted 0"}}},
		{"is rejected at 1", []step{{a, 0, 1, 1, "out of order: expected 0, got 1"}}},
		{"is rejected at the highest sequence", []step{{a, 0, highest, 1, "out of order: expected 0, got 2147483647"}}},
		{"is rejected in a later epoch too", []step{{a, 3, 5, 1, "out of order: expected 0, got 5"}}},
		{"remains unknown if rejected", []step{
			{a, 5, 5, 1, "out of order: expected 0, got 5"},
			{a, 5, 6, 1, "out of order: expected 0, got 6"},
			{a, 0, 0, 1, "accepted 0"}, // epoch 5 does not fence it
		}},
		{"is independent of other producers", []step{
			{a, 0, 0, 3, "accepted 0"},
			{b, 0, 3, 1, "out of order: expected 0, got 3"},
			{b, 0, 0, 1, "accepted 3"},
		}},
	})
}

// A topic is deleted and created again twice. Producer 7 does not write to it in between.
func TestContinue(t *testing.T) {
	old := producer.New(producer.Reject)
	old.Update(producer.Batch{ProducerID: 7, Epoch: 1, FirstSequence: 0, RecordCount: 3}, 0, 0)
	between := producer.New(producer.Reject)
	between.Continue(old.Positions())
	table := producer.New(producer.Reject)
	table.Continue(between.Positions())
	for _, tt := range []struct {
		id    int64
		epoch int16
		first int32
		want  producer.Kind
	}{
		{7, 1, 3, producer.Accepted}, {7, 1, 0, producer.Accepted}, {7, 1, 4, producer.OutOfOrder}, {7, 2, 3, producer.OutOfOrder}, {8, 1, 3, producer.OutOfOrder},
	} {
		if got := table.Check(producer.Batch{ProducerID: tt.id, Epoch: tt.epoch, FirstSequence: tt.first, RecordCount: 1}).Kind; got != tt.want {
			t.Errorf("producer %d in epoch %d at sequence %d: %v, want %v", tt.id, tt.epoch, tt.first, got, tt.want)
		}
	}
}

func TestCheckUnknownProducerInTransactionV2(t *testing.T) {
	earlier := producer.Batch{ProducerID: 7, Epoch: 1, FirstSequence: 0, RecordCount: 3}
	expired, deleted, createdAgain := producer.New(producer.Reject), producer.New(producer.Reject), producer.New(producer.Reject)
	expired.Update(earlier, 0, 0)
	expired.Expire(7)
	deleted.Update(earlier, 0, 0)
	createdAgain.Continue(deleted.Positions())
	for name, table := range map[string]*producer.Table{"with Accept": producer.New(producer.Accept), "after Expire": expired, "after Continue": createdAgain} {
		t.Run(name, func(t *testing.T) {
			for _, tt := range []struct {
				first int32
				v2    bool
				want  string
			}{{3, false, "accepted"}, {3, true, "out of order: expected 0, got 3"}, {0, true, "accepted"}} {
				b := producer.Batch{ProducerID: 7, Epoch: 1, FirstSequence: tt.first, RecordCount: 1, TransactionV2: tt.v2}
				if got := table.Check(b).String(); got != tt.want {
					t.Errorf("%+v is %s, want %s", b, got, tt.want)
				}
			}
		})
	}
}

func TestCheckUnknownProducerAccepted(t *testing.T) {
	runTraces(t, producer.Accept, []trace{
		{"begins at any sequence", []step{
			{a, 0, 41, 2, "accepted 0"},
			{a, 0, 43, 1, "accepted 2"},
		}},
		{"begins at 0 as well", []step{{a, 0, 0, 1, "accepted 0"}}},
		{"is remembered", []step{
			{a, 0, 41, 2, "accepted 0"},
			{a, 0, 41, 2, "duplicate of base offset 0"},
			{a, 0, 44, 1, "out of order: expected 43, got 44"},
			{a, 0, 40, 1, "out of order: expected 43, got 40"},
		}},
		{"does not apply to a newer epoch", []step{
			{a, 0, 41, 2, "accepted 0"},
			{a, 1, 43, 1, "out of order: expected 0, got 43"},
			{a, 1, 0, 1, "accepted 2"},
		}},
		{"applies only to the first batch", []step{
			{a, 0, 41, 1, "accepted 0"},
			{b, 0, 7, 1, "accepted 1"},
			{a, 0, 8, 1, "out of order: expected 42, got 8"},
		}},
	})
}

func TestCheckOlderEpoch(t *testing.T) {
	runTraces(t, producer.Reject, []trace{
		{"is fenced", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 0, 1, "accepted 3"},
			{a, 0, 3, 1, "fenced by epoch 1"},
		}},
		{"is fenced if it continues the newer epoch", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 0, 3, "accepted 3"},
			{a, 0, 3, 1, "fenced by epoch 1"},
		}},
		{"is fenced if it begins at 0", []step{
			{a, 2, 0, 3, "accepted 0"},
			{a, 1, 0, 1, "fenced by epoch 2"},
		}},
		{"is fenced even for a retry", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 0, 1, "accepted 3"},
			{a, 0, 0, 3, "fenced by epoch 1"},
		}},
		{"is fenced even with the sequences of a newer batch", []step{
			{a, 1, 0, 3, "accepted 0"},
			{a, 0, 0, 3, "fenced by epoch 1"},
		}},
		{"is fenced by the highest epoch", []step{
			{a, math.MaxInt16, 0, 1, "accepted 0"},
			{a, math.MaxInt16 - 1, 0, 1, "fenced by epoch 32767"},
		}},
		{"fences no other producer", []step{
			{a, 1, 0, 1, "accepted 0"},
			{b, 0, 0, 1, "accepted 1"},
		}},
	})
}

func TestCheckNewerEpoch(t *testing.T) {
	runTraces(t, producer.Reject, []trace{
		{"begins at 0", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 0, 1, "accepted 3"},
			{a, 1, 1, 1, "accepted 4"},
		}},
		{"may skip epochs", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 9, 0, 1, "accepted 3"},
		}},
		{"does not continue the old epoch", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 3, 1, "out of order: expected 0, got 3"},
		}},
		{"is no retry of the old epoch's batch", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 3, 2, "accepted 3"},
			{a, 1, 3, 2, "out of order: expected 0, got 3"},
			{a, 1, 0, 3, "accepted 5"},
			{a, 1, 0, 3, "duplicate of base offset 5"},
		}},
		{"begins with an empty window", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 3, 2, "accepted 3"},
			{a, 1, 0, 1, "accepted 5"},
			{a, 1, 3, 2, "out of order: expected 1, got 3"},
			{a, 1, 0, 3, "out of order: expected 1, got 0"},
		}},
		{"does not fence when rejected", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 1, 7, 1, "out of order: expected 0, got 7"},
			{a, 0, 3, 1, "accepted 3"},
		}},
		{"keeps the old window when rejected", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 3, 2, "accepted 3"},
			{a, 1, 7, 1, "out of order: expected 0, got 7"},
			{a, 0, 0, 3, "duplicate of base offset 0"},
			{a, 0, 3, 2, "duplicate of base offset 3"},
		}},
	})
}

func TestCheckSameEpoch(t *testing.T) {
	runTraces(t, producer.Reject, []trace{
		{"continues after the newest batch", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 3, 2, "accepted 3"},
			{a, 0, 5, 1, "accepted 5"},
		}},
		{"recognizes every remembered batch", []step{
			{a, 0, 0, 1, "accepted 0"},
			{a, 0, 1, 2, "accepted 1"},
			{a, 0, 3, 1, "accepted 3"},
			{a, 0, 4, 3, "accepted 4"},
			{a, 0, 7, 1, "accepted 7"},
			{a, 0, 0, 1, "duplicate of base offset 0"},
			{a, 0, 1, 2, "duplicate of base offset 1"},
			{a, 0, 3, 1, "duplicate of base offset 3"},
			{a, 0, 4, 3, "duplicate of base offset 4"},
			{a, 0, 7, 1, "duplicate of base offset 7"},
		}},
		{"rejects a gap of one record", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 4, 1, "out of order: expected 3, got 4"},
		}},
		{"rejects a second beginning", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 3, 2, "accepted 3"},
			{a, 0, 0, 2, "out of order: expected 5, got 0"},
		}},
		{"accepts the missing batch after a gap", []step{
			{a, 0, 0, 3, "accepted 0"},
			{a, 0, 4, 1, "out of order: expected 3, got 4"},
			{a, 0, 3, 1, "accepted 3"},
			{a, 0, 4, 1, "accepted 4"},
		}},
	})
}

func TestCheckWrapAround(t *testing.T) {
	runTraces(t, producer.Accept, []trace{
		{"after a batch", []step{
			{a, 0, highest - 2, 3, "accepted 0"},
			{a, 0, 0, 1, "accepted 3"},
			{a, 0, 1, 1, "accepted 4"},
		}},
		{"after a single record", []step{
			{a, 0, highest, 1, "accepted 0"},
			{a, 0, 1, 1, "out of order: expected 0, got 1"},
			{a, 0, highest, 1, "duplicate of base offset 0"},
			{a, 0, 0, 1, "accepted 1"},
		}},
		{"within a batch", []step{
			{a, 0, highest - 1, 4, "accepted 0"},
			{a, 0, 0, 1, "out of order: expected 2, got 0"},
			{a, 0, 2, 1, "accepted 4"},
		}},
		{"within a retry", []step{
			{a, 0, highest - 1, 4, "accepted 0"},
			{a, 0, 2, 1, "accepted 4"},
			{a, 0, highest - 1, 4, "duplicate of base offset 0"},
		}},
		{"different counts after the wrap", []step{
			{a, 0, highest - 1, 4, "accepted 0"},
			{a, 0, highest - 1, 3, "out of order: expected 2, got 2147483646"},
			{a, 0, highest - 1, 5, "out of order: expected 2, got 2147483646"},
			{a, 0, highest - 1, 2, "out of order: expected 2, got 2147483646"},
		}},
		{"within the window", []step{
			{a, 0, highest - 3, 2, "accepted 0"},
			{a, 0, highest - 1, 2, "accepted 2"},
			{a, 0, 0, 2, "accepted 4"},
			{a, 0, highest - 3, 2, "duplicate of base offset 0"},
			{a, 0, highest - 1, 2, "duplicate of base offset 2"},
			{a, 0, 0, 2, "duplicate of base offset 4"},
			{a, 0, 2, 1, "accepted 6"},
		}},
		{"the highest sequence does not precede the first", []step{
			{a, 0, 0, 1, "accepted 0"},
			{a, 0, highest, 1, "out of order: expected 1, got 2147483647"},
		}},
	})
}

func TestCheckOutcome(t *testing.T) {
	p := newPartition(producer.Reject)
	run(t, p, []step{{b, 3, 0, 3, "accepted 0"}, {a, 3, 0, 3, "accepted 3"}, {a, 3, 3, 2, "accepted 6"}})
	for _, tt := range []struct {
		name  string
		batch producer.Batch
		want  producer.Outcome
	}{
		{"accepted", producer.Batch{ProducerID: a, Epoch: 3, FirstSequence: 5, RecordCount: 1}, producer.Outcome{Kind: producer.Accepted}},
		{"duplicate", producer.Batch{ProducerID: a, Epoch: 3, FirstSequence: 0, RecordCount: 3},
			producer.Outcome{Kind: producer.Duplicate, BaseOffset: 3, Timestamp: timestampAt(3)}},
		{"out of order", producer.Batch{ProducerID: a, Epoch: 3, FirstSequence: 7, RecordCount: 1},
			producer.Outcome{Kind: producer.OutOfOrder, Expected: 5, Got: 7}},
		{"fenced", producer.Batch{ProducerID: a, Epoch: 2, FirstSequence: 7, RecordCount: 1},
			producer.Outcome{Kind: producer.Fenced, Epoch: 3}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, p.Check(tt.batch)); diff != "" {
				t.Errorf("Check(%+v) (-want +got):\n%s", tt.batch, diff)
			}
		})
	}
}

func TestAll(t *testing.T) {
	p := newPartition(producer.Accept)
	run(t, p, []step{
		{b, 0, highest - 1, 4, "accepted 0"},
		{7, 2, 0, 1, "accepted 4"},
		{a, 0, 0, 3, "accepted 5"},
		{a, 1, 0, 2, "accepted 8"},
		{a, 1, 2, 5, "accepted 10"},
		{a, 1, 0, 2, "duplicate of base offset 8"},
		{math.MaxInt64, 0, 0, 1, "accepted 15"},
	})
	want := []producer.Info{
		{ProducerID: 7, Epoch: 2, LastSequence: 0, LastTimestamp: timestampAt(4), BaseOffset: 4, LastOffset: 4},
		{ProducerID: a, Epoch: 1, LastSequence: 6, LastTimestamp: timestampAt(10), BaseOffset: 10, LastOffset: 14},
		{ProducerID: b, Epoch: 0, LastSequence: 1, LastTimestamp: timestampAt(0), BaseOffset: 0, LastOffset: 3},
		{ProducerID: math.MaxInt64, LastTimestamp: timestampAt(15), BaseOffset: 15, LastOffset: 15},
	}
	if diff := cmp.Diff(want, slices.Collect(p.All())); diff != "" {
		t.Errorf("All() (-want +got):\n%s", diff)
	}
	if p.Len() != len(want) {
		t.Errorf("Len() = %d, want %d", p.Len(), len(want))
	}
}

func TestMemories(t *testing.T) {
	p := newPartition(producer.Reject)
	run(t, p, []step{
		{b, 0, 0, 1, "accepted 0"},
		{a, 0, 0, 2, "accepted 1"}, {a, 0, 2, 1, "accepted 3"}, {a, 0, 3, 1, "accepted 4"},
		{a, 0, 4, 1, "accepted 5"}, {a, 0, 5, 1, "accepted 6"}, {a, 0, 6, 3, "accepted 7"},
	})
	p.EndTxn(b, 1)
	want := []producer.Memory{
		{ProducerID: a, NextSequence: 9, Batches: []producer.Stored{{2, 2, 3}, {3, 3, 4}, {4, 4, 5}, {5, 5, 6}, {6, 8, 7}}},
		{ProducerID: b, Epoch: 1, Batches: []producer.Stored{}},
	}
	if diff := cmp.Diff(want, p.Memories()); diff != "" {
		t.Errorf("Memories() (-want +got):\n%s", diff)
	}
}

func TestAllBreak(t *testing.T) {
	p := newPartition(producer.Reject)
	run(t, p, []step{{a, 0, 0, 1, "accepted 0"}, {b, 0, 0, 1, "accepted 1"}})
	var seen []int64
	for info := range p.All() {
		seen = append(seen, info.ProducerID)
		break
	}
	if diff := cmp.Diff([]int64{a}, seen); diff != "" {
		t.Errorf("producers seen (-want +got):\n%s", diff)
	}
}

// Batches that the caller should have rejected must not cause a panic.
func TestInvalidBatch(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		p := producer.New(producer.Policy(rapid.Uint8Max(2).Draw(t, "policy")))
		for range rapid.IntRange(1, 12).Draw(t, "batches") {
			batch := producer.Batch{
				ProducerID:    rapid.Int64Range(-2, 2).Draw(t, "producer"),
				Epoch:         rapid.Int16().Draw(t, "epoch"),
				FirstSequence: rapid.Int32().Draw(t, "first"),
				RecordCount:   rapid.Int32().Draw(t, "records"),
			}
			_ = p.Check(batch).String()
			p.Update(batch, rapid.Int64().Draw(t, "base offset"), rapid.Int64().Draw(t, "timestamp"))
			_ = producer.InRange(batch.FirstSequence, batch.RecordCount, rapid.Int32().Draw(t, "sequence"))
			_ = slices.Collect(p.All())
		}
	})
}

func TestEndTxn(t *testing.T) {
	batch := func(epoch int16, first int32) producer.Batch {
		return producer.Batch{ProducerID: 7, Epoch: epoch, FirstSequence: first, RecordCount: 2}
	}
	for name, c := range map[string]struct {
		epoch int16
		batch producer.Batch
		want  producer.Outcome
	}{
		"the same epoch keeps the window":        {1, batch(1, 0), producer.Outcome{Kind: producer.Duplicate, BaseOffset: 40, Timestamp: 9}},
		"the same epoch continues the sequences": {1, batch(1, 2), producer.Outcome{Kind: producer.Accepted}},
		"a newer epoch clears the window":        {2, batch(2, 2), producer.Outcome{Kind: producer.OutOfOrder, Got: 2}},
		"a newer epoch begins at sequence 0":     {2, batch(2, 0), producer.Outcome{Kind: producer.Accepted}},
		"a newer epoch fences the old one":       {2, batch(1, 2), producer.Outcome{Kind: producer.Fenced, Epoch: 2}},
		"a newer epoch fences retries":           {2, batch(1, 0), producer.Outcome{Kind: producer.Fenced, Epoch: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			p := producer.New(producer.Reject)
			p.Update(batch(1, 0), 40, 9)
			p.EndTxn(7, c.epoch)
			if got := p.Check(c.batch); got != c.want {
				t.Errorf("%+v, want %+v", got, c.want)
			}
		})
	}
}

func TestEndTxnUnknownProducer(t *testing.T) {
	p := producer.New(producer.Reject)
	p.EndTxn(7, 3)
	var known []producer.Info
	for info := range p.All() {
		known = append(known, info)
	}
	if want := []producer.Info{{ProducerID: 7, Epoch: 3, LastSequence: -1}}; !slices.Equal(known, want) {
		t.Errorf("%+v, want %+v", known, want)
	}
	if got := p.Check(producer.Batch{ProducerID: 7, Epoch: 3, FirstSequence: 5, RecordCount: 1}); got.Kind != producer.OutOfOrder {
		t.Errorf("its first batch may begin anywhere: %+v", got)
	}
}
