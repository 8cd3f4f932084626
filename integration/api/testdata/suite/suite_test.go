// Package suite is a user's test suite under RunSuite. TestRunSuite selects some of its tests, and reads the result.
package suite

import (
	"context"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	orders = kafkatest.Topic("orders", 1, "max.message.bytes=1000")
	plain  = kgo.DisableIdempotentWrite()
	shared *kafkatest.Broker
)

// TestMain does not call os.Exit, and the run has to fail all the same.
func TestMain(m *testing.M) {
	if os.Getenv("SHARED") != "" {
		shared = start(kafkatest.Seed(42))
		defer shared.Close()
	}
	options := []kafkatest.Option{kafkatest.Seed(42)}
	if rule := os.Getenv("RULE"); rule != "" {
		options = append(options, kafkatest.Fault(rule))
	}
	if guarantee := os.Getenv("EXPECT"); guarantee != "" {
		options = append(options, kafkatest.Expect(guarantee))
	}
	if os.Getenv("STRICT") != "" {
		options = append(options, kafkatest.Strict())
	}
	var code int
	switch os.Getenv("WRAPPER") {
	case "struct":
		code = kafkatest.RunSuite(struct{ runner }{m}, options...)
	case "func":
		os.Exit(kafkatest.RunSuite(runFunc(m.Run), options...))
	case "only":
		code = kafkatest.RunSuite(onlySome{m}, options...)
	default:
		code = kafkatest.RunSuite(m, options...)
	}
	fmt.Println("RunSuite has returned", code)
}

type (
	runner  interface{ Run() int }
	runFunc func() int
)

func (f runFunc) Run() int { return f() }

// onlySome plays a whole package that has only the tests of the variable ONLY.
type onlySome struct{ *testing.M }

func (m onlySome) Run() int {
	flag.Parse()
	flag.Set("test.run", os.Getenv("ONLY"))
	defer flag.Set("test.run", "")
	return m.M.Run()
}

// start starts a broker without a testing.T, as kfake does.
func start(options ...kafkatest.Option) *kafkatest.Broker {
	b, err := kafkatest.Run(append(options, orders)...)
	if err != nil {
		panic(err)
	}
	return b
}

func newClient(b *kafkatest.Broker, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.DefaultProduceTopic("orders"),
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }), kgo.MetadataMinAge(10 * time.Millisecond),
	}, options...)...)
	if err != nil {
		panic(err)
	}
	return client
}

// send writes a record once, and returns the client's error.
func send(b *kafkatest.Broker, options ...kgo.Opt) error {
	client := newClient(b, options...)
	defer client.Close()
	return client.ProduceSync(context.Background(), kgo.KeyStringRecord("o-1", "order")).FirstErr()
}

func wantRecords(t *testing.T, b *kafkatest.Broker, want int) {
	t.Helper()
	if records, err := b.Records("orders"); len(records) != want || err != nil {
		t.Errorf("%d records (%v), want %d", len(records), err, want)
	}
}

func TestRightIdempotent(t *testing.T) {
	t.Parallel()
	b := kafkatest.RunT(t, orders)
	send(b)
	wantRecords(t, b, 1)
}

func TestRightWithoutRecords(t *testing.T) {
	t.Parallel()
	kafkatest.RunT(t, orders)
	start().Close()
}

func sendEqualRecords(t *testing.T, backoff time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, orders, kafkatest.InMemory())
		client := newClient(b, kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))
		defer client.Close()
		for range 2 {
			client.ProduceSync(t.Context(), kgo.KeyStringRecord("o-1", "order"))
		}
		wantRecords(t, b, 2)
		if backoff < time.Second && os.Getenv("STRICT") == "" {
			b.CheckExactlyOnce(t) // it has seen no fault either
		}
	})
}

func TestRightEqualRecords(t *testing.T) {
	t.Parallel()
	sendEqualRecords(t, time.Millisecond)
}

func TestWrongSlowRetry(t *testing.T) { sendEqualRecords(t, 5*time.Second) }

func TestRightRejectedRecord(t *testing.T) {
	t.Parallel()
	client := newClient(kafkatest.RunT(t, orders), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	if client.ProduceSync(t.Context(), kgo.SliceRecord(make([]byte, 2000))).FirstErr() == nil {
		t.Error("the record is not too large")
	}
}

func TestRightOwnRule(t *testing.T) {
	t.Parallel()
	const rule = "error NOT_LEADER_OR_FOLLOWER before produce"
	early, late := kafkatest.RunT(t, orders, kafkatest.Fault(rule)), kafkatest.RunT(t, orders)
	late.Fault(rule)
	for _, b := range []*kafkatest.Broker{early, late} {
		send(b, plain)
		wantRecords(t, b, 1)
	}
}

func TestRightOwnDuplicate(t *testing.T) {
	t.Parallel()
	b := start(kafkatest.Fault("disconnect after produce"))
	defer b.Close()
	send(b, plain)
	wantRecords(t, b, 2)
}

func TestRightFaultOfKfake(t *testing.T) {
	t.Parallel()
	c := kfake.MustCluster(kfake.SeedTopics(1, "orders"))
	defer c.Close()
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.NotEnoughReplicas})
	send(c.Broker, plain)
	wantRecords(t, c.Broker, 1)
	send(c.Broker, plain)
	wantRecords(t, c.Broker, 2)
}

