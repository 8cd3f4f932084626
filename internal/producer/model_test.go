package producer_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A model is a simple sequence check. It stores all accepted batches and computes epoch, window
// and expected sequence from them each time. It shares no arithmetic with the package.
type model struct {
	accept  bool
	history []entry
	end     int64
}

// An entry is an accepted batch and its base offset.
type entry struct {
	batch      producer.Batch
	baseOffset int64
}

// of returns the accepted batches of one producer, oldest first.
func (m *model) of(id int64) []entry {
	var mine []entry
	for _, e := range m.history {
		if e.batch.ProducerID == id {
			mine = append(mine, e)
		}
	}
	return mine
}

// check applies the rules of Table.Check.
func (m *model) check(b producer.Batch) producer.Outcome {
	mine := m.of(b.ProducerID)
	if len(mine) == 0 {
		return checkFirst(b, m.accept)
	}
	newest := mine[len(mine)-1]
	if b.Epoch < newest.batch.Epoch {
		return producer.Outcome{Kind: producer.Fenced, Epoch: newest.batch.Epoch}
	}
	if b.Epoch > newest.batch.Epoch {
		return checkFirst(b, false)
	}
	for _, e := range window(mine, b.Epoch) {
		if e.batch.FirstSequence == b.FirstSequence && sequenceAfter(e.batch) == sequenceAfter(b) {
			return producer.Outcome{Kind: producer.Duplicate, BaseOffset: e.baseOffset, Timestamp: timestampAt(e.baseOffset)}
		}
	}
	if want := sequenceAfter(newest.batch); uint64(b.FirstSequence) != want {
		return producer.Outcome{Kind: producer.OutOfOrder, Expected: int32(want), Got: b.FirstSequence}
	}
	return producer.Outcome{Kind: producer.Accepted}
}

func checkFirst(b producer.Batch, anywhere bool) producer.Outcome {
	if b.FirstSequence == 0 || anywhere {
		return producer.Outcome{Kind: producer.Accepted}
	}
	return producer.Outcome{Kind: producer.OutOfOrder, Expected: 0, Got: b.FirstSequence}
}

// window returns the last five batches of an epoch.
func window(mine []entry, epoch int16) []entry {
	var same []entry
	for _, e := range mine {
		if e.batch.Epoch == epoch {
			same = append(same, e)
		}
	}
	return same[max(0, len(same)-5):]
}

// sequenceAfter returns the sequence that follows a batch.
func sequenceAfter(b producer.Batch) uint64 {
	return (uint64(b.FirstSequence) + uint64(b.RecordCount)) % (1 << 31)
}

func (m *model) append(b producer.Batch) entry {
	e := entry{batch: b, baseOffset: m.end}
	m.history = append(m.history, e)
	m.end += int64(b.RecordCount)
	return e
}

// all returns what Table.All should return.
func (m *model) all() []producer.Info {
	newest := map[int64]entry{}
	for _, e := range m.history {
		newest[e.batch.ProducerID] = e
	}
	var infos []producer.Info
	for _, id := range slices.Sorted(maps.Keys(newest)) {
		e := newest[id]
		infos = append(infos, producer.Info{
			ProducerID:    id,
			Epoch:         e.batch.Epoch,
			LastSequence:  int32((sequenceAfter(e.batch) + 1<<31 - 1) % (1 << 31)),
			LastTimestamp: timestampAt(e.baseOffset),
			BaseOffset:    e.baseOffset,
			LastOffset:    e.baseOffset + int64(e.batch.RecordCount) - 1,
		})
	}
	return infos
}

