package trace

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestNewAssignment(t *testing.T) {
	for _, c := range []struct {
		name            string
		owned, assigned []int32 // nil if omitted
		newEpoch, want  bool
	}{
		{name: "a heartbeat without news"},
		{name: "the first member joins", owned: []int32{}, assigned: []int32{0, 1}, newEpoch: true, want: true},
		{name: "a member joins and waits for a partition", owned: []int32{}, assigned: []int32{}, newEpoch: true},
		{name: "another member has given it up", assigned: []int32{1}, want: true},
		{name: "it comes after a request with all fields", owned: []int32{0}, assigned: []int32{0, 1}, want: true},
		{name: "the same assignment again", owned: []int32{0, 1}, assigned: []int32{0, 1}},
		{name: "the same in a new epoch", owned: []int32{0, 1}, assigned: []int32{0, 1}, newEpoch: true, want: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			req, resp := &kmsg.ConsumerGroupHeartbeatRequest{}, &kmsg.ConsumerGroupHeartbeatResponse{}
			if c.owned != nil {
				req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{{Partitions: c.owned}}
			}
			if c.assigned != nil {
				resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{
					Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{{Partitions: c.assigned}},
				}
			}
			if c.newEpoch {
				resp.MemberEpoch++
			}
			if got := hasNewAssignment(req, resp); got != c.want {
				t.Errorf("got %t, want %t", got, c.want)
			}
		})
	}
}
