package authorize

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the codes and the messages of denials. Kafka sends a message with only some of them.

// denials has the error for each type of resource, with its message in Kafka.
var denials = map[kmsg.ACLResourceType]struct {
	err     *kerr.Error
	message string
}{
	kmsg.ACLResourceTypeTopic:           {kerr.TopicAuthorizationFailed, wire.TopicDenied},
	kmsg.ACLResourceTypeGroup:           {kerr.GroupAuthorizationFailed, "Group authorization failed."},
	kmsg.ACLResourceTypeCluster:         {kerr.ClusterAuthorizationFailed, "Cluster authorization failed."},
	kmsg.ACLResourceTypeTransactionalId: {kerr.TransactionalIDAuthorizationFailed, "Transactional Id authorization failed."},
}

// reject returns the reply to a request that lacks a permission.
func (c *call) reject(req *wire.Request, missing permission) wire.Reply {
	code, message := denial(req.Body, missing)
	reply := wire.Reject(req, code, message)
	reply.Result = wire.ErrorResponse(req.Body, code, message)
	return reply
}

// failure returns the response for the entries of a request that lack a permission.
func failure(req kmsg.Request, missing permission) kmsg.Response {
	code, message := denial(req, missing)
	return wire.ErrorResponse(req, code, message)
}

func denial(req kmsg.Request, missing permission) (code int16, message string) {
	d := denials[missing.resource.Type]
	switch kmsg.Key(req.Key()) {
	case kmsg.DescribeConfigs, kmsg.AlterClientQuotas, kmsg.DescribeQuorum, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets:
		return d.err.Code, d.message
	case kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs:
		if missing.resource != acl.Cluster {
			return d.err.Code, d.message
		}
	case kmsg.FindCoordinator:
		if req.GetVersion() < coordinatorKeysSince {
			return d.err.Code, d.message
		}
	case kmsg.DescribeACLs, kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments,
		kmsg.ListPartitionReassignments, kmsg.AlterUserSCRAMCredentials:
		api, _ := wire.Lookup(req.Key())
		return d.err.Code, fmt.Sprintf("Request %s needs %v permission.", api.Name, missing.op)
	}
	return d.err.Code, ""
}

// topicMessage returns the message for a topic that fails alone.
func topicMessage(req kmsg.Request) string {
	switch kmsg.Key(req.Key()) {
	case kmsg.CreateTopics:
		return "Authorization failed."
	case kmsg.DeleteTopics, kmsg.DescribeProducers, kmsg.DescribeShareGroupOffsets, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets:
		return wire.TopicDenied
	}
	return ""
}
