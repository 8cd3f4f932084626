package api

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func clientOf(t *testing.T, b *kafkatest.Broker, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.MetadataMinAge(10*time.Millisecond), kgo.AllowAutoTopicCreation())...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// wantOnlyMember checks the partitions of the only member of the only group, and removes it.
func wantOnlyMember(ctx context.Context, t *testing.T, b *kafkatest.Broker, want string) {
	t.Helper()
	groups, err := b.Groups(ctx)
	if err != nil || len(groups) != 1 || len(groups[0].Members) != 1 {
		t.Fatalf("got the groups %+v and %v, want one with one member", groups, err)
	}
	if got := fmt.Sprint(groups[0].Members[0].Partitions, " committed ", groups[0].Partitions[0].Committed); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if err := b.RemoveMembers(ctx, "g"); err != nil {
		t.Fatal(err)
	}
	if groups, err = b.Groups(ctx); err != nil || groups[0].State != "Empty" {
		t.Errorf("after RemoveMembers got %+v and %v", groups, err)
	}
}

func TestShareGroup(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	b := kafkatest.RunT(t)
	producer := clientOf(t, b, kgo.DefaultProduceTopic("orders"))
	_, err := producer.Request(ctx, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g", Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")}, {Name: "share.heartbeat.interval.ms", Value: new("40000")},
		},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if err := b.Fault("disconnect before share_acknowledge group=g"); err != nil {
		t.Fatal(err)
	}
	member := clientOf(t, b, kgo.ShareGroup("g"), kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(50*time.Millisecond))
	for delivery := int32(1); delivery <= 2; delivery++ { // the first acknowledgement is lost
		var records []*kgo.Record
		for len(records) == 0 && ctx.Err() == nil {
			records = member.PollFetches(ctx).Records()
		}
		if len(records) != 1 || records[0].DeliveryCount() != delivery {
			t.Fatalf("got %+v, want delivery %d of one record", records, delivery)
		}
		records[0].Ack(kgo.AckAccept)
		if err := member.FlushAcks(ctx); err != nil {
			t.Fatal(err)
		}
	}
	wantOnlyMember(ctx, t, b, "map[orders:[0]] committed 1")
}

func TestStreamsGroup(t *testing.T) {
	b := kafkatest.RunT(t)
	client := clientOf(t, b, kgo.DefaultProduceTopic("orders"))
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("order")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	_, err := client.Broker(1).Request(t.Context(), &kmsg.StreamsGroupHeartbeatRequest{
		Group: "g", MemberID: "a", ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{"orders"}}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantOnlyMember(t.Context(), t, b, "map[orders:[0]] committed -1")
}
