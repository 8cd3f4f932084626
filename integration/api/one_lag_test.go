package api_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestOneLag compares the lag of the group billing in Groups with that in the verdict.
func TestOneLag(t *testing.T) {
	t.Parallel()
	b, ctx := kafkatest.RunT(t, kafkatest.Topic("orders", 1)), t.Context()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	connect := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"))...)
		check(err)
		t.Cleanup(client.Close)
		return client
	}
	producer := connect(kgo.TransactionalID("shop"))
	write := func(value string, end kgo.TransactionEndTry) {
		check(producer.BeginTransaction())
		check(producer.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr())
		check(producer.EndTransaction(ctx, end))
	}
	wantLag := func(when string, want int) {
		t.Helper()
		groups, err := b.Groups(ctx)
		check(err)
		v, err := b.Verdict(ctx, kafkatest.Query{})
		check(err)
		if listed, judged := groups[0].Partitions[0].Lag, v.Groups[0].Lag; listed != int64(want) || judged != want {
			t.Errorf("%s: the lag is %d, and %d in the verdict; want %d", when, listed, judged, want)
		}
	}

	write("old", kgo.TryCommit) // offsets 0 and 1
	consumer := connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().At(2)))
	write("o-1", kgo.TryCommit)
	first := consumer.PollFetches(ctx).Records()
	wantLag("without a commit, after a start past a record", 1)

	write("o-2", kgo.TryAbort)
	write("o-3", kgo.TryCommit)
	write("o-4", kgo.TryCommit) // offsets 8 and 9
	check(consumer.CommitRecords(ctx, first...))
	wantLag("with markers and an aborted record", 2)

	deleted := kadm.Offsets{}
	deleted.AddOffset("orders", 0, 8, -1)
	_, err := kadm.NewClient(connect()).DeleteRecords(ctx, deleted)
	check(err)
	wantLag("after records are deleted", 1)
}
