package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

const copiedRecords = 300

// TestTransactionalCopy reads records as a consumer group, and writes each to another topic in
// the transaction that also commits its offset. One transaction in three is aborted.
func TestTransactionalCopy(t *testing.T) {
	for name, rule := range map[string]string{
		"no fault":                          "",
		"Produce responses lost":            "disconnect after produce topic=copies every=4 times=all",
		"EndTxn responses lost":             "disconnect after end_txn every=3 times=all",
		"TxnOffsetCommit responses lost":    "disconnect after txn_offset_commit every=3 times=all",
		"AddPartitionsToTxn responses lost": "disconnect after add_partitions_to_txn every=3 times=all",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options := []kafkatest.Option{kafkatest.Topic("originals", 2), kafkatest.Topic("copies", 2), kafkatest.Identity("key")}
			if rule != "" {
				options = append(options, kafkatest.Fault(rule))
			}
			b := startBroker(t, options...)
			producer := b.client(t, commandtest.FastRetries()...)
			if failed := produce(t, producer, "originals", upTo(copiedRecords)); len(failed) > 0 {
				t.Fatalf("records %v failed", failed)
			}
			producer.Close()
			var cluster []kgo.Opt
			if strings.Contains(rule, "add_partitions_to_txn") {
				cluster = append(cluster, kgo.MaxVersions(kversion.V3_9_0())) // later ones do not need the request (KIP-890)
			}
			copyInTransactions(t, b, cluster...)
			got := strings.Fields(b.committedKeys(t, "copies"))
			slices.Sort(got)
			var want []string
			for n := range copiedRecords {
				want = append(want, key(n))
			}
			if !slices.Equal(got, want) {
				t.Errorf("%d records are committed, want %d: %v", len(got), copiedRecords, got)
			}
			// Aborted records that were written again are no duplicates.
			if v := b.finalVerdict(t, "copies"); v.State != verdict.ExactlyOnce || v.Counts.Aborted == 0 {
				t.Errorf("%d records aborted: %s", v.Counts.Aborted, v)
			}
		})
	}
}

// copyInTransactions copies every record once, in transactions of up to 20.
func copyInTransactions(t *testing.T, b *testBroker, options ...kgo.Opt) {
	t.Helper()
	session, err := kgo.NewGroupTransactSession(append(slices.Concat(commandtest.FastRetries(), options), kgo.SeedBrokers(b.Addr()), kgo.TransactionalID("copier"),
		kgo.ConsumerGroup("copiers"), kgo.ConsumeTopics("originals"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxBytes(1<<10), kgo.FetchMaxPartitionBytes(1<<10), kgo.DisableFetchSessions())...)
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	ctx := commandtest.Context(t)
	for done, turn := 0, 0; done < copiedRecords; turn++ {
		records := session.PollRecords(ctx, 20).Records()
		if err := ctx.Err(); err != nil {
			t.Fatalf("%d of %d records copied: %v", done, copiedRecords, err)
		}
		if err := session.Begin(); err != nil {
			t.Fatal(err)
		}
		for _, r := range records {
			session.Produce(ctx, &kgo.Record{Topic: "copies", Key: r.Key, Value: r.Value}, nil)
		}
		if err := session.Client().Flush(ctx); err != nil { // because an abort would keep buffered records
			t.Fatal(err)
		}
		committed, err := session.End(ctx, kgo.TransactionEndTry(turn%3 != 2))
		if err != nil {
			t.Fatalf("after %d of %d records: %v", done, copiedRecords, err)
		}
		if committed {
			done += len(records)
		}
	}
}
