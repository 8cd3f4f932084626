package journal

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// eachWay runs a test in virtual time: with each way to keep the history, and with markers that are reported or inferred.
func eachWay(t *testing.T, rules []string, test func(t testing.TB, s *setup)) {
	shared := t.Name()
	for name, o := range histories {
		for _, o.SeesMarkers = range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, sees markers: %v", name, o.SeesMarkers), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newSetup(t, o, rules...)
					if o.SeesMarkers {
						s.broker.OnMarker(s.journal.Marker)
					}
					s.peer("c").sendTo("audit", 0, plain("first").raw())
					test(variant{t, shared}, s)
				})
			})
		}
	}
}

// A delayed commit ends the next transaction, whose abort then fails.
func TestLateCommit(t *testing.T) {
	eachWay(t, []string{"delay 1s before end_txn"}, func(t testing.TB, s *setup) {
		p := s.peer("c")
		commit := p.writeOutput("tx", "wanted", "", 0)
		commit.Version = 4
		go s.peer("c").handle(commit)
		<-time.After(500 * time.Millisecond)
		p.handle(commit)
		p.writeRecord("tx", commit.ProducerID, commit.ProducerEpoch, 1, "unwanted", "")
		<-time.After(time.Second)
		abort := *commit
		abort.Commit = false
		p.handle(&abort)
		s.wantVerdict(t, "not_exactly_once commit_unconfirmed")
	})
}

func TestOpenTransaction(t *testing.T) {
	eachWay(t, nil, func(t testing.TB, s *setup) {
		p := s.peer("c")
		p.handle(p.writeOutput("tx", "o-0", "", 0))
		p.writeOutput("tx", "o-1 o-2", "", 0)
		p.send(plain("later"))
		s.wantVerdict(t, "not_exactly_once never_committed")
	})
}

func TestReadOfAbortedRecords(t *testing.T) {
	eachWay(t, nil, func(t testing.TB, s *setup) {
		p := s.peer("c")
		p.abortOutput("tx", "o-0", "")
		p.handle(p.writeOutput("tx", "o-1", "", 0))
		s.peer("reader").fetch("orders", 0, 1<<20)
		s.wantVerdict(t, "exactly_once")
	})
}

// Retention removes the records of a run before anything has gone wrong.
func TestRemovedRun(t *testing.T) {
	s := newSetup(t, histories["in runs"], "error UNKNOWN_SERVER_ERROR before end_txn")
	p := s.peer("c")
	p.send(plain("first"))
	commit := p.writeOutput("tx", "o-0", "", 0)
	all := p.request(&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}})
	all.Mode = wire.Internal
	s.journal.Handle(t.Context(), all)
	p.handle(commit)
	s.wantVerdict(t, "pending")
}

// A long run keeps its findings, and its history stays within the limit.
func TestHistoryIsFolded(t *testing.T) {
	const size = 500
	rules := []string{"disconnect after produce topic=orders", "disconnect after produce topic=scratch attempt=1 times=all"}
	for _, faults := range []int{0, 2} {
		synctest.Test(t, func(t *testing.T) {
			s := newSetup(t, Options{HistorySize: size}, rules[:faults]...)
			for range 1 + faults/2 {
				s.peer("c").send(plain("o-0"))
			}
			for i := range 150 {
				p := s.peer("c")
				for range 1 + faults/2 {
					s.peer("c").sendTo("scratch", 0, by(1, int32(i), fmt.Sprint(i)).raw())
				}
				p.handle(p.writeOutput("tx", fmt.Sprint("t-", i), "", 0))
				if <-time.After(time.Millisecond); s.journal.state.history.size > size {
					t.Fatalf("the history has the size %d", s.journal.state.history.size)
				}
			}
			r, err := s.journal.Verdict(t.Context(), verdict.Query{Final: true})
			if err != nil || len(r.Topics) != 2 || r.Topics[0].Totals[verdict.Duplicated] != faults/2 || len(r.Topics[0].Totals) != faults/2 ||
				r.Topics[1].State != verdict.ExactlyOnce || s.journal.state.history.Incomplete {
				t.Errorf("%d faults: %v, %s", faults, err, r)
			}
		})
	}
}

// Records that stay in doubt cannot be folded. A verdict that misses some is never exactly once.
func TestHistoryIsFull(t *testing.T) {
	s := newSetup(t, Options{HistorySize: 100}, "error NOT_LEADER_OR_FOLLOWER before produce attempt=1 times=all")
	for i := range 100 {
		for range 2 {
			s.peer("c").send(plain(fmt.Sprint(i)))
		}
	}
	v := s.verdict()
	if v.State != verdict.Pending || len(v.Limits) == 0 {
		t.Error(v)
	}
	savedtext.Check(t, "limits", strings.Join(v.Limits, "\n"))
}

// The rest of a topic may equal that of a run without faults although a record was stored twice.
func TestContentsAfterDeleteRecords(t *testing.T) {
	s := newSetup(t, Options{})
	p := s.peer("service")
	p.send(plain("o-1=v"))
	if _, err := s.journal.Contents(t.Context(), "orders"); err != nil {
		t.Fatal(err)
	}
	p.handle(&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}})
	if _, err := s.journal.Contents(t.Context(), "orders"); err != errThinned {
		t.Errorf("got %v, want %v", err, errThinned)
	}
}
