package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeGroups, versions 0 to 6.
//
// Behavior:
//   - The protocol and the metadata of members are included only if the group is Stable.
//   - A group that does not exist, or that has another type, has the state Dead.
//     From version 6 on it also has the error GROUP_ID_NOT_FOUND.

const describeGroupNotFoundSince = 6

func (b *Broker) describeGroups(node int32, r *kmsg.DescribeGroupsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DescribeGroupsResponse)
	for _, id := range r.Groups {
		if err := b.checkCoordinator(node, keyOfGroup(id)); err != nil {
			g := kmsg.NewDescribeGroupsResponseGroup()
			g.Group, g.ErrorCode = id, err.Code
			resp.Groups = append(resp.Groups, g)
			continue
		}
		g := b.groups.DescribeClassic(id)
		if g.State == group.Dead.String() && r.Version >= describeGroupNotFoundSince {
			g.ErrorCode, g.ErrorMessage = kerr.GroupIDNotFound.Code, b.notFoundText(id, group.Classic)
		}
		if r.IncludeAuthorizedOperations && g.ErrorCode == 0 {
			g.AuthorizedOperations = groupOperations
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}

// notFoundText says that a group does not exist, or has another type.
func (b *Broker) notFoundText(id string, want group.Type) *string {
	if err := b.groups.Check(id, want); err != nil {
		return new(err.Error())
	}
	return nil // it has just been created
}
