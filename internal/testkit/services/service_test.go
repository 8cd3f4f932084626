package services

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A service writes an invoice for each order, as its design says.
type service struct {
	*design
	*client
	start    int // how many processes the run had before
	input    string
	consumer *consumer
	producer *producer
	meter    meter
	others   []*service // in the same process, one for each further topic

	open       []*kgo.Record // taken, and not done
	taken      offsets       // after the last record that it has taken
	finished   offsets       // after the highest record that is done
	committed  offsets
	buffer     []*kgo.Record
	bufferedAt time.Time
	workers    int
	spawned    int // workers so far
	workerDone signal
	stopping   bool
	isBroken   bool // see StaysBroken
	mustRewind bool

	known     map[string]bool // the customers of a join
	knownUpTo offsets

	state state

	retrying  map[string]int // the orders whose write it is going to repeat
	locksFile atomic.Int32
}

func newService(p *proc, start int) *service {
	s := &service{
		design: p.world.design, client: &client{proc: p}, start: start, input: ordersTopic,
		taken: offsets{}, finished: offsets{}, committed: offsets{}, known: map[string]bool{}, knownUpTo: offsets{0: 0}, retrying: map[string]int{},
	}
	if s.ForgetsTable {
		s.knownUpTo[0] = p.world.customersRead.Load()
	}
	return s
}

func (s *service) main() {
	s.sleep(s.Startup)
	for s.NeedsRecord && !s.hasInput() {
		s.sleep(fetchWait)
	}
	s.connectClients()
	running, ended := len(s.others), signal{}
	for _, other := range s.others {
		s.spawn(func() {
			other.connectClients()
			other.consume()
			running--
			ended.notify()
		})
	}
	if s.Counts {
		s.spawn(s.count)
	}
	if s.hasOutbox() {
		s.spawn(s.relay)
	}
	if s.OnFailure == retriesByTopic {
		s.spawn(s.readRetries)
	}
	s.consume()
	s.waitUntil(&ended, func() bool { return running == 0 })
	s.exit(0)
}

func (s *service) terminate() {
	for _, each := range append([]*service{s}, s.others...) {
		each.stopping = true
	}
	if !s.Graceful || s.consumer == nil {
		s.exit(terminated)
	}
}

func (s *service) connectClients() {
	s.producer, s.meter = s.newProducer(s.transactionalID()), s.newMeter()
	if s.Assigns {
		s.consumer = &consumer{client: s.client, positions: offsets{0: 0}}
	} else {
		s.consumer = s.subscribe(groupOf(s.input), s.Latest, s.revoke)
		s.consumer.source = s.input
	}
}

// consume handles the orders of one topic until SIGTERM.
func (s *service) consume() {
	if s.CommitEvery > 0 {
		s.spawn(s.commitOnTimer)
	}
	for s.catchUp(); !s.stopping; {
		s.handle(s.consumer.poll())
		if s.Works == timedBatches && time.Since(s.bufferedAt) >= s.FlushAfter {
			s.flush()
		}
		if s.Commits == afterBatch || s.Commits == inTransaction {
			s.awaitWorkers(0)
			s.commit()
		}
	}
	s.release()
	s.consumer.leave()
}

func (s *service) transactionalID() *string {
	switch {
	case s.Commits != inTransaction:
		return nil
	case s.NewTxnID:
		return new(fmt.Sprint(groupOf(s.input), "-start-", s.start))
	}
	return new(groupOf(s.input) + "-" + s.env["FENCEPOST_INSTANCE"])
}

const maxKept = 10

func (s *service) revoke() {
	if s.DropsOverflow && len(s.buffer) > maxKept {
		s.open = slices.DeleteFunc(s.open, func(r *kgo.Record) bool { return slices.Contains(s.buffer[maxKept:], r) })
		s.buffer = s.buffer[:maxKept]
	}
	s.release()
	s.forget()
}

// release gives the partitions up. It finishes what it has begun, and drops a batch that has to be full.
func (s *service) release() {
	if s.Works == timedBatches {
		s.flush()
	}
	s.awaitWorkers(0)
	s.commit()
	s.open, s.buffer, s.taken, s.committed = nil, nil, offsets{}, offsets{}
	clear(s.finished)
}

// count is the second group.
func (s *service) count() {
	for c := s.subscribe("metrics", false, func() {}); ; {
		if len(c.poll()) > 0 {
			c.commit(c.positions)
		}
	}
}

// catchUp reads the customers from the start, without a group.
func (s *service) catchUp() {
	if !s.Joins {
		return
	}
	records, next := s.fetch(customersTopic, s.knownUpTo, 0)
	maps.Copy(s.knownUpTo, next)
	s.world.customersRead.Store(s.knownUpTo[0])
	for _, r := range records {
		if customer, ok := s.parse(r); ok {
			s.known[customer.ID] = true
		}
	}
}

