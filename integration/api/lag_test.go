package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A lagReader reads the topic orders, and writes to the partitions that a test names.
type lagReader struct {
	t      *testing.T
	client *kgo.Client
}

func newLagReader(t *testing.T, b *kafkatest.Broker, options ...kgo.Opt) *lagReader {
	options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return &lagReader{t, newClient(t, b, options...)}
}

// startWithAllPartitions makes the first Fetch name every partition. It needs the clock of testing/synctest.
// franz-go enables its partitions one by one, and a partition that misses a Fetch without records is late by FetchMaxWait.
func (r *lagReader) startWithAllPartitions() {
	r.client.PauseFetchTopics("orders")
	r.client.AddConsumeTopics("orders")
	time.Sleep(time.Second) // this clock moves only while all goroutines are blocked, so the client then has its offsets
	r.client.ResumeFetchTopics("orders")
}

func (r *lagReader) write(partitions ...int32) {
	r.t.Helper()
	for _, partition := range partitions {
		if err := r.client.ProduceSync(r.t.Context(), &kgo.Record{Partition: partition, Value: []byte("v")}).FirstErr(); err != nil {
			r.t.Fatal(err)
		}
	}
}

// want polls until it has these records, each as PARTITION@OFFSET.
func (r *lagReader) want(records string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*time.Minute)
	defer cancel()
	var got []string
	for len(got) < len(strings.Fields(records)) {
		fetches := r.client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			r.t.Fatalf("got %v and then %v, want %s", got, err, records)
		}
		for _, record := range fetches.Records() {
			got = append(got, fmt.Sprintf("%d@%d", record.Partition, record.Offset))
		}
	}
	if slices.Sort(got); strings.Join(got, " ") != records {
		r.t.Fatalf("got %v, want %s", got, records)
	}
}

func TestLag(t *testing.T) {
	const rule = "lag 62s before fetch topic=orders partition=0 name=slow"
	run := func(name string, rules []string, test func(*testing.T, *kafkatest.Broker, *lagReader)) {
		for mode, options := range map[string][]kgo.Opt{"with a session": nil, "without a session": {kgo.DisableFetchSessions()}} {
			t.Run(name+", "+mode, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					brokerOptions := []kafkatest.Option{kafkatest.InMemory(), kafkatest.Topic("orders", 2)}
					for _, rule := range rules {
						brokerOptions = append(brokerOptions, kafkatest.Fault(rule))
					}
					b := kafkatest.RunT(t, brokerOptions...)
					r := newLagReader(t, b, append(options, kgo.Dialer(b.Dial), kgo.FetchMaxWait(5*time.Second))...)
					defer r.client.Close()
					r.startWithAllPartitions()
					test(t, b, r)
				})
			})
		}
	}
	wantElapsed := func(t *testing.T, since time.Time, want time.Duration) {
		t.Helper()
		if got := time.Since(since); got < want || got > want+200*time.Millisecond {
			t.Errorf("the records came after %s, want %s", got, want)
		}
	}
	wantNoSpin := func(t *testing.T, b *kafkatest.Broker) {
		t.Helper()
		if s := b.Faults()[0]; s.Fired != 1 || s.Seen > 20 {
			t.Errorf("the rule fired %d times in %d requests, want once, and a Fetch about every 5 s", s.Fired, s.Seen)
		}
	}
	run("the other partition goes on", []string{rule}, func(t *testing.T, b *kafkatest.Broker, r *lagReader) {
		start := time.Now()
		r.write(0, 1)
		r.want("1@0")
		r.write(0, 1)
		r.want("1@1")
		wantElapsed(t, start, 0)
		r.want("0@0 0@1")
		wantElapsed(t, start, 62*time.Second)
		wantNoSpin(t, b)
	})
	run("all partitions lag", []string{"lag 62s before fetch"}, func(t *testing.T, b *kafkatest.Broker, r *lagReader) {
		start := time.Now()
		r.write(0, 1)
		r.want("0@0 1@0")
		wantElapsed(t, start, 62*time.Second)
		wantNoSpin(t, b)
	})
	run("several rules", []string{"delay 1ms before fetch times=all", "lag 7s before fetch partition=1", rule}, func(t *testing.T, _ *kafkatest.Broker, r *lagReader) {
		start := time.Now()
		r.write(0, 1)
		r.want("1@0")
		wantElapsed(t, start, 7*time.Second)
		r.want("0@0")
	})
	for name, end := range map[string]func(*kafkatest.Broker, string) error{"released": (*kafkatest.Broker).Release, "removed": (*kafkatest.Broker).RemoveFault} {
		run(name, []string{rule}, func(t *testing.T, b *kafkatest.Broker, r *lagReader) {
			r.write(0, 1)
			r.want("1@0")
			time.Sleep(7 * time.Second)
			start := time.Now()
			if err := end(b, "slow"); err != nil {
				t.Fatal(err)
			}
			r.want("0@0")
			wantElapsed(t, start, 0)
			if b.Release("slow") == nil {
				t.Error("a lag that has ended was released again")
			}
		})
	}
}

func TestLagInFrontOfCluster(t *testing.T) {
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 2))
	gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Bootstrap()), kafkatest.Fault("lag 1h before fetch partition=0 name=slow"))
	r := newLagReader(t, gateway, kgo.ConsumeTopics("orders"))
	r.write(0, 1)
	r.want("1@0")
	r.write(0, 1)
	r.want("1@1")
	if err := gateway.Release("slow"); err != nil {
		t.Fatal(err)
	}
	r.want("0@0 0@1")
}
