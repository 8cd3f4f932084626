package kfake_test

import (
	"context"
	"encoding/binary"
	"io"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BenchmarkHooks measures what a function for its own API, or for another one, adds to a Produce request on a connection in memory.
func BenchmarkHooks(b *testing.B) {
	passOn := func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) { return call.Next() }
	ignore := func(kmsg.Request) (kmsg.Response, error, bool) { return nil, nil, false }
	for _, hook := range []struct {
		name string
		add  func(*kfake.Cluster)
	}{
		{"none", func(*kfake.Cluster) {}},
		{"Intercept for Fetch", func(c *kfake.Cluster) { c.Broker.Intercept(passOn, kmsg.Fetch) }},
		{"ControlKey for Fetch", func(c *kfake.Cluster) { c.ControlKey(kmsg.Fetch.Int16(), ignore) }},
		{"Intercept for Produce", func(c *kfake.Cluster) { c.Broker.Intercept(passOn, kmsg.Produce) }},
		{"ControlKey for Produce", func(c *kfake.Cluster) { c.ControlKey(kmsg.Produce.Int16(), ignore) }},
	} {
		b.Run(hook.name, func(b *testing.B) {
			c := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
			defer c.Close()
			hook.add(c)
			produceInLoop(b, c)
		})
	}
}

func produceInLoop(b *testing.B, c *kfake.Cluster) {
	conn, err := c.Broker.Dial(b.Context(), "tcp", "")
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: fixture.NewBatch(fixture.SmallRecords(1))}}
	request := kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.ProduceRequest{
		Version: 9, Acks: -1, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: partitions}},
	}, 1)
	response := make([]byte, 1024)
	b.ReportAllocs()
	for b.Loop() {
		conn.Write(request)             // then reading fails, too
		io.ReadFull(conn, response[:4]) // the same
		if _, err := io.ReadFull(conn, response[4:][:binary.BigEndian.Uint32(response)]); err != nil {
			b.Fatal(err)
		}
	}
	if stored := c.PartitionInfo("orders", 0).HighWatermark; stored != int64(b.N) {
		b.Fatalf("%d records are stored, want %d", stored, b.N)
	}
}
