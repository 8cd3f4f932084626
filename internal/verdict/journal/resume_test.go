package journal

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// restarted plays before on a broker with a folder, and returns the next start of that broker.
func restarted(t *testing.T, o Options, before func(p *peer)) *setup {
	path := t.TempDir()
	start := func() (s *setup, stop func()) {
		s = &setup{t: t, broker: broker.New(broker.Options{})}
		o.SeesMarkers = true
		s.journal = New(s.broker, o)
		s.broker.OnMarker(s.journal.Marker)
		dir, err := datadir.Open(path, func(err error) { t.Error(err) })
		if err == nil {
			err = s.broker.Restore(dir, s.journal.Resume)
		}
		if err != nil {
			t.Fatal(err)
		}
		return s, func() { s.broker.Close(); dir.Close() }
	}
	s, stop := start()
	s.createTopics("orders", "a")
	before(s.peer("c"))
	stop()
	s, stop = start()
	t.Cleanup(stop)
	return s
}

func (s *setup) wantEqualToEarlier(records int) {
	s.t.Helper()
	r, _ := s.journal.Verdict(context.Background(), verdict.Query{Final: true})
	got := 0
	for _, d := range r.Topics[0].Doubts {
		if d.Kind == verdict.DoubtBeforeRestart {
			got = d.Records
		}
	}
	if got != records || len(r.Topics[0].Findings) > 0 {
		s.t.Errorf("want no finding, and a doubt about %d records:\n%s", records, r)
	}
}

// wantFinished checks the verdict on a topic without new records.
func (s *setup) wantFinished(t *testing.T, retries uint64) {
	t.Helper()
	s.wantReport(t, "finished", verdict.Query{}, "orders exactly_once")
	s.wantCounts(0, retries)
	if r, _ := s.journal.Verdict(context.Background(), verdict.Query{}); !r.Produced() || !r.Stored() {
		s.t.Errorf("got Produced %v and Stored %v", r.Produced(), r.Stored())
	}
}

func (s *setup) wantCounts(records, retries uint64) {
	s.t.Helper()
	if c := s.verdict().Counts; c.Records != records || c.Duplicates != retries {
		s.t.Errorf("got %+v, want %d records and %d recognized retries", c, records, retries)
	}
}

func numbered(prefix string, n int) (values []string) {
	for i := range n {
		values = append(values, fmt.Sprint(prefix, i))
	}
	return values
}

func TestResume(t *testing.T) {
	t.Run("without new records", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(plain("a")) })
		s.wantReport(t, "", verdict.Query{}, "")
	})
	t.Run("an idempotent retry", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(by(7, 0, "a")) })
		s.peer("c").send(by(7, 0, "a"))
		s.wantFinished(t, 1)
		s.peer("c").send(by(7, 1, "b"))
		s.wantReport(t, "with a new record", verdict.Query{}, "orders exactly_once")
		s.wantCounts(1, 1)
	})
	t.Run("a retry without idempotence, in another batch", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(plain("a", "b")) })
		s.peer("c").send(plain("b", "c"))
		s.wantReport(t, "", verdict.Query{}, "orders undecided doubt=before_restart")
		if r, _ := s.journal.Verdict(t.Context(), verdict.Query{Final: true, Strict: true}); r.State != verdict.NotExactlyOnce {
			t.Errorf("the strict verdict is:\n%s", r)
		}
		s.journal.Reset()
		s.peer("c").send(plain("a"))
		s.wantReport(t, "after a reset", verdict.Query{}, "orders exactly_once")
		s.wantCounts(1, 0)
	})
	t.Run("a new producer repeats a record in another partition", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(by(7, 0, "a")) })
		s.peer("c").sendTo("orders", 1, by(8, 0, "a").raw())
		s.wantEqualToEarlier(1)
	})
	t.Run("a late retry in a busy partition", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(plain("a")) })
		s.peer("other").send(by(8, 0, numbered("x", DefaultHistorySize/eagerShare)...))
		s.peer("c").send(plain("a"))
		s.wantEqualToEarlier(1)
	})
	t.Run("both copies follow the start", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(by(7, 0, "a")) })
		p := s.peer("c")
		p.send(by(7, 1, "b"))
		p.send(by(7, 2, "b").at(2000))
		if got := s.verdict().Doubts; len(got) != 1 || got[0].Kind != verdict.DoubtEqual {
			t.Errorf("got the doubts %v", got)
		}
	})
	t.Run("only the last records are compared", func(t *testing.T) {
		values := numbered("v", tailRecords+10)
		s := restarted(t, Options{}, func(p *peer) {
			for _, v := range values {
				p.send(plain(v))
			}
		})
		s.peer("c").send(plain(values...))
		s.wantEqualToEarlier(tailRecords)
		got := s.verdict().Limits
		if len(got) != 1 {
			t.Fatalf("got the limits %q", got)
		}
		savedtext.Check(t, "limit", got[0])
	})
}

// restartedInTransaction returns a broker with the open transaction "tx", which has the record "a", and its producer id.
func restartedInTransaction(t *testing.T) (s *setup, id int64) {
	s = restarted(t, Options{}, func(p *peer) {
		p.preload("a", 10)
		initialize := &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: new("tx"), TransactionTimeoutMillis: 60_000, ProducerID: -1, ProducerEpoch: -1}
		id = p.handle(initialize).Result.(*kmsg.InitProducerIDResponse).ProducerID
		p.writeRecord("tx", id, 0, 0, "-", "a")
	})
	return s, id
}

// The restart has removed the member of a group, so its transaction fails.
func TestResumeFailedTransaction(t *testing.T) {
	for name, tt := range map[string]struct {
		from int64
		want string
	}{
		"the consumer goes back": {0, "orders exactly_once"},
		"the consumer goes on":   {5, "orders undecided doubt=aborted"},
	} {
		t.Run(name, func(t *testing.T) {
			s, id := restartedInTransaction(t)
			p := s.peer("c")
			p.handle(&kmsg.TxnOffsetCommitRequest{
				Version: 5, TransactionalID: "tx", ProducerID: id, Group: "g", MemberID: "removed", Generation: 1,
				Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "a", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 5}}}},
			})
			end := &kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id}
			p.handle(end)
			<-time.After(time.Millisecond)
			p.join("g")
			p.fetchInput(tt.from)
			p.writeRecord("tx", id, 0, 1, "-", "b")
			p.sendOffset(end, "a", 10)
			p.handle(&kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id, Commit: true})
			s.wantReport(t, "", verdict.Query{Topics: []string{"orders"}}, tt.want)
		})
	}
}

func TestResumeTransaction(t *testing.T) {
	t.Run("only its commit follows the start", func(t *testing.T) {
		s, id := restartedInTransaction(t)
		s.peer("c").handle(&kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id, Commit: true})
		s.wantFinished(t, 0)
	})
	for name, tt := range map[string]struct {
		commit  bool
		equal   int
		aborted uint64
	}{
		"committed after the start": {true, 1, 0},
		"aborted after the start":   {false, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, id := restartedInTransaction(t)
			p := s.peer("c")
			p.writeRecord("tx", id, 0, 1, "-", "b")
			p.handle(&kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id, Commit: tt.commit})
			p.send(plain("a"))
			s.wantEqualToEarlier(tt.equal)
			if c := s.verdict().Counts; c.Records != 2 || c.Batches != 2 || c.Aborted != tt.aborted {
				t.Errorf("got %+v, want 2 records in 2 batches, and %d aborted", c, tt.aborted)
			}
		})
	}
}
