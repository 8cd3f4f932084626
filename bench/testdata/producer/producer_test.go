// These tests sweep the same producer in real and in virtual time. They are in testdata, because the first takes a minute.
package producer

import (
	"context"
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestRealTime(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		return produce(ctx, kgo.SeedBrokers(b.Addr()))
	}, virtual.RealTime(0), kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}

func TestVirtualTime(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		return produce(ctx, kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial))
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}

func produce(ctx context.Context, options ...kgo.Opt) error {
	client, err := kgo.NewClient(append(options, kgo.AlwaysRetryEOF())...)
	if err != nil {
		return err
	}
	defer client.Close()
	for n := 0; n < 3 && err == nil; n++ {
		err = client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, "order ", n)}).FirstErr()
	}
	return err
}
