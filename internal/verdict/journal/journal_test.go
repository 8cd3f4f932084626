package journal

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// A rule that drops a response drops all later ones of the connection, too.
func TestEventsAfterDrop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSetup(t, Options{}, "drop after produce")
		server := wire.NewServer(s.journal, nil, zap.NewNop())
		here, there := net.Pipe()
		if err := server.ServeConn(there, wire.AdvertisedAddr{Node: 1, Host: "localhost", Port: 9092}); err != nil {
			t.Fatal(err)
		}
		for i := range int32(3) {
			tp := wire.TopicPartition{Topic: "orders"}
			req := produceRequest(-1, map[wire.TopicPartition][]byte{tp: by(1000, i, fmt.Sprint(i)).raw()})
			frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID("raw")).AppendRequest(nil, req, i)
			if _, err := here.Write(frame); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		here.Close()
		server.Shutdown(t.Context())
		s.wantEvents(
			"#1 raw/1 orders-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; response dropped (drop after produce)",
			"#2 raw/1 orders-0 producer 1000 epoch 0 sequence 1: accepted at offset 1; response dropped",
			"#3 raw/1 orders-0 producer 1000 epoch 0 sequence 2: accepted at offset 2; response dropped",
		)
		s.wantVerdict(t, "not_exactly_once unconfirmed")
	})
}

// A crash cancels the context of the requests that the broker is handling.
func TestVerdictAfterCrash(t *testing.T) {
	s := newSetup(t, Options{}, "disconnect after produce nth=2")
	p := s.peer("c")
	p.send(by(1000, 0, "o-0=v"))
	crashed, cancel := context.WithCancel(t.Context())
	cancel()
	reused := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "orders"}: by(1000, 0, "o-1=v").raw()})
	s.journal.Handle(crashed, p.request(reused))
	s.wantVerdict(t, "not_exactly_once missing")
}

func TestAcrossReset(t *testing.T) {
	t.Run("a sequence number is used again", func(t *testing.T) {
		s := newSetup(t, Options{})
		p := s.peer("c")
		p.send(by(1000, 0, "o-0=v"))
		s.journal.Reset()
		p.send(by(1000, 0, "o-1=v"))
		if v := s.verdict(); v.Totals[verdict.FalselyAcknowledged] != 1 {
			t.Error(v)
		}
	})
	for value, want := range map[string]verdict.State{"o-0=v": verdict.ExactlyOnce, "o-2=v": verdict.NotExactlyOnce} {
		// librdkafka does not send a rejected batch again once a later one is acknowledged.
		t.Run("a rejection of "+value+" with the sequence number of a stored batch", func(t *testing.T) {
			s := newSetup(t, Options{}, "error NOT_LEADER_OR_FOLLOWER after produce nth=1", "error NOT_LEADER_OR_FOLLOWER before produce nth=2")
			p := s.peer("c")
			p.send(by(1000, 0, "o-0=v"))
			s.journal.Reset()
			s.journal.Reset() // a test without records
			p.send(by(1000, 0, value))
			p.send(by(1000, 1, "o-1=v"))
			if v := s.verdict(); v.State != want {
				t.Error(v)
			}
		})
	}
	t.Run("a request has waited on its connection", func(t *testing.T) {
		s := newSetup(t, Options{}, "disconnect before produce")
		req := s.peer("c").request(produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "orders"}: plain("o-0").raw()}))
		req.Arrived = time.Now().Add(-time.Second)
		s.journal.Reset()
		s.journal.Handle(t.Context(), req)
		if v := s.verdict(); len(v.Findings) > 0 {
			t.Error(v)
		}
		req.Estimated = true // so it may belong to the next test
		s.journal.Handle(t.Context(), req)
		if v := s.verdict(); v.Counts.Records != 1 {
			t.Error(v)
		}
	})
}

// beginTransaction gets a producer for a transactional id. It returns that request, and one for a record in a transaction.
func (p *peer) beginTransaction(id string) (*kmsg.InitProducerIDRequest, *kmsg.ProduceRequest) {
	initialize := kmsg.NewPtrInitProducerIDRequest()
	initialize.Version, initialize.TransactionalID, initialize.TransactionTimeoutMillis = 4, &id, 60_000
	producer := p.handle(initialize).Result.(*kmsg.InitProducerIDResponse).ProducerID
	batch := fixture.NewBatch(fixture.Values("o-0"), fixture.WithProducer(producer, 0, 0), fixture.WithAttributes(0x10))
	record := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "orders"}: batch})
	record.Version, record.TransactionID = 12, &id
	return initialize, record
}

