package virtual_test

import (
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestEachResult is the example of ExpectStored in docs/go-test.md.
func TestEachResult(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.DefaultProduceTopic("orders"))
		if err != nil {
			return err
		}
		defer client.Close()
		results := client.ProduceSync(ctx, kgo.KeyStringRecord("o-1", "tea"), kgo.KeyStringRecord("o-2", "milk"), kgo.KeyStringRecord("o-3", "rice"))
		for _, r := range results {
			if r.Err == nil {
				b.ExpectStored("orders", r.Record.Key, r.Record.Value) // a nil key or value matches any
			}
		}
		return results.FirstErr()
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 3)))
}
