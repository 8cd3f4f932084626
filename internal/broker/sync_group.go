package broker

import (
	"bytes"
	"context"

	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SyncGroup, versions 0 to 5.
//
// Behavior:
//   - The response to a follower waits for the leader's assignment or for the next
//     rebalance.
//   - As in Kafka, a member that leaves while its SyncGroup waits never gets a response.
//     Its connection is unusable then.

// syncProtocolSince is the first version in which the protocol is required.
const syncProtocolSince = 5

func (b *Broker) syncGroup(ctx context.Context, req *wire.Request, r *kmsg.SyncGroupRequest) wire.Reply {
	if r.Version >= syncProtocolSince && (r.ProtocolType == nil || r.Protocol == nil) {
		return respond(wire.ErrorResponse(r, kerr.InconsistentGroupProtocol.Code, ""))
	}
	s := group.SyncRequest{
		MemberRef:    group.MemberRef{Group: r.Group, MemberID: r.MemberID, InstanceID: r.InstanceID, Generation: r.Generation},
		ProtocolType: r.ProtocolType, Protocol: r.Protocol, Assignments: map[string][]byte{},
	}
	for _, a := range r.GroupAssignment { // the memory of the request is reused
		s.Assignments[a.MemberID] = bytes.Clone(a.MemberAssignment)
	}
	synced, end := await(ctx, b, req, r.Group, func() <-chan group.SyncResponse { return b.groups.Sync(s) })
	if end != nil {
		return *end
	}
	resp := r.ResponseKind().(*kmsg.SyncGroupResponse)
	resp.ErrorCode = errorCode(synced.Err)
	if synced.Err == nil {
		resp.ProtocolType, resp.Protocol, resp.MemberAssignment = &synced.ProtocolType, &synced.Protocol, synced.Assignment
	}
	return respond(resp)
}
