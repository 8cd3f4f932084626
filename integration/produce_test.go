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

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/kafkatest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// pipelinedOrders is how many orders a client writes with several requests in flight.
const pipelinedOrders = 10_000

// retryTimeout is when a client sends a batch again whose response does not come. With less, a busy
// machine makes clients repeat batches whose responses have arrived, which no broker can know.
const retryTimeout = 3 * time.Second

// TestProduceFaults compares the log and the verdict after each fault. Only the full test has each fault with both numbers of partitions.
func TestProduceFaults(t *testing.T) {
	t.Parallel()
	for i, tt := range []struct {
		action, schedule string
		retrySoon        bool
	}{
		{"disconnect", "times=all", false},
		{"error NOT_LEADER_OR_FOLLOWER", "times=all", false},
		{"delay 5ms", "times=all", false},
		{"drop", "nth=5 times=2", true},
		{"delay 4s", "nth=5 times=2", true},
	} {
		for j, phase := range []string{"before", "after"} {
			fault := fmt.Sprintf("%s %s produce attempt=1 %s", tt.action, phase, tt.schedule)
			for k, partitions := range []int{1, 3} {
				for _, idempotent := range []bool{true, false} {
					for client, write := range map[string]func(b *testBroker, t *testing.T, idempotent, retrySoon bool){
						"franz-go": (*testBroker).produceWithFranz, "kcat": (*testBroker).produceWithKcat,
					} {
						t.Run(fmt.Sprintf("%s/idempotence=%t/partitions=%d/%s", client, idempotent, partitions, fault), func(t *testing.T) {
							if k != (i+j)%2 {
								kafkatest.SkipUnlessFull(t)
							}
							if testing.Short() && tt.retrySoon {
								t.Skip("waits for timeouts of the client")
							}
							t.Parallel()
							b := startBroker(t, fencepost.Topic("orders", partitions), fencepost.Fault(fault))
							write(b, t, idempotent, tt.retrySoon)
							b.checkPipelinedOrders(t, idempotent)
						})
					}
				}
			}
		}
	}
}

func (b *testBroker) produceWithFranz(t *testing.T, idempotent, retrySoon bool) {
	options := fastRetries()
	if retrySoon {
		options = append(options, kgo.ProduceRequestTimeout(retryTimeout/2), kgo.RequestTimeoutOverhead(retryTimeout/2)) // kgo waits for the sum
	}
	if !idempotent {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5), kgo.ProducerBatchMaxBytes(16<<10))
	}
	client := b.client(t, options...)
	defer client.Close()
	if failed := produce(t, client, "orders", upTo(pipelinedOrders)); len(failed) > 0 {
		t.Errorf("%d orders failed", len(failed))
	}
}

func (b *testBroker) produceWithKcat(t *testing.T, idempotent, retrySoon bool) {
	var orders []string
	for n := range pipelinedOrders {
		orders = append(orders, key(n))
	}
	settings := []string{"batch.num.messages=200", "max.in.flight=10"}
	if idempotent {
		settings = []string{"batch.num.messages=200", "enable.idempotence=true"} // and 5 in flight
	}
	if retrySoon {
		settings = append(settings, fmt.Sprintf("socket.timeout.ms=%d", retryTimeout.Milliseconds()), "message.timeout.ms=60000")
	}
	b.runKcat(t, orders, settings...)
}

// checkPipelinedOrders fails the test unless every order is stored and the verdict lists
// exactly the duplicates. Orders of an idempotent client must be stored once and in order.
func (b *testBroker) checkPipelinedOrders(t *testing.T, idempotent bool) {
	t.Helper()
	v := b.finalVerdict(t, "orders")
	stored := map[string][]string{}
	last := &kgo.Record{Partition: -1}
	for _, r := range b.committedRecords(t, "orders") {
		if r.Key == nil {
			r.Key = r.Value
		}
		if idempotent && r.Partition == last.Partition && string(r.Key) <= string(last.Key) {
			t.Errorf("partition %d has %s at offset %d after %s", r.Partition, r.Key, r.Offset, last.Key)
		}
		last = r
		stored[string(r.Key)] = append(stored[string(r.Key)], fmt.Sprintf("%d:%d", r.Partition, r.Offset))
	}
	if len(stored) != pipelinedOrders {
		t.Errorf("the log has %d of %d orders", len(stored), pipelinedOrders)
	}
	var want []string
	for _, offsets := range stored {
		if len(offsets) > 1 {
			want = append(want, strings.Join(offsets, " "))
		}
	}
	slices.Sort(want)
	if diff := gocmp.Diff(want, duplicateOffsets(v)); diff != "" {
		t.Errorf("offsets of equal orders in the log (-) and in the verdict (+):\n%s", diff)
	}
	for _, kind := range verdict.Kinds {
		expected := !idempotent && slices.Contains([]verdict.Kind{verdict.Duplicated, verdict.ProbablyDuplicated, verdict.Reordered}, kind)
		if v.Totals[kind] > 0 && !expected {
			t.Errorf("%d records are %s: %s", v.Totals[kind], kind, v)
		}
	}
}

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
					b := startInMemory(t, fencepost.Topic("orders", partitions), fencepost.Fault("error INVALID_RECORD "+phase+" produce nth=5"))
					client := b.client(t, fastRetries()...)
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
		random.Read(value) //nolint:errcheck // never fails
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
			options := []fencepost.Option{fencepost.Topic("large", int(c.partitions))}
			for _, f := range c.faults {
				options = append(options, fencepost.Fault(f))
			}
			b := startBroker(t, options...)
			client := b.client(t, append(append(fastRetries(), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(512<<10)), c.options...)...)
			sent := map[string][]byte{}
			records := largeRecords(b.Seed())
			for _, r := range records {
				sent[string(r.Key)] = r.Value
			}
			if err := client.ProduceSync(timeout(t), records...).FirstErr(); err != nil {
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
				b, err := fencepost.Run(fencepost.InMemory(), fencepost.Topic("orders", 1), fencepost.Fault("delay 30s before produce nth=2"))
				if err != nil {
					t.Fatal(err)
				}
				defer b.Close()
				conn := connect(t, b)
				defer conn.Close()
				go conn.Write(append(produce[:len(produce):len(produce)], next...)) //nolint:errcheck // after an error readFrame fails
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
