package journal

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestFindings pins the sentences of the findings. Package check tests when they apply.
func TestFindings(t *testing.T) {
	const failed = "orders is not exactly once (seed 0)"
	transfer := func(s *setup) {
		p := s.peer("c")
		p.handle(p.writeOutput("tx", "alice bob", "100 EUR", 0))
	}
	for _, tt := range []struct {
		name, rule string
		play       func(s *setup)
		want       string
	}{
		{"a sequence number is used twice", "error INVALID_RECORD after produce topic=orders", func(s *setup) {
			p := s.peer("c")
			p.send(by(1, 0, "o-1=v"))
			p.send(by(1, 0, "o-2=v"))
		}, failed + `
  falsely acknowledged  key "o-2" was acknowledged as offset 0, where another record is stored under the same sequence number
    caused by "error INVALID_RECORD after produce topic=orders"
    to do: wait for each send before the next one, and create a new producer after an error: this client uses a sequence number twice
  unconfirmed  offset 0 holds key "o-1", but the client does not know: it got the error INVALID_RECORD
    caused by "error INVALID_RECORD after produce topic=orders"
    to do: check the result of each send, and return its error; a send that has failed may still be stored`},
		{"missing", "error INVALID_RECORD before produce topic=orders", func(s *setup) { s.peer("c").send(plain("o-1=v", "o-2=v")) }, failed + `
  missing  2 records, key "o-1" to key "o-2" were rejected with INVALID_RECORD and never stored
    caused by "error INVALID_RECORD before produce topic=orders"
    to do: check the result of each send, and return its error; leave retries to the client`},
		{"duplicated", "disconnect after produce topic=orders", func(s *setup) {
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, failed + `
  duplicated  offsets 0 and 1 hold key "o-1": sent again without idempotence after its response was lost
    caused by "disconnect after produce topic=orders"
    to do: turn on idempotence (enable.idempotence=true in most clients, idempotent: true in kafkajs; kafka-go has none)`},
		{"probably duplicated", "error INVALID_RECORD after produce topic=orders", func(s *setup) {
			p := s.peer("c")
			p.send(by(1, 0, "o-1=v"))
			p.send(by(1, 0, "o-1=v").inEpoch(1).at(2000))
		}, `
orders is UNDECIDED (seed 0): 2 records in 2 batches, 1 response replaced by an error
  probably duplicated  offsets 0 and 1 hold key "o-1": probably sent again with a new epoch after it got the error INVALID_RECORD
    caused by "error INVALID_RECORD after produce topic=orders"
    to do: leave retries to the client, and return its error; or send again with an id by which consumers drop duplicates, and use --expect at-least-once; or use a transaction, and abort it before you send again; if the application writes equal records, --identity tells them apart
    decided by --records orders=N with the right number, or --identity orders:key if each record has its own key, or --expect at-least-once if duplicates are harmless`},
		{"a guess says probably", "delay 200ms after produce topic=orders", func(s *setup) {
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, failed + `
  duplicated  offsets 0 and 1 hold key "o-1": probably sent again without idempotence after its response took 200ms
    caused by "delay 200ms after produce topic=orders"
    to do: turn on idempotence (enable.idempotence=true in most clients, idempotent: true in kafkajs; kafka-go has none); if the application writes equal records, --identity tells them apart`},
		{"commit unconfirmed", "error UNKNOWN_SERVER_ERROR after end_txn", transfer, failed + `
  commit unconfirmed  offsets 0 to 1 hold 2 records, key "alice" to key "bob", but the client does not know: the commit was reported as failed
    caused by "error UNKNOWN_SERVER_ERROR after end_txn"
    to do: after a commit without a response, retry the commit itself, or find out whether it succeeded before you repeat the work`},
		{"committed twice", "error UNKNOWN_SERVER_ERROR after end_txn", func(s *setup) { transfer(s); <-time.After(time.Millisecond); transfer(s) }, failed + `
  committed twice  offsets 0 to 1 and 3 to 4 hold 2 records, key "alice" to key "bob": sent again in a new transaction after the commit was reported as failed
    caused by "error UNKNOWN_SERVER_ERROR after end_txn"
    to do: after a commit without a response, retry the commit itself, or find out whether it succeeded before you repeat the work`},
		{"aborted after an error", "error INVALID_RECORD after produce topic=orders", func(s *setup) { s.peer("c").abortOutput("tx", "alice", "") }, `
orders is UNDECIDED (seed 0): 1 record in 1 batch, 1 record aborted, 1 response replaced by an error
  doubt  1 record was aborted after an error, and no equal ones were committed later (key "alice")
    decided by --records orders=N with the right number`},
		{"a late success", "delay 200ms after produce topic=orders", func(s *setup) { s.peer("c").send(plain("o-1=v")) }, `
orders is exactly once unless the client gave up before a late response: 1 record in 1 batch
  doubt  1 record is stored, but the client may have given up before it learned that (key "o-1")
    decided by the program's own result`},
		{"wrong count", "disconnect before produce topic=orders", func(s *setup) {
			s.journal.Expect("orders", 2)
			s.peer("c").send(plain("o-1=v"))
			s.peer("c").send(plain("o-1=v"))
		}, failed + `
  wrong count  2 records were expected, and 1 stored
    to do: look for a send that was not awaited: call flush() or close the producer before the program ends; or for records that the program gave up after an error`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			eachWay(t, []string{tt.rule}, func(_ *testing.T, s *setup) {
				tt.play(s)
				s.wantVerdict(tt.want)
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