// draw returns a batch that a correct, a broken or a fenced producer might send.
func (m *model) draw(t *rapid.T) producer.Batch {
	id := rapid.Int64Range(0, 2).Draw(t, "producer")
	mine := m.of(id)
	if len(mine) == 0 {
		return firstBatch(t, id)
	}
	newest := mine[len(mine)-1].batch
	next := newest
	next.FirstSequence, next.RecordCount = int32(sequenceAfter(newest)), records(t)
	earlier := rapid.SampledFrom(mine).Draw(t, "earlier").batch

	switch kind := rapid.SampledFrom(kinds).Draw(t, "kind"); kind {
	case "next":
		return next
	case "retry":
		return earlier
	case "gap":
		next.FirstSequence = shift(next.FirstSequence, rapid.Int64Range(-9, 9).Draw(t, "gap"))
		return next
	case "other last":
		earlier.RecordCount = records(t)
		return earlier
	case "other first":
		return regroup(earlier, rapid.Int64Range(-3, int64(earlier.RecordCount)-1).Draw(t, "skip"), earlier)
	case "regrouped":
		i := rapid.IntRange(0, len(mine)-1).Draw(t, "from")
		j := rapid.IntRange(i, len(mine)-1).Draw(t, "to")
		return regroup(mine[i].batch, 0, mine[j].batch)
	case "bump":
		next.Epoch += rapid.Int16Range(1, 2).Draw(t, "by")
		next.FirstSequence = 0
		return next
	case "bad bump":
		next.Epoch++
		return next
	case "zombie":
		earlier.Epoch = max(0, newest.Epoch-rapid.Int16Range(0, 2).Draw(t, "older by"))
		return earlier
	default:
		panic(kind)
	}
}

// kinds of batches. Some are more frequent, so that windows fill.
var kinds = []string{
	"next", "next", "next", "next", "next", "next", "retry", "retry", "retry",
	"gap", "other last", "other first", "regrouped", "bump", "bad bump", "zombie",
}

// firstBatch returns a first batch, often with sequences near the highest.
func firstBatch(t *rapid.T, id int64) producer.Batch {
	return producer.Batch{
		ProducerID: id,
		Epoch:      rapid.Int16Range(0, 2).Draw(t, "epoch"),
		FirstSequence: rapid.OneOf(
			rapid.Just(int32(0)),
			rapid.Int32Range(highest-12, highest),
			rapid.Int32Range(0, highest),
		).Draw(t, "first"),
		RecordCount: records(t),
	}
}

// records returns a record count. A few are so large that the sequences soon wrap around.
func records(t *rapid.T) int32 {
	if rapid.IntRange(0, 19).Draw(t, "size") == 19 {
		return rapid.Int32Range(1<<29, highest).Draw(t, "many records")
	}
	return rapid.Int32Range(1, 5).Draw(t, "records")
}

// shift moves a sequence by a number that may be negative.
func shift(sequence int32, by int64) int32 {
	return int32(uint64(int64(sequence)+by+1<<31) % (1 << 31))
}

// regroup returns a batch from skip records after the beginning of first to the end of last. If
// that has no records, it returns last.
func regroup(first producer.Batch, skip int64, last producer.Batch) producer.Batch {
	b := last
	b.FirstSequence = shift(first.FirstSequence, skip)
	count := (sequenceAfter(last) + 1<<31 - uint64(b.FirstSequence)) % (1 << 31)
	if count == 0 {
		return last
	}
	b.RecordCount = int32(count)
	return b
}

// TestTableModel compares the table with the model after each batch: the outcome, All, and the outcome
// of a retry of every earlier batch.
func TestTableModel(t *testing.T) {
	for _, policy := range []producer.Policy{producer.Reject, producer.Accept} {
		t.Run(policy.String(), func(t *testing.T) {
			tier.Check(t, func(t *rapid.T) {
				m := &model{accept: policy == producer.Accept}
				p := producer.New(policy)
				for range rapid.IntRange(1, 60).Draw(t, "batches") {
					compareCheck(t, m, p, m.draw(t))
				}
			})
		})
	}
}

func compareCheck(t *rapid.T, m *model, p *producer.Table, b producer.Batch) {
	want := m.check(b)
	compareOutcome(t, "first time", b, want, p.Check(b))
	compareOutcome(t, "second time", b, want, p.Check(b))
	if want.Kind == producer.Accepted {
		e := m.append(b)
		p.Update(b, e.baseOffset, timestampAt(e.baseOffset))
	}
	if diff := cmp.Diff(m.all(), slices.Collect(p.All())); diff != "" {
		t.Fatalf("after %+v, %v: All() (-want +got):\n%s", b, want, diff)
	}
	if got, want := p.Len(), len(m.all()); got != want {
		t.Fatalf("after %+v: Len() = %d, want %d", b, got, want)
	}
	for _, e := range m.history {
		compareOutcome(t, fmt.Sprintf("sent again after %+v", b), e.batch, m.check(e.batch), p.Check(e.batch))
	}
}

func compareOutcome(t *rapid.T, when string, b producer.Batch, want, got producer.Outcome) {
	if got != want {
		t.Fatalf("%+v %s: %+v, want %+v", b, when, got, want)
	}
}
