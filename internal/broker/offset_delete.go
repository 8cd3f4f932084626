package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OffsetDelete, version 0.
//
// Behavior:
//   - Offsets of a topic that members are subscribed to are not deleted
//     (GROUP_SUBSCRIBED_TO_TOPIC). If the members are not consumers, their topics are
//     unknown, and the whole request fails (NON_EMPTY_GROUP).
//   - There is no error for a partition without a committed offset.

func (b *Broker) offsetDelete(r *kmsg.OffsetDeleteRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.OffsetDeleteResponse)
	topics := make([]kmsg.OffsetDeleteResponseTopic, len(r.Topics))
	var partitions []group.Partition // those that exist
	var codes []*int16               // their error codes in topics
	for i := range r.Topics {
		from, to := &r.Topics[i], &topics[i]
		to.Topic, to.Partitions = from.Topic, make([]kmsg.OffsetDeleteResponseTopicPartition, len(from.Partitions))
		t := b.topicByName(from.Topic)
		for j, p := range from.Partitions {
			to.Partitions[j].Partition = p.Partition
			if t.partition(p.Partition) == nil {
				to.Partitions[j].ErrorCode = kerr.UnknownTopicOrPartition.Code
				continue
			}
			partitions = append(partitions, group.Partition{Topic: from.Topic, Number: p.Partition})
			codes = append(codes, &to.Partitions[j].ErrorCode)
		}
	}
	results, err := b.groups.DeleteOffsets(r.Group, partitions)
	if err != nil {
		resp.ErrorCode = errorCode(err)
		return resp
	}
	for i, code := range codes {
		*code = errorCode(results[i])
	}
	resp.Topics = topics
	return resp
}
