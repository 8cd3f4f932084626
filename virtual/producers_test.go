package virtual

import (
	"context"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/twmb/franz-go/pkg/kgo"
)

type (
	producer = func(context.Context, *fencepost.Broker) error
	sender   func(ctx context.Context, client *kgo.Client, order string) error
)

func newClient(b *fencepost.Broker, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders")}, options...)...)
}

// threeOrders returns a producer whose client is set up correctly.
func threeOrders(send sender, options ...kgo.Opt) producer {
	return func(ctx context.Context, b *fencepost.Broker) error {
		return sendThree(ctx, b, send, append([]kgo.Opt{kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF()}, options...)...)
	}
}

func sendThree(ctx context.Context, b *fencepost.Broker, send sender, options ...kgo.Opt) error {
	client, err := newClient(b, options...)
	if err != nil {
		return err
	}
	defer client.Close()
	for n := range 3 {
		if err := send(ctx, client, fmt.Sprint("order ", n)); err != nil {
			return err
		}
	}
	return nil
}

func withoutDial(ctx context.Context, b *fencepost.Broker) error { return sendThree(ctx, b, sendOnce) }

func withoutRetryEOF(ctx context.Context, b *fencepost.Broker) error {
	return sendThree(ctx, b, sendOnce, kgo.Dialer(b.Dial))
}

func closesIf(closes func(error) bool) producer {
	return func(ctx context.Context, b *fencepost.Broker) error {
		client, err := newClient(b, kgo.Dialer(b.Dial))
		if err != nil {
			return err
		}
		if err = sendOnce(ctx, client, "order"); closes(err) {
			client.Close()
		}
		return err
	}
}

func sendOnce(ctx context.Context, client *kgo.Client, order string) error {
	return client.ProduceSync(ctx, kgo.StringRecord(order)).FirstErr()
}

func sendToTwoPartitions(ctx context.Context, client *kgo.Client, order string) error {
	var first kgo.FirstErrPromise
	for partition := range int32(2) {
		client.Produce(ctx, &kgo.Record{Partition: partition, Value: fmt.Append(nil, order, "/", partition)}, first.Promise())
	}
	return first.Err()
}

func ignoreError(ctx context.Context, client *kgo.Client, order string) error {
	_ = sendOnce(ctx, client, order)
	return nil
}

func resendAfterDeadline(ctx context.Context, client *kgo.Client, order string) error {
	done := make(chan error, 1)
	client.Produce(ctx, kgo.StringRecord(order), func(_ *kgo.Record, err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-time.After(10 * time.Second):
		return sendOnce(ctx, client, order)
	}
}

// retryForEver does not even stop when its context ends.
func retryForEver(ctx context.Context, client *kgo.Client, order string) error {
	for sendOnce(ctx, client, order) != nil {
		<-time.After(10 * time.Second)
	}
	return nil
}

func sendInTransaction(ctx context.Context, client *kgo.Client, order string) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := sendOnce(ctx, client, order); err != nil {
		return err
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}
