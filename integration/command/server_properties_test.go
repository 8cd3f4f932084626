package command

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// clientOfProperties starts two brokers with settings of server.properties, and returns their client.
func clientOfProperties(t *testing.T, settings ...string) *kgo.Client {
	t.Helper()
	args := []string{"--ready", "json", "--brokers", "2", "--topic", "orders"}
	for _, setting := range settings {
		args = append(args, "--server-property", setting)
	}
	broker := commandtest.Start(t, nil, "", commandtest.Path(t), args...)
	address := broker.Find(t, &broker.Stdout, `"bootstrap_servers":"([^",]+)`)[1]
	client, err := kgo.NewClient(append(commandtest.FastRetries(), kgo.SeedBrokers(address), kgo.DefaultProduceTopic("orders"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func writeBytes(t *testing.T, client *kgo.Client, size int) {
	t.Helper()
	if err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Value: bytes.Repeat([]byte("x"), size)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func TestPropertyRequestBytes(t *testing.T) {
	t.Parallel()
	client := clientOfProperties(t, "socket.request.max.bytes=1000")
	writeBytes(t, client, 500)
	large := kmsg.NewPtrDescribeGroupsRequest()
	large.Groups = []string{strings.Repeat("g", 1000)}
	if _, err := client.SeedBrokers()[0].Request(commandtest.Context(t), large); err == nil {
		t.Error("a larger request got a response")
	}
}

func TestPropertyFetchBytes(t *testing.T) {
	t.Parallel()
	client := clientOfProperties(t, "fetch.max.bytes=1024")
	for range 5 {
		writeBytes(t, client, 400)
	}
	client.AddConsumeTopics("orders")
	if fetches := client.PollFetches(commandtest.Context(t)); fetches.Err() != nil || fetches.NumRecords() != 2 {
		t.Errorf("error %v, and %d records in the first response, want 2", fetches.Err(), fetches.NumRecords())
	}
}

func TestPropertyRack(t *testing.T) {
	t.Parallel()
	client := clientOfProperties(t, "broker.rack=r1")
	metadata, err := kadm.NewClient(client).BrokerMetadata(commandtest.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := kmsg.NewPtrDescribeClusterRequest().RequestWith(commandtest.Context(t), client)
	if err != nil {
		t.Fatal(err)
	}
	for i, rack := range []*string{metadata.Brokers[0].Rack, metadata.Brokers[1].Rack, cluster.Brokers[0].Rack, cluster.Brokers[1].Rack} {
		if rack == nil || *rack != "r1" {
			t.Errorf("entry %d lacks the rack r1", i)
		}
	}
}

func TestPropertyReplicas(t *testing.T) {
	t.Parallel()
	for factor, want := range map[string]int{"1": 1, "3": 2} {
		t.Run(factor, func(t *testing.T) {
			admin := kadm.NewClient(clientOfProperties(t, "default.replication.factor="+factor))
			if found := admin.FindGroupCoordinators(commandtest.Context(t), "billing"); !found.Ok() { // creates the internal topic
				t.Fatal(found.Error())
			}
			topics, err := admin.ListTopicsWithInternal(commandtest.Context(t))
			if err != nil {
				t.Fatal(err)
			}
			got, internal := topics["orders"].Partitions.NumReplicas(), topics["__consumer_offsets"].Partitions.NumReplicas()
			if got != want || internal != 2 {
				t.Errorf("orders has %d replicas and __consumer_offsets %d, want %d and 2", got, internal, want)
			}
		})
	}
}

func TestPropertyGroupProtocols(t *testing.T) {
	t.Parallel()
	for protocols, want := range map[string][2]bool{"classic": {false, false}, "classic,CONSUMER": {true, false}, "classic,streams": {false, true}} {
		t.Run(protocols, func(t *testing.T) {
			client := clientOfProperties(t, "group.coordinator.rebalance.protocols="+protocols)
			ctx := commandtest.Context(t)
			coordinator := client.Broker(int(kadm.NewClient(client).FindGroupCoordinators(ctx, "billing")["billing"].NodeID))
			consumer, err := (&kmsg.ConsumerGroupHeartbeatRequest{Group: "billing"}).RequestWith(ctx, coordinator)
			if err != nil {
				t.Fatal(err)
			}
			streams, err := (&kmsg.StreamsGroupHeartbeatRequest{Group: "billing"}).RequestWith(ctx, coordinator)
			if err != nil {
				t.Fatal(err)
			}
			if got := [2]bool{consumer.ErrorCode != kerr.UnsupportedVersion.Code, streams.ErrorCode != kerr.UnsupportedVersion.Code}; got != want {
				t.Errorf("the protocols consumer and streams are served: %v, want %v", got, want)
			}
		})
	}
}

func TestPropertyGroupBounds(t *testing.T) {
	t.Parallel()
	client := clientOfProperties(t, "group.consumer.min.session.timeout.ms=40000", "group.consumer.max.session.timeout.ms=50000")
	for millis, want := range map[string]error{"39999": kerr.InvalidConfig, "40000": nil, "50000": nil, "50001": kerr.InvalidConfig} {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "billing",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "consumer.session.timeout.ms", Value: &millis}},
		}}
		resp, err := req.RequestWith(commandtest.Context(t), client)
		if err != nil {
			t.Fatal(err)
		}
		if got := kerr.ErrorForCode(resp.Resources[0].ErrorCode); !errors.Is(got, want) {
			t.Errorf("%s: got %v, want %v", millis, got, want)
		}
	}
}
