package check

import (
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

var (
	start    = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	orders   = facts.Partition{Topic: facts.Topic{Name: "orders"}}
	input    = facts.Input{Group: "billing", Partition: facts.Partition{Topic: facts.Topic{Name: "in"}}}
	testSeed = maphash.MakeSeed()
)

const (
	notLeader     = 6
	outOfOrder    = 45
	invalidRecord = 87
)

// A story writes a history, one request after the other. Each takes a millisecond.
type story struct {
	facts.History
	out, in    facts.PartitionLog
	truth      Truth
	now        time.Time
	requests   uint64
	connection int64
	producer   facts.Producer
	sequence   int32
	txn        string
	txnBegan   int64
	identity   bool // keys occur only once
}

func newStory() *story {
	s := &story{now: start.Add(time.Second), connection: 1, producer: facts.Producer{ID: -1, Epoch: -1}}
	s.Began, s.Ended, s.Reset, s.in.End = start, true, map[int64]string{}, 100
	return s
}

func (s *story) wait(ms int) { s.now = s.now.Add(time.Duration(ms) * time.Millisecond) }
func (s *story) idempotent() { s.producer, s.sequence = facts.Producer{ID: s.producer.ID + 1}, 0 }

func (s *story) exchange() facts.Exchange {
	s.requests++
	s.wait(1)
	return facts.Exchange{Request: s.requests, Client: "c", Connection: s.connection, Arrived: s.now, Responded: s.now, Response: facts.Success}
}

// An outcome changes what happens to a request.
type outcome func(s *story, e *facts.Exchange, stored *bool)

func (s *story) apply(e *facts.Exchange, outcomes []outcome) (stored bool) {
	stored = true
	for _, o := range outcomes {
		if o(s, e, &stored); s.FirstFault.IsZero() {
			s.FirstFault = e.Arrived
		}
		e.Rule = "a rule"
	}
	return stored
}

func lost(s *story, e *facts.Exchange, _ *bool) {
	e.Response, s.Reset[s.connection] = facts.Closed, "a rule"
	s.connection++
}

func before(_ *story, _ *facts.Exchange, stored *bool) { *stored = false }

func failed(code int16) outcome {
	return func(_ *story, e *facts.Exchange, _ *bool) { e.Response, e.Code = facts.Failure, code }
}

func took(ms int) outcome {
	return func(_ *story, e *facts.Exchange, _ *bool) {
		e.Responded = e.Arrived.Add(time.Duration(ms) * time.Millisecond)
	}
}

// send sends a batch of records, each written as key=value or value.
func (s *story) send(records string, outcomes ...outcome) facts.Delivery {
	d := facts.Delivery{Partition: orders, Producer: s.producer, TxnID: s.txn, Sequence: s.sequence}
	for _, text := range strings.Fields(records) {
		r := facts.Record{Hash: maphash.String(testSeed, text), Time: s.now.UnixMilli()}
		if key, _, ok := strings.Cut(text, "="); ok {
			if r.Key = maphash.String(testSeed, key); s.identity {
				r.Hash, r.Identified = r.Key, true
			}
		}
		d.Records = append(d.Records, r)
	}
	d.Count, d.Offset, s.sequence = int32(len(d.Records)), -1, s.sequence+int32(len(d.Records))
	return s.retry(d, outcomes...)
}

// retry sends the same bytes again.
func (s *story) retry(d facts.Delivery, outcomes ...outcome) facts.Delivery {
	d.Exchange = s.exchange()
	switch stored := s.apply(&d.Exchange, outcomes); {
	case !stored:
		d.Offset = -1
	case d.ID >= 0 && d.Offset >= 0:
		d.Recognized = true
	default:
		d.Offset, s.out.End = s.out.End, s.out.End+int64(d.Count)
	}
	s.Deliveries = append(s.Deliveries, d)
	return d
}

// skip writes a record after some whose sequence numbers never arrive. The broker rejects it, and the client begins a new epoch.
func (s *story) skip(sequences int32) {
	s.sequence += sequences
	d := s.send("z", before, failed(outOfOrder))
	s.producer.Epoch++
	d.Producer, d.Sequence, s.sequence = s.producer, 0, 1
	s.retry(d)
}

func (s *story) begin() {
	s.idempotent()
	s.txn, s.txnBegan = "tx", s.out.End
	s.request(facts.OpInit, 0)
}

func (s *story) request(op facts.TxnOp, offset int64, outcomes ...outcome) bool {
	r := facts.TxnRequest{Exchange: s.exchange(), Producer: s.producer, TxnID: s.txn, Op: op}
	if r.Done = s.apply(&r.Exchange, outcomes); op == facts.OpOffsets {
		r.Offsets = []facts.Position{{Input: input, Offset: offset}}
	}
	s.TxnRequests = append(s.TxnRequests, r)
	return r.Done
}

// commit commits the transaction, with an offset of the input unless that is 0. If the request is not handled, the transaction is aborted.
func (s *story) commit(offset int64, outcomes ...outcome) {
	if offset > 0 {
		s.request(facts.OpOffsets, offset)
	}
	if !s.request(facts.OpCommit, 0, outcomes...) {
		s.abort()
	} else if offset > 0 {
		s.group(facts.Committed, 0, offset)
	}
}

func (s *story) abort() {
	s.request(facts.OpAbort, 0)
	s.out.Aborted.Add(facts.Span{From: s.txnBegan, To: s.out.End})
}

func (s *story) group(kind facts.GroupEventKind, from, to int64) {
	s.wait(1)
	s.GroupEvents = append(s.GroupEvents, facts.GroupEvent{Input: input, Kind: kind, At: s.now, From: from, To: to, Stable: true})
}

func (s *story) expect(records int) { s.truth.Records = map[facts.Topic]int{orders.Topic: records} }

func (s *story) log() facts.Log {
	return facts.Log{
		Partitions: map[facts.Partition]*facts.PartitionLog{orders: &s.out, input.Partition: &s.in},
		Visible:    map[facts.Topic]int{orders.Topic: s.out.Count(facts.Span{To: s.out.End})},
	}
}

func (s *story) check() Result {
	s.Now = s.now
	return Check(&s.History, s.log(), s.truth)
}

// summary lists the result, such as "1 duplicated, doubt 2 equal_records". A guess has a question mark.
func summary(r Result) string {
	n := map[string]int{}
	for _, t := range r.Topics {
		for _, f := range t.Findings {
			n["%d "+f.Kind+map[bool]string{true: "?"}[f.Guess]]++
		}
		for kind, d := range t.Doubts {
			n["doubt %d "+kind] = d.Records
		}
		if t.Pending > 0 {
			n["pending %d"] = t.Pending
		}
		if t.Count != nil {
			n["%d "+WrongCount] = t.Count.Have - t.Count.Want
		}
	}
	for _, g := range r.Groups {
		for _, s := range g.Skips {
			n["%d "+Skipped] += s.Records
		}
	}
	var parts []string
	for _, format := range slices.Sorted(maps.Keys(n)) {
		parts = append(parts, fmt.Sprintf(format, n[format]))
	}
	return strings.Join(parts, ", ")
}
