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
	s.wantReport(t, "", verdict.Query{}, "orders exactly_once")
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
	s.wantVerdict(t, "not_exactly_once duplicated duplicated duplicated")
	for _, q := range []verdict.Query{{}, {Wait: time.Second}, {Wait: time.Second, Final: true}} {
		if r, err := s.journal.Verdict(t.Context(), q); err != nil || r.Topics[0].Totals[verdict.Duplicated] != 3 {
			t.Errorf("%+v: want 3 duplicated records, got error %v and:\n%s", q, err, r)
		}
	}
}
