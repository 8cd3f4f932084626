package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const shareType = "share"

func describeShare(ctx context.Context, admin *kadm.Client, names []string, into map[string]Group) error {
	if len(names) == 0 {
		return nil
	}
	described, err := admin.DescribeShareGroups(ctx, names...)
	for name, d := range described {
		if errors.Is(d.Err, kerr.GroupIDNotFound) {
			continue
		} else if d.Err != nil {
			return fmt.Errorf("group %q: %w", name, d.Err)
		}
		g := Group{Name: name, State: d.GroupState, Type: shareType}
		for _, m := range d.Members {
			g.topics = append(g.topics, m.SubscribedTopicNames...)
			g.addMember(m.MemberID, m.ClientID, nil, m.Assignment)
		}
		into[name] = g
	}
	return err
}

// shareOffsets returns the start offsets of a share group in the form of committed offsets.
func shareOffsets(ctx context.Context, admin *kadm.Client, name string) kadm.FetchOffsetsResponse {
	described, err := admin.DescribeShareGroupOffsets(ctx, name)
	resp := kadm.FetchOffsetsResponse{Group: name, Fetched: kadm.OffsetResponses{}, Err: errors.Join(err, described[name].Err)}
	for topic, partitions := range described[name].Offsets {
		for n, o := range partitions {
			resp.Fetched.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: topic, Partition: n, At: o.StartOffset}})
		}
	}
	return resp
}

// leaveEpoch is the member epoch of a heartbeat with which a member leaves.
const leaveEpoch = -1

// leaveShare sends the last heartbeat of a member. Its records are released when its connections close.
func leaveShare(ctx context.Context, client *kgo.Client, g *Group, m kmsg.LeaveGroupRequestMember) (code int16, _ error) {
	resp, err := (&kmsg.ShareGroupHeartbeatRequest{GroupID: g.Name, MemberID: m.MemberID, MemberEpoch: leaveEpoch}).RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	return resp.ErrorCode, nil
}

// leaveByHeartbeat has the types of groups that LeaveGroup does not work for.
var leaveByHeartbeat = map[string]func(context.Context, *kgo.Client, *Group, kmsg.LeaveGroupRequestMember) (int16, error){
	shareType: leaveShare, streamsType: leaveStreams,
}

func removeByHeartbeat(ctx context.Context, client *kgo.Client, g *Group, members []kmsg.LeaveGroupRequestMember) (all error) {
	for _, m := range members {
		code, err := leaveByHeartbeat[g.Type](ctx, client, g, m)
		if code != kerr.UnknownMemberID.Code { // else it has just left
			all = errors.Join(all, err, kerr.ErrorForCode(code))
		}
	}
	return all
}
