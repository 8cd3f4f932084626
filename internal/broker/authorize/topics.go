package authorize

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the permissions for the topics that a request names. A topic without one fails alone.

// topicOperations has the APIs that need the same permission for each topic.
var topicOperations = map[kmsg.Key]kmsg.ACLOperation{
	kmsg.Produce:                   write,
	kmsg.Fetch:                     read,
	kmsg.OffsetCommit:              read,
	kmsg.TxnOffsetCommit:           read,
	kmsg.OffsetDelete:              read,
	kmsg.DescribeProducers:         read,
	kmsg.AlterShareGroupOffsets:    read,
	kmsg.DeleteShareGroupOffsets:   read,
	kmsg.ListOffsets:               describe,
	kmsg.OffsetFetch:               describe,
	kmsg.DescribeTopicPartitions:   describe,
	kmsg.DescribeShareGroupOffsets: describe,
	kmsg.DeleteRecords:             remove,
	kmsg.CreatePartitions:          alter,
}

func (c *call) checkTopics(req *wire.Request) wire.Reply {
	isDenied := c.topicCheck(req.Body)
	if isDenied == nil {
		return c.serve(req)
	}
	match := func(tp wire.TopicPartition) bool {
		return tp.Topic != "" && isDenied(tp.Topic) // an unknown id has no name, and gets its error from the broker
	}
	if !anyPartition(req, match) {
		return c.serve(req)
	}
	reply, failed := wire.RejectPartitions(req, match, kerr.TopicAuthorizationFailed.Code, topicMessage(req.Body), c.serve)
	if _, isProduce := failed.(*kmsg.ProduceResponse); isProduce {
		reply.Result = wire.MergeResponses(reply.Result, failed) // there may be no response
		return reply
	}
	reply.Result = reply.Response
	return reply
}

func anyPartition(req *wire.Request, match func(wire.TopicPartition) bool) bool {
	for tp := range wire.Partitions(req.Body) {
		if match(tp) {
			return true
		}
	}
	return false
}

// topicCheck returns a function that reports whether a topic of the request is denied, or nil if none can be.
func (c *call) topicCheck(req kmsg.Request) func(topic string) bool {
	switch r := req.(type) {
	case *kmsg.MetadataRequest:
		return c.metadataCheck(r)
	case *kmsg.CreateTopicsRequest:
		return func(topic string) bool { return !c.MayUse(create, topic) }
	case *kmsg.DeleteTopicsRequest:
		return c.deniesDeletion
	case *kmsg.AddPartitionsToTxnRequest:
		if r.Version >= brokersAddPartitionsSince {
			return nil
		}
		return c.lacking(write)
	case *kmsg.OffsetForLeaderEpochRequest:
		if c.may(clusterAction, acl.Cluster) {
			return nil
		}
		return c.lacking(describe)
	case *kmsg.FetchRequest:
		if isFromReplica(r) {
			return func(string) bool { return c.lacks(clusterAction, acl.Cluster) }
		}
	}
	if op, ok := topicOperations[kmsg.Key(req.Key())]; ok {
		return c.lacking(op)
	}
	return nil
}

func (c *call) lacking(op kmsg.ACLOperation) func(topic string) bool {
	return func(topic string) bool { return c.lacks(op, acl.Topic(topic)) }
}

func isFromReplica(r *kmsg.FetchRequest) bool {
	const replicaStateSince = 15
	if r.Version >= replicaStateSince {
		return r.ReplicaState.ID >= 0
	}
	return r.ReplicaID >= 0
}

func (c *call) metadataCheck(r *kmsg.MetadataRequest) func(topic string) bool {
	if slices.ContainsFunc(r.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} }) {
		return nil // the broker then ignores the names, and hide checks the ids
	}
	const autoCreationFlagSince = 4
	mayCreate := r.Version < autoCreationFlagSince || r.AllowAutoTopicCreation
	return func(topic string) bool {
		if c.lacks(describe, acl.Topic(topic)) {
			return true
		}
		return mayCreate && c.Broker.WouldCreate(topic) && !c.MayUse(create, topic)
	}
}

// deniesDeletion checks a topic that DeleteTopics names. A client that may describe a missing topic learns that it is missing.
// The broker checks the topics that exist, because it also finds them by id.
func (c *call) deniesDeletion(topic string) bool {
	return !c.may(remove, acl.Cluster) && c.lacks(describe, acl.Topic(topic))
}
