package trace

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupRequestLocked records the requests of all group protocols.
func (t *Trace) groupRequestLocked(x *exchange) Event {
	e := t.membershipLocked(x)
	if e.Kind == Joined {
		t.state.Lives[x.life].Assigned++
	}
	return e
}

func (t *Trace) membershipLocked(x *exchange) Event {
	switch resp := x.reply.Result.(type) {
	case *kmsg.JoinGroupResponse:
		req := x.req.Body.(*kmsg.JoinGroupRequest)
		t.addMemberLocked(x, req.Group, resp.MemberID, req.InstanceID != nil, rebalanceMillis(req))
	case *kmsg.SyncGroupResponse:
		group := x.req.Body.(*kmsg.SyncGroupRequest).Group
		t.countJoinLocked(group)
		if t.state.Active = time.Now(); resp.ErrorCode == 0 {
			return Event{Kind: Joined, Text: "joins group " + group}
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		return t.shareHeartbeatLocked(x, x.req.Body.(*kmsg.ShareGroupHeartbeatRequest), resp)
	case *kmsg.StreamsGroupHeartbeatResponse:
		return t.streamsHeartbeatLocked(x, x.req.Body.(*kmsg.StreamsGroupHeartbeatRequest), resp)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		req := x.req.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
		if req.MemberEpoch == 0 && resp.MemberID != nil {
			t.addMemberLocked(x, req.Group, *resp.MemberID, req.InstanceID != nil, req.RebalanceTimeoutMillis)
		}
		if hasNewAssignment(req, resp) {
			t.state.Active = time.Now()
			return Event{Kind: Joined, Text: "joins group " + req.Group}
		}
	}
	return Event{}
}

// rebalanceMillis returns the rebalance timeout of a request. In version 0 that is its session timeout.
func rebalanceMillis(req *kmsg.JoinGroupRequest) int32 {
	if req.Version == 0 {
		return req.SessionTimeoutMillis
	}
	return req.RebalanceTimeoutMillis
}

// hasNewAssignment reports whether a member of a consumer group gets partitions. A partition that another member had to give up first comes
// without a new epoch. A request that has all fields gets the assignment again, also if that has not changed.
func hasNewAssignment(req *kmsg.ConsumerGroupHeartbeatRequest, resp *kmsg.ConsumerGroupHeartbeatResponse) bool {
	if resp.Assignment == nil {
		return false
	}
	owned, assigned := 0, 0
	for _, topic := range req.Topics {
		owned += len(topic.Partitions)
	}
	for _, topic := range resp.Assignment.Topics {
		assigned += len(topic.Partitions)
	}
	return assigned > owned || assigned > 0 && resp.MemberEpoch != req.MemberEpoch
}

func (t *Trace) streamsHeartbeatLocked(x *exchange, req *kmsg.StreamsGroupHeartbeatRequest, resp *kmsg.StreamsGroupHeartbeatResponse) Event {
	if req.MemberEpoch == 0 && resp.ErrorCode == 0 {
		t.addMemberLocked(x, req.Group, req.MemberID, req.InstanceID != nil, req.RebalanceTimeoutMillis)
	}
	if resp.ActiveTasks == nil {
		return Event{}
	}
	if t.state.Active = time.Now(); len(resp.ActiveTasks) == 0 {
		return Event{}
	}
	return Event{Kind: Joined, Text: "joins group " + req.Group}
}

func (t *Trace) shareHeartbeatLocked(x *exchange, req *kmsg.ShareGroupHeartbeatRequest, resp *kmsg.ShareGroupHeartbeatResponse) Event {
	if req.MemberEpoch == 0 && resp.ErrorCode == 0 {
		t.addMemberLocked(x, req.GroupID, req.MemberID, false, 0)
	}
	if resp.Assignment == nil || len(resp.Assignment.TopicPartitions) == 0 || resp.MemberEpoch == req.MemberEpoch {
		return Event{}
	}
	t.state.Active = time.Now()
	return Event{Kind: Joined, Text: "joins share group " + req.GroupID}
}

func (t *Trace) countJoinLocked(group string) { put(t.state.Joins, group, t.state.Joins[group]+1) }

func (t *Trace) addMemberLocked(x *exchange, group, id string, static bool, rebalanceMillis int32) {
	put(t.state.Groups, group, true)
	if l, m := &t.state.Lives[x.life], (Member{group, id, static, time.Duration(rebalanceMillis) * time.Millisecond}); id != "" && !slices.Contains(l.Members, m) {
		l.Members = add(l.Members, m)
	}
}
