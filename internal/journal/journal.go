// Package journal records every batch that arrives, what the broker did with it, what
// the client learned, and which fault rules fired. From the same pass it feeds the
// tracker of package verdict.
//
// A Journal is the outermost wire.Handler of the chain: it sees each delivery before
// any fault does, and afterwards both the broker's result and the client's response.
// Memory is bounded: recent events are in a ring, and unusual ones are kept up to a
// limit.
//
// The package does not import the broker. It sees requests and replies, and reads the log only
// with Kafka requests, so the same journal works in front of any Kafka cluster.
package journal

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// DefaultRecentEvents is the number of recent events that are kept.
	DefaultRecentEvents = 1000
	// maxNotable is the number of unusual events that are kept besides.
	maxNotable = 10_000
)

// Options configure a Journal. The zero value is ready to use.
type Options struct {
	Seed         uint64           // of the fault rules; reports name it
	Criteria     verdict.Criteria // until ResetAll
	Ordered      bool             // see verdict.Query; for all verdicts
	Shared       bool             // other programs may write to the topics without this journal
	RecentEvents int              // recent events that are kept; below 1: DefaultRecentEvents
	// RetryTimeout is how long a client may take to send a record again, 0 for verdict.DefaultRetryTimeout.
	RetryTimeout time.Duration
	// Finish lets delayed requests go on and waits until clients that have ended are served. May be nil.
	Finish func(context.Context)
}

// A Journal is a wire.Handler that records what passes. Its methods may be called
// from any goroutine.
type Journal struct {
	next    wire.Handler
	options Options
	scans   chan struct{} // a slot for each verdict that compares identities

	// mu guards everything below. It is not held while next works, while records are
	// hashed or read back, or across a send that could block.
	mu          sync.Mutex
	state       *state
	tracker     *verdict.Tracker
	inFlight    inFlight
	closed      bool                          // no client sends anything any more
	changed     bool                          // something has happened since the last ReadLog
	countFrom   map[wire.TopicPartition]int64 // offsets that Reset found, where there were records
	subscribers []*subscriber
}

// state is what Reset replaces, besides the tracker.
type state struct {
	criteria      verdict.Criteria // does not change
	began         time.Time        // of the last Reset; zero for none
	events        eventLog
	partitions    map[wire.TopicPartition]*partition
	lastPartition *partition // that was looked up last
	producers     recentMap[sentBatches]
	nonidempotent recentMap[sentBatch]
	cluster       cluster
	fired         map[string]time.Time // by client id: when a fault rule fired last

	// What is not judged.
	untrackedBatches uint64 // for partitions beyond maxPartitions
	unknownTopic     uint64 // batches whose topic id is unknown
}

// beganAfter reports whether there was certainly a Reset after a request arrived.
func (s *state) beganAfter(req *wire.Request) bool {
	return !s.began.IsZero() && !req.Arrived.IsZero() && !req.Estimated && req.Arrived.Before(s.began)
}

func (j *Journal) wasResetAfter(req *wire.Request) (was bool) {
	j.withLock(func() { was = j.state.beganAfter(req) })
	return was
}

// New returns a journal in front of next.
func New(next wire.Handler, o Options) *Journal {
	if o.RecentEvents < 1 {
		o.RecentEvents = DefaultRecentEvents
	}
	return &Journal{
		next:      next,
		options:   o,
		scans:     make(chan struct{}, maxScans),
		state:     newState(o, o.Criteria),
		tracker:   verdict.New(o.Seed, o.RetryTimeout),
		countFrom: make(map[wire.TopicPartition]int64),
	}
}

func newState(o Options, c verdict.Criteria) *state {
	return &state{criteria: c, events: eventLog{ring: make([]Event, o.RecentEvents), maxNotable: maxNotable}, partitions: make(map[wire.TopicPartition]*partition), fired: make(map[string]time.Time)}
}

// Reset forgets everything but the expected numbers of records, as between two tests.
// Requests that have already arrived are ignored. Subscribers stay, and see events numbered
// from 1 again.
func (j *Journal) Reset() { j.withLock(func() { j.resetLocked(j.state.criteria) }) }

func (j *Journal) resetLocked(c verdict.Criteria) {
	for tp, p := range j.state.partitions {
		j.countFrom[tp] = max(j.countFrom[tp], p.end)
	}
	j.state = newState(j.options, c)
	j.state.began = time.Now()
	j.tracker.Reset()
}

