package simulation

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// equalValue is the value of the records that applications write more than once on purpose. They have no key.
const equalValue = "tick"

// A client sends the records of one application as its plan says.
type client struct {
	*world
	plan    clientPlan
	random  *rand.Rand
	links   []*link        // by broker, nil without a connection
	brokers map[role]int32 // known leaders and coordinators, 0 if unknown
	turn    int            // of the connections to wait at
	by      producerID
	stale   bool          // the producer needs a new epoch or a new id before it sends again
	latency time.Duration // of its connections, about
	next    []int32       // the next sequence number, by partition
	queues  [][]*batch    // batches that wait for their final result, by partition
	flights []*flight     // in the order in which they were sent
}

// A batch is a group of records that the client sends together.
type batch struct {
	partition int32
	intents   []*intent
	times     []int64
	sequence  int32
	sequenced bool
	ready     time.Time // it is not sent before
	deadline  time.Time // after this the client gives up
	sends     int
	resends   int       // by the application
	version   int       // of its values, for an application that rewrites them
	delivery  *delivery // the last one
	link      *link     // of the last delivery
	flying    bool
	repeat    bool // an earlier batch failed, so it is sent again even after a success
}

// A flight is a request that waits for its response.
type flight struct {
	link        *link
	correlation int32
	req         *kmsg.ProduceRequest
	batches     []*batch
	deadline    time.Time
}

func newClient(w *world, p clientPlan) *client {
	c := &client{
		world: w, plan: p, random: rand.New(rand.NewPCG(w.plan.seed, uint64(p.number))), by: noProducerID,
		next: make([]int32, w.plan.partitions), queues: make([][]*batch, w.plan.partitions),
		links: make([]*link, cluster.FirstNode+w.Brokers()), brokers: map[role]int32{},
	}
	c.latency = 50*time.Microsecond + c.upTo(450*time.Microsecond)
	var at time.Duration
	for n := 0; n < p.records; {
		at += c.upTo(p.pause)
		b := &batch{partition: c.random.Int32N(w.plan.partitions), ready: w.began.Add(at)}
		for range min(p.records-n, 1+c.random.IntN(p.batch)) {
			i := &intent{name: fmt.Sprintf("c%d-%d", p.number, n), value: "order", inTxn: p.transactional, open: true}
			if i.key = i.name; chance(c.random, p.equal) {
				i.key, i.value = "", equalValue
			}
			b.intents = append(b.intents, i)
			b.times = append(b.times, b.ready.UnixMilli())
			n++
		}
		w.truth.locked(func() { w.truth.intents = append(w.truth.intents, b.intents...) })
		c.enqueue(b)
	}
	return c
}

// upTo draws a duration with nanoseconds, so that clients rarely act at the same instant.
func (c *client) upTo(d time.Duration) time.Duration {
	return time.Duration(c.random.Int64N(int64(d) + int64(time.Microsecond)))
}

func (c *client) enqueue(b *batch) {
	b.deadline = b.ready.Add(c.plan.deliveryTimeout)
	c.queues[b.partition] = append(c.queues[b.partition], b)
}

func (c *client) run() {
	c.flush()
	c.disconnect("the client ended")
}

// flush sends everything and returns when every record is confirmed or given up.
func (c *client) flush() {
	for len(slices.Concat(c.queues...)) > 0 {
		c.expire()
		c.restart()
		c.renew()
		if !c.connect() {
			<-time.After(50*time.Millisecond + c.upTo(c.plan.backoff))
			continue
		}
		c.transmit()
		if len(slices.Concat(c.queues...)) > 0 {
			c.await()
		}
	}
}

// lose handles a request that got no response.
func (c *client) lose(f *flight, why string) {
	for _, b := range f.batches {
		c.learn(b.delivery, why)
		c.retry(b)
		b.repeat = !c.plan.idempotent && c.plan.repeatsLater && why == "connection closed" // some clients send it twice over the next connection
	}
}

// expire gives up the batches that have no retries or no time left.
func (c *client) expire() {
	for _, b := range slices.Concat(c.queues...) {
		if !b.flying && (b.sends > c.plan.retries || !time.Now().Before(b.deadline)) {
			c.fail(b)
		}
	}
}

