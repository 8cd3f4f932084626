package trace

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestErrorsAfterTheFault(t *testing.T) {
	p := newProgram()
	for range 2 {
		p.send(1, &kmsg.MetadataRequest{}, &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{
			{Topic: new("orders")}, {Topic: new("dlq"), ErrorCode: kerr.UnknownTopicOrPartition.Code},
		}})
		p.send(1, &kmsg.JoinGroupRequest{}, &kmsg.JoinGroupResponse{ErrorCode: kerr.MemberIDRequired.Code})
		p.send(1, &kmsg.HeartbeatRequest{}, &kmsg.HeartbeatResponse{ErrorCode: kerr.UnknownMemberID.Code})
		p.Note(Event{Kind: Disturbed, Fault: "outage"})
	}
	if got := p.State().Errors; len(got) != 2 || got[0].Topic != "dlq" || got[1].Error != "UNKNOWN_MEMBER_ID" {
		t.Errorf("got %+v", got)
	}
}
