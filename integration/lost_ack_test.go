package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestLostAck appends the second of three records, and drops the connection before its acknowledgement. The client sends the record again.
func TestLostAck(t *testing.T) {
	t.Parallel()
	const rule = "disconnect after produce nth=2"
	orders := []string{"o-1", "o-2", "o-3"}
	start := func(t *testing.T) *testBroker {
		return startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
	}
	write := func(t *testing.T, b *testBroker, options ...kgo.Opt) {
		client := b.client(t, append(commandtest.FastRetries(), options...)...)
		defer client.Close()
		for _, order := range orders {
			if err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Topic: "orders", Key: []byte(order)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Run("the retry of an idempotent franz-go is recognized", func(t *testing.T) {
		b := start(t)
		write(t, b)
		b.checkLogAndVerdict(t, "o-1 o-2 o-3")
	})
	t.Run("without idempotence the record is stored twice", func(t *testing.T) {
		b := start(t)
		write(t, b, kgo.DisableIdempotentWrite())
		b.checkLogAndVerdict(t, "o-1 o-2 o-2 o-3", `duplicated key "o-2" 0:1 0:2 (`+rule+`)`)
	})
	t.Run("with acks=1 the advice names the acks, too", func(t *testing.T) {
		b := start(t)
		write(t, b, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
		if v, want := b.finalVerdict(t, "orders"), "kgo.RequiredAcks"; !strings.Contains(v.String(), want) {
			t.Errorf("the verdict lacks %q:\n%s", want, v)
		}
	})
	t.Run("the retry of an idempotent kcat is recognized", func(t *testing.T) {
		kcat := commandtest.KcatInAnyTier(t)
		b := start(t)
		args := b.kcatArgs(append([]string{"enable.idempotence=true"}, singleRecordBatches...))
		if code := commandtest.Start(t, nil, strings.Join(orders, "\n")+"\n", kcat, args...).Wait(t); code != 0 {
			t.Fatalf("kcat ended with exit code %d", code)
		}
		b.checkLogAndVerdict(t, "o-1 o-2 o-3")
	})
}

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
								tier.Need(t, tier.Full)
							}
							if tt.retrySoon { // waits for timeouts of the client
								tier.Need(t, tier.EndToEnd)
							}
							t.Parallel()
							b := startBroker(t, kafkatest.Topic("orders", partitions), kafkatest.Fault(fault))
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
	options := commandtest.FastRetries()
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
