package broker

import (
	"bytes"
	"context"

	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// JoinGroup, versions 0 to 9.
//
// Behavior:
//   - The response waits until all members have joined or the rebalance timeout is
//     over. Later requests of the connection wait as well.
//   - A client that disconnects stays a member until its session ends.
//
// Differences from Apache Kafka:
//   - The first generation of a group does not wait for more members:
//     group.initial.rebalance.delay.ms is 0 without --server-property, and 3000 by default in Kafka.
//   - A group has at most 1,000 members (GROUP_MAX_SIZE_REACHED). There are limits for
//     protocols, groups and memory (POLICY_VIOLATION); see package group.
//   - The leader's response lists members in the order in which they joined. If the
//     leader leaves, the oldest member follows.

const (
	joinRebalanceTimeoutSince = 1
	joinRequiresMemberIDSince = 4
	joinSkipsAssignmentSince  = 9
)

func (b *Broker) joinGroup(ctx context.Context, req *wire.Request, r *kmsg.JoinGroupRequest) wire.Reply {
	joined, end := await(ctx, b, req, r.Group, func() <-chan group.JoinResponse { return b.groups.Join(b.newJoin(req, r)) })
	if end != nil {
		return *end
	}
	resp := r.ResponseKind().(*kmsg.JoinGroupResponse)
	resp.ErrorCode, resp.Generation = errorCode(joined.Err), joined.Generation
	resp.LeaderID, resp.MemberID = joined.Leader, joined.MemberID
	resp.Members, resp.SkipAssignment = joined.Members, joined.SkipAssignment
	if joined.Err == nil {
		resp.ProtocolType, resp.Protocol = &joined.ProtocolType, &joined.Protocol
	} else {
		b.logRejection(req, r.Group, joined.Err)
	}
	return respond(resp)
}

func (b *Broker) newJoin(req *wire.Request, r *kmsg.JoinGroupRequest) group.JoinRequest {
	j := group.JoinRequest{
		Group: r.Group, MemberID: r.MemberID, InstanceID: r.InstanceID,
		ClientID: req.Client, ClientHost: clientHost(req.Conn),
		SessionTimeout: millis(r.SessionTimeoutMillis), RebalanceTimeout: millis(r.RebalanceTimeoutMillis),
		ProtocolType:               r.ProtocolType,
		RequireMemberID:            r.Version >= joinRequiresMemberIDSince,
		SupportsSkippingAssignment: r.Version >= joinSkipsAssignmentSince,
		Topics:                     b.groupTopics(),
	}
	if r.Version < joinRebalanceTimeoutSince {
		j.RebalanceTimeout = j.SessionTimeout
	}
	for _, p := range r.Protocols { // the memory of the request is reused
		j.Protocols = append(j.Protocols, group.Protocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	return j
}
