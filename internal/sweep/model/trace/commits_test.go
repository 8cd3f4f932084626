package trace

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (p *program) commitAs(group string, offset int64) {
	topics := []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}}
	p.send(1, &kmsg.OffsetCommitRequest{Group: group, Topics: topics},
		&kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{}}}}})
}

func TestCommitsOfGroups(t *testing.T) {
	for name, c := range map[string]struct {
		counted []string // nil without CountGroups
		want    [3]int64 // after each commit
	}{
		"all that have committed":     {nil, [3]int64{12, 1, 5}},
		"both count":                  {[]string{"billing", "metrics"}, [3]int64{0, 1, 5}},
		"one counts":                  {[]string{"metrics"}, [3]int64{12, 12, 12}},
		"the furthest, if none count": {[]string{}, [3]int64{12, 12, 12}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProgram()
			if c.counted != nil {
				p.CountGroups(func(Partition) []string { return c.counted })
			}
			var got [3]int64
			for i, group := range []string{"metrics", "billing", "billing"} {
				p.commitAs(group, []int64{12, 1, 5}[i])
				got[i] = p.State().Inputs[orders].Committed
			}
			if got != c.want {
				t.Errorf("got %d, want %d", got, c.want)
			}
		})
	}
}

func TestRewinds(t *testing.T) {
	p := newProgram()
	for _, offset := range []int64{3, 3, 2, 4} {
		p.commitAs("billing", offset)
	}
	if s := p.State(); len(s.Commits) != 2 || len(s.Rewinds) != 1 || s.Rewinds[0].Offset != 2 {
		t.Errorf("commits %v, rewinds %v", s.Commits, s.Rewinds)
	}
}

func TestRejectedTxnOffsetCommit(t *testing.T) {
	for code, want := range map[int16]int64{0: 4, kerr.IllegalGeneration.Code: 0} {
		p := newProgram()
		topics := []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 4}}}}
		p.send(1, &kmsg.TxnOffsetCommitRequest{Topics: topics},
			&kmsg.TxnOffsetCommitResponse{Topics: []kmsg.TxnOffsetCommitResponseTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitResponseTopicPartition{{ErrorCode: code}}}}})
		p.send(1, &kmsg.EndTxnRequest{Commit: true}, &kmsg.EndTxnResponse{})
		if got := p.State().Inputs[orders].Committed; got != want || (p.Events()[0].Error == "") != (code == 0) {
			t.Errorf("error %d: committed at %d, want %d; events: %+v", code, got, want, p.Events())
		}
	}
}

func TestGroupThatOnlyReads(t *testing.T) {
	p := newProgram()
	p.send(1, &kmsg.JoinGroupRequest{Group: "billing"}, &kmsg.JoinGroupResponse{MemberID: "m"})
	p.send(1, &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{
		{Group: "billing", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}}},
		{Group: "watched", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}}},
	}}, &kmsg.OffsetFetchResponse{})
	groups := p.State().Inputs[orders].Groups
	if _, ok := groups["billing"]; !ok || len(groups) != 1 {
		t.Errorf("got %v, want only the group that the program has joined", groups)
	}
}
