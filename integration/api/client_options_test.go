package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func TestPartitioner(t *testing.T) {
	// The partitions of kcat 1.7 with the partitioners murmur2_random and consistent_random, which is its default.
	java := map[string]int32{"o-1": 2, "o-2": 3, "o-3": 3, "customer-4": 5, "zzzzzz": 3, "ä": 3}
	librdkafka := map[string]int32{"o-1": 5, "o-2": 1, "o-3": 5, "customer-4": 4, "zzzzzz": 0, "ä": 1}
	check := func(b *kafkatest.Broker, want map[string]int32) {
		t.Helper()
		for key := range want {
			if err := b.Write(t.Context(), "k", kafkatest.Record{Partition: kafkatest.AnyPartition, Key: []byte(key)}); err != nil {
				t.Fatal(err)
			}
		}
		records, err := b.Records("k")
		got := map[string]int32{}
		for _, r := range records {
			got[string(r.Key)] = r.Partition
		}
		if d := cmp.Diff(want, got); d != "" || err != nil {
			t.Errorf("%v (-want +got)\n%s", err, d)
		}
	}
	check(startSeries(t, kafkatest.Topic("k", 7), kafkatest.Partitioner("crc32")).b, librdkafka)
	s := startSeries(t)
	s.step("", "{topics: ['k:7'], partitioner: crc32}", "k:7")
	check(s.b, librdkafka)
	s.step("", "{topics: ['k:7']}", "k:7")
	check(s.b, java)
}

func TestKafkaVersion(t *testing.T) {
	s := startSeries(t)
	create := func(topic string) error {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(int16(kmsg.CreateTopics), 0)
		client, err := kgo.NewClient(kgo.SeedBrokers(s.b.Addr()), kgo.MaxVersions(versions), kgo.RequestRetries(0))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		_, err = client.Request(t.Context(), &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}})
		return err
	}
	for i, scenario := range []string{"{}", "kafka-version: 3.9", "{}", `kafka-version: "3.9"`} {
		if e := s.request("POST", "/scenario", scenario); e != "" {
			t.Fatal(e)
		}
		topic := fmt.Sprint("old-", i)
		err := create(topic)
		if want := scenario != "{}"; (err == nil) != want || strings.Contains(s.request("GET", "/topics", ""), topic) != want {
			t.Errorf("%s: CreateTopics v0 returned %v", scenario, err)
		}
	}
}

func TestClientOptionErrors(t *testing.T) {
	for want, option := range map[string]kafkatest.Option{
		`invalid Kafka version "3.5": want 4.4, or 3.9`:  kafkatest.KafkaVersion("3.5"),
		`invalid partitioner "librdkafka": want murmur2`: kafkatest.Partitioner("librdkafka"),
	} {
		if _, err := kafkatest.Run(option); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
