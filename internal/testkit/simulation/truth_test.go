package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An intent is a record that an application wants to be written once.
type intent struct {
	name       string      // that no other intent has
	key, value string      // no key if it is empty
	inTxn      bool        // the client uses transactions
	deliveries []*delivery // in the order in which they were sent
	stored     []position  // where it was appended
	confirmed  bool        // the client knows that it is committed
	open       bool        // the client may still send it again

	withdrawn bool        // the application aborted it on purpose
	input     groupOffset // of the record that a consumer writes it for
	consumed  bool        // the consumer got that record

	arrivedEarlier bool       // in an earlier era
	everStored     []position // in all eras
	spansEras      bool       // an era ended while its client was writing it in a transaction
}

// A position is where a record is stored.
type position struct {
	slot
	txn *transaction
}

// A slot is a partition and an offset.
type slot struct {
	partition int32
	offset    int64
}

func (p position) String() string {
	return strings.TrimSpace(fmt.Sprintf("%d-%d %s", p.partition, p.offset, p.state()))
}

// state returns the state of the transaction, "" without one.
func (p position) state() string {
	if p.txn == nil {
		return ""
	}
	return p.txn.state
}

// A transaction is a transaction in the log. It may differ from the client's attempt, because a delayed EndTxn
// may commit records that the client did not want to commit yet.
type transaction struct {
	id      string
	state   string // open, committed or aborted; a timeout leaves it open
	attempt *attempt

	openAtDeletion bool // of the topic
}

// An attempt is what a client did to write records in a transaction.
type attempt struct {
	id         string
	ends       []*delivery // its EndTxn requests
	mayTimeOut bool
}

// A delivery is one batch in one Produce request, or an EndTxn request. The client writes
// the first group of fields, the handlers around the journal the others.
type delivery struct {
	batch            // as it was sent
	request    int32 // a number that no other request has
	by         simtest.ProducerID
	acks       int16
	txnAttempt *attempt // nil if it is not in a transaction
	sent       time.Time
	outcome    string // the result for the client
	read       bool   // the client read a response that reports success

	arrived   time.Time // zero if it did not arrive
	responded time.Time // when the response was written or lost
	result    string    // the broker's error code, "" if a rule dropped or rejected the request
	base      int64     // the base offset that the broker returned
	appended  bool
	broken    string   // the rule that the broker broke by that
	ignored   bool     // the journal was reset or the topic deleted while it was in flight
	response  string   // what was sent to the client
	success   bool     // the response reported success and was written
	rules     []string // the fault rules that affected it
}

// A truth records every intent, its deliveries and where it is stored. The client identifies a request by
// its TimeoutMillis, which nothing between the witnesses looks at.
type truth struct {
	mu          sync.Mutex
	intents     []*intent
	deliveries  map[int32][]*delivery // by request
	log         map[slot]*intent
	links       map[int32]*link // by number
	steps       []step
	fired       map[string]bool         // fault rules, and crashes by hand
	open        map[string]*transaction // by transactional id
	last        int32                   // request
	down        cluster.Set             // the brokers that are down
	crashes     []time.Time
	alive       cluster.Set // the brokers that the others take for alive
	leaders     []kmsg.MetadataResponseTopicPartition
	minInSync   int
	uncommitted map[string]groupOffset // by transactional id
	committed   map[string]int64       // offsets, by group
	lastReset   time.Time
	eraBegan    time.Time
	deleted     *era // of the topic that was deleted, nil for none
}

// A link is what the truth knows of a connection.
type link struct {
	*simtest.Conn
	crashed   bool        // its broker, since the client connected
	throttled time.Time   // the broker does not read before
	ends      []*delivery // the last EndTxn request
}

func newTruth() *truth {
	return &truth{
		fired: map[string]bool{}, links: map[int32]*link{}, deliveries: map[int32][]*delivery{}, log: map[slot]*intent{},
		open: map[string]*transaction{}, uncommitted: map[string]groupOffset{}, committed: map[string]int64{},
	}
}

func (t *truth) locked(do func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do()
}

// in returns the deliveries of a request.
func (t *truth) in(req *wire.Request) []*delivery {
	switch r := req.Body.(type) {
	case *kmsg.ProduceRequest:
		return t.deliveries[r.TimeoutMillis]
	case *kmsg.EndTxnRequest:
		return t.links[req.Conn.Port].ends
	}
	return nil
}

// watchBroker records what the broker really does.
func (t *truth) watchBroker(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if req.Mode == wire.Internal {
			return next.Handle(ctx, req)
		}
		// The lock keeps the order of appends. The broker never waits in these requests.
		t.mu.Lock()
		defer t.mu.Unlock()
		reply := next.Handle(ctx, req)
		for _, d := range t.in(req) {
			if code, ok := simtest.ErrorCode(reply.Result, d.Partition); ok {
				d.result = simtest.CodeName(code)
			}
			done := fixture.PartitionResponse(reply.Result, d.Partition)
			if done != nil && done.ErrorCode == kerr.NotLeaderForPartition.Code && done.CurrentLeader.LeaderID != t.leaders[d.Partition].Leader {
				d.broken = "its response named the wrong leader"
			}
			if done != nil && done.ErrorCode == 0 {
				d.base = done.BaseOffset
				if t.appendLocked(d); d.appended {
					d.broken = t.checkAppend(d, t.links[req.Conn.Port])
				}
			}
		}
		if _, ok := reply.Result.(*kmsg.DeleteTopicsResponse); ok {
			for _, x := range t.open {
				x.openAtDeletion = true
			}
			t.deleted = t.beginEra()
			t.log = map[slot]*intent{}
		}
		t.endLocked(req, &reply)
		return reply
	})
}

