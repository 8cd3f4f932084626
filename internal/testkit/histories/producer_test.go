package histories

import (
	"fmt"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type batch = simtest.Batch[record]

// A producerClient writes the records of its plan, and adds what it sends and learns to the history.
type producerClient struct {
	*world
	*simtest.Producer[record]
	plan       producerPlan
	operations map[*sentBatch]*operation // the last one of each batch

	acked       []record // in any order
	raisedEpoch bool
	restarted   bool // after a crash
	late        bool // it was not done within recoveryTime
}

func newProducerClient(w *world, plan producerPlan) *producerClient {
	p := &producerClient{world: w, plan: plan, operations: map[*sentBatch]*operation{}}
	p.plan.DeliveryTimeout = w.plan.faultTime + recoveryTime
	random := w.plan.generator(plan.Name)
	network := func() simtest.Network {
		if w.faultsOver() {
			return perfect()
		}
		return generateNetwork(random, plan.cutChance)
	}
	p.Producer = simtest.NewProducer(w.NewClient(&p.plan.Behavior, random, network), w.plan.partitions, p)
	p.Stop = w.shuttingDown
	ready := w.Began
	for n := 0; n < plan.records; {
		if random.IntN(4) == 0 {
			ready = ready.Add(p.UpTo(5 * time.Millisecond))
		}
		b := &batch{Partition: random.Int32N(w.plan.partitions), Ready: ready}
		for range min(plan.records-n, 1+random.IntN(plan.batch)) {
			b.Records = append(b.Records, record{fmt.Sprintf("%s-%d %0*d", plan.Name, n, random.IntN(40), 0), w.Began.UnixMilli() + int64(n)})
			n++
		}
		p.Enqueue(b)
	}
	return p
}

// run ends when everything is acknowledged or given up, or when the broker is closed.
func (p *producerClient) run() {
	p.Flush()
	if p.plan.Acks == 0 {
		simtest.Pause(time.Second) // until everything is written
	}
	p.Disconnect("the client ended")
}

// Encode adds the batches to the history. Their bytes stay the same until the epoch changes.
func (p *producerClient) Encode(batches []*batch) (*kmsg.ProduceRequest, func(int, simtest.Outcome)) {
	raw, learn := map[int32][]byte{}, make([]func(simtest.Outcome), len(batches))
	p.raisedEpoch = p.raisedEpoch || p.By.Epoch > 0
	for n, b := range batches {
		raw[b.Partition] = encode(p.By, b.Sequence, b.Records)
		content := contentOf(raw[b.Partition])
		sent := p.history.addSent(content, sentBatch{partition: b.Partition, records: b.Records, client: p.plan.Name})
		if p.world.plan.linearizability && (p.operations[sent] == nil || !p.plan.Idempotent) {
			p.operations[sent] = p.history.beginOperation(sent)
		}
		learn[n] = func(o simtest.Outcome) {
			if o.Acknowledged {
				p.acknowledged(ack{sentBatch: sent, content: content, base: o.Response.BaseOffset})
			} else if o.Oldest {
				p.checkSequenceError(b, o.Response)
			}
		}
	}
	return simtest.ProduceRequest(simtest.Topic, p.plan.version, p.plan.Acks, raw), func(n int, o simtest.Outcome) { learn[n](o) }
}

func (p *producerClient) Settled(*batch, bool) { p.late = p.late || p.timedOut() }

func (p *producerClient) Died() { p.restarted = true }

func (p *producerClient) Violated(text string) { p.addProblem("%s: %s", p.plan.Name, text) }

// checkSequenceError reports a sequence error for the oldest batch that no fault rule has
// caused. A client that follows the protocol never gets one.
func (p *producerClient) checkSequenceError(b *batch, result *kmsg.ProduceResponseTopicPartition) {
	err := kerr.ErrorForCode(result.ErrorCode)
	switch {
	case err != kerr.OutOfOrderSequenceNumber && err != kerr.InvalidProducerEpoch, !p.plan.Idempotent, !p.plan.KeepsWindow:
	case p.plan.version < 8: // there is no error message that shows whether a fault rule caused the error
	case result.ErrorMessage == nil || !strings.HasPrefix(*result.ErrorMessage, "fault: "):
		p.addProblem("%s: the oldest batch (partition %d, sequence %d, epoch %d) got %v", p.plan.Name, b.Partition, b.Sequence, p.By.Epoch, err)
	}
}

// acknowledged adds an acknowledged batch to the history, and sometimes reads it from the log at once.
func (p *producerClient) acknowledged(a ack) {
	p.history.addAck(a)
	p.acked = append(p.acked, a.records...)
	if op := p.operations[a.sentBatch]; op != nil {
		p.history.endOperation(op, a.base)
	}
	if p.Random.IntN(6) == 0 {
		p.running.Go(func() { p.readBack(a) })
	}
}

// readBack fetches a batch that was acknowledged.
func (w *world) readBack(a ack) {
	conn := w.Dial(a.client, w.leader(), perfect())
	if conn == nil {
		return
	}
	defer conn.Close()
	_, knownEnd := w.history.bounds(a.partition)
	resp, ok := conn.Ask(fetchRequest(a.partition, a.base), readTimeout).(*kmsg.FetchResponse)
	if !ok || resp.ErrorCode != 0 {
		return // a fault rule did that
	}
	partition := &resp.Topics[0].Partitions[0]
	got := w.checkFetch(partition, a.base, knownEnd)
	switch {
	case partition.ErrorCode == kerr.OffsetOutOfRange.Code && w.plan.deletions == 0:
		w.addProblem("%s: offset %d of partition %d was acknowledged, but is out of range", a.client, a.base, a.partition)
	case partition.ErrorCode != 0:
	case len(got) == 0:
		w.addProblem("%s: offset %d of partition %d was acknowledged, but a Fetch returned nothing", a.client, a.base, a.partition)
	case got[0].content() != a.content:
		w.addProblem("%s: offset %d of partition %d was acknowledged, but a Fetch returned another batch", a.client, a.base, a.partition)
	}
}
