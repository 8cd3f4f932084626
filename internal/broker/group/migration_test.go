package group

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMigration(t *testing.T) {
	subscription := withProtocols("range:" + subscriptionTo("t"))
	cases{
		"a classic member joins a consumer group": slices.Concat(oneConsumer, []step{
			{join("C", withProtocols("range:junk")), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("C", withProtocolType("connect"), subscription), "INCONSISTENT_GROUP_PROTOCOL"},
			{join("C", subscription, requireMemberID), `MEMBER_ID_REQUIRED, member id "C-1"`},
			{join("C", subscription, requireMemberID), "C-1: generation 2, consumer range, no leader"},
			{syncGroup("C"), "consumer range " + strconv.Quote(assignmentOf())},
			sleep(assignmentInterval),
			{heartbeat("C"), "ok"},
			{consumerHeartbeat("A"), "A: epoch 2 [t-0 t-1]"},
			{heartbeat("C"), "REBALANCE_IN_PROGRESS"},
			{syncGroup("C"), "REBALANCE_IN_PROGRESS"},
			{join("C", subscription), "C-1: generation 3, consumer range, no leader"},
			{syncGroup("C"), "consumer range " + strconv.Quote(assignmentOf())},
			{consumerHeartbeat("A", owning("t-0 t-1")), "A: epoch 3"},
			{heartbeat("C"), "REBALANCE_IN_PROGRESS"},
			{join("C", subscription), "C-1: generation 3, consumer range, no leader"},
			{syncGroup("C"), "consumer range " + strconv.Quote(assignmentOf(2))},
			{heartbeat("C"), "ok"},
			{commit("C", "t-2=5"), "ok"},
			{heartbeatAs("C", func(r *MemberRef) { r.Generation = 1 }), "ILLEGAL_GENERATION"},
			{heartbeatAs("C", func(r *MemberRef) { r.MemberID = "A" }), "UNKNOWN_MEMBER_ID"},
		}),
		"downgrade when the last consumer protocol member leaves": slices.Concat(oneConsumer, []step{
			{join("C", subscription), "C-1: generation 2, consumer range, no leader"},
			{syncGroup("C"), "consumer range " + strconv.Quote(assignmentOf())},
			{consumerHeartbeat("A", atEpoch(leaveEpoch)), "A: epoch -1, left"},
			{describeConsumer("g"), "none"},
			{heartbeat("C"), "ILLEGAL_GENERATION"},
			{join("C", subscription), "C-1: generation 4, consumer range, leader C-1, members C-1"},
			{syncGroup("C", "C=mine"), `consumer range "mine"`},
			{describeClassic("g"), `Stable "consumer" "range" C-1(` + subscriptionTo("t") + `,mine)`},
		}),
		"several members leave, and the group is downgraded in between": slices.Concat(oneConsumer, []step{
			{join("C", subscription), "C-1: generation 2, consumer range, no leader"},
			{join("D", subscription), "D-2: generation 2, consumer range, no leader"},
			{leave("A", "C"), "ok ok"},
			{join("D", subscription), "D-2: generation 5, consumer range, leader D-2, members D-2"},
		}),
		"upgrade of a classic group": {
			{join("C", subscription), "C-1: generation 1, consumer range, leader C-1, members C-1"},
			{syncGroup("C", "C="+assignmentOf(0, 1, 2)), "consumer range " + strconv.Quote(assignmentOf(0, 1, 2))},
			{consumerJoin("A"), "A: epoch 2 []"},
			{describeConsumer("g"), "Reconciling 2 2 uniform C-1(1, t-0 t-1 t-2) A(2, )"},
			{heartbeat("C"), "REBALANCE_IN_PROGRESS"},
			{leave("C"), "ok"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A"), "A: epoch 3 [t-0 t-1 t-2]"},
		},
		"an upgrade ends waiting requests": {
			{join("C", subscription), "C-1: generation 1, consumer range, leader C-1, members C-1"},
			{syncGroup("C", "C="+assignmentOf(0)), "consumer range " + strconv.Quote(assignmentOf(0))},
			{join("D", subscription), "waits"},
			{consumerJoin("A"), "A: epoch 2 [t-2]"},
			{receive("D"), `REBALANCE_IN_PROGRESS, member id "D-2"`},
		},
		"no upgrade with an unknown assignment format": {
			{join("C", subscription), "C-1: generation 1, consumer range, leader C-1, members C-1"},
			{syncGroup("C", "C=junk"), `consumer range "junk"`},
			{consumerJoin("A"), "GROUP_ID_NOT_FOUND"},
			{heartbeat("C"), "ok"},
		},
		"an empty group changes its protocol": {
			{join("C", subscription, requireMemberID), `MEMBER_ID_REQUIRED, member id "C-1"`},
			{consumerJoin("A"), "A: epoch 2 [t-0 t-1 t-2]"},
			{consumerHeartbeat("A", atEpoch(leaveEpoch)), "A: epoch -1, left"},
			{join("D", subscription), "D-2: generation 1, consumer range, leader D-2, members D-2"},
		},
		"a classic member that does not sync in time is removed": slices.Concat(oneConsumer, []step{
			{join("C", subscription, withSessionTimeout(maxSessionTimeout), withRebalanceTimeout(10*time.Second)), "C-1: generation 2, consumer range, no leader"},
			sleep(10 * time.Second),
			{heartbeat("C"), "UNKNOWN_MEMBER_ID"},
		}),
		"upgrade of a static member": {
			{join("C", subscription, withInstance("i")), "i-1: generation 1, consumer range, leader i-1, members i-1"},
			{syncGroup("C", "C="+assignmentOf(0, 1, 2)), "consumer range " + strconv.Quote(assignmentOf(0, 1, 2))},
			{consumerJoin("A", asInstance("i")), "A: epoch 1 [t-0 t-1 t-2]"},
			{heartbeat("C"), "FENCED_INSTANCE_ID"},
			{leave("instance:i"), "ok"},
		},
	}.run(t)
}

// assignmentOf returns an assignment of partitions of topic t in the format of classic
// consumers.
func assignmentOf(partitions ...int32) string {
	a := kmsg.ConsumerMemberAssignment{Version: 1}
	if len(partitions) > 0 {
		a.Topics = []kmsg.ConsumerMemberAssignmentTopic{{Topic: "t", Partitions: partitions}}
	}
	return string(a.AppendTo(nil))
}

// The metadata of a member can come from any client.
func TestMalformedMetadata(t *testing.T) {
	valid := subscriptionTo("orders", "audit")
	malformed := []string{
		"\x00\x00\x7f\xff\xff\xff",                                 // 2^31-1 topics
		"\x00\x00\x00\x00\x00\x01\xff\xff",                         // a topic name of length -1
		"\x00\x01\x00\x00\x00\x00\xff\xff\xff\xff\x7f\xff\xff\xff", // 2^31-1 owned topics
	}
	for n := range len(valid) {
		malformed = append(malformed, valid[:n])
	}
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		h.run(oneConsumer...)
		for _, metadata := range malformed {
			allocated := fixture.Allocated(func() {
				h.run(step{join("C", withProtocols("range:"+metadata)), "INCONSISTENT_GROUP_PROTOCOL"})
			})
			if allocated > 1<<20 {
				t.Errorf("reading %q allocated %d bytes", metadata, allocated)
			}
		}
	})
}
