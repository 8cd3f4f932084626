package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeShareGroupOffsets, versions 0 and 1 (with the lag). AlterShareGroupOffsets and DeleteShareGroupOffsets, version 0.
//
// Only the offsets of a group without members can be altered or deleted. Altering creates the group.
//
// Difference from Apache Kafka: the start offset is always the present one. Kafka describes the last one that it has stored.

const unknownPartitionText = "This server does not host this topic-partition."

func (b *Broker) describeShareGroupOffsets(node int32, r *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DescribeShareGroupOffsetsResponse)
	for _, g := range r.Groups {
		result := kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: g.GroupID}
		if err := b.describeError(node, g.GroupID, nil); err != nil {
			result.ErrorCode, g.Topics = err.code, nil
		} else if g.Topics == nil {
			g.Topics = b.shareTopics(g.GroupID)
		}
		for _, t := range g.Topics {
			result.Topics = append(result.Topics, b.describeShareTopic(g.GroupID, t))
		}
		resp.Groups = append(resp.Groups, result)
	}
	return resp
}

// shareTopics returns all partitions of a share group.
func (b *Broker) shareTopics(id string) (all []kmsg.DescribeShareGroupOffsetsRequestGroupTopic) {
	for _, k := range b.shares.Keys(id) {
		if name := b.TopicName(k.TopicID); len(all) == 0 || all[len(all)-1].Topic != name {
			all = append(all, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: name})
		}
		all[len(all)-1].Partitions = append(all[len(all)-1].Partitions, k.Partition)
	}
	return all
}

func (b *Broker) describeShareTopic(id string, asked kmsg.DescribeShareGroupOffsetsRequestGroupTopic) kmsg.DescribeShareGroupOffsetsResponseGroupTopic {
	result := kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: asked.Topic}
	t := b.topicByName(asked.Topic)
	if t != nil {
		result.TopicID = t.id
	}
	for _, n := range asked.Partitions {
		start, done := b.shares.Progress(id, share.Key{TopicID: result.TopicID, Partition: n})
		d := kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{Partition: n, StartOffset: start, Lag: -1}
		if p := t.partition(n); p != nil && start != share.NoOffset {
			end := p.bounds().high
			d.LeaderEpoch, d.Lag = p.lead.Load().FirstEpoch(), max(0, end-start-done)
		}
		result.Partitions = append(result.Partitions, d)
	}
	return result
}

func (b *Broker) alterShareGroupOffsets(r *kmsg.AlterShareGroupOffsetsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.AlterShareGroupOffsetsResponse)
	if err := b.groups.CheckEmptyShare(r.GroupID, true); err != nil {
		resp.ErrorCode, resp.ErrorMessage = errorCode(err), new(err.Error())
		return resp
	}
	for _, asked := range r.Topics {
		results := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: asked.Topic}
		t := b.topicByName(asked.Topic)
		if t != nil {
			results.TopicID = t.id
		}
		for _, p := range asked.Partitions {
			result := kmsg.AlterShareGroupOffsetsResponseTopicPartition{Partition: p.Partition}
			result.ErrorCode, result.ErrorMessage = b.seekShare(r.GroupID, t, p.Partition, p.StartOffset).codeAndMessage()
			results.Partitions = append(results.Partitions, result)
		}
		resp.Topics = append(resp.Topics, results)
	}
	return resp
}

func (b *Broker) seekShare(id string, t *topic, number int32, offset int64) *apiError {
	if t.partition(number) == nil {
		return errorf(kerr.UnknownTopicOrPartition, unknownPartitionText)
	}
	k := share.Key{TopicID: t.id, Partition: number}
	if err := b.shares.Add(id, k); err != nil {
		return errorf(err, tooManySharePartitions)
	}
	b.shares.Seek(id, k, max(offset, share.NoOffset))
	return nil
}

func (b *Broker) deleteShareGroupOffsets(r *kmsg.DeleteShareGroupOffsetsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DeleteShareGroupOffsetsResponse)
	if err := b.groups.CheckEmptyShare(r.GroupID, false); err != nil {
		resp.ErrorCode, resp.ErrorMessage = errorCode(err), new(err.Error())
		return resp
	}
	for _, asked := range r.Topics {
		result := kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: asked.Topic}
		switch t := b.topicByName(asked.Topic); {
		case t == nil:
			result.ErrorCode, result.ErrorMessage = kerr.UnknownTopicOrPartition.Code, new(unknownPartitionText)
		case !b.shares.DeleteTopicOf(r.GroupID, t.id):
			result.ErrorCode, result.ErrorMessage = kerr.UnknownTopicOrPartition.Code, new("There is no offset information to delete.")
		default:
			result.TopicID = t.id
		}
		resp.Topics = append(resp.Topics, result)
	}
	return resp
}

// forgetDeletedShareGroups must be called after groups were deleted. It asks while the store is locked, because a member
// may be creating the group again.
func (b *Broker) forgetDeletedShareGroups() {
	b.shares.DeleteGroups(func(id string) bool { return b.groups.Check(id, group.Share) != nil })
}