const poolSize = 3

func (s *service) handle(records []*kgo.Record) {
	if s.Commits == beforeWork && s.Shape == "" { // a read model commits each record
		s.commit()
	}
	s.catchUp()
	isDropped := false
	for i, r := range records {
		s.open, s.taken[r.Partition] = append(s.open, r), r.Offset+1
		switch o, ok := s.parse(r); {
		case !ok && s.OnBad == batchesBad:
			s.collect(r)
		case !ok && !isDropped:
			s.reject(r)
			isDropped = s.OnBad == dropsBatch
		case isDropped || !s.wants(o) || s.Joins && !s.known[o.Customer]:
			s.done(r)
		case s.Waits:
			for s.world.lacksEarlier(o) {
				s.sleep(time.Second)
			}
			s.work(r)
		case s.world.lacksEarlier(o):
			s.logf("%s is unknown", o.Ref)
			s.done(r)
		case s.Works == inLine:
			s.work(r)
		case s.Works == inPool:
			s.awaitWorkers(poolSize - 1)
			s.workers++
			s.spawned++
			stagger := time.Duration(s.spawned) * time.Microsecond // workers begin in the order of their records
			s.spawn(func() {
				s.sleep(stagger)
				s.work(r)
				s.workers--
				s.workerDone.notify()
			})
		default:
			s.collect(r)
		}
		if s.mustRewind {
			s.rewind(records[i:])
			return
		}
	}
}

func (s *service) awaitWorkers(most int) {
	s.waitUntil(&s.workerDone, func() bool { return s.workers <= most })
}

func (s *service) collect(r *kgo.Record) {
	if s.buffer == nil {
		s.bufferedAt = time.Now()
	}
	if s.buffer = append(s.buffer, r); len(s.buffer) == s.BatchSize {
		s.flush()
	}
}

func (s *service) flush() {
	batch := s.buffer
	s.buffer = nil
	if s.Merges {
		s.merge(batch)
		return
	}
	if s.Layout == batchedOutputs && len(batch) > 0 {
		s.publishBatch(batch)
		return
	}
	for _, r := range batch {
		s.work(r)
	}
}

// reject handles a bad record.
func (s *service) reject(r *kgo.Record) {
	s.logf("bad record at offset %d", r.Offset)
	switch s.OnBad {
	case stopsAtBad:
		s.hang()
	case exitsAtBad:
		s.exit(1)
	case movesBad:
		for s.writeBad(r.Value) != nil && !s.SkipsDeadLetter {
			s.sleep(backoff)
		}
	}
	s.done(r)
}

func (s *service) writeBad(value []byte) error {
	if s.BadToTable {
		return s.call(insertDeadLetter, "", value, nil)
	}
	return s.produce(deadTopic, value)
}

func (s *service) work(r *kgo.Record) {
	if s.Shape != "" {
		s.project(r)
		return
	}
	if s.Keeps != "" {
		s.remember(r)
		return
	}
	for _, o := range s.ordersOf(r) {
		s.bill(o)
		if s.MarksEachItem {
			s.done(r)
		}
	}
	if !s.mustRewind {
		s.done(r)
	}
}

func (s *service) done(r *kgo.Record) {
	s.open = slices.DeleteFunc(s.open, func(other *kgo.Record) bool { return other == r })
	s.finished[r.Partition] = max(s.finished[r.Partition], r.Offset+1)
	if s.Commits == afterRecord || s.Commits == oneShort {
		s.commit()
	}
}

func (s *service) commitOnTimer() {
	for {
		s.sleep(s.CommitEvery)
		s.commit()
	}
}

// commit commits the offsets that have advanced.
func (s *service) commit() {
	next := s.nextOffsets()
	maps.DeleteFunc(next, func(p int32, offset int64) bool { return offset <= s.committed[p] })
	maps.Copy(s.committed, next)
	switch {
	case s.Commits == never || len(next) == 0:
	case s.Commits != inTransaction:
		s.consumer.commit(next)
	case s.producer.commit(s.consumer, next) != nil:
		s.producer.end(false)
		s.logf("the transaction has failed")
		s.exit(1)
	}
}

func (s *service) nextOffsets() offsets {
	if s.Commits == beforeWork || s.Commits == timerFetched {
		return maps.Clone(s.consumer.positions)
	}
	if s.CommitsHighest {
		return maps.Clone(s.finished)
	}
	next := maps.Clone(s.taken)
	for _, r := range s.open {
		next[r.Partition] = min(next[r.Partition], r.Offset)
	}
	for p := range next {
		if s.Commits == oneShort {
			next[p]--
		}
	}
	return next
}
