package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// drawConsumerPlan draws a plan whose first program consumes, writes a record for each one that it reads, and may die.
func drawConsumerPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 6))
	p := oneOf(r, drawPlan, drawPlan, drawEqualPlan, drawTransactionPlan, drawTransactionPlan, drawEqualTransactionPlan)(seed)
	p.clients, p.rules = p.clients[:1], p.rules[:min(len(p.rules), r.IntN(3))]
	c := &p.clients[0]
	c.consumes, c.offsets, c.aborts, c.Dies, c.newID = true, c.transactional, 0, 0, false
	c.deaths, c.readsOffset, c.latest, c.keepsTime = oneOf(r, 0, 10, 30), chance(r, 70), chance(r, 30), chance(r, 30)
	c.commitsFirst = !c.transactional && chance(r, 15)
	c.NextName = oneOf(r, c.Name, c.Name+"1")
	for range r.IntN(3) {
		rule := drawRule(r, p.partitions, "fetch", "offset_commit", "offset_commit", "offset_fetch")
		if chance(r, 40) {
			rule = drawConditions(r, p.partitions, "error OFFSET_OUT_OF_RANGE", "before", "fetch")
		}
		p.rules = append(p.rules, rule)
	}
	return p
}

// maxStarts is how often a consumer looks for its position before it gives up.
const maxStarts = 8

// A consumer is the only member of its group. It reads partition 0 of the input, one batch at a time.
type consumer struct {
	*transactor
	input    []*batch // what it writes for each batch of the input
	end      int64    // of the input
	position int64
	starts   int
	jumped   bool // it has reset its position, and commits it when it ends
}

// newConsumer writes the input. Each of the client's batches is the output for one batch of it.
func newConsumer(t *transactor) *consumer {
	c := &consumer{transactor: t, input: t.inOrder()}
	clear(c.Queues)
	for _, b := range c.input {
		var values []string
		for _, i := range b.Records {
			i.input, i.open = groupOffset{c.group(), c.end}, false
			values = append(values, "input for "+i.name)
			c.end++
		}
		records := fixture.NewBatch(fixture.Values(values...), fixture.WithTimestamp(b.Times[0]))
		c.administer(simtest.ProduceRequest(inputTopic, 9, -1, map[int32][]byte{0: records}))
	}
	return c
}

func (c *consumer) run() {
	defer c.Disconnect("the client ended")
	for ok := c.join() && c.seek(); ok && c.position < c.end; {
		<-time.After(c.UpTo(c.plan.pause))
		ok = c.poll() || c.recover()
	}
	if c.position == c.end && !c.died && c.jumped {
		c.commit()
	}
}

// seek goes to the committed offset. The first time, the input has only begun to arrive.
func (c *consumer) seek() bool {
	offset, ok := c.committedOffset()
	if c.position = max(offset, 0); ok && offset < 0 && c.starts > 0 {
		return c.reset()
	}
	return ok
}

// reset follows auto.offset.reset.
func (c *consumer) reset() bool {
	timestamp := int64(simtest.Earliest)
	if c.plan.latest {
		timestamp = simtest.Latest
	}
	resp, ok := c.call(simtest.LeaderOf(0), fixture.ListOffsetsRequest(7, inputTopic, 0, timestamp), nil)
	if ok {
		c.position, c.jumped = resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset, true
		c.truth.note("%s resets its position to %d", c.plan.Name, c.position)
		if c.position == c.end {
			c.fetch() // it finds nothing
		}
	}
	return ok && c.starts < maxStarts
}

// recover starts the program again if it has died. Otherwise it goes back to the committed offset, or forgets to.
func (c *consumer) recover() bool {
	if c.starts++; c.starts > maxStarts {
		return false
	}
	if !c.died {
		return !c.plan.readsOffset || c.seek()
	}
	<-time.After(c.UpTo(2 * time.Second))
	c.died, c.plan.Name = false, c.plan.NextName
	c.Forget()
	return c.join() && c.seek()
}

func (c *consumer) fetch() (kmsg.Response, bool) {
	return c.call(simtest.LeaderOf(0), simtest.FetchRequest(inputTopic, 1, map[int32]int64{0: c.position}), nil)
}

// poll reads and processes the next batch. It reports whether all went well.
func (c *consumer) poll() bool {
	resp, ok := c.fetch()
	if code, _ := simtest.ErrorCode(resp, 0); code == kerr.OffsetOutOfRange.Code {
		c.starts++
		return c.reset()
	} else if !ok {
		return false
	}
	in := c.input[slices.IndexFunc(c.input, func(b *batch) bool { return b.Records[0].input.offset == c.position })]
	out := &batch{Partition: in.Partition, Records: in.Records, Times: in.Times, Ready: time.Now(), Version: c.starts}
	if !c.plan.keepsTime {
		out.Restamp()
	}
	c.position += int64(len(in.Records))
	c.truth.locked(func() {
		for _, i := range in.Records {
			i.consumed, i.open = true, true
		}
	})
	if c.plan.transactional {
		return c.transact(out)
	}
	if c.plan.commitsFirst && !c.commit() || c.mayDie() {
		return false
	}
	c.Enqueue(out)
	c.Flush()
	return c.plan.commitsFirst || !c.mayDie() && c.commit()
}

// transact writes the output and the offset in one transaction.
func (c *consumer) transact(out *batch) (committed bool) {
	c.inputOffset = c.position
	c.unconfirmed[c.position] = []*batch{out}
	committed = c.write([]*batch{out})
	c.Settled(out, committed)
	return committed
}

// commit commits the position outside a transaction.
func (c *consumer) commit() bool {
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = c.position
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation, req.MemberID = 7, c.group(), c.generation, c.member
	req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: inputTopic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	_, ok := c.call(simtest.Role{Kind: simtest.CoordinatesGroup, Key: c.group()}, req, nil)
	return ok
}
