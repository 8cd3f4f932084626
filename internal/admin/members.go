package admin

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RemoveMembers removes members from a group. Each is given by its id or its instance id.
// Without ids it removes all members that are not static. It removes only those that isServed accepts.
func RemoveMembers(ctx context.Context, client *kgo.Client, isServed func(group, memberID string) bool, group string, ids ...string) error {
	groups, err := describeGroups(ctx, client, group)
	if err != nil {
		return err
	}
	if len(groups) == 0 {
		return unknownGroup(ctx, kadm.NewClient(client), group)
	}
	members := groups[0].Members
	for _, id := range ids {
		i := slices.IndexFunc(members, func(m Member) bool { return m.is(id) })
		if i < 0 {
			return notFound("group %q has no member with the id or instance id %q", group, id)
		}
		if !isServed(group, members[i].ID) {
			return notFound("the member %q of group %q is no client of this gateway", id, group)
		}
	}
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group = group
	for _, m := range members {
		if !isServed(group, m.ID) {
			continue
		}
		if len(ids) == 0 && m.InstanceID == "" || slices.ContainsFunc(ids, m.is) {
			req.Members = append(req.Members, m.leaving())
		}
	}
	if len(req.Members) == 0 {
		return nil
	}
	if leaveByHeartbeat[groups[0].Type] != nil {
		return removeByHeartbeat(ctx, client, &groups[0], req.Members)
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, m := range resp.Members {
		if m.ErrorCode != kerr.UnknownMemberID.Code { // else it has just left
			err = errors.Join(err, kerr.ErrorForCode(m.ErrorCode))
		}
	}
	return errors.Join(kerr.ErrorForCode(resp.ErrorCode), err)
}

func (m *Member) is(id string) bool { return id != "" && (id == m.ID || id == m.InstanceID) }

func (m *Member) leaving() kmsg.LeaveGroupRequestMember {
	l := kmsg.NewLeaveGroupRequestMember()
	l.MemberID, l.Reason = m.ID, new("removed by fencepost")
	if m.InstanceID != "" {
		l.InstanceID = new(m.InstanceID)
	}
	return l
}