// restart lets the client die if its time has come. Then the application sends everything
// again that may not be stored.
func (c *client) restart() {
	if c.plan.dies > 0 && time.Since(c.began) >= c.plan.dies {
		c.truth.note("%s dies", c.plan.name)
		c.disconnect("the client died")
		c.plan.dies, c.plan.name, c.plan.newProducer, c.stale = 0, c.plan.nextName, true, true
	}
}

// renew starts a new epoch, or a new producer, when nothing is in flight (KIP-360).
func (c *client) renew() {
	if !c.stale || len(c.flights) > 0 {
		return
	}
	c.stale = false
	c.by.epoch++
	if c.plan.newProducer {
		c.by = noProducerID
		c.disconnect("new producer")
	}
	clear(c.next)
	for _, b := range slices.Concat(c.queues...) {
		b.sequenced = false
	}
}

// transmit sends what may be sent now.
func (c *client) transmit() {
	for _, l := range c.open() {
		for !c.stale && c.inFlight(l) < c.plan.inFlight {
			var batches []*batch
			for partition, q := range c.queues {
				if c.brokers[leaderOf(int32(partition))] != l.node {
					continue
				}
				if b := c.sendable(q, l); b != nil {
					batches = append(batches, b)
				}
			}
			if len(batches) == 0 {
				break
			}
			c.produce(l, batches)
		}
	}
}

// inFlight returns the number of requests in flight on a connection.
func (c *client) inFlight(l *link) (n int) {
	for _, f := range c.flights {
		if f.link == l {
			n++
		}
	}
	return n
}

// sendable returns the batch of a partition that may be sent now, nil for none. Nothing is sent to a new
// leader before the old one has responded.
func (c *client) sendable(q []*batch, l *link) *batch {
	n := slices.IndexFunc(q, func(b *batch) bool { return !b.flying })
	if n < 0 || time.Now().Before(q[n].ready) {
		return nil
	}
	if slices.ContainsFunc(q, func(b *batch) bool { return b.flying && (b.link != l || c.plan.ordered && q[n].sends > 0) }) {
		return nil // a retry waits for later batches
	}
	return q[n]
}

// produce sends one request.
func (c *client) produce(l *link, batches []*batch) {
	f := &flight{link: l, batches: batches, deadline: time.Now().Add(c.plan.timeout)}
	var deliveries []*delivery
	for _, b := range batches {
		c.seal(b)
		b.link = l
		b.delivery = &delivery{batch: *b, by: c.by, acks: c.plan.acks}
		deliveries = append(deliveries, b.delivery)
	}
	f.req = c.truth.request(&c.plan, deliveries)
	f.correlation = l.send(f.req)
	if c.plan.acks != 0 {
		c.flights = append(c.flights, f)
		return
	}
	for _, b := range batches {
		c.learn(b.delivery, "acks=0")
		c.settle(b, false)
	}
}

// seal gives a batch its sequence number and its timestamps.
func (c *client) seal(b *batch) {
	if !c.plan.idempotent {
		b.sequence = -1
	} else if !b.sequenced {
		b.sequence, b.sequenced = c.next[b.partition], true
		c.next[b.partition] += int32(len(b.intents))
	}
	if b.sends > 0 && c.plan.restamps {
		b.times = slices.Repeat([]int64{time.Now().UnixMilli()}, len(b.intents))
	}
	b.sends++
	b.flying = true
}

// await handles the next response or the end of a connection. It returns when a batch
// can be sent, and after a while, because the client has to look at its deadlines.
func (c *client) await() {
	now := time.Now()
	wake := now.Add(100 * time.Millisecond)
	for _, b := range slices.Concat(c.queues...) {
		if b.ready.After(now) && b.ready.Before(wake) {
			wake = b.ready
		}
	}
	links := c.open()
	if len(links) > 1 {
		wake = slices.MinFunc([]time.Time{wake, now.Add(5 * time.Millisecond)}, time.Time.Compare) // then it looks at the next one
	}
	c.turn++
	l := links[c.turn%len(links)]
	frame, err := l.receive(wake)
	first := slices.IndexFunc(c.flights, func(f *flight) bool { return f.link == l })
	switch {
	case err == nil:
		c.respond(l, frame)
	case !errors.Is(err, os.ErrDeadlineExceeded):
		c.hangUp(l, "connection closed")
	case first >= 0 && !time.Now().Before(c.flights[first].deadline):
		if !c.plan.keepsConnection {
			c.hangUp(l, "timed out")
			return
		}
		f := c.flights[first]
		c.flights = slices.Delete(c.flights, first, first+1)
		c.lose(f, "timed out, connection kept")
	}
}

