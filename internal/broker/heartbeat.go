package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Heartbeat, versions 0 to 4.
//
// REBALANCE_IN_PROGRESS asks a member to join again. There is no error between
// JoinGroup and SyncGroup.

func (b *Broker) heartbeat(r *kmsg.HeartbeatRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.HeartbeatResponse)
	member := group.MemberRef{Group: r.Group, MemberID: r.MemberID, InstanceID: r.InstanceID, Generation: r.Generation}
	resp.ErrorCode = errorCode(b.groups.Heartbeat(member))
	return resp
}
