package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A transactor writes its records in transactions, one request at a time.
type transactor struct {
	*client
	application   string             // names its group and its transactional ids
	idNumber      int                // suffix of the current transactional id
	inputOffset   int64              // committed by the current transaction: it writes a record for each record of the input
	unconfirmed   map[int64][]*batch // batches not known to be committed, by input offset
	keepsProducer bool               // the next attempt uses the same producer
	died          bool
	member        string // of its group, "" if it has not joined
	generation    int32
}

func newTransactor(c *client) *transactor {
	return &transactor{client: c, application: c.plan.Name, unconfirmed: map[int64][]*batch{}, generation: -1}
}

func (c *transactor) id() string { return fmt.Sprintf("%s-txn-%d", c.application, c.idNumber) }

// inOrder returns the batches in the order in which the application writes them.
func (c *transactor) inOrder() []*batch {
	batches := c.Waiting()
	slices.SortStableFunc(batches, func(a, b *batch) int { return a.Ready.Compare(b.Ready) })
	return batches
}

// mayDie lets the program die as often as its plan says.
func (c *transactor) mayDie() bool {
	if c.died = chance(c.Random, c.plan.deaths); c.died {
		c.Died()
		c.Disconnect("the client died")
	}
	return c.died
}

func (c *transactor) run() {
	batches := c.inOrder()
	for len(batches) > 0 {
		n := min(len(batches), 1+c.Random.IntN(3))
		<-time.After(time.Until(batches[n-1].Ready))
		for _, b := range batches[:n] {
			c.inputOffset += int64(len(b.Records))
		}
		committed := c.write(batches[:n])
		for _, b := range batches[:n] {
			c.Settled(b, committed)
		}
		if !committed {
			c.unconfirmed[c.inputOffset] = batches[:n]
		}
		batches = batches[n:]
	}
	c.Disconnect("the client ended")
}

// write writes batches in a transaction. After a failure it tries again as often as the plan says.
func (c *transactor) write(batches []*batch) (committed bool) {
	for range 1 + c.plan.Resends {
		if committed, ok := c.attempt(batches); ok {
			return committed
		}
		if !c.keepsProducer {
			c.Forget()
		}
		if c.died && c.plan.consumes {
			return false // it has to read its input again
		}
		for _, b := range batches {
			b.Version++
		}
		if c.plan.readsOffset {
			if offset, ok := c.committedOffset(); !ok || offset == c.inputOffset {
				return ok
			}
		} else if c.plan.newID {
			c.idNumber++
		}
	}
	return false
}

// attempt writes batches in one transaction. ok is false if the transaction failed or its result is unknown.
func (c *transactor) attempt(batches []*batch) (committed, ok bool) {
	c.keepsProducer = false
	if !c.initialize() {
		return false, false
	}
	a := &attempt{id: c.id(), mayTimeOut: c.plan.txnTimeout > 0}
	ok = true
	for _, b := range batches {
		ok = ok && c.produceIn(a, b)
	}
	if ok && c.plan.offsets {
		ok = c.commitOffset()
	}
	switch {
	case c.mayDie():
		return false, false
	case !ok:
		c.keepsProducer = c.end(a, false) && c.plan.keepsProducer
		return false, false
	case !chance(c.Random, c.plan.aborts):
		if ok = c.end(a, true); !ok && c.plan.keepsProducer {
			c.keepsProducer = c.end(a, false)
		}
		return ok, ok
	}
	c.withdraw(batches)
	if !c.end(a, false) {
		c.Forget()
	}
	return false, true
}

// withdraw records that the application does not want the records of batches any more.
func (c *transactor) withdraw(batches []*batch) {
	c.truth.note("%s aborts on purpose", c.plan.Name)
	c.truth.locked(func() {
		for _, b := range batches {
			for _, i := range b.Records {
				i.withdrawn = true
			}
		}
	})
}

// initialize gets a producer id if the client has none. That aborts an open transaction.
func (c *transactor) initialize() bool {
	if c.By.ID >= 0 {
		return true
	}
	id, req := c.id(), simtest.InitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, int32(cmp.Or(c.plan.txnTimeout, maxTxnTimeout).Milliseconds())
	resp, ok := c.call(c.coordinator(), req, nil)
	if ok {
		c.By = simtest.ProducerID{ID: resp.(*kmsg.InitProducerIDResponse).ProducerID, Epoch: resp.(*kmsg.InitProducerIDResponse).ProducerEpoch}
	}
	return ok
}

// maxTxnTimeout is the longest that a broker allows. Hardly any history takes that long.
const maxTxnTimeout = 15 * time.Minute