// respond handles a response. A response that comes after the timeout is ignored.
func (c *client) respond(l *link, frame []byte) {
	n := slices.IndexFunc(c.flights, func(f *flight) bool { return f.link == l && f.correlation == correlationOf(frame) })
	if n < 0 {
		return
	}
	f := c.flights[n]
	c.flights = slices.Delete(c.flights, n, n+1)
	resp := decode(f.req, frame)
	for _, b := range f.batches {
		if p := kafkatest.PartitionResponse(resp, b.partition); p != nil {
			c.learn(b.delivery, codeName(p.ErrorCode))
			c.learnLeader(p)
			c.decide(b, p.ErrorCode)
		} else {
			c.learn(b.delivery, "not in the response")
			c.retry(b)
		}
	}
}

// learn records what the client made of a delivery.
func (c *client) learn(d *delivery, outcome string) {
	c.truth.locked(func() { d.outcome = outcome })
}

// decide handles the response to a batch.
func (c *client) decide(b *batch, code int16) {
	first := c.queues[b.partition][0] == b
	switch err := kerr.TypedErrorForCode(code); {
	case code == 0 && b.repeat:
		c.learn(b.delivery, "success, ignored because an earlier batch failed")
		c.retry(b)
	case code == 0:
		c.truth.locked(func() { b.delivery.read = true })
		c.settle(b, true)
	case err.Retriable, err == kerr.OutOfOrderSequenceNumber && (!first || c.stale):
		c.retry(b)
	case err == kerr.MessageTooLarge && len(b.intents) > 1 && !c.plan.reusesSequences:
		c.split(b)
	default:
		c.fail(b)
	}
}

// retry sends a batch again after a backoff.
func (c *client) retry(b *batch) {
	b.flying, b.repeat = false, false
	b.ready = time.Now().Add(c.upTo(c.plan.backoff))
	if c.plan.repeatsLater {
		q := c.queues[b.partition]
		for _, later := range q[slices.Index(q, b)+1:] {
			later.repeat = later.flying
		}
	}
	if !c.plan.idempotent && c.plan.rebatches && len(b.intents) > 1 && c.random.IntN(2) == 0 {
		c.split(b)
	}
}

// split replaces a batch by two. Each record keeps its sequence number.
func (c *client) split(b *batch) {
	b.flying = false
	at := 1 + c.random.IntN(len(b.intents)-1)
	second := *b
	b.intents, second.intents = b.intents[:at:at], b.intents[at:]
	b.times, second.times = b.times[:at:at], b.times[at:]
	if c.plan.idempotent {
		second.sequence += int32(at)
	}
	q := c.queues[b.partition]
	c.queues[b.partition] = slices.Insert(q, slices.Index(q, b)+1, &second)
}

// fail reports to the application that a batch failed. The application may send its
// records again.
func (c *client) fail(b *batch) {
	if c.plan.idempotent && b.sends > 0 {
		if c.plan.reusesSequences {
			c.next[b.partition] = b.sequence
		} else {
			c.stale = true
		}
	}
	if b.resends >= c.plan.resends {
		c.truth.note("%s gives up the batch of %s", c.plan.name, b.intents[0].name)
		c.settle(b, false)
		return
	}
	c.remove(b)
	again := &batch{partition: b.partition, intents: b.intents, times: b.times, resends: b.resends + 1, version: b.version + 1, ready: time.Now().Add(c.upTo(c.plan.backoff))}
	if c.plan.otherPartition {
		again.partition = c.random.Int32N(c.world.plan.partitions)
	}
	if c.plan.resendsAnew {
		again.times = slices.Repeat([]int64{time.Now().UnixMilli()}, len(b.intents))
	}
	c.enqueue(again)
}

// settle ends the delivery of a batch for good.
func (c *client) settle(b *batch, confirmed bool) {
	c.remove(b)
	c.truth.locked(func() {
		for _, i := range b.intents {
			i.open, i.confirmed = false, confirmed && i.inTxn
		}
	})
}

func (c *client) remove(b *batch) {
	b.flying = false
	q := c.queues[b.partition]
	n := slices.Index(q, b)
	c.queues[b.partition] = slices.Delete(q, n, n+1)
}
