package orders_test

import (
	"context"
	"testing"

	"example.com/orders"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestEveryFault(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		return orders.Send(ctx, kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial))
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}

// The broker's methods send their requests with the user's franz-go.
func TestConsumer(t *testing.T) {
	ctx, b := t.Context(), kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	if err := b.Write(ctx, "orders", "o-1"); err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.CommitRecords(ctx, client.PollFetches(ctx).Records()...); err != nil {
		t.Fatal(err)
	}
	if err := b.WaitConsumed(ctx, "billing", "orders"); err != nil {
		t.Fatal(err)
	}
	if groups, err := b.Groups(ctx); err != nil || len(groups) != 1 || len(groups[0].Members) != 1 {
		t.Errorf("got %+v, %v, want one group with one member", groups, err)
	}
	if open, err := b.Transactions(ctx); err != nil || len(open) != 0 {
		t.Errorf("got %+v, %v, want no transaction", open, err)
	}
}
