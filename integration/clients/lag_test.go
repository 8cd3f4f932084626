package clients

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// quickLagClients have one client for each of franz-go, librdkafka and Java. Only the full tests run the others.
var quickLagClients = []string{"franz-go", "confluent-kafka-python", "Java"}

// TestLag lets one of two partitions lag. Each client must read the other one meanwhile, and all records after the release.
func TestLag(t *testing.T) {
	t.Parallel()
	for _, c := range stockClients {
		if c.isTool {
			continue
		}
		t.Run(strings.ReplaceAll(c.name, "/", "-"), func(t *testing.T) {
			t.Parallel()
			if !slices.Contains(quickLagClients, c.name) {
				tier.Need(t, tier.Full)
			}
			c.require(t)
			c.readWithLag(t)
		})
	}
}

func (c *client) readWithLag(t *testing.T) {
	const records = 20
	b := kafkatest.RunT(t, kafkatest.Fault("lag 1h before fetch topic=orders partition=0 name=slow"))
	f := newGroupTopic(t, b.Addr(), "orders")
	f.send(t, records)
	member := *c
	member.env = append([]string{"GROUP_PROTOCOL=classic"}, c.env...)
	p := member.start(t, b.Addr(), "consume", f.topic, f.topic)
	readOtherPartition := func() {
		for len(f.read) < f.sent/2 {
			line, ok := <-p.lines
			f.addRead(t, line, ok)
			if decode[consumedRecord](t, line).Partition == 0 {
				t.Fatalf("it read %s during the lag", line)
			}
		}
	}
	readOtherPartition()

	wantNoSpin(t, b)
	f.send(t, records)
	readOtherPartition()

	if err := b.Release("slow"); err != nil {
		t.Fatal(err)
	}
	f.readRest(t, p)
	if f.total != f.sent {
		t.Errorf("it read %d records, want %d", f.total, f.sent)
	}
}

// wantNoSpin waits for some Fetch requests of an idle client. The broker holds each for the client's maximum wait,
// so a slow machine cannot fail the test.
func wantNoSpin(t *testing.T, b *kafkatest.Broker) {
	const fetches, maxFetchesPerSecond = 4, 30
	began := time.Now()
	if err := b.Fault("delay 1ms before fetch times=all name=count"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := b.WaitFired(ctx, "count", fetches); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); fetches > maxFetchesPerSecond*took.Seconds() {
		t.Errorf("it sent %d Fetch requests in %s", fetches, took)
	}
}
