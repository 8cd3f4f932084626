package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const loseEveryAck = "disconnect after produce topic=orders attempt=1 times=all"

// retryQuickly makes the tests fast. By default kgo waits longer before it retries.
var retryQuickly = []kgo.Opt{
	kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }),
	kgo.MetadataMinAge(10 * time.Millisecond),
}

func TestLostAcks(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(loseEveryAck))

	if err := run(t.Context(), b.Addr(), 10, retryQuickly...); err != nil {
		t.Fatal(err)
	}

	b.CheckExactlyOnce(t, "orders")
	if lost, _ := b.Fired(loseEveryAck); lost != 10 {
		t.Errorf("%d acknowledgements were lost, want 10", lost)
	}
}

func TestLostAcksWithoutIdempotence(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(loseEveryAck))

	if err := run(t.Context(), b.Addr(), 10, append(retryQuickly, kgo.DisableIdempotentWrite())...); err != nil {
		t.Fatal(err)
	}

	v, err := b.Verdict(t.Context(), kafkatest.Query{})
	if err != nil {
		t.Fatal(err)
	}
	if v.State != kafkatest.NotExactlyOnce || v.Topics[0].Totals["duplicated"] != 10 {
		t.Errorf("want 10 duplicated records, got\n%s", v)
	}
}

// TestRequestTimeout runs in a synctest bubble, where the client's timeout takes no real time.
func TestRequestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1),
			kafkatest.Fault("drop after produce topic=orders nth=2"))

		if err := run(t.Context(), b.Addr(), 10, kgo.Dialer(b.Dial)); err != nil {
			t.Fatal(err)
		}

		b.CheckExactlyOnce(t, "orders")
	})
}

// TestEveryFault runs in virtual time, so the client keeps its default timeouts and backoffs.
func TestEveryFault(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		return run(ctx, b.Addr(), 3, kgo.Dialer(b.Dial))
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}
