package command_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func (b *ruleBroker) begin(t *testing.T, test string) {
	t.Helper()
	ask[any](t, b, "POST", "/tests?name="+test, "")
}

func (b *ruleBroker) end(t *testing.T, test string) web.Verdict {
	t.Helper()
	return ask[web.Verdict](t, b, "DELETE", "/tests?wait=1m&name="+test, "")
}

func (b *ruleBroker) play(t *testing.T, steps string) {
	t.Helper()
	if err := playSteps(b.addr, steps); err != nil {
		t.Fatal(err)
	}
}

// The producer has no retries of its own. So the test decides when it retries, and with which timestamp.
func TestRetryDuringLaterTest(t *testing.T) {
	t.Parallel()
	for name, isRetry := range map[string]bool{"a retry": true, "an equal record on purpose": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, created := startCommandBroker(t, "--drop-acks", "--seed", "42"), time.Now()
			plain := b.client(t, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
			send := func() error {
				return plain.ProduceSync(commandtest.Context(t), &kgo.Record{Value: []byte("an order"), Timestamp: created}).FirstErr()
			}
			b.begin(t, "first")
			b.play(t, "idempotent") // it takes the rejection of the first batch
			if send() == nil {
				t.Fatal("the batch has got its ack")
			}
			if v := ask[web.Verdict](t, b, "DELETE", "/tests?wait=1ms&name=first", ""); !v.OK || v.Suite.Untested != 1 {
				t.Fatalf("want one untested record:\n%s", v.Text)
			}
			b.begin(t, "second")
			if v := b.end(t, "second"); !v.OK {
				t.Fatal(v.Text)
			}
			b.begin(t, "third")
			b.play(t, "idempotent")
			if !isRetry {
				created = created.Add(time.Second)
			}
			if err := send(); err != nil {
				t.Fatal(err)
			}
			v := b.end(t, "third")
			if v.OK == isRetry {
				t.Fatal(v.Text)
			}
			if !isRetry {
				return
			}
			if f := onlyTopic(t, v).Findings[0]; f.Kind != verdict.Duplicated || !slices.Equal(f.Tests, []string{"third"}) || !slices.Equal(f.EarlierTests, []string{"first"}) {
				t.Errorf("got %+v", f)
			}
			savedtext.Check(t, "", v.Text)
		})
	}
}

// These producers always have batches that wait for their retries: they send without waiting, and each backs off for another time.
func TestBusyProducerThatOutlivesTests(t *testing.T) {
	t.Parallel()
	for name, valueOf := range map[string]func(int) string{"orders": strconv.Itoa, "heartbeats": func(int) string { return "alive" }} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startCommandBroker(t, "--drop-acks", "--topic", "events:4")
			withoutHint := kversion.Stable()
			withoutHint.SetMaxKeyVersion(kmsg.Produce.Int16(), 9)
			ctx, stop := context.WithCancel(commandtest.Context(t))
			sent := make(chan struct{})
			var running sync.WaitGroup
			defer running.Wait()
			defer stop()
			for _, backoff := range []time.Duration{11 * time.Millisecond, 17 * time.Millisecond, 29 * time.Millisecond} {
				producer := b.client(t, kgo.MaxVersions(withoutHint), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.MaxBufferedRecords(8),
					kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))
				running.Go(func() {
					for n := 0; ctx.Err() == nil; n++ {
						producer.Produce(ctx, &kgo.Record{Topic: "events", Value: []byte(backoff.String() + valueOf(n))}, func(*kgo.Record, error) {
							select {
							case sent <- struct{}{}:
							default:
							}
						})
					}
				})
			}
			for n := range 30 {
				b.begin(t, strconv.Itoa(n))
				for range n % 3 {
					<-sent
				}
				v := b.end(t, strconv.Itoa(n))
				// On a busy machine a retry may take longer than an application waits. Equal records are then rightly undecided.
				isTooSlow := name == "heartbeats" && v.Result == verdict.ResultUndecided && strings.Contains(v.Text, "400 ms")
				if !v.OK && !isTooSlow {
					t.Fatalf("test %d:\n%s", n, v.Text)
				}
			}
		})
	}
}

