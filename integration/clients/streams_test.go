package clients

import (
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestStreams runs a topology of Kafka Streams while acknowledgements are lost. It must write
// each record once.
func TestStreams(t *testing.T) {
	t.Parallel()
	c := &client{name: "Kafka Streams", installed: "clients/java/stamp", argv: java("Streams")}
	c.require(t)
	b := kafkatest.RunT(t, kafkatest.Partitions(2))
	addr := groupBroker(t, b)
	isFencepost := addr == b.Addr() // FENCEPOST_GROUPS_AT can name another broker
	from, to := newGroupTopic(t, addr, uniqueTopic("streams-from")), newGroupTopic(t, addr, uniqueTopic("streams-to"))
	if isFencepost {
		if err := b.Fault("disconnect after produce topic=" + to.topic + " every=10 times=all"); err != nil {
			t.Fatal(err)
		}
	}
	from.send(t, firstRecords)
	p := c.start(t, addr, uniqueTopic("streams"), from.topic, to.topic, t.TempDir())
	written := map[string]int{}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.ConsumeTopics(to.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	for len(written) < firstRecords {
		consumer.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
			if written[string(r.Key)]++; string(r.Value) != "VALUE" {
				t.Errorf("it wrote %q", r.Value)
			}
		})
	}
	p.end(t)
	for key, copies := range written {
		if copies != 1 {
			t.Errorf("%s is stored %d times", key, copies)
		}
	}
	if isFencepost {
		b.CheckExactlyOnce(t, to.topic)
	}
}
