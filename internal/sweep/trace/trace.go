// Package trace follows one program through its requests: what it has read, written and committed, who it is in its
// groups, and when it last did anything.
//
// It sees only requests and responses, so it works in front of a real cluster, too. It changes and judges nothing.
package trace

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Trace is the handler before the fault rules. It only passes requests on until Enable is called. It is safe for
// concurrent use.
type Trace struct {
	// TopicName returns the name of a topic id. It has to be set before the first request of a share consumer.
	TopicName func(id [16]byte) string

	next    wire.Handler
	enabled atomic.Bool

	mu       sync.Mutex
	state    State
	lastConn int64                                    // the newest connection of a process that has ended
	pending  map[string]map[wire.TopicPartition]int64 // offsets of open transactions, by transactional id
	shares   map[wire.TopicPartition]*shareProgress
	events   timeline
}

// State is what the program has done so far.
type State struct {
	// Requests counts the requests of each API. Of Produce it counts those with the first attempt of a batch.
	// ShareAcknowledge stands for all requests with acknowledgements.
	Requests map[kmsg.Key]Count
	Topics   map[string]Topic
	Inputs   map[wire.TopicPartition]Input
	// Members has the member ids of the current process, by group. Static members have none here.
	Members map[string][]string
	// Transactions has the transactional ids that the program has used.
	Transactions map[string]Transaction

	Connected bool      // the current process has sent a request
	Joining   int       // its JoinGroup and SyncGroup requests that wait
	InFlight  int       // requests that write, and have no response yet
	Active    time.Time // when a group or a transaction last changed
}

// A Count is a number of requests.
type Count struct {
	Arrived int
	Handled int // by the broker, because no fault rule kept them from it
}

// A Topic is what the program has done with a topic.
type Topic struct {
	Produces int             // requests with the first attempt of a batch
	Records  int             // in those batches
	Starts   map[int32]int64 // the lowest offset that the program wrote, by partition; never changed
	Active   time.Time       // when records were last written, fetched or committed
}

// An Input is how far the program has come in a partition that it reads.
type Input struct {
	Fetching  bool  // by the current process
	First     int64 // the offset at which the current process began
	Fetched   int64 // the offset after the last record that the current process has got
	Committed int64

	Delivered []Range // to any process; never changed
	Repeated  bool    // a record was delivered twice
	Rejected  []Range // by a share consumer; never changed
}

// A Range is the offsets from First up to End, which is not included.
type Range struct{ First, End int64 }

// WasDelivered reports whether any process has got the record at an offset.
func (in *Input) WasDelivered(offset int64) bool { return covers(in.Delivered, offset) }

// WasRejected reports whether a share consumer has rejected the record at an offset.
func (in *Input) WasRejected(offset int64) bool { return covers(in.Rejected, offset) }

func covers(all []Range, offset int64) bool {
	return slices.ContainsFunc(all, func(r Range) bool { return r.First <= offset && offset < r.End })
}

// A Transaction is the state of a transactional id as its client knows it. The broker may have aborted it since.
type Transaction uint8

// The states of a transactional id.
const (
	Ended     Transaction = iota
	Open                  // by the current process
	Abandoned             // by a process that has ended
)

// maxTracked is the number of topics, partitions, groups and transactional ids that a Trace follows, each.
const maxTracked = 10_000

// put sets a value unless the map is full.
func put[K comparable, V any](m map[K]V, key K, value V) {
	if _, ok := m[key]; ok || len(m) < maxTracked {
		m[key] = value
	}
}

// New returns a Trace in front of next.
func New(next wire.Handler) *Trace {
	t := &Trace{next: next}
	t.Reset()
	return t
}

// Enable begins to follow requests.
func (t *Trace) Enable() { t.enabled.Store(true) }

// Reset forgets everything but the requests in flight.
func (t *Trace) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.state = State{
		Requests: map[kmsg.Key]Count{}, Topics: map[string]Topic{}, Inputs: map[wire.TopicPartition]Input{},
		Members: map[string][]string{}, Transactions: map[string]Transaction{}, Joining: t.state.Joining, InFlight: t.state.InFlight,
	}
	t.shares = map[wire.TopicPartition]*shareProgress{}
	t.pending, t.events = map[string]map[wire.TopicPartition]int64{}, timeline{began: time.Now()}
}

// State returns a copy of the state.
func (t *Trace) State() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.state
	s.Requests, s.Topics, s.Inputs = maps.Clone(s.Requests), maps.Clone(s.Topics), maps.Clone(s.Inputs)
	s.Members, s.Transactions = maps.Clone(s.Members), maps.Clone(s.Transactions)
	return s
}

// NewProcess states that the program has ended and starts again. The connections up to lastConn are those of earlier processes.
func (t *Trace) NewProcess(lastConn int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.state
	t.lastConn, s.Connected, s.Joining = lastConn, false, 0
	for group := range s.Members {
		s.Members[group] = nil
	}
	for tp, in := range s.Inputs {
		in.Fetching, in.First, in.Fetched = false, 0, 0
		s.Inputs[tp] = in
	}
	for id, state := range s.Transactions {
		if state == Open {
			s.Transactions[id] = Abandoned
		}
	}
}

// Handle passes a request on and records it.
func (t *Trace) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if !t.enabled.Load() || req.Mode == wire.Internal {
		return t.next.Handle(ctx, req)
	}
	x := exchange{req: req, arrived: time.Now()}
	t.mu.Lock()
	t.beginLocked(req)
	t.mu.Unlock()
	return t.next.Handle(ctx, req).Then(func(reply wire.Reply) wire.Reply {
		x.reply = reply
		x.reply.Result, x.reply.Response = decoded(reply.Result), decoded(reply.Response)
		t.mu.Lock()
		defer t.mu.Unlock()
		t.endLocked(&x)
		return reply
	})
}

// decoded returns a response with its content. The gateway passes on most responses without reading them.
func decoded(resp kmsg.Response) kmsg.Response {
	if unread, ok := resp.(interface{ Decoded() kmsg.Response }); ok {
		if content := unread.Decoded(); content != nil {
			return content
		}
	}
	return resp
}
