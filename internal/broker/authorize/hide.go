package authorize

import (
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file removes from the broker's responses what the client may not see.

func (c *call) hide(req kmsg.Request, resp kmsg.Response) {
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		c.hideInMetadata(req.(*kmsg.MetadataRequest), r)
	case *kmsg.DescribeClusterResponse:
		c.narrowForCluster(&r.ClusterAuthorizedOperations)
	case *kmsg.DescribeTopicPartitionsResponse:
		for i := range r.Topics {
			c.narrow(&r.Topics[i].AuthorizedOperations, acl.Topic(*r.Topics[i].Topic))
		}
	case *kmsg.CreateTopicsResponse:
		for i := range r.Topics {
			c.hideConfigs(&r.Topics[i])
		}
	case *kmsg.OffsetFetchResponse:
		r.Topics = slices.DeleteFunc(r.Topics, func(t kmsg.OffsetFetchResponseTopic) bool { return c.isHidden(t.Topic) })
		for i := range r.Groups {
			r.Groups[i].Topics = slices.DeleteFunc(r.Groups[i].Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool { return c.isHidden(t.Topic) })
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		for i := range r.Groups {
			r.Groups[i].Topics = slices.DeleteFunc(r.Groups[i].Topics, func(t kmsg.DescribeShareGroupOffsetsResponseGroupTopic) bool { return c.isHidden(t.Topic) })
		}
	case *kmsg.ListTransactionsResponse:
		r.TransactionStates = slices.DeleteFunc(r.TransactionStates, func(t kmsg.ListTransactionsResponseTransactionState) bool {
			return !c.may(describe, acl.Transaction(t.TransactionalID))
		})
	case *kmsg.DescribeTransactionsResponse:
		for i := range r.TransactionStates {
			state := &r.TransactionStates[i]
			state.Topics = slices.DeleteFunc(state.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool { return c.isHidden(t.Topic) })
		}
	default:
		c.hideInGroups(resp)
	}
}

// isHidden reports whether the client may not know of a topic. An unknown id has no name, and keeps its error.
func (c *call) isHidden(topic string) bool { return topic != "" && !c.may(describe, acl.Topic(topic)) }

func (c *call) hideInMetadata(req *kmsg.MetadataRequest, resp *kmsg.MetadataResponse) {
	c.narrowForCluster(&resp.AuthorizedOperations)
	isHidden := func(t kmsg.MetadataResponseTopic) bool { return t.Topic != nil && c.isHidden(*t.Topic) }
	if len(req.Topics) == 0 {
		resp.Topics = slices.DeleteFunc(resp.Topics, isHidden)
	}
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if isHidden(*t) { // the client has asked by id, and does not get the name
			id := t.TopicID
			*t = kmsg.NewMetadataResponseTopic()
			t.TopicID, t.ErrorCode = id, kerr.TopicAuthorizationFailed.Code
		}
		if t.Topic != nil {
			c.narrow(&t.AuthorizedOperations, acl.Topic(*t.Topic))
		}
	}
}

// hideConfigs removes the description of a new topic unless the client may describe its configs.
func (c *call) hideConfigs(t *kmsg.CreateTopicsResponseTopic) {
	if t.ErrorCode == 0 && !c.may(describeConfigs, acl.Topic(t.Topic)) {
		t.ConfigErrorCode, t.NumPartitions, t.ReplicationFactor, t.Configs = kerr.TopicAuthorizationFailed.Code, -1, -1, t.Configs[:0]
	}
}

// The messages for a group that has a hidden topic.
const (
	hiddenInAssignment = "The group has described topic(s) that the client is not authorized to describe."
	hiddenInTopology   = "The described group uses topics that the client is not authorized to describe."
)

func (c *call) hideInGroups(resp kmsg.Response) {
	denied := kerr.TopicAuthorizationFailed.Code
	switch r := resp.(type) {
	case *kmsg.ListGroupsResponse:
		if !c.may(describe, acl.Cluster) {
			r.Groups = slices.DeleteFunc(r.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return !c.may(describe, acl.Group(g.Group)) })
		}
	case *kmsg.DescribeGroupsResponse:
		for i := range r.Groups {
			c.narrow(&r.Groups[i].AuthorizedOperations, acl.Group(r.Groups[i].Group))
		}
	case *kmsg.ConsumerGroupDescribeResponse:
		for i := range r.Groups {
			g := &r.Groups[i]
			c.narrow(&g.AuthorizedOperations, acl.Group(g.Group))
			if slices.ContainsFunc(g.Members, c.consumerHasHidden) {
				*g = kmsg.ConsumerGroupDescribeResponseGroup{Group: g.Group, ErrorCode: denied, ErrorMessage: new(hiddenInAssignment), AuthorizedOperations: notAsked}
			}
		}
	case *kmsg.ShareGroupDescribeResponse:
		for i := range r.Groups {
			g := &r.Groups[i]
			c.narrow(&g.AuthorizedOperations, acl.Group(g.GroupID))
			if slices.ContainsFunc(g.Members, c.sharerHasHidden) {
				*g = kmsg.ShareGroupDescribeResponseGroup{GroupID: g.GroupID, ErrorCode: denied, ErrorMessage: new(hiddenInAssignment), AuthorizedOperations: notAsked}
			}
		}
	case *kmsg.StreamsGroupDescribeResponse:
		for i := range r.Groups {
			g := &r.Groups[i]
			c.narrow(&g.AuthorizedOperations, acl.Group(g.Group))
			if slices.ContainsFunc(wire.DescribedTopologyTopics(g.Topology), c.isHidden) {
				*g = kmsg.StreamsGroupDescribeResponseGroup{Group: g.Group, ErrorCode: denied, ErrorMessage: new(hiddenInTopology), AuthorizedOperations: notAsked}
			}
		}
	}
}

func (c *call) consumerHasHidden(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
	topics := slices.Concat(m.Assignment.TopicPartitions, m.TargetAssignment.TopicPartitions)
	return slices.ContainsFunc(topics, func(t kmsg.AssignmentTopicPartition) bool { return c.isHidden(t.Topic) })
}

func (c *call) sharerHasHidden(m kmsg.ShareGroupDescribeResponseGroupMember) bool {
	return slices.ContainsFunc(m.Assignment.TopicPartitions, func(t kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition) bool {
		return c.isHidden(t.Topic)
	})
}

// notAsked is the value of a field with authorized operations that the request has not asked for.
const notAsked = math.MinInt32

// narrow clears the bit of each operation that the client may not do. The broker has set those of all operations on the resource.
func (c *call) narrow(operations *int32, r acl.Resource) {
	if *operations == notAsked {
		return
	}
	for op := range kmsg.ACLOperation(31) {
		if *operations&(1<<op) != 0 && !c.may(op, r) {
			*operations &^= 1 << op
		}
	}
}

func (c *call) narrowForCluster(operations *int32) {
	if *operations != notAsked && !c.may(describe, acl.Cluster) {
		*operations = 0
	}
	c.narrow(operations, acl.Cluster)
}