// These are the requests of librdkafka when it sends heartbeats: it has two batches in flight, and a test ends before the first retry.
func TestIdempotentRetryDuringLaterTest(t *testing.T) {
	t.Parallel()
	b := startCommandBroker(t, "--drop-acks")
	client := b.client(t, kgo.MaxVersions(kversion.V3_0_0())) // its Produce names topics
	id, epoch, err := client.ProducerID(commandtest.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	created := time.Now().UnixMilli()
	var acks []bool
	for test, sequences := range [][]int32{{0, 0}, {0, 1, 0}, {1, 1}} { // the first batch of each test is rejected
		b.begin(t, strconv.Itoa(test))
		for _, n := range sequences {
			batch := fixture.NewBatch([]kmsg.Record{{Value: []byte("alive")}}, fixture.WithProducer(id, epoch, n), fixture.WithTimestamp(created+int64(n)))
			req := kmsg.NewPtrProduceRequest()
			req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
			resp, err := req.RequestWith(commandtest.Context(t), client.SeedBrokers()[0])
			if err != nil {
				t.Fatal(err)
			}
			acks = append(acks, resp.Topics[0].Partitions[0].ErrorCode == 0)
		}
		if v := ask[web.Verdict](t, b, "DELETE", "/tests?wait=1ms&name="+strconv.Itoa(test), ""); !v.OK {
			t.Error(v.Text)
		}
	}
	// No batch loses its ack twice.
	if end := ask[web.SuiteEnd](t, b, "POST", "/suite/end", ""); !slices.Equal(acks, []bool{false, false, false, false, true, false, true}) || !end.OK {
		t.Errorf("got the acks %v:\n%s", acks, end.Text)
	}
}

func TestRecordsOfWholeRunInTests(t *testing.T) {
	t.Parallel()
	response, err := http.Post(startCommandBroker(t, "--drop-acks", "--records", "orders=5").url+"/tests?name=first", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusBadRequest {
		t.Errorf("got %s, although nothing would check that number", response.Status)
	}
}

func TestTestsThatOverlap(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]verdict.Result{"idempotent": verdict.ResultPassed, "plain": verdict.ResultFailed} {
		t.Run(steps, func(t *testing.T) {
			t.Parallel()
			b := startCommandBroker(t, "--drop-acks", "--seed", "42")
			b.begin(t, "long")
			b.begin(t, "before")
			b.end(t, "before")
			b.begin(t, "short")
			b.play(t, steps)
			if short, long := b.end(t, "short"), b.end(t, "long"); !short.OK || !long.OK {
				t.Errorf("a test is blamed:\n%s%s", short.Text, long.Text)
			}
			end := ask[web.SuiteEnd](t, b, "POST", "/suite/end", "")
			if end.Result != want {
				t.Errorf("want %s:\n%s", want, end.Text)
			}
			savedtext.Check(t, "", end.Text)

			b.begin(t, "of-the-next-run")
			b.play(t, "idempotent")
			b.end(t, "of-the-next-run")
			if again := ask[web.SuiteEnd](t, b, "POST", "/suite/end", ""); !again.OK || again.Part.Counts.Hits != 1 {
				t.Errorf("the next run has inherited something:\n%s", again.Text)
			}
		})
	}
}

func TestLabelsOfTests(t *testing.T) {
	t.Parallel()
	b := startCommandBroker(t, "--drop-acks")
	ask[any](t, b, "POST", "/scenario?scope=suite", "")
	for _, steps := range []string{"plain", "idempotent"} {
		ask[any](t, b, "POST", "/tests?label=true&name=test_"+steps, "")
		b.play(t, steps)
		ask[any](t, b, "DELETE", "/tests?label=true&name=test_"+steps, "")
	}
	v := b.verdictOfTest(t)
	if topic := onlyTopic(t, v); topic.Counts.Records != 3 || len(topic.Findings) != 1 || !slices.Equal(topic.Findings[0].Tests, []string{"test_plain"}) {
		t.Errorf("got %+v", topic)
	}
}

// A harmless rule must not make a producer without idempotence pass, except in the test that has added it.
func TestRuleBesideThoseOfSuite(t *testing.T) {
	t.Parallel()
	const rule = "delay 1ms after produce times=all"
	for name, c := range map[string]struct {
		requests []string // the rule is the body of those for /faults
		passes   bool
	}{
		"without tests":       {[]string{"POST /faults"}, false},
		"between tests":       {[]string{"POST /tests?name=a", "DELETE /tests?name=a", "POST /faults"}, false},
		"from the page":       {[]string{"POST /tests?name=a", "POST /faults?beside=true"}, false},
		"in the test":         {[]string{"POST /tests?name=a", "POST /faults"}, true},
		"in an earlier test":  {[]string{"POST /tests?name=a", "POST /faults", "DELETE /tests?name=a", "POST /tests?name=b"}, false},
		"in the label":        {[]string{"POST /tests?label=true&name=a", "POST /faults"}, true},
		"in an earlier label": {[]string{"POST /tests?label=true&name=a", "POST /faults", "DELETE /tests?label=true&name=a"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startCommandBroker(t, "--drop-acks")
			for _, request := range c.requests {
				method, path, _ := strings.Cut(request, " ")
				ask[any](t, b, method, path, map[bool]string{true: rule}[strings.HasPrefix(path, "/faults")])
			}
			b.play(t, "plain")
			if v := b.verdictOfTest(t); v.OK != c.passes || !c.passes && onlyTopic(t, v).Totals[verdict.Duplicated] != 1 {
				t.Error(v.Text)
			}
			if rules := b.rules(t); !slices.ContainsFunc(rules, func(r web.Rule) bool { return r.Text == rule && r.Fired > 0 }) {
				t.Errorf("the rule has not fired: %+v", rules)
			}
		})
	}
}

func TestSuiteSaysEachCauseOnce(t *testing.T) {
	t.Parallel()
	b, ctx := startCommandBroker(t, "--drop-acks", "--seed", "42"), commandtest.Context(t)
	b.play(t, "idempotent")
	consumer := b.client(t, kgo.ConsumerGroup("healthy"), kgo.ConsumeTopics("orders"))
	if err := consumer.PollFetches(ctx).Err(); err != nil {
		t.Fatal(err)
	}
	for id, topics := range map[string]int{"billing": 30, "helper": 1} {
		plain := b.client(t, kgo.DisableIdempotentWrite(), kgo.ClientID(id), kgo.AllowAutoTopicCreation())
		var records []*kgo.Record
		for n := range topics {
			records = append(records, &kgo.Record{Topic: fmt.Sprintf("of-%s-%02d", id, n), Key: []byte("o-1")})
		}
		if err := plain.ProduceSync(ctx, records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	v := b.verdictOfTest(t)
	if v.OK || len(v.Topics) != 32 {
		t.Errorf("got %d topics:\n%s", len(v.Topics), v.Text)
	}
	savedtext.Check(t, "", v.Text)
}
