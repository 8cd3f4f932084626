package kafkatest_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// README.md and docs/go-test.md show this test.
func TestLostAck(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1),
		kafkatest.Fault("disconnect after produce attempt=1 times=all"))

	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10*time.Millisecond)) // retry at once instead of after 5 s
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}

	b.CheckExactlyOnce(t, "orders")
}

func TestFailover(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
	producer, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(b.Bootstrap(), ",")...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()

	leader := b.Leader("orders", 0)
	if err := b.CrashBroker(leader, kafkatest.Crash{Down: time.Second}); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	b.CheckExactlyOnce(t, "orders")
}

// docs/go-test.md shows a part of this test.
func TestErrorAfterAppend(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	var requests atomic.Int32
	b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
		resp, err := call.Next() // the broker stores the batch
		if produce, ok := resp.(*kmsg.ProduceResponse); ok && requests.Add(1) == 1 {
			produce.Topics[0].Partitions[0].ErrorCode = kerr.RequestTimedOut.Code
		}
		return resp, err
	})

	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if requests.Load() != 2 {
		t.Errorf("got %d Produce requests, want 2", requests.Load())
	}
	b.CheckExactlyOnce(t, "orders")
}
