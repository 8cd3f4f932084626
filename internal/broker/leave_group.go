package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// LeaveGroup, versions 0 to 5.
//
// Version notes:
//   - Versions 0 to 2 remove one member and return its error as the error of the response.
//   - Versions from 3 on remove several members, each with its own error. A static member can
//     omit its member id.

const leaveMembersSince = 3

func (b *Broker) leaveGroup(r *kmsg.LeaveGroupRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.LeaveGroupResponse)
	if r.Version < leaveMembersSince {
		results, err := b.groups.Leave(r.Group, []group.LeavingMember{{MemberID: r.MemberID}})
		if err == nil {
			err = results[0]
		}
		resp.ErrorCode = errorCode(err)
		return resp
	}
	var members []group.LeavingMember
	for _, m := range r.Members {
		members = append(members, group.LeavingMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
	}
	results, err := b.groups.Leave(r.Group, members)
	resp.ErrorCode = errorCode(err)
	for i, err := range results {
		m := kmsg.NewLeaveGroupResponseMember()
		m.MemberID, m.InstanceID, m.ErrorCode = members[i].MemberID, members[i].InstanceID, errorCode(err)
		resp.Members = append(resp.Members, m)
	}
	return resp
}
