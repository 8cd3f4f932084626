package integration

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestProduceFatalError has an application write orders again after an error that clients do
// not retry. Its time is virtual, because the verdict only doubts the repeats of a request
// that a busy machine has held up for check.ClientTimeout.
func TestProduceFatalError(t *testing.T) {
	t.Parallel()
	for phase, kind := range map[string]verdict.Kind{"before": verdict.Missing, "after": verdict.Unconfirmed} {
		for _, partitions := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/partitions=%d", phase, partitions), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					b := startInMemory(t, kafkatest.Topic("orders", partitions), kafkatest.Fault("error INVALID_RECORD "+phase+" produce nth=5"))
					client := b.client(t, commandtest.FastRetries()...)
					failed := produce(t, client, "orders", upTo(pipelinedOrders))
					if v := b.finalVerdict(t, "orders"); v.Totals[kind] == 0 || len(v.Totals) != 1 {
						t.Errorf("%d orders failed: %s", len(failed), v)
					}
					if failed := produce(t, client, "orders", failed); len(failed) > 0 {
						t.Errorf("%d orders failed again", len(failed))
					}
					client.Close()
					b.checkPipelinedOrders(t, false)
				})
			})
		}
	}
}

// duplicateOffsets returns partition and offset of all copies of each duplicated record, such
// as "0:41 0:57".
func duplicateOffsets(v verdict.Topic) (all []string) {
	for _, f := range v.Findings {
		if f.Kind != verdict.Duplicated && f.Kind != verdict.ProbablyDuplicated {
			continue
		}
		slices.SortFunc(f.Copies, func(a, b verdict.Copy) int {
			return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
		})
		for i := range int64(f.Records) {
			var offsets []string
			for _, c := range f.Copies {
				if c.Offset >= 0 {
					offsets = append(offsets, fmt.Sprintf("%d:%d", c.Partition, c.Offset+i))
				}
			}
			all = append(all, strings.Join(offsets, " "))
		}
	}
	slices.Sort(all)
	return all
}

// largeRecords returns records of up to 300 kB with random values.
func largeRecords(seed uint64) []*kgo.Record {
	random := rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)})
	sizes := rand.New(random)
	var all []*kgo.Record
	for i := range 150 {
		size := sizes.IntN(300 << 10)
		if i%3 == 0 {
			size = sizes.IntN(1 << 10)
		}
		value := make([]byte, size)
		random.Read(value) // never fails
		all = append(all, &kgo.Record{Topic: "large", Key: []byte(key(i)), Value: value})
	}
	return all
}

// TestProduceLargeBatches compares the values that were sent and read, because the broker
// stores and sends large batches without copying them.
func TestProduceLargeBatches(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		partitions int32
		options    []kgo.Opt
		faults     []string
		duplicates bool
	}{
		"one partition":    {1, nil, nil, false},
		"lost acks":        {1, nil, []string{"disconnect after produce every=3 times=all"}, false},
		"replaced acks":    {1, nil, []string{"error NOT_LEADER_OR_FOLLOWER after produce every=4 times=all", "error REQUEST_TIMED_OUT before produce every=5 times=all"}, false},
		"three partitions": {3, nil, []string{"disconnect after produce every=3 times=all"}, false},
		"no idempotence":   {1, []kgo.Opt{kgo.DisableIdempotentWrite()}, []string{"disconnect after produce every=10 times=all"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options := []kafkatest.Option{kafkatest.Topic("large", int(c.partitions))}
			for _, f := range c.faults {
				options = append(options, kafkatest.Fault(f))
			}
			b := startBroker(t, options...)
			client := b.client(t, append(append(commandtest.FastRetries(), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(512<<10)), c.options...)...)
			sent := map[string][]byte{}
			records := largeRecords(b.Seed())
			for _, r := range records {
				sent[string(r.Key)] = r.Value
			}
			if err := client.ProduceSync(commandtest.Context(t), records...).FirstErr(); err != nil {
				t.Fatal(err)
			}
			client.Close()
			v := b.finalVerdict(t, "large")
			read := b.committedRecords(t, "large")
			for _, r := range read {
				if !bytes.Equal(r.Value, sent[string(r.Key)]) {
					t.Errorf("%s at offset %d of partition %d has another value than the producer sent", r.Key, r.Offset, r.Partition)
				}
			}
			if c.duplicates {
				if len(read) <= len(sent) || v.Totals[verdict.Duplicated] == 0 {
					t.Errorf("%d records read, %d sent, want duplicates: %s", len(read), len(sent), v)
				}
				return
			}
			if len(read) != len(sent) || v.State != verdict.ExactlyOnce {
				t.Errorf("%d records read, %d sent: %s", len(read), len(sent), v)
			}
		})
	}
}

// TestProduceResponseIsFlushed sends two requests at once. The first response must not wait
// until the second request is handled.
func TestProduceResponseIsFlushed(t *testing.T) {
	produce := produceRequest("orders", oneRecordBatch())
	for name, next := range map[string][]byte{
		"delayed Produce":               produce,
		"Fetch that waits for a record": request(waitingFetch("orders", 1), 11),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, err := kafkatest.Run(kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.Fault("delay 30s before produce nth=2"))
				if err != nil {
					t.Fatal(err)
				}
				defer b.Close()
				conn := connect(t, b)
				defer conn.Close()
				go conn.Write(append(produce[:len(produce):len(produce)], next...)) // after an error readFrame fails
				began := time.Now()
				if _, err := readFrame(conn); err != nil || time.Since(began) > time.Second {
					t.Errorf("the first response came after %v: %v", time.Since(began), err)
				}
			})
		})
	}
}

// waitingFetch returns a request that waits up to 30 seconds for a record.
func waitingFetch(topic string, offset int64) *kmsg.FetchRequest {
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = topic, append(t.Partitions, p)
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.Topics = 30_000, 1, 1<<20, append(req.Topics, t)
	return req
}
