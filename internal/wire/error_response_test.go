package wire

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// integration/kafka compares failed and denied requests with Kafka. In these cases, the error decides on the level.
func TestLevelOfError(t *testing.T) {
	fetch := &kmsg.FetchRequest{Version: 12, Topics: []kmsg.FetchRequestTopic{{Topic: "t", Partitions: make([]kmsg.FetchRequestTopicPartition, 1)}}}
	offsets := &kmsg.OffsetFetchRequest{Version: 7, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0}}}}
	allOffsets := &kmsg.OffsetFetchRequest{Version: 7}
	leave := &kmsg.LeaveGroupRequest{Version: 3, Members: []kmsg.LeaveGroupRequestMember{{MemberID: "m"}}}
	for _, c := range []struct {
		req     kmsg.Request
		err     *kerr.Error
		inEntry bool
	}{
		{fetch, kerr.NotLeaderForPartition, true},
		{fetch, kerr.FetchSessionIDNotFound, false},
		{offsets, kerr.UnstableOffsetCommit, true},
		{offsets, kerr.CoordinatorLoadInProgress, false},
		{allOffsets, kerr.UnstableOffsetCommit, false},
		{leave, kerr.UnknownMemberID, true},
		{leave, kerr.NotCoordinator, false},
	} {
		resp := ErrorResponse(c.req, c.err.Code, "")
		want := []int16{c.err.Code}
		if c.inEntry {
			want = append(want, 0)
		}
		got := codesIn(resp)
		slices.Sort(got)
		slices.Reverse(got)
		if !slices.Equal(got, want) || failsAsWhole(resp) == c.inEntry {
			t.Errorf("%s in %T: got %+v", c.err.Message, c.req, resp)
		}
	}
}

func TestRejectPartitionsOfTransaction(t *testing.T) {
	body := &kmsg.AddPartitionsToTxnRequest{Version: 3, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0, 1}}}}
	serve := func(*Request) Reply { t.Error("a partition was added"); return Reply{} }
	reply, _ := RejectPartitions(&Request{Body: body}, odd, kerr.UnknownTopicOrPartition.Code, "", serve)
	if got, want := codesIn(reply.Response), []int16{0, kerr.OperationNotAttempted.Code, kerr.UnknownTopicOrPartition.Code}; !slices.Equal(got, want) {
		t.Errorf("got the codes %v, want %v", got, want)
	}
}
