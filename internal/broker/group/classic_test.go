package group

import (
	"slices"
	"testing"
	"time"
)

var (
	// oneMember makes A the only member, in generation 1.
	oneMember = []step{
		{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
		{syncGroup("A", "A=all"), `consumer range "all"`},
	}
	// twoMembers makes A the leader and B the other member, in generation 2.
	twoMembers = slices.Concat(oneMember, []step{
		{join("B"), "waits"},
		{join("A"), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2"},
		{receive("B"), "B-2: generation 2, consumer range, leader A-1"},
		{syncGroup("A", "A=left", "B=right"), `consumer range "left"`},
		{syncGroup("B"), `consumer range "right"`},
	})
)

func TestJoin(t *testing.T) {
	cases{
		"a new member joins twice": {
			{join("A", requireMemberID), `MEMBER_ID_REQUIRED, member id "A-1"`},
			{describeClassic("g"), `Empty "" ""`},
			{heartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{join("A", requireMemberID), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{describeClassic("g"), `CompletingRebalance "consumer" "" A-1(,)`},
		},
		"the first generation waits for the initial delay": {
			{func(h *harness) string { h.InitialDelay = time.Second; return "" }, ""},
			{join("A"), "waits"},
			{join("B"), "waits"},
			sleep(time.Second),
			{receive("A"), "A-1: generation 1, consumer range, leader A-1, members A-1 B-2"},
			{receive("B"), "B-2: generation 1, consumer range, leader A-1"},
			{join("C"), "waits"},
			{join("A"), "waits"},
			{join("B"), "B-2: generation 2, consumer range, leader A-1"},
		},
		"members vote for a protocol": {
			{join("A", withProtocols("sticky", "range")), "A-1: generation 1, consumer sticky, leader A-1, members A-1"},
			{join("B", withProtocols("range", "sticky")), "waits"},
			{join("C", withProtocols("range", "sticky")), "waits"},
			{join("A", withProtocols("sticky", "range")), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2 C-3"},
		},
		"a tie of votes ends as in Kafka": {
			{join("A", withProtocols("roundrobin", "range")), "A-1: generation 1, consumer roundrobin, leader A-1, members A-1"},
			{join("B", withProtocols("range", "roundrobin")), "waits"},
			{join("A", withProtocols("roundrobin", "range")), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2"},
		},
		"without a common protocol": slices.Concat(oneMember, []step{
			{join("B", withProtocols("sticky"), requireMemberID), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("B", withProtocolType("connect")), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("B", withProtocolType("")), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("B", withProtocols()), "INCONSISTENT_GROUP_PROTOCOL"},
			{heartbeat("A"), "ok"},
		}),
		"invalid requests": {
			{join("A", inGroup("")), "INVALID_GROUP_ID"},
			{join("A", withSessionTimeout(minSessionTimeout-1)), "INVALID_SESSION_TIMEOUT"},
			{join("A", withSessionTimeout(maxSessionTimeout+1)), "INVALID_SESSION_TIMEOUT"},
			{join("A", withMemberID("ghost")), `UNKNOWN_MEMBER_ID, member id "ghost"`},
			{join("A", withProtocols()), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("A", withProtocols(make([]string, maxProtocols+1)...)), "too many protocols"},
		},
		"a static member cannot use a dynamic member's id": {
			{join("A", requireMemberID), `MEMBER_ID_REQUIRED, member id "A-1"`},
			{join("A", withInstance("i")), "UNKNOWN_SERVER_ERROR"},
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
		},
		"the leader can always start a rebalance": slices.Concat(twoMembers, []step{
			{join("A"), "waits"},
			{heartbeat("B"), "REBALANCE_IN_PROGRESS"},
			{join("B"), "B-2: generation 3, consumer range, leader A-1"},
			{receive("A"), "A-1: generation 3, consumer range, leader A-1, members A-1 B-2"},
		}),
		"a follower with the same protocols gets the current generation": slices.Concat(twoMembers, []step{
			{join("B"), "B-2: generation 2, consumer range, leader A-1"},
			{heartbeat("A"), "ok"},
		}),
		"a follower with new metadata starts a rebalance": slices.Concat(twoMembers, []step{
			{join("B", withProtocols("range:new")), "waits"},
			{heartbeat("A"), "REBALANCE_IN_PROGRESS"},
		}),
		"again before the assignment": {
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{join("A", withProtocols("range:new")), "A-1: generation 2, consumer range, leader A-1, members A-1"},
		},
		"again while the first JoinGroup waits": slices.Concat(oneMember, []step{
			{join("B"), "waits"},
			{leave("A"), "ok"},
			{receive("B"), "B-2: generation 2, consumer range, leader B-2, members B-2"},
			{join("A", withMemberID("")), "waits"},
			{join("B"), "B-2: generation 3, consumer range, leader B-2, members B-2 A-3"},
			{receive("B"), "waits"},
		}),
		"an unused member id delays only the next generation": {
			{join("X", requireMemberID, withSessionTimeout(20*time.Second)), `MEMBER_ID_REQUIRED, member id "X-1"`},
			{join("A", withRebalanceTimeout(time.Minute), withSessionTimeout(maxSessionTimeout)), "A-2: generation 1, consumer range, leader A-2, members A-2"},
			{syncGroup("A", "A=all"), `consumer range "all"`},
			{join("A", withRebalanceTimeout(time.Minute), withSessionTimeout(maxSessionTimeout)), "waits"},
			sleep(20 * time.Second),
			{receive("A"), "A-2: generation 2, consumer range, leader A-2, members A-2"},
		},
	}.run(t)
}

func TestRebalance(t *testing.T) {
	cases{
		"members learn of it from heartbeats and can still commit": slices.Concat(oneMember, []step{
			{join("B"), "waits"},
			{heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			{syncGroup("A"), "REBALANCE_IN_PROGRESS"},
			{commit("A", "t-0=5"), "ok"},
			{describeClassic("g"), `PreparingRebalance "consumer" "" A-1(,all) B-2(,)`},
		}),
		"followers wait for the leader's assignment": slices.Concat(oneMember, []step{
			{join("B"), "waits"},
			{join("A"), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2"},
			{receive("B"), "B-2: generation 2, consumer range, leader A-1"},
			{syncGroup("B"), "waits"},
			{heartbeat("A"), "ok"},
			{commit("A", "t-0=5"), "REBALANCE_IN_PROGRESS"},
			{syncGroup("A", "A=left", "B=right", "ghost=much"), `consumer range "left"`},
			{receive("B"), `consumer range "right"`},
			{describeClassic("g"), `Stable "consumer" "range" A-1(,left) B-2(,right)`},
		}),
		"a waiting SyncGroup fails when a member leaves": slices.Concat(twoMembers, []step{
			{join("C"), "waits"},
			{join("A"), "waits"},
			{join("B"), "B-2: generation 3, consumer range, leader A-1"},
			{receive("C"), "C-3: generation 3, consumer range, leader A-1"},
			{syncGroup("C"), "waits"},
			{leave("B"), "ok"},
			{receive("C"), "REBALANCE_IN_PROGRESS"},
		}),
		"a SyncGroup of a member that leaves gets no response": slices.Concat(oneMember, []step{
			{join("B"), "waits"},
			{join("A"), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2"},
			{receive("B"), "B-2: generation 2, consumer range, leader A-1"},
			{syncGroup("B"), "waits"},
			{leave("B"), "ok"},
			{receive("B"), "waits"},
		}),
		"a JoinGroup of a member that leaves fails": slices.Concat(twoMembers, []step{
			{join("B", withProtocols("range:new")), "waits"},
			{leave("B"), "ok"},
			{receive("B"), "UNKNOWN_MEMBER_ID"},
		}),
		"it completes when the missing member leaves": slices.Concat(twoMembers, []step{
			{join("B", withProtocols("range:new")), "waits"},
			{leave("A"), "ok"},
			{receive("B"), "B-2: generation 3, consumer range, leader B-2, members B-2"},
		}),
		"a member that does not join in time is removed": slices.Concat(oneMember, []step{
			{join("B", withSessionTimeout(maxSessionTimeout)), "waits"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			sleep(6 * time.Second),
			{receive("B"), "B-2: generation 2, consumer range, leader B-2, members B-2"},
			{heartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{join("A"), `UNKNOWN_MEMBER_ID, member id "A-1"`},
		}),
		"a member that does not sync in time is removed": slices.Concat(oneMember, []step{
			{join("B", withSessionTimeout(maxSessionTimeout)), "waits"},
			{join("A", withSessionTimeout(maxSessionTimeout)), "A-1: generation 2, consumer range, leader A-1, members A-1 B-2"},
			{receive("B"), "B-2: generation 2, consumer range, leader A-1"},
			{syncGroup("A", "A=left", "B=right"), `consumer range "left"`},
			sleep(time.Minute),
			{heartbeat("B"), "UNKNOWN_MEMBER_ID"},
			{heartbeat("A"), "REBALANCE_IN_PROGRESS"},
		}),
		"the leader assigns nothing": slices.Concat(oneMember, []step{
			{join("A"), "A-1: generation 2, consumer range, leader A-1, members A-1"},
			{syncGroup("A"), `consumer range ""`},
		}),
		"a second assignment has no effect": slices.Concat(oneMember, []step{
			{syncGroup("A", "A=other"), `consumer range "all"`},
		}),
		"an empty group keeps its generation, a deleted one does not": slices.Concat(oneMember, []step{
			{leave("A"), "ok"},
			{describeClassic("g"), `Empty "consumer" ""`},
			{join("B", withProtocolType("connect")), "B-2: generation 3, connect range, leader B-2, members B-2"},
			{leave("B"), "ok"},
			{deleteGroup("g"), "ok"},
			{join("C"), "C-3: generation 1, consumer range, leader C-3, members C-3"},
		}),
	}.run(t)
}

func TestSession(t *testing.T) {
	cases{
		"a silent member is removed": slices.Concat(twoMembers, []step{
			sleep(9 * time.Second), {heartbeat("B"), "ok"},
			sleep(999 * time.Millisecond), {heartbeat("B"), "ok"},
			sleep(time.Millisecond), {heartbeat("B"), "REBALANCE_IN_PROGRESS"},
			{join("B"), "B-2: generation 3, consumer range, leader B-2, members B-2"},
			{heartbeat("A"), "UNKNOWN_MEMBER_ID"},
		}),
		"heartbeats extend it": slices.Concat(oneMember, []step{
			sleep(9 * time.Second), {heartbeat("A"), "ok"},
			sleep(9 * time.Second), {heartbeat("A"), "ok"},
			sleep(10 * time.Second), {heartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{describeClassic("g"), `Empty "consumer" ""`},
		}),
		"commits extend it": slices.Concat(oneMember, []step{
			sleep(9 * time.Second), {commit("A", "t-0=1"), "ok"},
			sleep(9 * time.Second), {heartbeat("A"), "ok"},
		}),
		"it does not end while JoinGroup waits": slices.Concat(twoMembers, []step{
			{join("A"), "waits"},
			sleep(9 * time.Second), {heartbeat("B"), "REBALANCE_IN_PROGRESS"},
			sleep(9 * time.Second), {heartbeat("B"), "REBALANCE_IN_PROGRESS"},
			{join("B"), "B-2: generation 3, consumer range, leader A-1"},
			{receive("A"), "A-1: generation 3, consumer range, leader A-1, members A-1 B-2"},
		}),
		"a new member waits for at most five minutes": slices.Concat(oneMember, []step{
			{join("A", withSessionTimeout(maxSessionTimeout), withRebalanceTimeout(time.Hour)), "A-1: generation 2, consumer range, leader A-1, members A-1"},
			{syncGroup("A"), `consumer range ""`},
			{join("B"), "waits"},
			sleep(newMemberTimeout - 1), {receive("B"), "waits"},
			sleep(1), {receive("B"), "UNKNOWN_MEMBER_ID"},
		}),
		"an unused member id expires": {
			{join("A", requireMemberID), `MEMBER_ID_REQUIRED, member id "A-1"`},
			sleep(10 * time.Second),
			{join("A", requireMemberID), `UNKNOWN_MEMBER_ID, member id "A-1"`},
		},
	}.run(t)
}

func TestStaticMember(t *testing.T) {
	static := []step{
		{join("A", withInstance("i")), "i-1: generation 1, consumer range, leader i-1, members i-1"},
		{syncGroup("A", "A=one"), `consumer range "one"`},
	}
	cases{
		"it restarts without a rebalance and fences its old id": slices.Concat(static, []step{
			{join("B", restarted("i")), "i-2: generation 1, consumer range, leader i-1"},
			{syncGroup("B"), `consumer range "one"`},
			{heartbeat("A"), "FENCED_INSTANCE_ID"},
			{syncGroup("A"), "FENCED_INSTANCE_ID"},
			{commit("A", "t-0=1"), "FENCED_INSTANCE_ID"},
			{join("A", withInstance("i")), `FENCED_INSTANCE_ID, member id "i-1"`},
			{leave("A"), "FENCED_INSTANCE_ID"},
			{heartbeat("B"), "ok"},
		}),
		"a leader that restarts skips the assignment": slices.Concat(static, []step{
			{join("B", restarted("i"), supportSkipping), "i-2: generation 1, consumer range, leader i-2, members i-2, skip assignment"},
		}),
		"a waiting JoinGroup of the old id is fenced": slices.Concat(static, []step{
			{join("B", withInstance("k")), "waits"},
			{join("C", restarted("k")), "waits"},
			{receive("B"), `FENCED_INSTANCE_ID, member id "k-2"`},
			{join("A", withInstance("i")), "i-1: generation 2, consumer range, leader i-1, members i-1 k-3"},
		}),
		"a restart that changes the protocol starts a rebalance": {
			{join("A", withInstance("i"), withProtocols("range", "sticky")), "i-1: generation 1, consumer range, leader i-1, members i-1"},
			{syncGroup("A"), `consumer range ""`},
			{join("B", restarted("i"), withProtocols("sticky", "range")), "i-2: generation 2, consumer sticky, leader i-2, members i-2"},
		},
		"a restart before the assignment starts a rebalance": {
			{join("A", withInstance("i")), "i-1: generation 1, consumer range, leader i-1, members i-1"},
			{join("B", restarted("i")), "i-2: generation 2, consumer range, leader i-2, members i-2"},
		},
		"it survives a rebalance that it misses": {
			{join("A", withInstance("i"), withRebalanceTimeout(time.Second)), "i-1: generation 1, consumer range, leader i-1, members i-1"},
			{syncGroup("A"), `consumer range ""`},
			{join("B", withRebalanceTimeout(time.Second)), "waits"},
			sleep(time.Second),
			{receive("B"), "B-2: generation 2, consumer range, leader B-2, members i-1 B-2"},
			{heartbeat("A"), "ILLEGAL_GENERATION"},
			{join("A", withInstance("i")), "i-1: generation 2, consumer range, leader B-2"},
		},
		"requests with another instance id": slices.Concat(static, []step{
			{heartbeatAs("A", func(r *MemberRef) { r.InstanceID = nil }), "ok"},
			{heartbeatAs("A", func(r *MemberRef) { r.InstanceID = &r.Group }), "UNKNOWN_MEMBER_ID"},
		}),
		"LeaveGroup needs only the instance id": slices.Concat(static, []step{
			{leave("instance:k", "instance:i"), "UNKNOWN_MEMBER_ID ok"},
			{heartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{describeClassic("g"), `Empty "consumer" ""`},
		}),
	}.run(t)
}

func TestMemberLookup(t *testing.T) {
	other := "roundrobin"
	cases{
		"requests with a wrong member or generation": slices.Concat(oneMember, []step{
			{heartbeatAs("A", func(r *MemberRef) { r.Generation = 0 }), "ILLEGAL_GENERATION"},
			{heartbeatAs("A", func(r *MemberRef) { r.Generation = 2 }), "ILLEGAL_GENERATION"},
			{heartbeatAs("A", func(r *MemberRef) { r.MemberID = "ghost" }), "UNKNOWN_MEMBER_ID"},
			{heartbeatAs("A", func(r *MemberRef) { r.Group = "none" }), "UNKNOWN_MEMBER_ID"},
			{heartbeatAs("A", func(r *MemberRef) { r.Group = "" }), "INVALID_GROUP_ID"},
			{syncGroupAs("A", func(r *SyncRequest) { r.Generation = 7 }), "ILLEGAL_GENERATION"},
			{syncGroupAs("A", func(r *SyncRequest) { r.MemberID = "ghost" }), "UNKNOWN_MEMBER_ID"},
			{syncGroupAs("A", func(r *SyncRequest) { r.Group = "none" }), "UNKNOWN_MEMBER_ID"},
			{syncGroupAs("A", func(r *SyncRequest) { r.Protocol = &other }), "INCONSISTENT_GROUP_PROTOCOL"},
			{syncGroupAs("A", func(r *SyncRequest) { r.ProtocolType = &other }), "INCONSISTENT_GROUP_PROTOCOL"},
			{leave("ghost"), "UNKNOWN_MEMBER_ID"},
			{describeClassic("g"), `Stable "consumer" "range" A-1(,all)`},
		}),
		"leaving an unknown group": {
			{leave("A"), "UNKNOWN_MEMBER_ID"},
			{describeClassic("g"), `Dead "" ""`},
		},
		"leaving with an unused member id": {
			{join("A", requireMemberID), `MEMBER_ID_REQUIRED, member id "A-1"`},
			{leave("A"), "ok"},
			{leave("A"), "UNKNOWN_MEMBER_ID"},
		},
	}.run(t)
}
