package broker

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var compactedWithRetention = map[string]string{"cleanup.policy": "compact,delete", "retention.bytes": "3000", "max.compaction.lag.ms": "100"}

// writeBusyKey writes one rare key, and then more for another one than retention.bytes allows. The offsets 0 and 6 remain.
func writeBusyKey(b *testBroker, c *client) {
	b.mustCreateTopic("a", 1, compactedWithRetention)
	c.mustProduce("a", 0, keyedBatch("rare", 1))
	for range 6 {
		c.mustProduce("a", 0, keyedBatch("busy", 1000))
		sleep(time.Second)
	}
}

// TestFormat2 has a clean stop, and compactions that remove batches, rewrite one, and empty an aborted transaction.
func TestFormat2(t *testing.T) {
	testFormat(t, "../saved/testdata/format2", func(t *testing.T, path string) {
		b, c, stop := startIn(t, path, Options{})
		writeBusyKey(b, c)
		b.mustCreateTopic("aborted", 1, nil)
		p := c.initTxnProducer()
		c.produceTxn(p, "aborted", 0, 1) // without a key, which a compacted topic would reject
		c.endTxn(p, false)
		want(t, "config", c.incrementalAlterConfigs(config.Topic("aborted"), "set", "cleanup.policy=compact"), "NONE null")
		want(t, "ExpireProducers", b.ExpireProducers("aborted"), nil) // else the producer keeps its last batch
		for range 2 {                                                 // the second one finds the marker without a batch
			want(t, "Compact", b.Compact("aborted"), nil)
		}
		stop()
	}, func(t *testing.T, path string) {
		b, c, _ := startIn(t, path, Options{})
		want(t, "offsets", offsetsAfter(c, 0), []int64{0, 6})
		want(t, "offsets after an aborted transaction", baseOffsets(c.readAll("aborted", 0, 0)), []int64{1})
		want(t, "aborted transactions", len(b.partition("aborted", 0).txns.aborted), 0)
	})
}

// Commit 0afee729 has written this folder with writeBusyKey. It lacks the compactions.
func TestFormat1WithTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := copyOfFolder(t, "../saved/testdata/format1-timer")
		for range 2 {
			_, c, stop := startIn(t, path, Options{})
			want(t, "offsets", offsetsAfter(c, 0), []int64{0, 6})
			stop()
		}
	})
}

// The cost of a compaction in the folder does not depend on the records that stay.
func TestCompactionSavesOnlyChanges(t *testing.T) {
	b, c, _ := startIn(t, t.TempDir(), Options{})
	b.mustCreateTopic("a", 1, map[string]string{"cleanup.policy": "compact"})
	for _, key := range []string{"a", "b", "b", "b", "c"} {
		c.mustProduce("a", 0, keyedBatch(key, 10_000))
	}
	for _, most := range []int64{150, 0} {
		before := b.saver.store.Size()
		want(t, "Compact", b.Compact("a"), nil)
		if added := b.saver.store.Size() - before; added > most || added < min(most, 1) {
			t.Errorf("the folder has grown by %d bytes, want up to %d", added, most)
		}
	}
}

// TestRestoreCompactions mixes the timer with retention, transactions, deletions and snapshots.
func TestRestoreCompactions(t *testing.T) {
	for seed := range uint64(9) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path, r := t.TempDir(), rand.New(rand.NewPCG(seed, 0))
				b, c, stop := startIn(t, path, Options{})
				b.mustCreateTopic("a", 1, map[string]string{
					"cleanup.policy": "compact,delete", "retention.bytes": "2000000", "max.compaction.lag.ms": "100", "delete.retention.ms": "300",
				})
				p, sequence := c.initTxnProducer(), int32(0)
				for range 60 {
					switch key := fmt.Sprint(r.IntN(8)); r.IntN(12) {
					case 0:
						want(t, "snapshot", b.snapshot(), nil)
					case 1:
						c.deleteRecords("a", 0, r.Int64N(10))
					case 2, 3:
						want(t, "Produce", c.produceKeyInTxn(p, sequence, key), "NONE")
						want(t, "EndTxn", c.endTxn(p, r.IntN(2) == 0), "NONE")
						sequence += 2
					case 4, 5:
						sleep(200 * time.Millisecond)
					default: // a batch that is rewritten, and three of which fill an entry
						c.mustProduce("a", 0, twoKeys(key, fmt.Sprint(r.IntN(30)), 400_000))
					}
				}
				stop()
				wantRestored(t, b.Broker, path)
			})
		})
	}
}

func twoKeys(first, second string, size int, options ...fixture.BatchOption) []byte {
	records := []kmsg.Record{{Key: []byte(first)}, {Key: []byte(second), Value: make([]byte, size), OffsetDelta: 1}}
	return fixture.NewBatch(records, append(options, fixture.WithTimestamp(time.Now().UnixMilli()))...)
}

// produceKeyInTxn writes a tombstone and a value to the topic a.
func (c *client) produceKeyInTxn(p txn.Producer, sequence int32, key string) string {
	req := c.produceRequest(12, -1, partitionBatch{"a", 0, twoKeys(key, "t"+key, 1, fixture.WithProducer(p.ID, p.Epoch, sequence), transactional)})
	req.TransactionID = new("tx")
	return codeName(producedPartition(c.t, c.do(req)).ErrorCode)
}