// ResetAll is like Reset after all records were deleted, and maybe their topics. It also forgets the
// expected numbers of records, and sets the criteria.
func (j *Journal) ResetAll(ctx context.Context, c verdict.Criteria) {
	j.Reset()
	var since map[wire.TopicPartition]int64
	j.withLock(func() { since = maps.Clone(j.countFrom) })
	for tp := range since { // a topic that was deleted begins at 0 again
		start, _, err := j.ReadBack(tp.Topic, false).Bounds(ctx, tp.Partition)
		if since[tp] = start; err != nil || start == 0 {
			delete(since, tp)
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.resetLocked(c) // without what was produced since the first reset
	j.countFrom = since
	j.tracker.ResetAll()
}

// Close states that no client sends anything any more. What would be pending in a
// verdict is a finding from then on.
func (j *Journal) Close() { j.withLock(func() { j.closed = true }) }

// Expect states how many records will be written to a topic. Reset does not forget it.
func (j *Journal) Expect(topic string, records uint64) {
	j.withLock(func() { j.tracker.Expect(topic, records) })
}

// Handle passes a request on and records the result. In a Produce request it first counts how often
// each batch was delivered, because fault rules match on that number.
func (j *Journal) Handle(ctx context.Context, req *wire.Request) (reply wire.Reply) {
	if req.Internal {
		return j.next.Handle(ctx, req)
	}
	switch r := req.Body.(type) {
	case *kmsg.ProduceRequest:
		reply = j.produce(ctx, req, r)
	case *kmsg.EndTxnRequest:
		reply = j.endTxn(ctx, req, r)
	default:
		reply = j.handleOther(ctx, req)
	}
	if reply.Mute != nil {
		last := reply.Fired[max(0, len(reply.Fired)-1):] // the rule that dropped the responses
		reply.Mute = j.trackMute(req.Conn, reply.Mute, firedRules(last))
	}
	return reply
}

// handleOther handles the other APIs. These matter for the verdict:
//   - InitProducerId ends the open transaction of a transactional id.
//   - TxnOffsetCommit commits offsets with a transaction. OffsetFetch can then show a program that it was committed.
//   - Fetch shows whether a consumer reads the input of a failed transaction again.
//   - DeleteTopics deletes records.
func (j *Journal) handleOther(ctx context.Context, req *wire.Request) wire.Reply {
	r, writer := request{arrival: j.arrivalOf(req), req: req}, writerOf(req.Body)
	if writer.Transactional != "" && j.wasResetAfter(req) {
		return j.next.Handle(ctx, req) // it belongs to a transaction that is forgotten
	}
	if writer.Transactional != "" {
		j.withLock(func() { r.txn = j.tracker.Requested(writer, r.at) })
	}
	switch body := req.Body.(type) {
	case *kmsg.TxnOffsetCommitRequest: // now, because the transaction may end while the request is delayed
		j.withLock(func() { j.tracker.CommitsOffsets(writer, offsetsIn(body), r.at) })
	case *kmsg.FetchRequest:
		j.fetched(req.Client, req.Conn.ID, body)
	case *kmsg.DeleteTopicsRequest:
		j.checkBeforeDeletion(ctx, body)
	}
	return j.next.Handle(ctx, req).Then(func(reply wire.Reply) wire.Reply {
		if req.Pipelined {
			r.waitsForEarlier(req.Conn)
		}
		j.finishOther(ctx, &r, &reply)
		return reply
	})
}

// finishOther records the reply to a request, and what it means for the verdict.
func (j *Journal) finishOther(ctx context.Context, r *request, reply *wire.Reply) {
	req := r.req
	j.recordRequest(req, reply)
	if _, offsets := reply.Result.(*kmsg.OffsetFetchResponse); offsets || len(reply.Fired) > 0 {
		r.setResponse(ctx, 1, reply)
	}
	if r.txn != nil {
		response := ClientResponse{Status: cmp.Or(r.status, statusOf(req, 1, reply)), Code: firstError(reply.Response)}
		d := verdict.Delivery{Arrived: r.at, Response: responseOf(&response), Code: response.Code, Rule: firedRules(reply.Fired)}
		j.withLock(func() { j.tracker.RequestEnded(r.txn, d) })
	}
	switch done := reply.Result.(type) {
	case *kmsg.FetchResponse:
		j.delivered(req.Conn.ID, done)
	case *kmsg.InitProducerIDResponse:
		if id := req.Body.(*kmsg.InitProducerIDRequest).TransactionalID; id != nil && done.ErrorCode == 0 {
			var x *verdict.Transaction
			j.withLock(func() { x = j.tracker.Replaced(*id, done.ProducerID, done.ProducerEpoch, time.Now()) })
			if x != nil { // it was aborted, unless a delayed EndTxn request had committed it
				j.endFromLog(ctx, x)
			}
		}
	case *kmsg.OffsetFetchResponse:
		if r.status == Returned && firstError(reply.Response) == 0 {
			fetch := req.Body.(*kmsg.OffsetFetchRequest)
			offsets := committedOffsets(fetch.Group, done)
			byConsumer := fetch.RequireStable || fetch.Version < 7 // since version 7, requests without it only look at the lag
			j.withLock(func() { j.tracker.OffsetsRead(req.Client, offsets, byConsumer, r.responded) })
		}
	case *kmsg.DeleteTopicsResponse:
		j.withLock(func() {
			for i := range done.Topics {
				if t := &done.Topics[i]; t.ErrorCode == 0 && t.Topic != nil {
					j.deleteTopicLocked(*t.Topic)
				}
			}
		})
	}
}

// ReadBack returns a topic to read its records. Committed leaves out those of aborted and open transactions.
func (j *Journal) ReadBack(topic string, committed bool) *readback.Topic {
	return &readback.Topic{Handler: j.next, Name: topic, Committed: committed}
}

// readCounted is like ReadBack, but only for the records that count for the verdict. Records from before the last
// Reset are left out. In a topic that other programs write to, so are records from before the first batch that arrived
// here.
func (j *Journal) readCounted(name string, committed bool) *readback.Topic {
	log := j.ReadBack(name, committed)
	log.Starts = make(map[int32]int64)
	j.mu.Lock()
	defer j.mu.Unlock()
	for tp, offset := range j.countFrom {
		if tp.Topic == name {
			log.Starts[tp.Partition] = offset
		}
	}
	if !j.options.Shared {
		return log
	}
	log.Partitions = []int32{}
	for tp, p := range j.state.partitions {
		if n := tp.Partition; tp.Topic == name {
			log.Starts[n], log.Partitions = max(log.Starts[n], p.first), append(log.Partitions, n)
		}
	}
	slices.Sort(log.Partitions)
	return log
}

func (j *Journal) withLock(do func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	do()
}

// Criteria returns what the user has said about the records.
func (j *Journal) Criteria() (c verdict.Criteria) {
	j.withLock(func() { c = j.state.criteria })
	return c
}

// pauseLocked lets others have the lock for a moment.
func (j *Journal) pauseLocked() {
	j.mu.Unlock()
	j.mu.Lock()
}
