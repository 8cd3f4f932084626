package authorize

import (
	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the permissions without which a request fails as a whole.

// A permission is an operation on a resource.
type permission struct {
	op       kmsg.ACLOperation
	resource acl.Resource
}

// clusterOperations has the APIs that need a permission on the cluster.
var clusterOperations = map[kmsg.Key]kmsg.ACLOperation{
	kmsg.DescribeACLs:                 describe,
	kmsg.DescribeLogDirs:              describe,
	kmsg.DescribeQuorum:               describe,
	kmsg.DescribeUserSCRAMCredentials: describe,
	kmsg.ListPartitionReassignments:   describe,
	kmsg.CreateACLs:                   alter,
	kmsg.DeleteACLs:                   alter,
	kmsg.AlterPartitionAssignments:    alter,
	kmsg.AlterUserSCRAMCredentials:    alter,
	kmsg.ElectLeaders:                 alter,
	kmsg.DescribeClientQuotas:         describeConfigs,
	kmsg.ListConfigResources:          describeConfigs,
	kmsg.AlterClientQuotas:            alterConfigs,
}

// firstMissing returns the first permission for the whole request that the client lacks.
func (c *call) firstMissing(req kmsg.Request) (permission, bool) {
	for _, p := range c.needs(req) {
		if c.lacks(p.op, p.resource) {
			return p, true
		}
	}
	return permission{}, false
}

func (c *call) needs(req kmsg.Request) []permission {
	if op, ok := clusterOperations[kmsg.Key(req.Key())]; ok {
		return []permission{{op, acl.Cluster}}
	}
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		if r.TransactionID != nil && recordbatch.AnyTransactional(r) {
			return []permission{toWrite(*r.TransactionID)}
		}
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			return []permission{toWrite(*r.TransactionalID)}
		}
		if !c.Authorizer.AllowsOnSomeTopic(c.client, write) { // KIP-679
			return []permission{{idempotentWrite, acl.Cluster}}
		}
	case *kmsg.AddPartitionsToTxnRequest:
		if r.Version >= brokersAddPartitionsSince {
			return []permission{{clusterAction, acl.Cluster}}
		}
		return []permission{toWrite(r.TransactionalID)}
	case *kmsg.AddOffsetsToTxnRequest:
		return []permission{toWrite(r.TransactionalID), toRead(r.Group)}
	case *kmsg.TxnOffsetCommitRequest:
		return []permission{toWrite(r.TransactionalID), toRead(r.Group)}
	case *kmsg.EndTxnRequest:
		return []permission{toWrite(r.TransactionalID)}
	case *kmsg.FindCoordinatorRequest:
		if r.Version < coordinatorKeysSince {
			return []permission{toFind(r.CoordinatorType, r.CoordinatorKey)}
		}
	}
	return needsOfGroup(req)
}

// The versions from which a request has a list in place of one key.
const (
	brokersAddPartitionsSince = 4 // only brokers send these
	coordinatorKeysSince      = 4
	offsetFetchGroupsSince    = 8
)

func needsOfGroup(req kmsg.Request) []permission {
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		return toJoin(r.Group, nil)
	case *kmsg.SyncGroupRequest:
		return toJoin(r.Group, nil)
	case *kmsg.HeartbeatRequest:
		return toJoin(r.Group, nil)
	case *kmsg.LeaveGroupRequest:
		return toJoin(r.Group, nil)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return toJoin(r.Group, r.SubscribedTopicNames)
	case *kmsg.ShareGroupHeartbeatRequest:
		return toJoin(r.GroupID, r.SubscribedTopicNames)
	case *kmsg.StreamsGroupHeartbeatRequest:
		return toJoin(r.Group, wire.TopologyTopics(r.Topology))
	case *kmsg.ShareFetchRequest:
		return toShare(r.GroupID)
	case *kmsg.ShareAcknowledgeRequest:
		return toShare(r.GroupID)
	case *kmsg.OffsetCommitRequest:
		return []permission{toRead(r.Group)}
	case *kmsg.AlterShareGroupOffsetsRequest:
		return []permission{toRead(r.GroupID)}
	case *kmsg.OffsetDeleteRequest:
		return []permission{{remove, acl.Group(r.Group)}}
	case *kmsg.DeleteShareGroupOffsetsRequest:
		return []permission{{remove, acl.Group(r.GroupID)}}
	case *kmsg.OffsetFetchRequest:
		if r.Version < offsetFetchGroupsSince {
			return []permission{toDescribe(r.Group)}
		}
	}
	return nil
}

func toWrite(transactionalID string) permission {
	return permission{write, acl.Transaction(transactionalID)}
}

func toRead(group string) permission     { return permission{read, acl.Group(group)} }
func toDescribe(group string) permission { return permission{describe, acl.Group(group)} }

// toJoin returns what a member needs that subscribes to these topics.
func toJoin(group string, topics []string) []permission {
	all := []permission{toRead(group)}
	for _, name := range topics {
		all = append(all, permission{describe, acl.Topic(name)})
	}
	return all
}

func toShare(group *string) []permission {
	if group == nil {
		return nil // the broker rejects the request
	}
	return []permission{toRead(*group)}
}

// toFind returns what FindCoordinator needs for a key.
func toFind(keyType int8, key string) permission {
	const groupKey, transactionKey = 0, 1
	switch keyType {
	case groupKey:
		return toDescribe(key)
	case transactionKey:
		return permission{describe, acl.Transaction(key)}
	}
	return permission{clusterAction, acl.Cluster}
}
