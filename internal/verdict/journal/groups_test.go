package journal

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// preload writes batches of one record that the journal does not see.
func (p *peer) preload(topic string, n int) {
	for i := range n {
		req := p.request(produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: topic}: plain(fmt.Sprint(i)).raw()}))
		req.Mode = wire.Internal
		p.journal.Handle(p.t.Context(), req)
	}
}

// join sends what a consumer of the topic a sends first. The broker rejects the JoinGroup request, which the journal does not mind.
func (p *peer) join(group string) {
	p.handle(&kmsg.JoinGroupRequest{Version: 5, Group: group})
	p.handle(&kmsg.OffsetFetchRequest{Version: 5, Group: group, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}}})
}

// fetchInput reads the topic a from an offset to its end.
func (p *peer) fetchInput(offset int64) { p.fetch("a", offset, 1<<20) }

func (p *peer) fetch(topic string, offset int64, maxBytes int32) {
	p.handle(&kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxBytes: maxBytes, SessionEpoch: -1, Topics: []kmsg.FetchRequestTopic{{
		Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset, PartitionMaxBytes: maxBytes, CurrentLeaderEpoch: -1, LastFetchedEpoch: -1}},
	}}})
}

func (p *peer) commitInput(group string, offset int64) { p.commitAs(group, "", -1, offset) }

// member joins a group without asking for its offsets, and returns how to commit as that member.
func (p *peer) member(group string) (commit func(offset int64)) {
	joined := p.handle(&kmsg.JoinGroupRequest{
		Version: 3, Group: group, ProtocolType: "consumer", SessionTimeoutMillis: 30_000, RebalanceTimeoutMillis: 30_000, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
	}).Response.(*kmsg.JoinGroupResponse)
	p.handle(&kmsg.SyncGroupRequest{Version: 3, Group: group, Generation: joined.Generation, MemberID: joined.MemberID})
	return func(offset int64) { p.commitAs(group, joined.MemberID, joined.Generation, offset) }
}

func (p *peer) commitAs(group, member string, generation int32, offset int64) {
	p.handle(&kmsg.OffsetCommitRequest{Version: 7, Group: group, MemberID: member, Generation: generation, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: "a", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}},
	}}})
}

// wantReport compares the final verdict with the name and the outline of each topic, and with a saved text of t.
func (s *setup) wantReport(t testing.TB, label string, q verdict.Query, want string) verdict.Report {
	t.Helper()
	q.Final = true
	r, err := s.journal.Verdict(t.Context(), q)
	var topics []string
	for _, v := range r.Topics {
		topics = append(topics, v.Name+" "+outline(v))
	}
	if got := strings.Join(topics, "; "); err != nil || got != want {
		t.Errorf("got %q and error %v, want %q:\n%s", got, err, want, r)
	}
	savedtext.Check(t, label, r.String())
	return r
}

// histories are played with every batch hashed at once, and with all but the first left to the log.
var histories = map[string]Options{"hashed": {}, "in runs": {HistorySize: 199}}

