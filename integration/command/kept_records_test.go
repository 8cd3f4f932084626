package command_test

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kgo"
)

// nextTest begins a test of a suite that keeps its records.
func (b *ruleBroker) nextTest(t *testing.T, query string) {
	t.Helper()
	resp, err := http.Post(b.url+"/tests"+query, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusNoContent {
		t.Fatalf("POST /tests: %s", resp.Status)
	}
}

func (b *ruleBroker) verdictOfTest(t *testing.T) (v web.Verdict) {
	t.Helper()
	resp, err := http.Get(b.url + "/verdict?final=true&test=true&wait=1m")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
}

func (b *ruleBroker) client(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.addr), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func TestTestsThatKeepRecords(t *testing.T) {
	t.Parallel()
	b := startCommandBroker(t, "--drop-acks")
	plain := b.client(t, kgo.DisableIdempotentWrite())
	send := func(key string) {
		if err := plain.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord(key, "an order")).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"o-1", "o-2"} {
		b.nextTest(t, "")
		send(key)
		v := b.verdictOfTest(t)
		if all := onlyTopic(t, v).Findings; v.OK || len(all) != 1 || all[0].Kind != verdict.Duplicated || !strings.Contains(all[0].First, key) {
			t.Errorf("want only the duplicate of %s:\n%s", key, v.Text)
		}
	}
	b.nextTest(t, "")
	if v := b.verdictOfTest(t); !v.OK || v.Warnings != nil {
		t.Errorf("a test without records has the warnings %q:\n%s", v.Warnings, v.Text)
	}
	b.nextTest(t, "?alone=true")
	if rules := b.rules(t); len(rules) != 0 {
		t.Errorf("a test that is alone has the rules %v", rules)
	}
}

// TestConsumerThatOutlivesTests has a Fetch that waits since the test before.
func TestConsumerThatOutlivesTests(t *testing.T) {
	t.Parallel()
	b, ctx := startCommandBroker(t, "--drop-acks"), commandtest.Context(t)
	producer, consumer := b.client(t), b.client(t, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	for n := range 5 {
		b.nextTest(t, "")
		if err := sendOrder(ctx, producer, n, false); err != nil {
			t.Fatal(err)
		}
		if err := consumer.CommitRecords(ctx, consumer.PollFetches(ctx).Records()...); err != nil {
			t.Fatal(err)
		}
		if v := b.verdictOfTest(t); !v.OK || !slices.Equal(v.Groups, []verdict.Group{{Name: "billing", Topic: "orders", Consumed: 1}}) {
			t.Fatalf("test %d:\n%s", n, v.Text)
		}
	}
}

// TestProducerThatOutlivesTests begins each test at another moment of a correct producer: before a retry, or in a transaction.
func TestProducerThatOutlivesTests(t *testing.T) {
	t.Parallel()
	for name, isTransactional := range map[string]bool{"idempotent": false, "transactional": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startCommandBroker(t, "--drop-acks")
			var options []kgo.Opt
			if isTransactional {
				options = append(options, kgo.TransactionalID("billing"))
			}
			producer, sent := b.client(t, options...), make(chan struct{})
			ctx, stop := context.WithCancel(commandtest.Context(t))
			var running sync.WaitGroup
			defer running.Wait()
			defer stop()
			running.Go(func() {
				defer close(sent)
				for n := 0; sendOrder(ctx, producer, n, isTransactional) == nil; n++ {
					select {
					case sent <- struct{}{}:
					default:
					}
				}
			})
			for n := range 40 {
				b.nextTest(t, "")
				for range n % 3 {
					if _, isRunning := <-sent; !isRunning {
						t.Fatal("the producer has failed")
					}
				}
				if v := b.verdictOfTest(t); !v.OK {
					t.Fatalf("test %d:\n%s", n, v.Text)
				}
			}
		})
	}
}

func sendOrder(ctx context.Context, producer *kgo.Client, n int, isTransactional bool) error {
	if isTransactional {
		if err := producer.BeginTransaction(); err != nil {
			return err
		}
	}
	if err := producer.ProduceSync(ctx, kgo.StringRecord("order "+strconv.Itoa(n))).FirstErr(); err != nil || !isTransactional {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TryCommit)
}

func TestServerProperty(t *testing.T) {
	t.Parallel()
	broker := commandtest.Start(t, nil, "", commandtest.Path(t), "--ready", "json", "--log-level", "warn", "--server-property", "listeners=PLAINTEXT://127.0.0.1:0",
		"--server-property", "offsets.topic.replication.factor=1", "--server-property", "auto.offset.reset=earliest")
	broker.Find(t, &broker.Stdout, `"bootstrap_servers":"127\.0\.0\.1:\d+"`)
	if logged := broker.Find(t, &broker.Stderr, `.*\n`)[0]; !strings.Contains(logged, `"auto.offset.reset" is no broker config`) {
		t.Errorf("the first line of the log is %q", logged)
	}
	code, p := commandtest.Run(t, "--ready", "json", "--server-property", "offsets.retention.minutes=1")
	if code != 2 || !strings.Contains(p.Stdout.String(), "cannot serve offsets.retention.minutes") {
		t.Errorf("exit code %d, output %q", code, p.Stdout.String())
	}
}