// produceIn writes a batch in a transaction.
func (c *transactor) produceIn(a *attempt, b *batch) bool {
	if !c.plan.newProtocol {
		add := kmsg.NewPtrAddPartitionsToTxnRequest()
		add.Version, add.TransactionalID, add.ProducerID, add.ProducerEpoch = 3, c.id(), c.By.ID, c.By.Epoch
		add.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: simtest.Topic, Partitions: []int32{b.Partition}}}
		if _, ok := c.call(c.coordinator(), add, nil); !ok {
			return false
		}
	}
	var req kmsg.ProduceRequest
	_, ok := c.call(simtest.LeaderOf(b.Partition), &req, func(*simtest.Conn) *delivery {
		b.Sequence = c.Next[b.Partition]
		d := &delivery{batch: *b, by: c.By, acks: -1, txnAttempt: a}
		req = *c.truth.request(&c.plan, []*delivery{d})
		return d
	})
	if ok || !c.plan.keepsProducer { // else the next batch gets the same sequence number, as in franz-go
		c.Next[b.Partition] += int32(len(b.Records))
	}
	return ok
}

// end commits or aborts a transaction.
func (c *transactor) end(a *attempt, commit bool) bool {
	req := kmsg.NewPtrEndTxnRequest()
	req.Version, req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = 4, c.id(), c.By.ID, c.By.Epoch, commit
	if c.plan.newProtocol {
		req.Version = 5
	}
	resp, ok := c.call(c.coordinator(), req, func(conn *simtest.Conn) *delivery {
		d := &delivery{by: c.By, acks: -1, txnAttempt: a, sent: time.Now()}
		c.truth.locked(func() {
			a.ends = append(a.ends, d)
			c.truth.links[conn.Number].ends = []*delivery{d}
		})
		return d
	})
	if ok && req.Version >= 5 {
		c.By = simtest.ProducerID{ID: resp.(*kmsg.EndTxnResponse).ProducerID, Epoch: resp.(*kmsg.EndTxnResponse).ProducerEpoch}
		clear(c.Next)
	}
	return ok
}

// commitOffset commits the input offset in the transaction.
func (c *transactor) commitOffset() bool {
	p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	p.Offset = c.inputOffset
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.Version, req.TransactionalID, req.Group, req.ProducerID, req.ProducerEpoch = 5, c.id(), c.group(), c.By.ID, c.By.Epoch
	req.MemberID, req.Generation = c.member, c.generation
	req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: inputTopic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{p}}}
	_, ok := c.call(simtest.Role{Kind: simtest.CoordinatesGroup, Key: c.group()}, req, nil)
	return ok
}

// committedOffset returns the offset that the client's group has committed. It first aborts an open
// transaction.
func (c *transactor) committedOffset() (offset int64, ok bool) {
	if c.plan.transactional && !c.initialize() {
		return -1, false
	}
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Version, req.Group, req.RequireStable = 7, c.group(), true
	req.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: inputTopic, Partitions: []int32{0}}}
	resp, ok := c.call(simtest.Role{Kind: simtest.CoordinatesGroup, Key: c.group()}, req, nil)
	if !ok {
		return -1, false
	}
	offset = resp.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
	c.confirm(offset)
	return offset, true
}

// confirm marks the intents of the transaction that committed an offset as confirmed.
func (c *transactor) confirm(offset int64) {
	c.truth.locked(func() {
		for _, b := range c.unconfirmed[offset] {
			for _, i := range b.Records {
				i.confirmed = true
			}
		}
	})
}

func (c *transactor) group() string { return c.application + "-group" }

func (c *transactor) coordinator() simtest.Role {
	return simtest.Role{Kind: simtest.CoordinatesTxn, Key: c.id()}
}

// call sends a request to the broker with a role, and retries it after a retriable error or without a response.
// Before each attempt it calls record, which returns the delivery if the truth needs it.
func (c *transactor) call(to simtest.Role, req kmsg.Request, record func(*simtest.Conn) *delivery) (resp kmsg.Response, ok bool) {
	for range 1 + c.plan.Retries {
		d := &delivery{}
		resp := c.Request(to, req, func(conn *simtest.Conn) {
			if record != nil {
				d = record(conn)
			}
		})
		code, responded := simtest.ErrorCode(resp, d.Partition)
		c.truth.locked(func() {
			if d.outcome = "no response"; responded {
				d.outcome, d.read = simtest.CodeName(code), code == 0
			}
		})
		if responded && !kerr.IsRetriable(kerr.ErrorForCode(code)) {
			return resp, code == 0
		}
		simtest.Pause(c.UpTo(c.plan.Backoff))
	}
	return nil, false
}