func TestWrongWithKfake(*testing.T) {
	c := kfake.MustCluster(kfake.SeedTopics(1, "orders"))
	defer c.Close()
	send(c.Broker, plain)
}

func TestRightInterceptedDuplicate(t *testing.T) {
	t.Parallel()
	b := kafkatest.RunT(t, orders)
	send(b)
	b.ClearFaults()
	var remove func()
	remove = b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
		resp, err := call.Next()
		if produce, ok := resp.(*kmsg.ProduceResponse); ok {
			produce.Topics[0].Partitions[0].ErrorCode = kerr.RequestTimedOut.Code
			remove()
		}
		return resp, err
	})
	send(b, plain)
	wantRecords(t, b, 3)
}

func TestRightLeaves(t *testing.T) {
	before := start()
	kafkatest.LeaveSuite(t)
	t.Parallel()
	check := func(t *testing.T, b *kafkatest.Broker) {
		defer b.Close()
		send(b, plain)
		wantRecords(t, b, 1)
	}
	check(t, before)
	check(t, start())
	t.Run("outer", func(t *testing.T) {
		t.Parallel()
		t.Run("inner", func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { check(t, start(kafkatest.InMemory())) })
		})
	})
}

func TestRightSweep(t *testing.T) {
	virtual.Sweep(t, func(_ context.Context, b *kafkatest.Broker) error {
		for _, f := range b.Faults() {
			if f.Rule.String() == os.Getenv("RULE") {
				t.Error("a run of the sweep has the suite's rule")
			}
		}
		return send(b, kgo.AlwaysRetryEOF())
	}, kafkatest.SweepBroker(orders), kafkatest.SweepOnly("produce/before/disconnect"))
}

func TestWrongWithT(t *testing.T) {
	t.Parallel()
	send(kafkatest.RunT(t, orders), plain)
}

func TestWrongSubtest(t *testing.T) {
	t.Run("wrong", func(t *testing.T) { send(kafkatest.RunT(t, orders), plain) })
	t.Run("right", func(t *testing.T) { send(kafkatest.RunT(t, orders)) })
}

func TestWrongBesideOwnRule(t *testing.T) {
	c := kfake.MustCluster(kfake.SeedTopics(1, "orders"), kfake.With(kafkatest.Fault("disconnect before fetch")))
	defer c.Close()
	c.Fault(kfake.Fault{Group: "billing"}, kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}})
	send(c.Broker, plain)
}

func TestWrongThenExit(t *testing.T) {
	if os.Getenv("EXIT") == "" {
		return
	}
	b := start()
	send(b, plain)
	b.Close()
	b = start()
	var once sync.Once
	b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
		once.Do(func() { panic("a mistake") })
		return call.Next()
	}, kmsg.Produce)
	send(b)
	os.Exit(7)
}

func TestWrongWithoutT(t *testing.T) {
	t.Parallel()
	b := start()
	defer b.Close()
	send(b, plain)
}

func TestWrongNeverClosed(t *testing.T) { send(start(), plain) }

func TestWrongBeforeReset(t *testing.T) {
	b := start()
	defer b.Close()
	send(b, plain)
	b.Reset()
}

func sendInBubble(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		b := start(kafkatest.InMemory())
		defer b.Close()
		send(b, plain)
	})
}

func TestWrongInBubble(t *testing.T) { t.Run("subtest", sendInBubble) }

func TestWrongNeverClosedInBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(kafkatest.InMemory())
		send(b, plain)
		client := newClient(b, kgo.TransactionalID("billing"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		defer client.Close()
		client.PollFetches(t.Context())
		client.BeginTransaction()
		client.ProduceSync(t.Context(), kgo.StringRecord("in an open transaction"))
	})
}

func TestWrongOnSharedBroker(t *testing.T) {
	kafkatest.LeaveSuite(t) // has no effect
	if shared != nil {
		send(shared, plain)
	}
}

func TestWrongLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(kafkatest.InMemory())
		defer b.Close()
		for send(b, plain, kgo.RecordRetries(0)) != nil {
			<-time.After(10 * time.Millisecond) // for a new timestamp
		}
	})
}

func TestWrongWithoutRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send(kafkatest.RunT(t, orders, kafkatest.InMemory()), plain, kgo.RecordRetries(0))
	})
}
