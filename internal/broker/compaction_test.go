package broker

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Package integration/kafka compares compaction with Apache Kafka, and package histories with a model. These tests cover when it runs.

func keyedBatch(key string, size int) []byte {
	now := time.Now().UnixMilli()
	return fixture.NewBatch([]kmsg.Record{{Key: []byte(key), Value: make([]byte, size)}}, withTimestamps(now))
}

func TestCompactionByItself(t *testing.T) {
	for name, c := range map[string]struct {
		configs map[string]string
		after   time.Duration // 0 for never
	}{
		"without a lag":      {map[string]string{}, 0},
		"with a lag":         {map[string]string{"max.compaction.lag.ms": "5000"}, 5 * time.Second},
		"with a short lag":   {map[string]string{"max.compaction.lag.ms": "1"}, compactionBackoff},
		"with a minimum lag": {map[string]string{"max.compaction.lag.ms": "5000", "min.compaction.lag.ms": "5000"}, 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := startBroker(t, Options{})
				defer b.Close()
				c.configs["cleanup.policy"] = "compact"
				b.mustCreateTopic("a", 1, c.configs)
				cl := b.connect()
				cl.mustProduce("a", 0, keyedBatch("k", 1))
				cl.mustProduce("a", 0, keyedBatch("k", 1))
				want(t, "offsets before", offsetsAfter(cl, max(c.after-time.Millisecond, 0)), []int64{0, 1})
				if c.after == 0 {
					want(t, "offsets after a minute", offsetsAfter(cl, time.Minute), []int64{0, 1})
					return
				}
				want(t, "offsets after", offsetsAfter(cl, time.Millisecond), []int64{1})
				want(t, "memory", b.memory.used.Load(), int64(len(keyedBatch("k", 1))))
			})
		})
	}
}

func offsetsAfter(c *client, d time.Duration) []int64 {
	<-time.After(d)
	synctest.Wait()
	return baseOffsets(c.readAll("a", 0, 0))
}

func TestCompactionMinLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBroker(t, Options{})
		b.mustCreateTopic("a", 1, map[string]string{"cleanup.policy": "compact", "min.compaction.lag.ms": "1500"})
		c := b.connect()
		for range 3 {
			c.mustProduce("a", 0, keyedBatch("k", 1))
			<-time.After(time.Second)
		}
		want(t, "error", b.Compact("a"), nil)
		want(t, "offsets", offsetsAfter(c, 0), []int64{1, 2})
	})
}

type duringCompaction struct {
	noObserver
	do func()
}

func (d duringCompaction) BeforeCompaction(string) { d.do() }

// TestCompactionHoldsNoLock writes and reads while a compaction is running.
func TestCompactionHoldsNoLock(t *testing.T) {
	b := startBroker(t, Options{})
	c := b.connect()
	b.Observe(duringCompaction{do: func() {
		c.mustProduce("a", 0, keyedBatch("k", 1))
		want(t, "offsets meanwhile", baseOffsets(c.readAll("a", 0, 0)), []int64{0, 1, 2})
	}})
	b.mustCreateTopic("a", 1, map[string]string{"cleanup.policy": "compact"})
	c.mustProduce("a", 0, keyedBatch("k", 1))
	c.mustProduce("a", 0, keyedBatch("k", 1))
	want(t, "error", b.Compact("a"), nil)
	want(t, "offsets", baseOffsets(c.readAll("a", 0, 0)), []int64{1, 2})
}

// BenchmarkCompaction compacts 1 GB, of which half remains, and meanwhile writes to another topic and to the same one.
func BenchmarkCompaction(t *testing.B) {
	const batches, records = 10_000, 100
	for range t.N {
		t.StopTimer()
		b := startBroker(t, Options{})
		b.mustCreateTopic("a", 1, map[string]string{"cleanup.policy": "compact"})
		b.mustCreateTopic("other", 1, nil)
		c, all := b.connect(), make([]kmsg.Record, records)
		for i := range batches {
			for j := range all {
				all[j] = kmsg.Record{Key: fmt.Append(nil, i, "-", j/2), Value: make([]byte, 1000)}
			}
			c.mustProduce("a", 0, fixture.NewBatch(all))
		}
		t.StartTimer()
		done, writes, longest := make(chan error, 1), 0, time.Duration(0)
		go func() { done <- b.Compact("a") }()
		for tick := time.Tick(time.Millisecond); len(done) == 0; <-tick {
			began := time.Now()
			c.mustProduce([]string{"other", "a"}[writes%2], 0, keyedBatch("k", 1))
			writes, longest = writes+1, max(longest, time.Since(began))
		}
		want(t, "error", <-done, nil)
		t.ReportMetric(float64(writes), "writes")
		t.ReportMetric(longest.Seconds()*1000, "ms/longest-write")
	}
}
