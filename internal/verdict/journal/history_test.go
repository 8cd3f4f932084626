package journal

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// eachWay runs a test in virtual time: with each way to keep the history, and with markers that are reported or inferred.
func eachWay(t *testing.T, rules []string, test func(t *testing.T, s *setup)) {
	for name, o := range histories {
		for _, o.SeesMarkers = range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, sees markers: %v", name, o.SeesMarkers), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newSetup(t, o, rules...)
					if o.SeesMarkers {
						s.broker.OnMarker(s.journal.Marker)
					}
					s.peer("c").sendTo("audit", 0, plain("first").raw())
					test(t, s)
				})
			})
		}
	}
}

// A delayed commit ends the next transaction, whose abort then fails.
func TestLateCommit(t *testing.T) {
	eachWay(t, []string{"delay 1s before end_txn"}, func(_ *testing.T, s *setup) {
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
		s.wantVerdict(`
orders is not exactly once (seed 0)
  commit unconfirmed  offset 2 holds key "unwanted", but the client does not know: a delayed commit of the transaction before ended this one, and its abort then failed with INVALID_TXN_STATE
    caused by "delay 1s before end_txn"
    to do: use a client with transaction version 2 (KIP-890)`)
	})
}

func TestOpenTransaction(t *testing.T) {
	eachWay(t, nil, func(_ *testing.T, s *setup) {
		p := s.peer("c")
		p.handle(p.writeOutput("tx", "o-0", "", 0))
		p.writeOutput("tx", "o-1 o-2", "", 0)
		p.send(plain("later"))
		s.wantVerdict(`
orders is not exactly once (seed 0)
  never committed  2 records, key "o-1" to key "o-2", of transaction "tx", which is still open
    to do: commit or abort each transaction before the program ends, and before it times out
  note  transaction "tx" is open since offset 2 of partition 0, and hides 1 later record from consumers with read_committed`)
	})
}

func TestReadOfAbortedRecords(t *testing.T) {
	eachWay(t, nil, func(_ *testing.T, s *setup) {
		p := s.peer("c")
		p.abortOutput("tx", "o-0", "")
		p.handle(p.writeOutput("tx", "o-1", "", 0))
		s.peer("reader").fetch("orders", 0, 1<<20)
		s.wantVerdict(`
orders is exactly once: 2 records in 2 batches, 1 record aborted
  note  consumer "reader" may have read aborted records: it needs isolation.level=read_committed`)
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
	s.wantVerdict(`
orders is pending: not everything could be judged
  limit  transaction "tx" could not be judged, because its records cannot be read any more: keep the records until the verdict`)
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
	if v := s.verdict(); v.State != verdict.Pending || !strings.Contains(v.String(), "limit  later records could not be judged") {
		t.Error(v)
	}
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
