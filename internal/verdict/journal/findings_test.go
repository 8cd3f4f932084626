package journal

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestFindings pins the sentences of the findings. Package check tests when they apply.
func TestFindings(t *testing.T) {
	transfer := func(s *setup) {
		p := s.peer("c")
		p.handle(p.writeOutput("tx", "alice bob", "100 EUR", 0))
	}
	for _, tt := range []struct {
		name, rule string
		play       func(s *setup)
		want       string // an outline
	}{
		{"a sequence number is used twice", "error INVALID_RECORD after produce topic=orders", func(s *setup) {
			p := s.peer("c")
			p.send(by(1, 0, "o-1=v"))
			p.send(by(1, 0, "o-2=v"))
		}, "not_exactly_once falsely_acknowledged unconfirmed"},
		{"missing", "error INVALID_RECORD before produce topic=orders", func(s *setup) { s.peer("c").send(plain("o-1=v", "o-2=v")) }, "not_exactly_once missing"},
		{"duplicated", "disconnect after produce topic=orders", func(s *setup) {
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, "not_exactly_once duplicated"},
		{"probably duplicated", "error INVALID_RECORD after produce topic=orders", func(s *setup) {
			p := s.peer("c")
			p.send(by(1, 0, "o-1=v"))
			p.send(by(1, 0, "o-1=v").inEpoch(1).at(2000))
		}, "undecided probably_duplicated"},
		{"a guess says probably", "delay 200ms after produce topic=orders", func(s *setup) {
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, "not_exactly_once duplicated"},
		{"commit unconfirmed", "error UNKNOWN_SERVER_ERROR after end_txn", transfer, "not_exactly_once commit_unconfirmed"},
		{"committed twice", "error UNKNOWN_SERVER_ERROR after end_txn", func(s *setup) { transfer(s); <-time.After(time.Millisecond); transfer(s) }, "not_exactly_once committed_twice"},
		{"aborted after an error", "error INVALID_RECORD after produce topic=orders", func(s *setup) { s.peer("c").abortOutput("tx", "alice", "") }, "undecided doubt=aborted"},
		{"a late success", "delay 200ms after produce topic=orders", func(s *setup) { s.peer("c").send(plain("o-1=v")) }, "exactly_once doubt=unheard"},
		{"wrong count", "disconnect before produce topic=orders", func(s *setup) {
			s.journal.Expect("orders", 2)
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, "not_exactly_once wrong_count"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			eachWay(t, []string{tt.rule}, func(t testing.TB, s *setup) {
				tt.play(s)
				s.wantVerdict(t, tt.want)
			})
		})
	}
}

// A batch of two records is stored twice, and one of the records has no identity.
func TestFindingsWithIdentity(t *testing.T) {
	var c verdict.Criteria
	c.Identity, _ = c.Identity.With("key")
	s := newSetup(t, Options{Criteria: c}, "disconnect after produce")
	s.peer("c").send(plain("a=v", "v"))
	s.peer("c").send(plain("a=v", "v"))
	s.peer("c").send(plain("c=v", "c=w"))
	if v := s.verdict(); len(v.Totals) != 1 || v.Totals[verdict.Duplicated] != 3 || len(v.Findings) != 2 || len(v.Doubts) > 0 {
		t.Error(v)
	}
}
