package services

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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
		case s.Works == inLine:
			s.work(r)
		case s.Works == inPool:
			s.awaitWorkers(poolSize - 1)
			s.workers++
			s.spawn(func() {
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

func (s *service) bill(o order) {
	s.sleep(s.WorkTime)
	d := s.choose(o)
	rate, attempts := s.rateOf(d, o), 0
	write := func() error {
		attempts++
		return s.write(d, d.invoice(o, rate, attempts))
	}
	s.attempt(d, o, write)
	if s.WritesTwice {
		s.attempt(d, o, write)
	}
	s.world.done.Store(o.number(), true)
}

// invoice returns what the nth attempt writes for an order.
func (d *design) invoice(o order, rate, attempt int) order {
	o.Cents *= rate
	if d.AddsAtRetry {
		o.Cents *= attempt
	}
	if d.Attempts {
		o.Attempts = attempt
	}
	return o
}

func (s *service) rateOf(d *design, o order) int {
	if s.Rate == 0 {
		return 1
	}
	for ; ; s.sleep(backoff) {
		var response struct{ Rate int }
		err := s.call(selectRate, "", nil, &response)
		if err == nil && response.Rate > 0 {
			return response.Rate
		}
		s.complain(o, cmp.Or(err, errors.New("the response has no rate")))
		if d.DefaultsRate {
			return 0
		}
	}
}

func (s *service) write(d *design, o order) error {
	switch {
	case s.Sink == toTopic:
		return s.publish(o)
	case s.Sink == toFile:
		s.locksFile.Add(1)
		s.sleep(5 * latency)
		s.world.store.write(o)
		s.locksFile.Add(-1)
		return nil
	case s.Sink == toAPI:
		return s.charge(d, o)
	}
	return s.call(s.own(s.insertStatement(), s.handler(o)), "", o, nil)
}

func (s *service) charge(d *design, o order) error {
	key := ""
	if s.of(o).Key {
		key = o.ID
	}
	var response struct{ Errors bool }
	err := s.call(s.own(postCharge, s.handler(o)), key, o, &response)
	if err == nil && response.Errors && !d.IgnoresBody {
		return errors.New("the charge is rejected")
	}
	return err
}

func (s *service) publish(o order) error {
	value, headers := s.encodeInvoice(o)
	return s.produce(s.own(invoicesTopic, s.handler(o)), value, headers...)
}

// produce exits if the producer is fenced.
func (s *service) produce(topic string, value []byte, headers ...kmsg.Header) error {
	err := s.producer.produce(topic, value, headers...)
	if err != nil && !errors.Is(err, kerr.InvalidRecord) {
		s.logf("produce: %v", err)
		s.exit(1)
	}
	return err
}

func (s *service) moveTo(topic string, value []byte) {
	for s.produce(topic, value) != nil {
		s.sleep(backoff)
	}
}

// complain reports a failure in all ways that the style has. None of them keeps the order.
func (s *service) complain(o order, err error) {
	s.logf("%s: %v", o.ID, err)
	s.meter.countFailure(o.ID)
	if s.Audit {
		s.call(insertAudit, "", o.ID, nil)
	}
}

// attempt makes a write, and returns when the service takes it for done.
func (s *service) attempt(d *design, o order, write func() error) {
	err := errors.New("the connection is closed")
	if !s.isBroken {
		err = write()
	}
	for n := 0; n < s.Retries && err != nil; n++ {
		err = write()
	}
	if err == nil {
		return
	}
	s.isBroken = s.StaysBroken
	s.complain(o, err)
	retry := func() {
		s.retrying[o.ID]++
		s.sleep(max(s.RetryAfter, backoff))
		s.retrying[o.ID]--
		s.attempt(d, o, write)
	}
	switch d.OnFailure {
	case exitsAtFailure:
		if s.CommitsAtExit {
			s.consumer.commit(s.consumer.positions)
		}
		s.exit(1)
	case retries, retriesLater:
		retry()
	case rewinds:
		s.mustRewind = true
	case retriesAside:
		s.spawn(retry)
	case retriesByTopic:
		s.moveTo(retryTopic, s.encode(o))
	case movesFailure:
		s.moveTo(deadTopic, s.encode(o))
	case staysStuck:
		s.hang()
	}
}

// relay sends the rows of the outbox.
func (s *service) relay() {
	for {
		s.sleep(s.RelayEvery)
		if !s.RunsTwice || s.SharesOutbox || s.world.isLeader(s) {
			s.sendOutbox()
		}
	}
}

func (s *service) sendOutbox() {
	var rows []message
	if s.call(selectOutbox, "", nil, &rows) != nil {
		return
	}
	for _, m := range rows {
		if s.ClaimsRows && s.call(updateOutbox, "", m, nil) != nil {
			return
		}
		s.attempt(s.design, m.Order, func() error { return s.publish(m.Order) })
		if !s.ClaimsRows && s.call(updateOutbox, "", m, nil) != nil {
			return
		}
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
