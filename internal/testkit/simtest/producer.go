package simtest

import (
	"errors"
	"os"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// connectionClosed is why a request has no response if the broker has closed its connection.
const connectionClosed = "connection closed"

// A ProducerID identifies an idempotent producer.
type ProducerID struct {
	ID    int64
	Epoch int16
}

// NoProducerID is the producer id of a client without idempotence.
var NoProducerID = ProducerID{-1, -1}

// A Batch is a group of records that a producer sends together.
type Batch[R any] struct {
	Partition int32
	Records   []R
	Times     []int64   // the timestamp of each record
	Sequence  int32     // of the first record
	Ready     time.Time // it is not sent before
	Version   int       // how often the application has written its records before

	sequenced bool
	number    int       // in its partition and epoch
	deadline  time.Time // after this the client gives up
	sends     int
	resends   int   // by the application
	flyingOn  *Conn // nil if it is not in flight
	repeat    bool  // an earlier batch failed, so it is sent again even after a success
}

// An Outcome is what a producer made of one delivery of a batch.
type Outcome struct {
	Text         string
	Response     *kmsg.ProduceResponseTopicPartition // nil if the client read none
	Acknowledged bool
	Oldest       bool // all earlier batches of the partition and epoch are acknowledged
}

// An Application gives records to a producer, and learns what becomes of them.
type Application[R any] interface {
	// Encode returns the request for batches. The producer calls learn with the outcome of the nth one.
	Encode(batches []*Batch[R]) (req *kmsg.ProduceRequest, learn func(n int, o Outcome))
	// Settled reports that a batch is acknowledged, or that the application has given it up.
	Settled(b *Batch[R], acknowledged bool)
	// Died reports that the client has died and starts again.
	Died()
	// Violated reports a response that breaks the protocol.
	Violated(text string)
}

// A Producer sends batches as its behavior says.
type Producer[R any] struct {
	*Client
	By     ProducerID
	Next   []int32         // the next sequence number, by partition
	Queues [][]*Batch[R]   // batches that wait for their final result, by partition
	Stop   <-chan struct{} // after it is closed, the producer ends when it cannot connect

	app      Application[R]
	numbered []int        // batches that got a sequence number, by partition
	turn     int          // of the connections to wait at
	stale    bool         // the producer needs a new epoch or a new id before it sends again
	flights  []*flight[R] // in the order in which they were sent
	ended    []*flight[R] // whose connection is closed, which the producer has not noticed yet
}

// A flight is a request that waits for its response.
type flight[R any] struct {
	conn        *Conn
	correlation int32
	req         *kmsg.ProduceRequest
	batches     []*Batch[R]
	rewound     bool // its batches are sent again, whatever the response says
	learn       func(int, Outcome)
	deadline    time.Time
}

// NewProducer returns a producer that uses the connections of a client.
func NewProducer[R any](c *Client, partitions int32, app Application[R]) *Producer[R] {
	p := &Producer[R]{Client: c, By: NoProducerID, app: app, Next: make([]int32, partitions), Queues: make([][]*Batch[R], partitions), numbered: make([]int, partitions)}
	c.closed = p.loseFlights
	return p
}

// Enqueue adds a batch to those that Flush sends.
func (p *Producer[R]) Enqueue(b *Batch[R]) {
	b.deadline = b.Ready.Add(p.behavior.DeliveryTimeout)
	p.Queues[b.Partition] = append(p.Queues[b.Partition], b)
}

// Waiting returns the batches that are neither acknowledged nor given up.
func (p *Producer[R]) Waiting() []*Batch[R] { return slices.Concat(p.Queues...) }

// Flush sends everything, and returns when every record is acknowledged or given up.
func (p *Producer[R]) Flush() {
	for len(p.Waiting()) > 0 {
		p.expire()
		p.restart()
		p.renew()
		if p.connect() {
			p.transmit()
			if len(p.ended) == 0 {
				p.await()
				continue
			}
		}
		if len(p.ended) > 0 {
			p.rewind()
			continue
		}
		select {
		case <-p.Stop:
			return
		case <-time.After(reconnectTime + p.UpTo(p.behavior.Backoff)):
		}
	}
}

// Forget makes the producer a new one, without an id.
func (p *Producer[R]) Forget() {
	p.By, p.stale = NoProducerID, false
	clear(p.Next)
}

// connect connects to the leaders of all partitions that have batches. It reports whether there is a connection.
func (p *Producer[R]) connect() bool {
	for partition, q := range p.Queues {
		if len(q) > 0 {
			p.Reach(LeaderOf(int32(partition)))
		}
	}
	conns := p.open()
	if len(conns) == 0 || !p.behavior.Idempotent || p.By.ID >= 0 {
		return len(conns) > 0
	}
	resp, ok := conns[0].Ask(InitProducerIDRequest(), p.behavior.Timeout).(*kmsg.InitProducerIDResponse)
	if !ok || resp.ErrorCode != 0 {
		p.hangUp(conns[0], "no producer id")
		return false
	}
	p.By = ProducerID{resp.ProducerID, resp.ProducerEpoch}
	return true
}

// expire gives up the batches that have no retries or no time left.
func (p *Producer[R]) expire() {
	for _, b := range p.Waiting() {
		if b.flyingOn == nil && (b.sends > p.behavior.Retries || !time.Now().Before(b.deadline)) {
			p.fail(b)
		}
	}
}

// restart lets the client die if its time has come. Then the application sends again what may not be stored, or forgets it.
func (p *Producer[R]) restart() {
	how := p.behavior
	if how.Dies == 0 || time.Since(p.world.Began) < how.Dies {
		return
	}
	p.app.Died()
	p.Disconnect("the client died")
	how.Dies, how.Name, how.NewProducer, p.stale = 0, how.NextName, true, true
	for _, b := range p.Waiting() {
		if how.Forgets && b.sends > 0 {
			p.settle(b, false)
		}
	}
}

// renew starts a new epoch, or a new producer, when nothing is in flight (KIP-360).
func (p *Producer[R]) renew() {
	if !p.stale || len(p.flights) > 0 {
		return
	}
	if p.stale = false; p.behavior.NewProducer {
		p.By = NoProducerID
		p.Disconnect("new producer")
	} else {
		p.By.Epoch++
	}
	clear(p.Next)
	for _, b := range p.Waiting() {
		b.sequenced = false
	}
}

// transmit sends what may be sent now.
func (p *Producer[R]) transmit() {
	for _, conn := range p.open() {
		for !p.stale && len(p.flightsOn(conn)) < p.behavior.InFlight {
			var batches []*Batch[R]
			for partition, q := range p.Queues {
				if b := p.sendable(q, conn); b != nil && p.brokers[LeaderOf(int32(partition))] == conn.Node {
					batches = append(batches, b)
				}
			}
			if len(batches) == 0 {
				break
			}
			p.produce(conn, batches)
		}
	}
}

func (p *Producer[R]) flightsOn(conn *Conn) []*flight[R] {
	return slices.DeleteFunc(slices.Clone(p.flights), func(f *flight[R]) bool { return f.conn != conn })
}

// sendable returns the batch of a partition that may be sent now, nil for none. Nothing is sent to a new
// leader before the old one has responded.
func (p *Producer[R]) sendable(q []*Batch[R], conn *Conn) *Batch[R] {
	n := slices.IndexFunc(q, func(b *Batch[R]) bool { return b.flyingOn == nil })
	if n < 0 || time.Now().Before(q[n].Ready) {
		return nil
	}
	next := q[n]
	if p.behavior.KeepsWindow && !next.sequenced && q[0].sequenced && p.numbered[next.Partition]-q[0].number >= producer.Window {
		return nil
	}
	blocks := func(b *Batch[R]) bool {
		unnoticed := slices.ContainsFunc(p.ended, func(f *flight[R]) bool { return f.conn == b.flyingOn })
		return b.flyingOn != nil && !unnoticed && (b.flyingOn != conn || p.behavior.Ordered && next.sends > 0)
	}
	if slices.ContainsFunc(q, blocks) {
		return nil
	}
	return next
}

// produce sends one request.
func (p *Producer[R]) produce(conn *Conn, batches []*Batch[R]) {
	for _, b := range batches {
		if p.behavior.Merges {
			p.merge(b)
		}
		p.seal(b)
		b.flyingOn = conn
	}
	f := &flight[R]{conn: conn, batches: batches, deadline: time.Now().Add(p.behavior.Timeout)}
	f.req, f.learn = p.app.Encode(batches)
	f.correlation = conn.Send(f.req)
	if p.behavior.Acks != 0 {
		p.flights = append(p.flights, f)
		return
	}
	for n, b := range batches {
		f.learn(n, Outcome{Text: "acks=0"})
		p.settle(b, false)
	}
}

// seal gives a batch its sequence number and its timestamps.
func (p *Producer[R]) seal(b *Batch[R]) {
	if !p.behavior.Idempotent {
		b.Sequence = -1
	} else if !b.sequenced {
		b.Sequence, b.number, b.sequenced = p.Next[b.Partition], p.numbered[b.Partition], true
		p.Next[b.Partition] += int32(len(b.Records))
		p.numbered[b.Partition]++
	}
	if b.sends > 0 && p.behavior.Restamps {
		b.Restamp()
	}
	b.sends++
}

// Restamp gives all records the present time.
func (b *Batch[R]) Restamp() {
	b.Times = slices.Repeat([]int64{time.Now().UnixMilli()}, len(b.Records))
}

// await handles the next response or the end of a connection. It returns when a batch can be sent, when a request
// times out, and after a while, because the client has to look at its other deadlines.
func (p *Producer[R]) await() {
	waiting, conns := p.Waiting(), p.open()
	if len(waiting) == 0 {
		return
	}
	now := time.Now()
	wake := now.Add(500 * time.Millisecond)
	if len(conns) > 1 && len(p.flights) > 0 {
		wake = now.Add(5 * time.Millisecond) // then it looks at the next one
	}
	times := []time.Time{p.world.Began.Add(p.behavior.Dies)}
	for _, b := range waiting {
		times = append(times, b.Ready)
	}
	for _, f := range p.flights {
		times = append(times, f.deadline)
	}
	for _, at := range times {
		if at.After(now) && at.Before(wake) {
			wake = at
		}
	}
	p.turn++
	conn := conns[p.turn%len(conns)]
	frame, err := conn.receive(wake)
	switch flights := p.flightsOn(conn); {
	case err == nil:
		p.respond(flights, frame)
	case !errors.Is(err, os.ErrDeadlineExceeded):
		p.hangUp(conn, connectionClosed)
	case len(flights) == 0 || time.Now().Before(flights[0].deadline):
	case p.behavior.KeepsConnection:
		p.lose(flights[0], "timed out, connection kept")
	default:
		p.hangUp(conn, "timed out")
	}
}

func (p *Producer[R]) land(f *flight[R]) {
	p.flights = slices.DeleteFunc(p.flights, func(other *flight[R]) bool { return other == f })
}

func (p *Producer[R]) loseFlights(conn *Conn, why string) {
	for _, f := range p.flightsOn(conn) {
		if p.behavior.NoticesLate && why == connectionClosed {
			p.land(f)
			p.ended = append(p.ended, f)
		} else {
			p.lose(f, why)
		}
	}
}

// rewind notices that a connection has ended. The producer goes back to its oldest batch, and at once sends again what is in flight, too.
func (p *Producer[R]) rewind() {
	for _, f := range p.ended {
		p.lose(f, connectionClosed)
	}
	p.ended = nil
	for _, f := range p.flights {
		f.rewound = true
	}
	for _, b := range p.Waiting() {
		if b.sends > 0 {
			b.flyingOn, b.repeat, b.Ready = nil, false, time.Now()
		}
	}
}

// lose handles a request that got no response.
func (p *Producer[R]) lose(f *flight[R], why string) {
	p.land(f)
	for n, b := range f.batches {
		f.learn(n, Outcome{Text: why})
		if f.rewound {
			continue
		}
		p.retry(b)
		b.repeat = !p.behavior.Idempotent && p.behavior.RepeatsLater && why == connectionClosed // some clients send it twice over the next connection
	}
}

// respond handles the response to the first of the requests on a connection. One that comes after the timeout is ignored.
func (p *Producer[R]) respond(flights []*flight[R], frame []byte) {
	if len(flights) == 0 || flights[0].correlation != correlationOf(frame) {
		if !p.behavior.KeepsConnection {
			p.app.Violated("a response has the wrong correlation id")
		}
		return
	}
	f := flights[0]
	p.land(f)
	resp := decode(f.req, frame)
	for n, b := range f.batches {
		r := fixture.PartitionResponse(resp, b.Partition)
		if r == nil {
			p.app.Violated("a response has no result for a partition")
			p.retry(b)
			continue
		}
		if f.rewound {
			f.learn(n, Outcome{Text: CodeName(r.ErrorCode) + ", ignored because the batch was sent again", Response: r})
			continue
		}
		if r.ErrorCode == kerr.NotLeaderForPartition.Code { // the response may name the leader
			p.brokers[LeaderOf(r.Partition)] = max(r.CurrentLeader.LeaderID, 0)
		}
		o := Outcome{Text: CodeName(r.ErrorCode), Response: r, Acknowledged: r.ErrorCode == 0 && !b.repeat, Oldest: p.Queues[b.Partition][0] == b && !p.stale}
		if r.ErrorCode == 0 && b.repeat {
			o.Text = "success, ignored because an earlier batch failed"
		}
		f.learn(n, o)
		p.decide(b, o)
	}
}

// decide handles the response to a batch.
func (p *Producer[R]) decide(b *Batch[R], o Outcome) {
	switch err := kerr.TypedErrorForCode(o.Response.ErrorCode); {
	case o.Acknowledged:
		p.settle(b, true)
	case err == nil, err.Retriable, err == kerr.OutOfOrderSequenceNumber && !o.Oldest:
		p.retry(b)
	case err == kerr.MessageTooLarge && len(b.Records) > 1 && p.behavior.Splits:
		p.split(b)
	default:
		p.fail(b)
	}
}

// retry sends a batch again after a backoff.
func (p *Producer[R]) retry(b *Batch[R]) {
	b.flyingOn, b.repeat = nil, false
	b.Ready = time.Now().Add(p.UpTo(p.behavior.Backoff))
	if p.behavior.RepeatsLater {
		q := p.Queues[b.Partition]
		for _, later := range q[slices.Index(q, b)+1:] {
			later.repeat = later.flyingOn != nil
		}
	}
	if !p.behavior.Idempotent && p.behavior.Rebatches && len(b.Records) > 1 && p.Random.IntN(2) == 0 {
		p.split(b)
	}
}

// merge moves the new records that wait after a batch into it, if it is sent again.
func (p *Producer[R]) merge(b *Batch[R]) {
	if b.sends+b.resends == 0 {
		return
	}
	if b.sequenced {
		return // the broker recognizes a retry only by the same sequence numbers
	}
	q := p.Queues[b.Partition]
	for _, next := range slices.Clone(q[slices.Index(q, b)+1:]) {
		if next.sends > 0 || time.Now().Before(next.Ready) {
			return
		}
		b.Records, b.Times = slices.Concat(b.Records, next.Records), slices.Concat(b.Times, next.Times)
		p.remove(next)
	}
}

// split replaces a batch by two. Each record keeps its sequence number.
func (p *Producer[R]) split(b *Batch[R]) {
	b.flyingOn = nil
	at := 1 + p.Random.IntN(len(b.Records)-1)
	second := *b
	b.Records, second.Records = b.Records[:at:at], b.Records[at:]
	b.Times, second.Times = b.Times[:at:at], b.Times[at:]
	if p.behavior.Idempotent {
		second.Sequence += int32(at)
	}
	q := p.Queues[b.Partition]
	p.Queues[b.Partition] = slices.Insert(q, slices.Index(q, b)+1, &second)
}

// fail reports to the application that a batch failed. The application may send its records again.
func (p *Producer[R]) fail(b *Batch[R]) {
	how := p.behavior
	if how.Idempotent && b.sends > 0 {
		if how.ReusesSequences {
			p.Next[b.Partition] = b.Sequence
		} else {
			p.stale = true
		}
	}
	if b.resends >= how.Resends {
		p.settle(b, false)
		return
	}
	p.remove(b)
	again := &Batch[R]{Partition: b.Partition, Records: b.Records, Times: b.Times, Ready: time.Now().Add(p.UpTo(how.Backoff)), Version: b.Version + 1, resends: b.resends + 1}
	if how.OtherPartition {
		again.Partition = p.Random.Int32N(int32(len(p.Queues)))
	}
	if how.ResendsAnew {
		again.Restamp()
	}
	p.Enqueue(again)
}

// settle ends the delivery of a batch for good.
func (p *Producer[R]) settle(b *Batch[R], acknowledged bool) {
	p.remove(b)
	p.app.Settled(b, acknowledged)
}

func (p *Producer[R]) remove(b *Batch[R]) {
	b.flyingOn = nil
	p.Queues[b.Partition] = slices.DeleteFunc(p.Queues[b.Partition], func(other *Batch[R]) bool { return other == b })
}
