package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareGroupHeartbeat and ShareGroupDescribe, version 1: the members of share groups (KIP-932).
//
// Differences from Apache Kafka:
//   - The first heartbeat gets the assignment. Kafka initializes the partitions first, which takes another epoch.
//   - Each member gets a partition of each of its topics, and assignments are not sticky.

func (b *Broker) shareGroupHeartbeat(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.ShareGroupHeartbeatRequest)
	resp := r.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse)
	settings := b.shareSettings(r.GroupID)
	member, err := b.groups.ShareHeartbeat(group.ConsumerHeartbeatRequest{
		Group: r.GroupID, MemberID: r.MemberID, Epoch: r.MemberEpoch, RackID: r.RackID, ClientID: req.Client, ClientHost: clientHost(req.Conn),
		SubscribedTopics: r.SubscribedTopicNames, Topics: b.groupTopics(), SessionTimeout: settings.SessionTimeout,
	})
	if err != nil {
		b.logRejection(req, r.GroupID, err)
		resp.ErrorCode, resp.ErrorMessage = errorCode(err), new(err.Error())
		return resp
	}
	resp.MemberID, resp.MemberEpoch = &member.MemberID, member.Epoch
	if !member.Left {
		resp.HeartbeatIntervalMillis = int32(settings.HeartbeatInterval.Milliseconds())
	}
	if member.Assignment == nil {
		return resp
	}
	resp.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
	var keys []share.Key
	for _, t := range member.Assignment {
		resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions, kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: t.TopicID, Partitions: t.Partitions})
		for _, n := range t.Partitions {
			keys = append(keys, share.Key{TopicID: t.TopicID, Partition: n})
		}
	}
	if err := b.shares.Add(r.GroupID, keys...); err != nil {
		return wire.ErrorResponse(r, err.Code, tooManySharePartitions)
	}
	return resp
}

const tooManySharePartitions = "share groups have too many partitions: delete some groups"

func (b *Broker) shareGroupDescribe(node int32, r *kmsg.ShareGroupDescribeRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ShareGroupDescribeResponse)
	for _, id := range r.GroupIDs {
		g, err := b.groups.DescribeShare(id)
		if failed := b.describeError(node, id, err); failed != nil {
			g = kmsg.NewShareGroupDescribeResponseGroup()
			g.ErrorCode, g.ErrorMessage = failed.codeAndMessage()
		} else if r.IncludeAuthorizedOperations {
			g.AuthorizedOperations = groupOperations
		}
		g.GroupID = id
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}

// describeError returns why a broker cannot describe a group. err is the error of package group.
func (b *Broker) describeError(node int32, id string, err error) *apiError {
	switch moved := b.checkCoordinator(node, keyOfGroup(id)); {
	case id == "":
		return errorf(kerr.InvalidGroupID, "")
	case moved != nil:
		return errorf(moved, "")
	case err != nil:
		return &apiError{errorCode(err), err.Error()}
	}
	return nil
}