// A crashed broker does not read what is on its connections. The client then aborts the transaction.
func TestUnreadBatchOfTransaction(t *testing.T) {
	s := newSetup(t, Options{})
	p := s.peer("c")
	initialize, lost := p.beginTransaction("billing")
	req := p.request(lost)
	req.Mode = wire.Unread
	s.journal.Handle(t.Context(), req)
	p.handle(initialize)
	if v := s.verdict(); v.State != verdict.Undecided || len(v.Findings) > 0 {
		t.Errorf("the client aborted the transaction, and the verdict is:\n%s", v.String())
	}
}

// A new producer begins while the old one waits for the response to a record. The commit of the old one is then rejected.
func TestCommitOfFencedProducer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSetup(t, Options{}, "delay 50ms after produce")
		p := s.peer("c")
		initialize, record := p.beginTransaction("billing")
		go p.handle(record)
		synctest.Wait()
		s.peer("c").handle(initialize)
		time.Sleep(50 * time.Millisecond)
		synctest.Wait()
		p.handle(&kmsg.EndTxnRequest{Version: 5, TransactionalID: "billing", ProducerID: 1000, Commit: true})
		if v := s.verdict(); v.Totals[verdict.NeverCommitted] != 1 || v.Counts.Aborted != 1 {
			t.Errorf("the record was aborted: %s", v.String())
		}
	})
}

// A program fails, and its second run writes what was confirmed again.
func TestDoubtOnRestartedProgram(t *testing.T) {
	for _, rules := range [][]string{nil, {"error INVALID_RECORD before produce nth=2"}} {
		s := newSetup(t, Options{}, rules...)
		for run := range int64(2) {
			p := s.peer("c")
			p.send(by(1000+run, 0, "o-0=v"))
			p.send(by(1000+run, 1, "o-1=v").at(1001 + run))
		}
		v := s.verdict()
		doubted := slices.ContainsFunc(v.Doubts, func(d verdict.Doubt) bool {
			return d.Kind == verdict.DoubtEqual && strings.Contains(d.Text, "o-0")
		})
		if hasFault := rules != nil; v.State != map[bool]verdict.State{false: verdict.ExactlyOnce, true: verdict.Undecided}[hasFault] || !doubted {
			t.Errorf("rules %q: %s", rules, v)
		}
	}
}

// Everything at once, for the race detector. The verdict is right in the end.
func TestConcurrentUse(t *testing.T) {
	s := newSetup(t, Options{}, "drop after produce attempt=1 every=3 times=all", "error NOT_LEADER_OR_FOLLOWER before produce attempt=1 every=2 times=all")
	const clients, batches = 4, 200
	var peers []*peer
	for i := range clients {
		peers = append(peers, s.peer(fmt.Sprint("c", i)))
	}
	ctx, cancel := context.WithCancel(t.Context())
	var watching, writing sync.WaitGroup
	watching.Go(func() {
		for range s.journal.Subscribe(ctx) { // only read
		}
	})
	watching.Go(func() {
		for ctx.Err() == nil {
			if _, err := s.journal.Verdict(ctx, verdict.Query{}); err != nil && ctx.Err() == nil {
				t.Error(err)
			}
			s.journal.Events()
			s.journal.Counts()
		}
	})
	for i, p := range peers {
		writing.Go(func() {
			for k := range int32(batches) {
				b := by(int64(1000+i), k, fmt.Sprintf("c%d-%d", i, k))
				for range 2 {
					p.sendTo("orders", int32(i%2), b.raw())
				}
				if k%50 == 49 {
					p.sendTo("scratch", 0, b.raw())
					req := kmsg.NewPtrDeleteTopicsRequest()
					req.TopicNames = []string{"scratch"}
					p.handle(req)
				}
			}
		})
	}
	writing.Wait()
	cancel()
	watching.Wait()
	v := s.verdict()
	if v.State != verdict.ExactlyOnce || v.Counts.Records != clients*batches || len(v.Limits) > 0 {
		t.Errorf("%s", v)
	}
	s.journal.Reset()
}
