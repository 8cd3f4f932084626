package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// equalValue is the value of the records that applications write more than once on purpose. They have no key.
const equalValue = "tick"

type batch = simtest.Batch[*intent]

// A client is an application with its producer. It tells the truth what it means to write, and what it learns.
type client struct {
	*world
	*simtest.Producer[*intent]
	plan clientPlan
}

func newClient(w *world, p clientPlan) *client {
	c := &client{world: w, plan: p}
	random := rand.New(rand.NewPCG(w.plan.seed, uint64(p.number)))
	latency := time.Duration(50+random.IntN(450)) * time.Microsecond
	network := func() simtest.Network {
		return simtest.Network{Latency: latency*3/4 + c.UpTo(latency/2), Delay: p.busy}
	}
	c.Producer = simtest.NewProducer(w.NewClient(&c.plan.Behavior, random, network), w.plan.partitions, c)
	var at time.Duration
	for n := 0; n < p.records; {
		at += c.UpTo(p.pause)
		b := &batch{Partition: random.Int32N(w.plan.partitions), Ready: w.Began.Add(at)}
		for range min(p.records-n, 1+random.IntN(p.batch)) {
			i := &intent{name: fmt.Sprintf("c%d-%d", p.number, n), value: "order", inTxn: p.transactional, open: true}
			if i.key = i.name; chance(random, p.equal) {
				i.key, i.value = "", equalValue
			} else if p.keyless {
				i.key, i.value = "", i.name
			}
			b.Records, b.Times = append(b.Records, i), append(b.Times, b.Ready.UnixMilli())
			n++
		}
		w.truth.locked(func() { w.truth.intents = append(w.truth.intents, b.Records...) })
		c.Enqueue(b)
	}
	return c
}

func (c *client) run() {
	c.Flush()
	c.Disconnect("the client ended")
}

func (c *client) Encode(batches []*batch) (*kmsg.ProduceRequest, func(int, simtest.Outcome)) {
	var all []*delivery
	for _, b := range batches {
		all = append(all, &delivery{batch: *b, by: c.By, acks: c.plan.Acks})
	}
	return c.truth.request(&c.plan, all), func(n int, o simtest.Outcome) {
		c.truth.locked(func() { all[n].outcome, all[n].read = o.Text, o.Acknowledged })
	}
}

func (c *client) Settled(b *batch, acknowledged bool) {
	if !acknowledged && c.plan.Acks != 0 && !b.Records[0].withdrawn {
		c.truth.note("%s gives up the batch of %s", c.plan.Name, b.Records[0].name)
	}
	c.truth.locked(func() {
		for _, i := range b.Records {
			i.open, i.confirmed = false, acknowledged && i.inTxn
		}
	})
}

func (c *client) Died() { c.truth.note("%s dies", c.plan.Name) }

func (c *client) Violated(text string) {
	c.truth.locked(func() { c.problem("wrong response", "%s", text) })
}

// request returns the Produce request that carries deliveries, one for each partition. They
// are recorded by its TimeoutMillis.
func (t *truth) request(c *clientPlan, all []*delivery) *kmsg.ProduceRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last++
	t.deliveries[t.last] = all
	batches := map[int32][]byte{}
	for _, d := range all {
		d.request, d.sent, d.base = t.last, time.Now(), -1
		for _, i := range d.Records {
			i.deliveries = append(i.deliveries, d)
		}
		batches[d.Partition] = d.encode(c)
	}
	req := simtest.ProduceRequest(simtest.Topic, c.version, all[0].acks, batches)
	if req.TimeoutMillis = t.last; all[0].txnAttempt != nil {
		req.TransactionID = &all[0].txnAttempt.id
	}
	return req
}

// codecs are those that need little memory for a small batch.
var codecs = []fixture.Codec{fixture.Uncompressed, fixture.Snappy, fixture.XerialSnappy}

// encode returns the record batch of a delivery.
func (d *delivery) encode(c *clientPlan) []byte {
	records := make([]kmsg.Record, len(d.Records))
	for n, i := range d.Records {
		records[n].TimestampDelta64, records[n].Value = d.Times[n]-d.Times[0], []byte(i.value)
		if i.key != "" {
			records[n].Key = []byte(i.key)
		}
		if c.rewrites {
			records[n].Value = fmt.Append(nil, i.value, " ", d.Version)
		}
		if c.identifies {
			records[n].Headers = []kmsg.Header{{Key: "id", Value: []byte(i.name)}}
		}
		if c.padding > 0 {
			records[n].Headers = append(records[n].Headers, kmsg.Header{Key: "padding", Value: make([]byte, c.padding)})
		}
	}
	codec := fixture.Uncompressed
	if c.compresses {
		codec = codecs[int(d.request)%len(codecs)]
	}
	return fixture.NewBatch(records, fixture.WithCodec(codec), fixture.WithProducer(d.by.ID, d.by.Epoch, d.Sequence), func(b *kmsg.RecordBatch) {
		b.FirstTimestamp, b.MaxTimestamp = d.Times[0], slices.Max(d.Times)
		if d.txnAttempt != nil {
			b.Attributes |= 1 << 4 // transactional
		}
	})
}
