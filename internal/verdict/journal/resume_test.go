package journal

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/datadir"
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

const sinceStart = "note: the verdict is only about the records since the broker's restart"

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
func (s *setup) wantFinished(retries string) {
	s.t.Helper()
	s.wantReport(verdict.Query{}, "orders is exactly once: 0 records in 0 batches"+retries+"\n"+sinceStart)
	if r, _ := s.journal.Verdict(context.Background(), verdict.Query{}); !r.Produced() || !r.Stored() {
		s.t.Errorf("got Produced %v and Stored %v", r.Produced(), r.Stored())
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
		s.wantReport(verdict.Query{}, "no batch was produced since the start")
	})
	t.Run("an idempotent retry", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(by(7, 0, "a")) })
		s.peer("c").send(by(7, 0, "a"))
		s.wantFinished(", 1 retry recognized")
		s.peer("c").send(by(7, 1, "b"))
		s.wantReport(verdict.Query{}, "orders is exactly once: 1 record in 1 batch, 1 retry recognized\n"+sinceStart)
	})
	t.Run("a retry without idempotence, in another batch", func(t *testing.T) {
		s := restarted(t, Options{}, func(p *peer) { p.send(plain("a", "b")) })
		s.peer("c").send(plain("b", "c"))
		s.wantReport(verdict.Query{}, `
orders is UNDECIDED (seed 0): 2 records in 1 batch
  doubt  1 record equals one from before the broker's restart: on purpose, or written twice? (value "b")
    decided by --expect at-least-once if duplicates are harmless
`+sinceStart)
		if r, _ := s.journal.Verdict(t.Context(), verdict.Query{Final: true, Strict: true}); r.State != verdict.NotExactlyOnce {
			t.Errorf("the strict verdict is:\n%s", r)
		}
		s.journal.Reset()
		s.peer("c").send(plain("a"))
		s.wantReport(verdict.Query{}, "orders is exactly once: 1 record in 1 batch")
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
		if got := s.verdict().Limits; len(got) != 1 || !strings.HasPrefix(got[0], "10 older records from before the broker's restart") {
			t.Errorf("got the limits %q", got)
		}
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
		"the consumer goes back": {0, "orders is exactly once: 1 record in 1 batch"},
		"the consumer goes on":   {5, "a transaction failed across the broker's restart, and its consumer group went on"},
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
			if r, _ := s.journal.Verdict(t.Context(), verdict.Query{Final: true}); !strings.Contains(r.String(), tt.want) {
				t.Errorf("got %s, want %s", r, tt.want)
			}
		})
	}
}

func TestResumeTransaction(t *testing.T) {
	t.Run("only its commit follows the start", func(t *testing.T) {
		s, id := restartedInTransaction(t)
		s.peer("c").handle(&kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id, Commit: true})
		s.wantFinished("")
	})
	for name, tt := range map[string]struct {
		commit bool
		equal  int
		want   string
	}{
		"committed after the start": {true, 1, "2 records in 2 batches"},
		"aborted after the start":   {false, 0, "2 records in 2 batches, 1 record aborted"},
	} {
		t.Run(name, func(t *testing.T) {
			s, id := restartedInTransaction(t)
			p := s.peer("c")
			p.writeRecord("tx", id, 0, 1, "-", "b")
			p.handle(&kmsg.EndTxnRequest{Version: 3, TransactionalID: "tx", ProducerID: id, Commit: tt.commit})
			p.send(plain("a"))
			s.wantEqualToEarlier(tt.equal)
			if got := s.verdict().String(); !strings.Contains(got, ": "+tt.want+"\n") {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}
