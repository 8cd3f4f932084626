package clients

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var lostTailKafka = flag.String("kafka", "", "run TestLostTail on the three brokers that start-kafka runs in this directory, with ONE_CONTROLLER=true")

// TestLostTail lets consumers read ten records, of which an unclean election removes five. Seven others follow. On Apache Kafka 4.4,
// each of these clients finds the truncation and reads all seven (KIP-320).
func TestLostTail(t *testing.T) {
	t.Parallel()
	c := newLostTailCluster(t)
	consumers := map[string]*program{}
	for _, client := range stockClients {
		if slices.Contains([]string{"franz-go", "confluent-kafka-python", "Java"}, client.name) {
			client.require(t)
			consumers[client.name] = client.consumeAlone(t, c.bootstrap, c.topic)
		}
	}
	write := func(name string, from, to int) {
		var want []string
		for offset := from; offset < to; offset++ {
			key := fmt.Sprint(name, "-", offset)
			want = append(want, fmt.Sprint(offset, ":", key))
			record := &kgo.Record{Topic: c.topic, Key: []byte(key), Value: []byte("v"), Headers: []kgo.RecordHeader{{Key: "from", Value: []byte("matrix")}}}
			if err := c.client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		for name, p := range consumers {
			if got := readUntil(t, p, int64(to-1)); !slices.Equal(got, want) {
				t.Fatalf("%s read %v, want %v", name, got, want)
			}
		}
	}
	write("kept", 0, 5)
	c.setRunning(t, 2, false, 2)
	write("lost", 5, 10)
	c.setRunning(t, 1, false, 1)
	c.setRunning(t, 2, true, 2)
	write("new", 5, 12)
	c.setRunning(t, 1, true, 3)
}

// TestCompactedTopic reads a topic with gaps at both ends of a batch, an empty batch and a tombstone.
func TestCompactedTopic(t *testing.T) {
	t.Parallel()
	b := kafkatest.RunT(t, kafkatest.Topic("prices", 1, "cleanup.policy=compact"))
	for _, keys := range []string{"a b c", "d", "a c d e", "e"} { // each producer has one batch
		producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("prices"), kgo.ManualFlushing(),
			kgo.ProducerBatchCompression(kgo.GzipCompression()))
		if err != nil {
			t.Fatal(err)
		}
		for key := range strings.FieldsSeq(keys) {
			record := &kgo.Record{Key: []byte(key), Headers: []kgo.RecordHeader{{Key: "from", Value: []byte("matrix")}}}
			if key != "c" {
				record.Value = []byte("v")
			}
			producer.Produce(t.Context(), record, nil)
		}
		if err := producer.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		producer.Close()
	}
	if err := b.Compact("prices"); err != nil {
		t.Fatal(err)
	}
	for _, c := range stockClients {
		if !slices.Contains([]string{"franz-go", "confluent-kafka-python", "Java", "kafkajs"}, c.name) {
			continue
		}
		t.Run(strings.ReplaceAll(c.name, "/", "-"), func(t *testing.T) {
			t.Parallel()
			c.require(t)
			got := readUntil(t, c.consumeAlone(t, b.Addr(), "prices"), 8)
			if want := []string{"1:b", "4:a", "5:c", "6:d", "8:e"}; !slices.Equal(got, want) {
				t.Errorf("read %v, want %v", got, want)
			}
		})
	}
}

// consumeAlone starts the only member of a group.
func (c *client) consumeAlone(t *testing.T, addr, topic string) *program {
	member := *c
	member.env = append([]string{"GROUP_PROTOCOL=classic"}, c.env...)
	return member.start(t, addr, "consume", topic, topic+"-"+strings.ReplaceAll(c.name, "/", "-"))
}

// readUntil returns the offsets and keys that a consumer reads, up to an offset.
func readUntil(t *testing.T, p *program, last int64) (all []string) {
	t.Helper()
	for line := range p.lines {
		r := decode[consumedRecord](t, line)
		if all = append(all, fmt.Sprint(r.Offset, ":", r.Key)); r.Offset == last {
			break
		}
	}
	return all
}

// A lostTailCluster has three brokers, and a topic with replicas on the first two.
type lostTailCluster struct {
	bootstrap, topic string
	client           *kgo.Client
	broker           *kafkatest.Broker // nil for Apache Kafka
}

func newLostTailCluster(t *testing.T) *lostTailCluster {
	c := &lostTailCluster{topic: fmt.Sprint("tail-", time.Now().Unix())}
	if *lostTailKafka == "" {
		c.broker = kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Ignore(c.topic))
		c.bootstrap = c.broker.Bootstrap()
	} else {
		_, c.bootstrap, _ = strings.Cut(readKafkaFile(t, "plaintext.properties"), "=")
	}
	var err error
	c.client, err = kgo.NewClient(kgo.SeedBrokers(strings.Split(c.bootstrap, ",")[2]), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.client.Close)
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: c.topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2}}},
		Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: "unclean.leader.election.enable", Value: new("true")}},
	}}
	if _, err := req.RequestWith(t.Context(), c.client); err != nil {
		t.Fatal(err)
	}
	return c
}

func readKafkaFile(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(*lostTailKafka, name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// setRunning lets a broker go down or come back, and waits until so many are running.
func (c *lostTailCluster) setRunning(t *testing.T, id int, running bool, brokers int) {
	var err error
	switch {
	case c.broker == nil:
		err = exec.Command("kill", map[bool]string{true: "-CONT", false: "-STOP"}[running], readKafkaFile(t, fmt.Sprint(id, "/pid"))).Run()
	case running:
		err = c.broker.StartBroker(id)
	default:
		err = c.broker.CrashBroker(id, kafkatest.Crash{})
	}
	for tick := time.Tick(50 * time.Millisecond); err == nil; <-tick {
		var resp *kmsg.MetadataResponse
		if resp, err = kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), c.client.SeedBrokers()[0]); err == nil && len(resp.Brokers) == brokers {
			c.client.PurgeTopicsFromProducing(c.topic)
			return
		}
	}
	t.Fatal(err)
}