func TestGroups(t *testing.T) {
	restart := func(s *setup, outputs ...string) {
		for _, output := range outputs {
			p := s.peer("service")
			p.join("billing")
			p.fetchInput(0)
			<-time.After(time.Millisecond)
			p.send(plain(output))
			<-time.After(time.Millisecond)
		}
		s.peer("service").commitInput("billing", 10)
	}
	for _, tt := range []struct {
		name, rule string
		q          verdict.Query
		play       func(s *setup, p *peer)
		want       string // see wantReport
	}{
		{"a consumer stalls", "", verdict.Query{}, func(s *setup, p *peer) {
			s.journal.Declare("a")
			s.journal.Declare("audit")
			p.join("billing")
			p.fetch("a", 0, 1)
			p.commitInput("billing", 1)
		}, "orders exactly_once"},
		{"a restart writes its output again", "", verdict.Query{}, func(s *setup, _ *peer) { restart(s, "o-1=v", "o-1=v") }, "a exactly_once doubt=read_again; orders undecided probably_duplicated"},
		{"a doubt fails a strict verdict", "", verdict.Query{Strict: true, Topics: []string{"a"}}, func(s *setup, _ *peer) { restart(s, "o-1=v", "o-1=w") }, "a not_exactly_once doubt=read_again"},
		{"at least once has no doubt about duplicates", "", verdict.Query{Strict: true, Expect: verdict.PromiseAtLeastOnce},
			func(s *setup, _ *peer) { restart(s, "o-1=v", "o-1=w") }, "orders exactly_once"},
		{"a member of a Streams group takes over", "", verdict.Query{Expect: verdict.PromiseAtLeastOnce}, func(_ *setup, p *peer) {
			p.join("billing")
			p.fetchInput(0)
			<-time.After(time.Millisecond)
			p.handle(&kmsg.StreamsGroupHeartbeatRequest{Group: "billing"})
			p.fetchInput(0)
		}, "orders exactly_once"},
		{"a reset skips input", "error OFFSET_OUT_OF_RANGE before fetch nth=2", verdict.Query{}, func(_ *setup, p *peer) {
			p.join("billing")
			p.fetch("a", 0, 1)
			p.fetchInput(1)
			p.fetchInput(10)
			p.commitInput("billing", 10)
		}, "a not_exactly_once skipped; orders exactly_once"},
		{"a reset in one of two groups with one client id", "error OFFSET_OUT_OF_RANGE before fetch nth=3", verdict.Query{Topics: []string{"a"}}, func(s *setup, p *peer) {
			other := s.peer("service")
			p.join("billing")
			other.join("audit")
			p.fetch("a", 0, 1) // counts for audit, and the other connection for billing
			other.fetch("a", 0, 1)
			other.fetchInput(1)
			other.fetchInput(10)
			p.fetchInput(1)
			p.commitInput("billing", 10)
		}, "a undecided doubt=passed"},
		{"a reset after another group with the client id has ended", "error OFFSET_OUT_OF_RANGE before fetch nth=3", verdict.Query{Topics: []string{"a"}}, func(s *setup, p *peer) {
			p.join("audit")
			p.fetchInput(0)
			p.commitInput("audit", 10)
			p = s.peer("service")
			p.join("billing")
			p.fetch("a", 0, 1)
			p.fetchInput(1)
			p.fetchInput(10)
			p.commitInput("billing", 10)
		}, "a not_exactly_once skipped"},
		{"a lost response is not a read", "disconnect after fetch", verdict.Query{}, func(s *setup, p *peer) {
			p.join("billing")
			p.fetchInput(0)
			s.peer("service").fetchInput(0)
		}, "orders exactly_once"},
		{"the first fetch is lost", "disconnect before fetch", verdict.Query{Topics: []string{"a"}}, func(s *setup, p *peer) {
			p.join("billing")
			p.fetchInput(0)
			p = s.peer("service")
			p.fetchInput(10)
			p.commitInput("billing", 10)
		}, "a undecided doubt=passed"},
		{"a consumer that asks for no offset counts from its first commit", "", verdict.Query{}, func(_ *setup, p *peer) {
			p.fetch("a", 5, 1)
			p.commitInput("billing", 6)
			p.fetchInput(6)
			p.commitInput("billing", 10)
		}, "orders exactly_once"},
		{"a member commits before it fetches, and then seeks", "", verdict.Query{Topics: []string{"a"}}, func(_ *setup, p *peer) {
			commit := p.member("billing")
			commit(0)
			for range 20 { // so that the events are folded
				commit(2)
			}
			p.fetchInput(6)
			commit(10)
		}, "a exactly_once doubt=passed"},
		{"a member begins at its first commit", "", verdict.Query{Strict: true}, func(_ *setup, p *peer) {
			commit := p.member("billing")
			commit(6)
			p.fetchInput(6)
			commit(10)
		}, "orders exactly_once"},
		{"an admin tool moves a group that has only committed", "", verdict.Query{Strict: true}, func(s *setup, p *peer) {
			p.member("billing")(0)
			<-time.After(time.Minute) // the session of the member ends
			s.peer("tool").commitInput("billing", 6)
			p.fetchInput(6)
		}, "orders exactly_once"},
		{"a member that asks for no offset has fetched more than it commits", "", verdict.Query{Strict: true}, func(_ *setup, p *peer) {
			commit := p.member("billing")
			p.fetchInput(0)
			commit(3)
			p.fetchInput(10)
			commit(10)
		}, "orders exactly_once"},
		{"three consumers with one client id", "", verdict.Query{}, func(s *setup, p *peer) {
			other := s.peer("service")
			p.join("billing")
			other.join("audit")
			p.fetchInput(0)
			other.fetchInput(0)
			p.commitInput("billing", 10)
			other.commitInput("audit", 10)
			s.peer("service").fetchInput(0) // without a group
		}, "orders exactly_once"},
	} {
		for name, o := range histories {
			t.Run(tt.name+", "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newSetup(t, o)
					if tt.rule != "" {
						s = newSetup(t, o, tt.rule)
					}
					p := s.peer("service")
					p.preload("a", 10)
					p.send(plain("first"))
					tt.play(s, p)
					s.wantReport(variant{t, "TestGroups"}, tt.name, tt.q, tt.want)
				})
			})
		}
	}
}

// A consumer commits after each record, far more often than the history has room for.
func TestGroupEventsAreFolded(t *testing.T) {
	s := newSetup(t, Options{HistorySize: 400})
	p := s.peer("service")
	p.preload("a", 300)
	p.join("billing")
	for offset := range int64(290) {
		p.fetch("a", offset, 1)
		p.commitInput("billing", offset+1)
	}
	r := s.wantReport(t, "", verdict.Query{}, "")
	if want := []verdict.Group{{Name: "billing", Topic: "a", Consumed: 290, Lag: 10}}; !slices.Equal(r.Groups, want) {
		t.Errorf("got the groups %v, want %v", r.Groups, want)
	}
}
