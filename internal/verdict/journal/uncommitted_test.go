package journal

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const undecided = "undecided"

// uncommitted returns the state of a topic, or the first and the last record that were never committed.
func uncommitted(v verdict.Topic) string {
	for _, f := range v.Findings {
		if f.Kind == verdict.NeverCommitted {
			return strings.TrimSpace(f.First + " " + f.Last)
		}
	}
	return string(v.State)
}

// A program filters its input, and does not read it again after a failed commit. Only the keys of the next transaction show whether it
// kept that input in memory or skipped it.
func TestVerdictFilteredInput(t *testing.T) {
	for _, tt := range []struct{ name, failed, next, want string }{
		{"same keys with other values", "o-10 o-11", "o-10 o-11 o-20", undecided},
		{"no keys", "- -", "- - -", undecided},
		{"other keys", "o-10 o-11", "o-15 o-18 o-20", `key "o-10" key "o-11"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newSetup(t, Options{}, "error UNKNOWN_SERVER_ERROR before end_txn nth=2")
			p := s.peer("c")
			p.handle(p.writeOutput("tx", "o-0", "first", 10))
			p.handle(p.writeOutput("tx", tt.failed, "second", 12))
			p.handle(p.writeOutput("tx", tt.next, "third", 22))
			if v := s.verdict(); uncommitted(v) != tt.want || v.Counts.Aborted != 2 {
				t.Errorf("want %q and 2 aborted records: %s", tt.want, v)
			}
		})
	}
}

// A batch fails, and the transaction times out, so the broker rejects the abort. The program then skips the input.
func TestVerdictSkippedInputAfterRejectedAbort(t *testing.T) {
	const reject, disconnect = "error INVALID_RECORD before produce nth=", "disconnect after end_txn nth=2"
	for _, tt := range []struct {
		name, keys, want string
		rules            []string
	}{
		{"a record is stored", "o-1 o-2", `key "o-1" key "o-2"`, []string{reject + "3"}},
		{"no record is stored", "o-1", `key "o-1"`, []string{reject + "2"}},
		{"the rejection is dropped", "o-1", `key "o-1"`, []string{reject + "2", disconnect}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSetup(t, Options{}, tt.rules...)
				p := s.peer("c")
				p.handle(p.writeOutput("tx", "o-0", "", 1))
				abort := p.writeOutput("tx", tt.keys, "", 3)
				abort.Version, abort.Commit = 4, false
				<-time.After(2 * time.Minute)
				s.peer("c").handle(abort)
				p.handle(p.writeOutput("tx-2", "o-3", "", 4))
				v := s.verdict()
				if uncommitted(v) != tt.want {
					t.Fatalf("want %q: %s", tt.want, v)
				}
				savedtext.Check(t, "", v.Findings[0].Text)
			})
		})
	}
}

// The first transaction of a program fails before it sends offsets, so its consumer group is not known yet.
func TestVerdictFirstTransactionFails(t *testing.T) {
	const before, after = "error INVALID_RECORD before produce", "error INVALID_RECORD after produce"
	for _, tt := range []struct {
		name, rule, next, want string
		fetch                  int64 // offset, after the abort
	}{
		{"skipped, nothing is stored", before, "o-1 o-2", `key "o-0"`, 3},
		{"skipped, a record is stored", after, "o-1 o-2", `key "o-0"`, 3},
		{"kept and filtered, nothing is stored", before, "o-0 o-2", undecided, 3},
		{"kept and filtered, a record is stored", after, "o-0 o-2", undecided, 3},
		{"skipped, two records for each input", after, "o-1 p-1 o-2 p-2", `key "o-0"`, 3},
		{"read again and filtered, with new keys", before, "a b", undecided, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newSetup(t, Options{}, tt.rule)
			p := s.peer("c")
			p.beginInput()
			p.abortOutput("tx", "o-0", "")
			p.fetchInput(tt.fetch)
			p.handle(p.writeOutput("tx", tt.next, "another time", 3))
			if v := s.verdict(); uncommitted(v) != tt.want {
				t.Errorf("want %q: %s", tt.want, v)
			}
		})
	}
}

// After the first transaction has failed, the program commits input of another partition. Then it commits the first partition.
func TestVerdictOtherPartitionCommitsFirst(t *testing.T) {
	for _, tt := range []struct {
		name, last, want string
		fetch            int64
	}{
		{"read again, with a new key", "x", undecided, 0},
		{"kept", "o-0", "exactly_once", 3},
		{"skipped", "o-1", `key "o-0"`, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newSetup(t, Options{}, "error INVALID_RECORD before produce")
			p := s.peer("c")
			p.beginInput()
			p.abortOutput("tx", "o-0", "")
			other := p.writeOutput("tx", "p-0", "", 0)
			p.sendOffset(other, "b", 1)
			p.handle(other)
			p.fetchInput(tt.fetch)
			p.handle(p.writeOutput("tx", tt.last, "", 2))
			if v := s.verdict(); uncommitted(v) != tt.want {
				t.Errorf("want %q: %s", tt.want, v)
			}
		})
	}
}

// The second transaction fails before it sends offsets. The third one has the same key: the program kept the input, or the key repeats.
func TestVerdictKeptInput(t *testing.T) {
	for _, first := range []string{"o-0", "o-1"} {
		t.Run("after key "+first, func(t *testing.T) {
			s := newSetup(t, Options{}, "error INVALID_RECORD before produce nth=2")
			p := s.peer("c")
			p.handle(p.writeOutput("tx", first, "first", 1))
			p.abortOutput("tx", "o-1", "second")
			p.handle(p.writeOutput("tx", "o-1", "third", 5))
			if v := s.verdict(); v.State != verdict.Undecided || v.Doubts[0].Kind != verdict.DoubtAborted {
				t.Errorf("want a doubt about aborted records: %s", v)
			}
		})
	}
}

// abortOutput writes records like writeOutput, and aborts them without sending an offset.
func (p *peer) abortOutput(id, keys, value string) {
	abort := p.writeOutput(id, keys, value, 0)
	abort.Commit = false
	p.handle(abort)
}

// beginInput reads the first three records of the input topic a for the group g.
func (p *peer) beginInput() {
	p.preload("a", 3)
	p.join("g")
	p.fetchInput(0)
}

// writeOutput starts a new producer, writes a batch for each key, and sends an offset of the input topic a. It returns the request that
// commits them. The key - and the offset 0 mean none.
func (p *peer) writeOutput(id, keys, value string, offset int64) *kmsg.EndTxnRequest {
	producer := p.handle(&kmsg.InitProducerIDRequest{TransactionalID: &id, TransactionTimeoutMillis: 60_000, ProducerID: -1, ProducerEpoch: -1}).Result.(*kmsg.InitProducerIDResponse)
	pid, epoch := producer.ProducerID, producer.ProducerEpoch
	for i, key := range strings.Fields(keys) {
		p.writeRecord(id, pid, epoch, int32(i), key, value)
	}
	commit := &kmsg.EndTxnRequest{Version: 5, TransactionalID: id, ProducerID: pid, ProducerEpoch: epoch, Commit: true}
	if offset > 0 {
		p.sendOffset(commit, "a", offset)
	}
	return commit
}

func (p *peer) writeRecord(id string, producer int64, epoch int16, sequence int32, key, value string) {
	r := kmsg.Record{Value: []byte(value)}
	if key != "-" {
		r.Key = []byte(key)
	}
	batch := fixture.NewBatch([]kmsg.Record{r}, fixture.WithProducer(producer, epoch, sequence), fixture.WithAttributes(0x10))
	produce := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "orders"}: batch})
	produce.Version, produce.TransactionID = 12, &id
	p.handle(produce)
}

// sendOffset adds an input offset to the transaction that a request will end.
func (p *peer) sendOffset(end *kmsg.EndTxnRequest, topic string, offset int64) {
	p.handle(&kmsg.TxnOffsetCommitRequest{
		Version: 5, TransactionalID: end.TransactionalID, ProducerID: end.ProducerID, ProducerEpoch: end.ProducerEpoch, Group: "g", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	})
}
