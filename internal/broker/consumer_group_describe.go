package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConsumerGroupDescribe, versions 0 and 1.
//
// Behavior:
//   - A group that does not exist, or that has another type, has the error
//     GROUP_ID_NOT_FOUND.
//   - The assignment of a member includes partitions that it still has to revoke.

func (b *Broker) consumerGroupDescribe(node int32, r *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ConsumerGroupDescribeResponse)
	for _, id := range r.Groups {
		g, ok := b.groups.DescribeConsumer(id)
		switch err := b.checkCoordinator(node, keyOfGroup(id)); {
		case id == "":
			g.ErrorCode = kerr.InvalidGroupID.Code
		case err != nil:
			g = kmsg.NewConsumerGroupDescribeResponseGroup()
			g.Group, g.ErrorCode = id, err.Code
		case !ok:
			g.ErrorCode, g.ErrorMessage = kerr.GroupIDNotFound.Code, b.notFoundText(id, group.Consumer)
		case r.IncludeAuthorizedOperations:
			g.AuthorizedOperations = groupOperations
		}
		for _, m := range g.Members {
			b.addTopicNames(m.Assignment.TopicPartitions)
			b.addTopicNames(m.TargetAssignment.TopicPartitions)
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}

func (b *Broker) addTopicNames(topics []kmsg.AssignmentTopicPartition) {
	for i := range topics {
		topics[i].Topic = b.TopicName(topics[i].TopicID)
	}
}
