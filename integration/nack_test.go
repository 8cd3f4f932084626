package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const nackEachBatch = "nack after produce times=all"

func TestNackWithAcks1(t *testing.T) {
	t.Parallel()
	start := func(t *testing.T) *testBroker {
		t.Helper()
		return startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(nackEachBatch))
	}
	acks1 := append(commandtest.FastRetries(), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
	t.Run("the producer gets a timeout, and no new leader", func(t *testing.T) {
		client := start(t).client(t, append(acks1, kgo.MaxVersions(kversion.V3_9_0()))...) // later versions need the topic's id
		req := kmsg.NewPtrProduceRequest()
		req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: oneRecordBatch()}}}}
		resp, err := req.RequestWith(commandtest.Context(t), client.SeedBrokers()[0])
		if err != nil {
			t.Fatal(err)
		}
		if p := resp.Topics[0].Partitions[0]; p.ErrorCode != kerr.RequestTimedOut.Code || p.CurrentLeader.LeaderEpoch != -1 {
			t.Errorf("got %v and the leader epoch %d, want REQUEST_TIMED_OUT and none", kerr.ErrorForCode(p.ErrorCode), p.CurrentLeader.LeaderEpoch)
		}
	})
	t.Run("a retry of franz-go is a duplicate", func(t *testing.T) {
		b := start(t)
		client := b.client(t, acks1...)
		if err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Topic: "orders", Key: []byte("o-1")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		client.Close()
		b.checkLogAndVerdict(t, "o-1 o-1", `duplicated key "o-1" 0:0 0:1 (`+nackEachBatch+`)`)
	})
	for retries, want := range map[string]string{"0": "o-1", "1": "o-1 o-1"} {
		t.Run("librdkafka with retries="+retries, func(t *testing.T) {
			kcat := commandtest.KcatInAnyTier(t)
			b := start(t)
			commandtest.Start(t, nil, "o-1\n", kcat, b.kcatArgs([]string{"acks=1", "retries=" + retries})...).Wait(t)
			if got := b.committedKeys(t, "orders"); got != want {
				t.Errorf("the log has %q, want %q", got, want)
			}
			v := b.finalVerdict(t, "orders")
			if isDuplicated := strings.Contains(formatFindings(v), "duplicated"); isDuplicated != (retries != "0") {
				t.Errorf("wrong verdict:\n%s", v)
			}
		})
	}
}

// metadataResponses is a hook that receives a value for each Metadata response, as far as it has capacity.
type metadataResponses chan struct{}

func (m metadataResponses) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Metadata.Int16() {
		select {
		case m <- struct{}{}:
		default:
		}
	}
}

// refresh returns when the client has applied new Metadata. It asks several times, because a client applies one response before
// it sends the next request, and because an older response may be in the channel and another in flight.
func (m metadataResponses) refresh(t *testing.T, client *kgo.Client) {
	t.Helper()
	for range 4 {
		client.ForceMetadataRefresh()
		select {
		case <-m:
		case <-commandtest.Context(t).Done():
			t.Fatal("the client did not ask for Metadata")
		}
	}
}

func TestNackAndConsumers(t *testing.T) {
	t.Parallel()
	const records = 10
	for name, c := range map[string]struct {
		seeks     bool
		readAgain int
		state     verdict.State
	}{
		"a consumer keeps the records that it has fetched": {false, 0, verdict.ExactlyOnce},
		"a seek is still a doubt":                          {true, records, verdict.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(nackEachBatch))
			producer, responses := b.client(t), make(metadataResponses, 1)
			produce(t, producer, "orders", upTo(records))
			consumer := b.client(t, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.WithHooks(responses))
			poll := func() int64 {
				fetches := consumer.PollRecords(commandtest.Context(t), 1)
				if err := fetches.Err(); err != nil {
					t.Fatal(err)
				}
				return fetches.Records()[0].Offset
			}
			poll() // the client buffers the other records

			produce(t, producer, "orders", []int{records})
			responses.refresh(t, consumer)
			if c.seeks {
				consumer.SetOffsets(map[string]map[int32]kgo.EpochOffset{"orders": {0: {Epoch: -1, Offset: 0}}})
			}
			for offset := poll(); offset < records; {
				offset = poll()
			}
			consumer.Close()
			producer.Close()

			state := b.finalVerdict(t, "orders").State
			v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil || state != c.state || len(v.Groups) != 1 || v.Groups[0].ReadAgain != c.readAgain {
				t.Errorf("error %v; want %v, and %d records read again:\n%s", err, c.state, c.readAgain, v)
			}
		})
	}
}
