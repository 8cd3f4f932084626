package simulation

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// instanceID makes members static, so that one that starts again does not wait for the session of the last one.
const instanceID = "member"

// join makes the client the only member of its group.
func (c *transactor) join() bool {
	to, instance := simtest.Role{Kind: simtest.CoordinatesGroup, Key: c.group()}, instanceID
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.InstanceID, join.ProtocolType = 5, to.Key, &instance, "consumer"
	join.SessionTimeoutMillis = int32((30 * time.Minute).Milliseconds()) // longer than a broker is down
	join.RebalanceTimeoutMillis = join.SessionTimeoutMillis
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{inputTopic}}
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	resp, ok := c.call(to, join, nil)
	if !ok {
		return false
	}
	c.member, c.generation = resp.(*kmsg.JoinGroupResponse).MemberID, resp.(*kmsg.JoinGroupResponse).Generation
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: inputTopic, Partitions: []int32{0}}}}
	_, ok = c.call(to, &kmsg.SyncGroupRequest{
		Version: 3, Group: to.Key, InstanceID: &instance, MemberID: c.member, Generation: c.generation,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: c.member, MemberAssignment: assignment.AppendTo(nil)}},
	}, nil)
	return ok
}

// runMember joins the group of the first client, and checks that it stays a member until the other clients have ended.
func (w *world) runMember() {
	m := newTransactor(newClient(w, clientPlan{Behavior: simtest.Behavior{Name: "member", Timeout: time.Second, Retries: 1000, Backoff: 10 * time.Millisecond}}))
	defer m.Disconnect("the client ended")
	m.application = "c1"
	instance, ok := instanceID, m.join()
	for ended := false; ok && !ended; {
		select {
		case <-w.ended:
			ended = true
		case <-time.After(time.Minute):
		}
		heartbeat := &kmsg.HeartbeatRequest{Version: 3, Group: m.group(), InstanceID: &instance, MemberID: m.member, Generation: m.generation}
		_, ok = m.call(simtest.Role{Kind: simtest.CoordinatesGroup, Key: m.group()}, heartbeat, nil)
	}
	if !ok {
		w.truth.locked(func() { w.problem("lost member", "after %v", time.Since(w.Began)) })
	}
}
