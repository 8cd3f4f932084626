// Package trace follows one program through its requests: what it has read, written and committed, who it is in its
// groups, and when it last did anything.
//
// It sees only requests and responses, so it works in front of a real cluster, too. It changes and judges nothing.
package trace

import (
	"context"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Trace is the handler before the fault rules. It is safe for concurrent use.
type Trace struct {
	// TopicName returns the name of a topic id. It has to be set before the first request of a share consumer.
	TopicName func(id [16]byte) string
	// Counts is that of the counter before the trace. Without it, a State has no Requests and no Writes.
	Counts func() (map[kmsg.Key]count.Requests, map[string]count.Writes)

	next wire.Handler

	mu       sync.Mutex
	numberOf func(*wire.Conn) int // nil if there is only one instance
	names    []string             // of the process of each instance
	state    State
	ends     []lifeEnd                   // for each of State.Lives
	conns    []lifeConns                 // for each of State.Lives
	pending  map[string]map[reader]int64 // offsets of open transactions, by transactional id
	waits    map[Partition]commitWaits
	groupsOf func(Partition) []string // see CountGroups
	shares   map[Partition]*shareProgress
	events   timeline
	acts     []Act
	streaks  map[Attempt]Streak
	steps    map[step]bool             // see State.Advanced
	expiring map[reader]int64          // the retention time of the last commit, if it had one
	carries  func(*wire.Batch) Carries // see KeepActs
	watch    func(*wire.Batch)         // see WatchBatches

	txnCommits []*exchange // the TxnOffsetCommit and EndTxn requests in flight, oldest first
}

// A lifeEnd is what is known about a life that has ended.
type lifeEnd struct {
	at       time.Time
	lastConn int64      // the newest connection at that time
	fetchers []Survivor // that have fetched since
}

// New returns a Trace in front of next.
func New(next wire.Handler) *Trace {
	t := &Trace{next: next}
	t.Reset()
	return t
}

// Reset forgets everything but the lives and their requests in flight.
func (t *Trace) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.state = State{
		Topics: map[string]Topic{}, Inputs: map[Partition]Input{}, Groups: map[string]bool{}, Joins: map[string]int{},
		Written: map[Partition]int64{}, Unknown: map[string]bool{}, Transactions: map[string]Transaction{}, Lives: t.state.Lives,
	}
	for i, l := range t.state.Lives {
		t.state.Lives[i] = Life{Instance: l.Instance, Ended: l.Ended, Joining: l.Joining, InFlight: l.InFlight, Positions: map[Partition]Position{}}
	}
	t.acts, t.streaks = nil, map[Attempt]Streak{}
	t.steps, t.expiring = map[step]bool{}, map[reader]int64{}
	t.shares, t.waits = map[Partition]*shareProgress{}, map[Partition]commitWaits{}
	t.pending, t.events = map[string]map[reader]int64{}, timeline{began: time.Now()}
}

// State returns a copy of the state.
func (t *Trace) State() State {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.state.clone()
	if t.Counts != nil {
		var writes map[string]count.Writes
		s.Requests, writes = t.Counts()
		for name, topic := range s.Topics {
			topic.Writes = writes[name]
			s.Topics[name] = topic
		}
	}
	return s
}

// SetInstances sets the instance of each connection, and the name of each instance's process. Instances are numbered from 1.
func (t *Trace) SetInstances(numberOf func(*wire.Conn) int, names ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.numberOf, t.names = numberOf, names
}

// BeginLife states that an instance starts, and returns the index of its life in State.Lives.
func (t *Trace) BeginLife(instance int) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lifeLocked(instance, -1)
}

// EndLife states that the process of an instance is dead. The connections up to lastConn were opened before.
func (t *Trace) EndLife(instance int, lastConn int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := t.lifeLocked(instance, -1)
	t.state.Lives[i].Ended, t.ends[i] = true, lifeEnd{at: time.Now(), lastConn: lastConn}
}

// lifeLocked returns the life of an instance that has opened a connection, or with conn -1 the one that has not ended. It begins a life
// if there is none, because a program may connect that nobody has started.
func (t *Trace) lifeLocked(instance int, conn int64) int {
	for i := range t.state.Lives {
		if l := &t.state.Lives[i]; l.Instance == instance && (!l.Ended || 0 <= conn && conn <= t.ends[i].lastConn) {
			return i
		}
	}
	t.state.Lives = append(t.state.Lives, Life{Instance: instance, Positions: map[Partition]Position{}})
	t.ends = append(t.ends, lifeEnd{})
	t.conns = append(t.conns, lifeConns{all: map[*wire.Conn]*connUse{}})
	return len(t.ends) - 1
}

// EndTransaction states that somebody else has ended the transaction of an id.
func (t *Trace) EndTransaction(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.setTxnLocked(t.state.Transactions[id].Life, id, false)
	t.state.Active = time.Now() // the program may have been waiting for that
}

// WatchBatches shows each batch of a client to watch before the broker gets it. watch is called concurrently.
func (t *Trace) WatchBatches(watch func(*wire.Batch)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.watch = watch
}

// Handle passes a request on and records it.
func (t *Trace) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if req.Mode == wire.Internal {
		return t.next.Handle(ctx, req)
	}
	x, instance := exchange{req: req, arrived: time.Now()}, 1
	t.mu.Lock()
	if t.numberOf != nil {
		instance = t.numberOf(req.Conn)
	}
	x.life = t.lifeLocked(instance, req.Conn.ID)
	t.beginLocked(&x)
	carries, keepsActs, watch := t.carries, t.keepsActsLocked(), t.watch
	t.mu.Unlock()
	for i := 0; watch != nil && i < len(req.Batches); i++ {
		watch(&req.Batches[i])
	}
	if keepsActs && len(req.Batches) > 0 {
		x.carried = carriedBy(req, carries)
	}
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
