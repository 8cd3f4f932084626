package kfake_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTopics(t *testing.T) {
	virtually(t, "create and delete", func(t *testing.T, r rig) {
		must(t, r.CreateTopic("prices", 0, map[string]string{"cleanup.policy": "compact"}))
		wantError(t, "again", r.CreateTopic("prices", 1, nil), kerr.TopicAlreadyExists)
		info := r.TopicInfo("prices")
		want(t, "topic", r.TopicIDInfo(info.TopicID), &kfake.TopicInfo{
			Topic: "prices", TopicID: info.TopicID, NumReplicas: 3, Configs: map[string]*string{"cleanup.policy": new("compact")},
		})
		want(t, "partitions", len(r.PartitionInfos("prices")), 10)
		must(t, r.DeleteTopic("prices"))
		wantError(t, "again", r.DeleteTopic("prices"), kerr.UnknownTopicOrPartition)
		want(t, "by name", r.TopicInfo("prices"), nil)
		want(t, "by id", r.TopicIDInfo(info.TopicID), nil)
		want(t, "partition", r.PartitionInfo("orders", 2), nil)
	})
	virtually(t, "delete records", func(t *testing.T, r rig) {
		client, sent := r.client(), time.Now()
		must(t, client.ProduceSync(r.ctx, &kgo.Record{Timestamp: sent}, &kgo.Record{Timestamp: sent}).FirstErr())
		before := r.PartitionInfo("orders", 0)
		want(t, "has bytes", before.NumBytes > 0, true)
		want(t, "timestamp", before.MaxTimestamp, sent.UnixMilli())
		wantError(t, "beyond the end", r.DeleteRecords("orders", 0, 3), kerr.OffsetOutOfRange)
		must(t, r.DeleteRecords("orders", 0, -1))
		want(t, "start", r.PartitionInfo("orders", 0).LogStartOffset, 2)
	})
	virtually(t, "retention", func(t *testing.T, r rig) {
		must(t, r.client().ProduceSync(r.ctx, &kgo.Record{Timestamp: time.Now().AddDate(0, 0, -8)}).FirstErr())
		want(t, "start before", r.PartitionInfo("orders", 0).LogStartOffset, 0)
		r.ApplyRetention()
		want(t, "start", r.PartitionInfo("orders", 0).LogStartOffset, 1)
	})
	virtually(t, "compaction", func(t *testing.T, r rig) {
		must(t, r.CreateTopic("prices", 1, map[string]string{"cleanup.policy": "compact"}))
		client := r.client(kgo.DefaultProduceTopic("prices"))
		for _, key := range []string{"a", "a", "b"} {
			must(t, client.ProduceSync(r.ctx, kgo.KeyStringRecord(key, "1")).FirstErr())
		}
		r.Compact()
		want(t, "first offset", r.client(kgo.ConsumeTopics("prices")).PollRecords(r.ctx, 1).Records()[0].Offset, 1)
	})
	virtually(t, "records of a batch", func(t *testing.T, r rig) {
		var batch kmsg.RecordBatch
		r.ControlKey(kmsg.Produce.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
			return nil, batch.ReadFrom(slices.Clone(req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records)), false
		})
		value := strings.Repeat("long", 100)
		must(t, r.client(kgo.ProducerBatchCompression(kgo.GzipCompression())).ProduceSync(r.ctx, kgo.StringRecord("a"), kgo.StringRecord(value)).FirstErr())
		records, err := kfake.BatchRecords(batch)
		must(t, err)
		want(t, "codec", batch.Attributes&7, 1)
		want(t, "second record", []any{records[1].OffsetDelta, string(records[1].Value)}, []any{int32(1), value})
	})
}

func TestLeaders(t *testing.T) {
	virtually(t, "move to each broker", func(t *testing.T, r rig) {
		client := r.client()
		for i, node := range []int32{0, 0, 4, 3, 2, 1} {
			must(t, r.MoveTopicPartition("orders", 0, node))
			want(t, "leader", r.LeaderFor("orders", 0), node)
			want(t, "epoch", r.PartitionInfo("orders", 0).Epoch, int32(i+1))
			must(t, r.send(client))
		}
		want(t, "an unknown broker fails", r.MoveTopicPartition("orders", 0, 5) != nil, true)
		want(t, "leader of an unknown partition", r.LeaderFor("orders", 2), -1)
	}, kfake.Ports(1, 2, 3, 4, 5))
	virtually(t, "shuffle", func(t *testing.T, r rig) {
		r.ShufflePartitionLeaders()
		want(t, "epoch", r.PartitionInfo("orders", 1).Epoch, 1)
		must(t, r.send(r.client()))
	})
	virtually(t, "remove brokers", func(t *testing.T, r rig) {
		must(t, r.RemoveNode(0))
		for node := range int32(3) {
			must(t, r.RemoveNode(node+1))
		}
		want(t, "the last one fails", r.RemoveNode(4) != nil, true)
		want(t, "addresses", r.ListenAddrs(), []string{"localhost:5"})
		must(t, r.send(r.client()))
	}, kfake.Ports(1, 2, 3, 4, 5))
	virtually(t, "coordinators", func(t *testing.T, r rig) {
		keys := strings.Fields("a b c d e f g h i j k l m n o p")
		coordinators := func() (all []int32) {
			admin := kadm.NewClient(r.client())
			groups, txns := admin.FindGroupCoordinators(r.ctx, keys...), admin.FindTxnCoordinators(r.ctx, keys...)
			for _, key := range keys {
				all = append(all, r.CoordinatorFor(key))
				want(t, "for clients", []int32{groups[key].NodeID, txns[key].NodeID}, []int32{r.CoordinatorFor(key), r.CoordinatorFor(key)})
			}
			return all
		}
		before := coordinators()
		r.RehashCoordinators()
		want(t, "all have stayed", slices.Equal(coordinators(), before), false)
	})
}

func TestGroups(t *testing.T) {
	virtually(t, "classic", func(t *testing.T, r rig) {
		want(t, "before", r.GroupInfo("billing"), nil)
		client := r.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.ClientID("worker"), kgo.DisableAutoCommit())
		must(t, r.send(client))
		must(t, client.CommitRecords(r.ctx, client.PollFetches(r.ctx).Records()...))
		g, err := r.WaitGroupStable(r.ctx, "billing", 1)
		must(t, err)
		id, generation := client.GroupMetadata()
		member, commit := g.Members[0], g.Commits["orders"][0]
		want(t, "epoch", g.Epoch, generation)
		want(t, "member", []any{member.MemberID, member.ClientID, member.SubscribedTopics}, []any{id, "worker", []string{"orders"}})
		want(t, "partitions", g.NumAssigned(), 2)
		want(t, "commit", []any{commit.Offset, commit.Metadata, commit.At.Year()}, []any{int64(1), id, 2000})

		_, err = r.WaitGroupStable(r.ctx, "billing", 2)
		wantError(t, "a second member", err, r.ctx.Err())
	})
	virtually(t, "share", func(t *testing.T, r rig) {
		must(t, r.send(r.client()))
		r.SetGroupConfigs("billing", map[string]string{"share.auto.offset.reset": "earliest"})
		want(t, "records", r.client(kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders")).PollFetches(r.ctx).NumRecords(), 1)
		g, err := r.WaitGroupInfo(r.ctx, "billing", func(g *kfake.GroupInfo) bool { return g != nil })
		must(t, err)
		want(t, "partitions", len(g.Members[0].Assignment["orders"]), 2)
	})
}
