//go:build unix

package sweep_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This file has the Go functions of correctPrograms.

// sweepProducer sweeps a function in virtual time. expect is its promise, and allowed has the values of SweepAllow.
func sweepProducer(t *testing.T, produce func(context.Context, *kgo.Client) error, expect string, allowed []string, options ...kgo.Opt) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		usual := []kgo.Opt{kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF(), kgo.DefaultProduceTopic("orders")}
		client, err := kgo.NewClient(append(usual, options...)...)
		if err != nil {
			return err
		}
		defer client.Close()
		return produce(ctx, client)
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1), kafkatest.Topic("orders.DLT", 1), kafkatest.Expect(expect)), kafkatest.SweepAllow(allowed...))
}

// deliveryLimit makes a client give up during a long outage.
var deliveryLimit = kgo.RecordDeliveryTimeout(2 * time.Minute)

var exportedOrders = []string{"o-1", "o-2", "o-3"}

// repeatWhileTemporary calls try until it succeeds, or until the broker returns an error that no retry cures.
func repeatWhileTemporary(ctx context.Context, try func(attempt int) error) error {
	for attempt := 1; ; attempt++ {
		err := try(attempt)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if rejected, ok := errors.AsType[*kerr.Error](err); ok && !rejected.Retriable {
			return err
		}
		<-time.After(time.Second)
	}
}

func exportFromStart(ctx context.Context, client *kgo.Client) error {
	return repeatWhileTemporary(ctx, func(int) error {
		for _, id := range exportedOrders {
			if err := client.ProduceSync(ctx, kgo.KeyStringRecord(id, id)).FirstErr(); err != nil {
				return err
			}
		}
		return nil
	})
}

func exportWithAttemptHeader(ctx context.Context, client *kgo.Client) error {
	for _, id := range exportedOrders {
		err := repeatWhileTemporary(ctx, func(attempt int) error {
			record := kgo.KeyStringRecord(id, id)
			record.Headers = []kgo.RecordHeader{{Key: "attempt", Value: fmt.Append(nil, attempt)}}
			return client.ProduceSync(ctx, record).FirstErr()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func exportWithDeadLetters(ctx context.Context, client *kgo.Client) error {
	for _, id := range exportedOrders {
		err := client.ProduceSync(ctx, kgo.KeyStringRecord(id, id)).FirstErr()
		if errors.Is(err, kgo.ErrRecordTimeout) {
			err = client.ProduceSync(ctx, &kgo.Record{Topic: "orders.DLT", Key: []byte(id), Value: []byte(id)}).FirstErr()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func sendHeartbeats(ctx context.Context, client *kgo.Client) error {
	var results kgo.FirstErrPromise
	for range 8 {
		client.Produce(ctx, kgo.StringRecord("alive"), results.Promise())
		<-time.After(35 * time.Second)
	}
	return results.Err()
}

func sweepLargeRecord(t *testing.T) {
	var value []byte
	for i := 0; len(value) < 800_000; i++ {
		value = fmt.Appendf(value, `{"sku":%d,"cents":%d},`, i*7919%100003, i*i%9973)
	}
	send := func(ctx context.Context, client *kgo.Client) error {
		return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr()
	}
	const backoff = 10 * time.Millisecond
	sweepProducer(t, send, "exactly-once", nil, kgo.ProducerBatchCompression(kgo.GzipCompression()),
		kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))
}
