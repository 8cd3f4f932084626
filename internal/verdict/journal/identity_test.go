package journal

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
)

func TestUnusedIdentity(t *testing.T) {
	var c verdict.Criteria
	for _, text := range []string{"ord*:key", "odrers:key", "odrers:value"} {
		var err error
		if c.Identity, err = c.Identity.With(text); err != nil {
			t.Fatal(err)
		}
	}
	s := newSetup(t, Options{Criteria: c})
	s.peer("service").send(plain("o-1=v"))
	if r, err := s.journal.Verdict(t.Context(), verdict.Query{}); err != nil || len(r.Notes) > 0 {
		t.Errorf("before the end: notes %q, error %v", r.Notes, err)
	}
	s.wantReport(verdict.Query{}, `
orders is exactly once: 1 record in 1 batch
note: the identity for "odrers" was not used: it matches no topic with records`)
}

// The scan and the history each find a part of the duplicates, and both find some. Each identity counts once.
func TestScanAndHistory(t *testing.T) {
	var c verdict.Criteria
	c.Identity, _ = c.Identity.With("key")
	s := newSetup(t, Options{Criteria: c}, "disconnect after produce nth=3")
	p := s.peer("service")
	p.send(plain("o-1=v"))
	p.send(plain("o-1=w"))
	p.send(plain("o-2=v"))
	p = s.peer("service")
	p.send(plain("o-2=v"))
	p.send(plain("o-3=v"))
	unseen := p.request(produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "orders"}: plain("o-3=w").raw()}))
	unseen.Mode = wire.Internal
	s.journal.Handle(t.Context(), unseen)
	s.wantVerdict(`
orders is not exactly once (seed 0)
  duplicated  offsets 2 and 3 hold key "o-2": sent again without idempotence after its response was lost
    caused by "disconnect after produce nth=3"
    to do: turn on idempotence (enable.idempotence=true in most clients, idempotent: true in kafkajs; kafka-go has none)
  duplicated  offsets 0 and 1 hold records with the same key "o-1"
  duplicated  offsets 4 and 5 hold records with the same key "o-3"
    to do: look for a program that does its work twice, or that was started twice`)
	for _, q := range []verdict.Query{{}, {Wait: time.Second}, {Wait: time.Second, Final: true}} {
		if r, err := s.journal.Verdict(t.Context(), q); err != nil || r.Topics[0].Totals[verdict.Duplicated] != 3 {
			t.Errorf("%+v: want 3 duplicated records, got error %v and:\n%s", q, err, r)
		}
	}
}