// appendLocked records the offsets of a batch. If it was a retry that the broker
// recognized, they may be known.
func (t *truth) appendLocked(d *delivery) {
	d.appended = t.log[slot{d.Partition, d.base}] == nil
	var txn *transaction
	if d.txnAttempt != nil && d.appended {
		if t.open[d.txnAttempt.id] == nil {
			t.open[d.txnAttempt.id] = &transaction{id: d.txnAttempt.id, state: "open", attempt: d.txnAttempt}
		}
		txn = t.open[d.txnAttempt.id]
	}
	for _, i := range d.Records {
		at := d.slotOf(i)
		if d.appended {
			t.log[at] = i
			i.everStored = append(i.everStored, position{at, txn})
		}
		known := slices.ContainsFunc(i.stored, func(p position) bool { return p.slot == at })
		if t.log[at] == i && !known && !d.ignored {
			i.stored = append(i.stored, position{at, i.storedAt(at).txn})
		}
	}
}

// storedAt returns the copy at a slot of the present topic.
func (i *intent) storedAt(at slot) (last position) {
	for _, p := range i.everStored {
		if p.slot == at {
			last = p
		}
	}
	return last
}

// slotOf returns where a delivery stored an intent, according to its response.
func (d *delivery) slotOf(i *intent) slot {
	return slot{d.Partition, d.base + int64(slices.Index(d.Records, i))}
}

// endLocked records which transaction a request ended.
func (t *truth) endLocked(req *wire.Request, reply *wire.Reply) {
	id, commit := "", false
	switch r := req.Body.(type) {
	case *kmsg.EndTxnRequest:
		id, commit = r.TransactionalID, r.Commit
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			id = *r.TransactionalID
		}
	}
	code, ok := simtest.ErrorCode(reply.Result, 0)
	if !ok || id == "" {
		return
	}
	if x := t.open[id]; code == kerr.ProducerFenced.Code && !commit && x != nil && x.attempt == t.in(req)[0].txnAttempt {
		code = 0 // the transaction has timed out, so it is aborted as its client wants
	}
	if code != 0 {
		return
	}
	if o, ok := t.uncommitted[id]; ok && commit {
		t.committed[o.group] = o.offset
	}
	delete(t.uncommitted, id)
	if x := t.open[id]; x != nil {
		if x.state = "aborted"; commit {
			x.state = "committed"
		}
		delete(t.open, id)
	}
}

// watchResponses records what arrives, and what is sent to the clients.
func (t *truth) watchResponses(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		t.mu.Lock()
		x, arrived := t.traceLocked(req), time.Now()
		for _, d := range x.deliveries {
			if d.arrived = arrived; !req.Arrived.IsZero() && req.Arrived.Before(t.lastReset) && !req.Estimated {
				d.ignore()
			}
		}
		t.mu.Unlock()
		reply := next.Handle(ctx, req)
		t.mu.Lock()
		defer t.mu.Unlock()
		for _, f := range reply.Fired {
			x.rules = append(x.rules, f.Rule)
		}
		x.took, x.result, x.response = time.Since(arrived), outcomeOf(reply.Result, 0), responseOf(&reply, req, 0)
		for _, d := range x.deliveries {
			d.responded, d.response, d.rules = time.Now(), responseOf(&reply, req, d.Partition), x.rules
			d.success = d.response == simtest.CodeName(0)
			if d.success && x.link.crashed && t.crashes[len(t.crashes)-1].Before(d.responded) { // at the same instant either may be first
				d.broken = "its broker responded after a crash"
			}
		}
		return reply
	})
}

// responseOf describes what is written to the client about a partition.
func responseOf(reply *wire.Reply, req *wire.Request, partition int32) string {
	switch {
	case req.Conn.DropsResponses() || reply.Action == wire.DropResponses || reply.Action == wire.DropAll:
		return "dropped"
	case reply.Action == wire.Disconnect:
		return "connection closed"
	case reply.Action == wire.NoResponse:
		return "acks=0"
	}
	return outcomeOf(reply.Response, partition)
}

func outcomeOf(resp kmsg.Response, partition int32) string {
	if code, found := simtest.ErrorCode(resp, partition); found {
		return simtest.CodeName(code)
	}
	return "-"
}

// arrived reports whether the broker's side saw an intent at all.
func (i *intent) arrived() bool {
	return slices.ContainsFunc(i.deliveries, (*delivery).hasArrived)
}

// isConfirmed reports whether the client knows that an intent is stored, and committed. With acks=0 it does not want to know.
func (i *intent) isConfirmed() bool {
	return i.confirmed || !i.inTxn && slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.read || d.acks == 0 })
}

func (d *delivery) hasArrived() bool { return !d.arrived.IsZero() }

// history returns the deliveries of an intent and the EndTxn requests of its
// transactions, in the order in which they were sent.
func (i *intent) history() []*delivery {
	all := slices.Clone(i.deliveries)
	for n, d := range i.deliveries {
		if d.txnAttempt != nil && (n == 0 || d.txnAttempt != i.deliveries[n-1].txnAttempt) {
			all = append(all, d.txnAttempt.ends...)
		}
	}
	slices.SortStableFunc(all, func(a, b *delivery) int { return a.sent.Compare(b.sent) })
	return all
}
