package broker

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerHeartbeat sends ConsumerGroupHeartbeat and formats the response.
func (c *client) consumerHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest) string {
	c.t.Helper()
	r := c.do(req).(*kmsg.ConsumerGroupHeartbeatResponse)
	if r.ErrorCode != 0 {
		return codeName(r.ErrorCode)
	}
	s := fmt.Sprintf("%s: epoch %d, every %d ms", stringOrNull(r.MemberID), r.MemberEpoch, r.HeartbeatIntervalMillis)
	if r.Assignment != nil {
		for _, t := range r.Assignment.Topics {
			s += fmt.Sprint(" ", t.Partitions)
		}
	}
	return s
}

func TestConsumerGroupHeartbeat(t *testing.T) {
	inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
		want(t, "joining", c.consumerHeartbeat(consumerJoinRequest(1, "g", "new", "a")), "me: epoch 2, every 5000 ms [0 1]")
		sleep(time.Second)
		n.mustCreateTopic("new", 3, nil)
		resp := c.do(consumerHeartbeatRequest("g", 2)).(*kmsg.ConsumerGroupHeartbeatResponse)
		want(t, "topics after one was created", len(resp.Assignment.Topics), 2)
		sleep(time.Second)
		c.do(deleteTopicsRequest(6, "a"))
		revoked := consumerHeartbeatRequest("g", 3)
		revoked.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{{TopicID: n.topicID("new"), Partitions: []int32{0, 1, 2}}}
		want(t, "after a topic was deleted", c.consumerHeartbeat(revoked), "me: epoch 4, every 5000 ms [0 1 2]")
		want(t, "leaving", c.consumerHeartbeat(consumerHeartbeatRequest("g", -1)), "me: epoch -1, every 0 ms")
	})
}

func TestConsumerGroupConfigs(t *testing.T) {
	inSynctest(t, func(t *testing.T, _ *testBroker, c *client) {
		c.alterConfigs(groupResource("g"), "consumer.session.timeout.ms=2000", "consumer.heartbeat.interval.ms=300")
		want(t, "joining", c.consumerHeartbeat(consumerJoinRequest(1, "g", "a")), "me: epoch 2, every 300 ms [0 1]")
		want(t, "joining another group", c.consumerHeartbeat(consumerJoinRequest(1, "other", "a")), "me: epoch 2, every 5000 ms [0 1]")
		sleep(1999 * time.Millisecond)
		want(t, "within the session", c.consumerHeartbeat(consumerHeartbeatRequest("g", 2)), "me: epoch 2, every 300 ms")
		sleep(2000 * time.Millisecond)
		want(t, "after the session", c.consumerHeartbeat(consumerHeartbeatRequest("g", 2)), "UNKNOWN_MEMBER_ID")
		want(t, "the other group", c.consumerHeartbeat(consumerHeartbeatRequest("other", 2)), "me: epoch 2, every 5000 ms")
	})
}

func TestConsumerGroupHeartbeatError(t *testing.T) {
	_, c := startWithTopics(t, "there")
	for _, tt := range []struct {
		name    string
		change  func(r *kmsg.ConsumerGroupHeartbeatRequest)
		code    string
		message string
	}{
		{"group id", func(r *kmsg.ConsumerGroupHeartbeatRequest) { r.Group = "" }, "INVALID_REQUEST", "GroupId can't be empty."},
		{"member id", func(r *kmsg.ConsumerGroupHeartbeatRequest) { r.MemberID = "" }, "INVALID_REQUEST", "MemberId can't be empty."},
		{"assignor", func(r *kmsg.ConsumerGroupHeartbeatRequest) { r.ServerAssignor = kmsg.StringPtr("mine") }, "UNSUPPORTED_ASSIGNOR",
			"ServerAssignor mine is not supported. Supported assignors: uniform, range."},
		{"regular expression", func(r *kmsg.ConsumerGroupHeartbeatRequest) { r.SubscribedTopicRegex = kmsg.StringPtr("t(") }, "INVALID_REGULAR_EXPRESSION",
			"SubscribedTopicRegex `t(` is not a valid regular expression: missing closing )."},
		{"unknown group", func(r *kmsg.ConsumerGroupHeartbeatRequest) { r.MemberEpoch = 7 }, "GROUP_ID_NOT_FOUND", "Consumer group g not found."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			req := consumerJoinRequest(1, "g", "there")
			tt.change(req)
			resp := c.do(req).(*kmsg.ConsumerGroupHeartbeatResponse)
			wantCode(t, resp.ErrorCode, tt.code)
			want(t, "message", stringOrNull(resp.ErrorMessage), tt.message)
			want(t, "member, epoch and interval", fmt.Sprint(stringOrNull(resp.MemberID), resp.MemberEpoch, resp.HeartbeatIntervalMillis), "null0 0")
		})
	}
}

func TestConsumerGroupDescribeError(t *testing.T) {
	_, c := startWithTopics(t)
	c.joinGroup("classic")
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{"classic", "none", ""}
	var errors []string
	for _, g := range c.do(req).(*kmsg.ConsumerGroupDescribeResponse).Groups {
		errors = append(errors, codeName(g.ErrorCode)+": "+stringOrNull(g.ErrorMessage))
	}
	want(t, "errors", errors, []string{
		"GROUP_ID_NOT_FOUND: Group classic is not a consumer group.", "GROUP_ID_NOT_FOUND: Group none not found.", "INVALID_GROUP_ID: null",
	})
}

func TestConsumerGroupOffsets(t *testing.T) {
	_, c := startWithTopics(t, "there")
	c.do(consumerJoinRequest(1, "g", "there"))
	everyVersion(t, kmsg.OffsetCommit, func(t *testing.T, version int16) {
		req := c.offsetCommitRequest(version, "g", "there", 0, 5)
		req.MemberID, req.Generation = "me", 2
		code := "NONE"
		if version < commitEpochsSince {
			code = "UNSUPPORTED_VERSION"
		}
		want(t, "codes", offsetCommitCodes(c.do(req)), []string{code})
	})
	for epoch, code := range map[int32]string{2: "NONE", 1: "STALE_MEMBER_EPOCH"} {
		req := c.offsetFetchRequest(9, "g", "there", 0)
		req.Groups[0].MemberID, req.Groups[0].MemberEpoch = kmsg.StringPtr("me"), epoch
		wantCode(t, c.do(req).(*kmsg.OffsetFetchResponse).Groups[0].ErrorCode, code)
	}
}
