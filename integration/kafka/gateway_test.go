package kafka

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// gatewayDifferences lists the scripts with responses that differ behind a gateway, and why.
var gatewayDifferences = map[string]string{
	"a topic is created again during a session with ids": "the session is one with the gateway, which asks the cluster for each id again",
	"unknown versions of ApiVersions":                    "the gateway responds to a request that it cannot read, as KIP-511 demands",
}

// TestGateway plays every script through a gateway in front of a live Apache Kafka. The client has to get the same
// responses as from Kafka itself.
func TestGateway(t *testing.T) {
	gateway := runGateway(t)
	awaitAllCoordinators(t, gateway.Addr())
	takeFirstID(t, gateway.Addr())
	c := &comparison{kafka: gateway.Addr()}
	for _, r := range recordedScripts {
		recorded := load(t, r.file)
		t.Run(r.file, func(t *testing.T) {
			for _, sc := range r.scripts {
				t.Run(sc.name, func(t *testing.T) {
					if why := gatewayDifferences[sc.name]; why != "" {
						t.Skip("a gateway differs here:", why)
					}
					if !sc.alone {
						t.Parallel()
					}
					c.askKafka(t, sc, recorded[sc.name])
				})
			}
		})
	}
}

// runGateway runs a gateway in front of the live Apache Kafka, or skips the test.
func runGateway(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
	t.Helper()
	address := kafkaAddress(t)
	if address == "" {
		t.Skip("needs a live Kafka: FENCEPOST_KAFKA=HOST:PORT or FENCEPOST_KAFKA=start")
	}
	return kafkatest.RunT(t, append(options, fencepost.Upstream(address))...)
}

func TestGatewayVerdict(t *testing.T) {
	for _, tt := range []struct {
		topic   string
		client  []kgo.Opt
		records map[string]uint64
		want    string
	}{
		{"gateway-idempotent", nil, nil, string(kafkatest.Undecided)}, // the records are equal, and a fault has fired
		{"gateway-counted", nil, map[string]uint64{"gateway-counted": 3}, string(kafkatest.ExactlyOnce)},
		{"gateway-plain", []kgo.Opt{kgo.DisableIdempotentWrite()}, nil, string(kafkatest.NotExactlyOnce)},
	} {
		t.Run(tt.topic, func(t *testing.T) {
			gateway := runGateway(t, kafkatest.Topic(tt.topic, 1), kafkatest.Fault("disconnect after produce attempt=1 times=all"))
			client, err := kgo.NewClient(append(tt.client, kgo.SeedBrokers(gateway.Addr()), kgo.DefaultProduceTopic(tt.topic))...)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			for range 3 {
				if err := client.ProduceSync(t.Context(), kgo.StringRecord("order")).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true, Records: tt.records})
			if err != nil || string(v.State) != tt.want {
				t.Errorf("got %v (%v), want %s", v, err, tt.want)
			}
		})
	}
}

// TestGatewayChangedRecords loses responses for topics whose records the cluster changes or removes, while somebody else writes equal
// records there. A gateway has to find out from the log which batches are stored.
func TestGatewayChangedRecords(t *testing.T) {
	const records = 20
	for name, configs := range map[string][]string{
		"time":        {"message.timestamp.type=LogAppendTime"},
		"compression": {"compression.type=gzip"},
		"compaction":  {"cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.001"},
	} {
		for _, idempotent := range []bool{true, false} {
			topic := fmt.Sprintf("changed-%s-%t", name, idempotent)
			t.Run(topic, func(t *testing.T) {
				t.Parallel()
				cluster := runGateway(t, kafkatest.Topic(topic, 1, configs...), kafkatest.Fault("disconnect after produce every=2 times=all client=app"))
				gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
				options := []kgo.Opt{kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.SnappyCompression())}
				other := newClient(t, append(options, kgo.SeedBrokers(kafkaAddress(t)))...)
				options = append(options, kgo.SeedBrokers(gateway.Addr()), kgo.ClientID("app"))
				if !idempotent {
					options = append(options, kgo.DisableIdempotentWrite())
				}
				client := newClient(t, options...)
				value := strings.Repeat("x", 1000) // so that the cluster compresses it
				for n := range records {
					for _, c := range []*kgo.Client{other, client, other} {
						if err := c.ProduceSync(t.Context(), kgo.KeyStringRecord(fmt.Sprint("o-", n), value)).FirstErr(); err != nil {
							t.Fatal(err)
						}
					}
				}
				client.Close()
				server.Of(gateway).Finish(t.Context())
				if name == "compaction" {
					awaitCompaction(t, other, cluster, topic, records)
				}
				for _, b := range []*kafkatest.Broker{cluster, gateway} {
					v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
					if err != nil {
						t.Fatal(err)
					}
					state, duplicates := kafkatest.ExactlyOnce, 0
					if !idempotent {
						state, duplicates = kafkatest.NotExactlyOnce, int(v.Topics[0].Counts.Records)-records
					}
					if got := v.Topics[0].Totals[verdict.Duplicated]; v.State != state || got != duplicates || len(v.Topics[0].Totals) > 1 {
						t.Errorf("got %s, want %s with %d duplicates", v, state, duplicates)
					}
				}
			})
		}
	}
}

// awaitCompaction waits until each record of a topic is there once. Another one has to be written, because the latest segment of the log
// is not compacted.
func awaitCompaction(t *testing.T, client *kgo.Client, cluster *kafkatest.Broker, topic string, records int) {
	t.Helper()
	if err := new(scriptState).await("compaction", func() (bool, error) {
		const last = "last"
		if err := client.ProduceSync(t.Context(), kgo.KeyStringRecord(last, "")).FirstErr(); err != nil {
			return false, err
		}
		all, err := cluster.Records(topic)
		all = slices.DeleteFunc(all, func(r kafkatest.Record) bool { return string(r.Key) == last })
		return len(all) == records, err
	}); err != nil {
		t.Fatal(err)
	}
}
