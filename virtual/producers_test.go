package virtual

import (
	"context"
	"errors"
	"fmt"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

type (
	producer = func(context.Context, *kafkatest.Broker) error
	sender   func(ctx context.Context, client *kgo.Client, order string) error
)

func newClient(b *kafkatest.Broker, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(b.Addrs()...), kgo.DefaultProduceTopic("orders")}, options...)...)
}

// threeOrders returns a producer whose client is set up correctly.
func threeOrders(send sender, options ...kgo.Opt) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		return sendThree(ctx, b, send, append([]kgo.Opt{kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF()}, options...)...)
	}
}

func sendThree(ctx context.Context, b *kafkatest.Broker, send sender, options ...kgo.Opt) error {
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

func withoutDial(ctx context.Context, b *kafkatest.Broker) error { return sendThree(ctx, b, sendOnce) }

func withoutRetryEOF(ctx context.Context, b *kafkatest.Broker) error {
	return sendThree(ctx, b, sendOnce, kgo.Dialer(b.Dial))
}

func closesIf(closes func(error) bool) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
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

// givesUp is a client's limit that is longer than each single fault, and shorter than a long outage.
var givesUp = kgo.RecordDeliveryTimeout(2 * time.Minute)

func isTemporary(err error) bool {
	rejected, isRejected := errors.AsType[*kerr.Error](err)
	return err != nil && (!isRejected || rejected.Retriable)
}

// inLoop calls a sender again after a temporary error.
func inLoop(send sender) sender {
	return func(ctx context.Context, client *kgo.Client, order string) error {
		err := send(ctx, client, order)
		if isTemporary(err) {
			return send(ctx, client, order)
		}
		return err
	}
}

func withDeadline(ctx context.Context, client *kgo.Client, order string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return sendOnce(ctx, client, order)
}

// withTime makes each send another record, so that only their number shows a duplicate.
func withTime(ctx context.Context, client *kgo.Client, order string) error {
	return sendOnce(ctx, client, fmt.Sprint(order, " at ", time.Now().UnixMilli()))
}

func ignoreTimeout(ctx context.Context, client *kgo.Client, order string) error {
	if err := sendOnce(ctx, client, order); !isTemporary(err) {
		return err
	}
	return nil
}

func abortAfterError(ctx context.Context, client *kgo.Client, order string) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := sendOnce(ctx, client, order); err != nil {
		return errors.Join(err, client.EndTransaction(ctx, kgo.TryAbort))
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}

// hangAfterError stands for a client that never returns once it has given a batch up.
func hangAfterError(ctx context.Context, client *kgo.Client, order string) error {
	if err := sendOnce(ctx, client, order); err != nil {
		<-ctx.Done()
	}
	return nil
}

// reportsAll writes to two partitions in one request, and returns the first error. isWritten says which records it reports as written.
func reportsAll(isWritten func(own, ofFirst error) bool) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		client, err := newClient(b, kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ManualFlushing())
		if err != nil {
			return err
		}
		defer client.Close()
		results := make([]error, 2)
		for i := range results {
			record := &kgo.Record{Topic: "wide", Partition: int32(i), Value: fmt.Append(nil, "order ", i)}
			client.Produce(ctx, record, func(_ *kgo.Record, err error) { results[i] = err })
		}
		synctest.Wait() // for the metadata, so that both records share a request
		if err := client.Flush(ctx); err != nil {
			return err
		}
		for i, own := range results {
			if isWritten(own, results[0]) {
				b.ExpectStored("wide", nil, fmt.Append(nil, "order ", i))
			}
		}
		return errors.Join(results...)
	}
}

// manyInFlight writes many batches to one partition without waiting for each.
func manyInFlight(options ...kgo.Opt) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		client, err := newClient(b, append(options, kgo.Dialer(b.Dial), kgo.ProducerBatchMaxBytes(512))...)
		if err != nil {
			return err
		}
		defer client.Close()
		var records []*kgo.Record
		for n := range 200 {
			records = append(records, kgo.StringRecord(fmt.Sprint("order ", n)))
		}
		return client.ProduceSync(ctx, records...).FirstErr()
	}
}

// resendsAs calls a sender again after a temporary error, with another record.
func resendsAs(second func(order string) *kgo.Record) sender {
	return func(ctx context.Context, client *kgo.Client, order string) error {
		if err := sendOnce(ctx, client, order); !isTemporary(err) {
			return err
		}
		return client.ProduceSync(ctx, second(order)).FirstErr()
	}
}

func secondAttempt(order string) *kgo.Record { return kgo.StringRecord(order + ", attempt 2") }

func deadLetter(order string) *kgo.Record { return &kgo.Record{Topic: "wide", Value: []byte(order)} }

// heartbeats sends equal records without waiting for each, and returns their errors.
func heartbeats(ctx context.Context, b *kafkatest.Broker) error {
	client, err := newClient(b, kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF(), givesUp)
	if err != nil {
		return err
	}
	defer client.Close()
	results := make([]error, 8)
	for i := range results {
		client.Produce(ctx, kgo.StringRecord("alive"), func(_ *kgo.Record, err error) { results[i] = err })
		<-time.After(35 * time.Second)
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	return errors.Join(results...)
}

// withAudit writes three orders correctly, and then one record to another topic.
func withAudit(send sender, options ...kgo.Opt) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		if err := threeOrders(sendOnce, givesUp)(ctx, b); err != nil {
			return err
		}
		client, err := newClient(b, append(options, kgo.Dialer(b.Dial), givesUp, kgo.DefaultProduceTopic("wide"), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
		if err != nil {
			return err
		}
		defer client.Close()
		return send(ctx, client, "3 orders placed")
	}
}

// withSecondProducer writes three orders correctly, and then one record to their topic with other options.
func withSecondProducer(options ...kgo.Opt) producer {
	return withAudit(func(ctx context.Context, client *kgo.Client, value string) error {
		return client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr()
	}, options...)
}

// forgetsSequences is a client of its own that asks for Metadata before each batch. If forgets is set, it begins its sequence numbers
// again when the topic is unknown.
func forgetsSequences(forgets bool) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		client, err := newClient(b, kgo.Dialer(b.Dial), kgo.MaxVersions(kversion.V3_0_0()))
		if err != nil {
			return err
		}
		defer client.Close()
		leader := client.SeedBrokers()[0]
		id, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		sequence := int32(0)
		for n := range 3 {
			known, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}).RequestWith(ctx, leader)
			if err != nil {
				return err
			}
			if known.Topics[0].ErrorCode != 0 && forgets {
				sequence = 0
			}
			batch := fixture.NewBatch(fixture.Values(fmt.Sprint("order ", n)), fixture.WithProducer(id.ProducerID, id.ProducerEpoch, sequence))
			req := &kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}}
			if _, err := req.RequestWith(ctx, leader); err != nil {
				return err
			}
			sequence++
		}
		return nil
	}
}

func neverFlushes(ctx context.Context, b *kafkatest.Broker) error {
	return threeOrders(func(ctx context.Context, client *kgo.Client, order string) error {
		client.Produce(ctx, kgo.StringRecord(order), nil)
		b.ExpectStored("orders", nil, []byte(order))
		return nil
	}, kgo.ManualFlushing())(ctx, b)
}
