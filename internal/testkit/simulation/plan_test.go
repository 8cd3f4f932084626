package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A plan is everything about a history that follows from its seed.
type plan struct {
	seed       uint64
	partitions int32
	brokers    int           // 0 for 1
	replicas   int16         // of each partition, 0 for the default
	minInSync  int           // min.insync.replicas, 0 for the default
	slow       time.Duration // that every second Produce request takes
	rules      []string
	clients    []clientPlan
	verdicts   int // that are asked for while clients run
	events     []event
	retention  bool
	identity   string // as in --identity, "" for none
	counted    bool   // the final verdict is given the number of records
	ordered    bool   // the final verdict also judges the order
	traced     bool   // its result has a story, even without a problem
	certain    bool   // every verdict has to be without findings and doubts
}

// A clientPlan says how a client behaves.
type clientPlan struct {
	simtest.Behavior
	number     int
	version    int16 // of Produce
	records    int
	equal      int           // percent of the records that are equal
	keyless    bool          // the others have no key, and a unique value
	batch      int           // most records in one
	pause      time.Duration // most between two batches that the application writes
	rewrites   bool          // a record that the application writes again has another value
	identifies bool          // each record has its name in a header
	busy       time.Duration // it reads each response so much later, and goes on sending
	padding    int           // bytes in a header of each record
	compresses bool          // with another codec for each request

	transactional bool
	newProtocol   bool // KIP-890: Produce adds partitions, and each end starts a new epoch
	aborts        int  // percent of the transactions that the application aborts
	deaths        int  // percent of the transactions, or of a consumer's steps, in which the program dies and starts again
	newID         bool // a failure starts another transactional id
	keepsProducer bool // after a failure, the producer aborts the transaction and goes on
	offsets       bool // transactions commit the input offset
	readsOffset   bool // after a failure the client reads its committed offset

	txnTimeout time.Duration // 0 for maxTxnTimeout

	consumes     bool // it writes a record for each record of the input
	commitsFirst bool // it commits before it writes
	latest       bool // auto.offset.reset
	keepsTime    bool // the output has the timestamps of the input
}

// drawAnyPlan draws a plan of any kind. Some have an identity, and some a count.
func drawAnyPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 7))
	p := oneOf(r,
		drawPlan, drawEqualPlan, drawEventPlan, drawTransactionPlan, drawEqualTransactionPlan,
		drawMixedPlan, drawEqualMixedPlan, drawCrashPlan, drawConsumerPlan, drawConsumerPlan,
	)(seed)
	p.counted = chance(r, 20) && !slices.ContainsFunc(p.events, event.beginsEra)
	if chance(r, 20) {
		p.identity = oneOf(r, "key", "header=id")
		if slices.ContainsFunc(p.clients, func(c clientPlan) bool { return c.equal > 0 }) {
			p.identity = "header=id"
		}
		for n := range p.clients {
			p.clients[n].identifies, p.clients[n].rewrites = p.identity != "key", chance(r, 50)
		}
	}
	for n := range p.clients {
		c := &p.clients[n]
		c.NoticesLate = !c.Idempotent && !c.Restamps && c.InFlight > 1 && chance(r, 50)
		c.keyless = p.identity == "" && !c.transactional && chance(r, 20)
	}
	return p
}

func drawPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 0))
	p := plan{seed: seed, partitions: 1 + r.Int32N(3), verdicts: r.IntN(4)}
	for range r.IntN(4) {
		p.rules = append(p.rules, drawRule(r, p.partitions, "produce", "produce", "produce", "produce", "produce", "init_producer_id"))
	}
	for n := range 1 + r.IntN(3) {
		p.clients = append(p.clients, drawClient(r, n+1))
	}
	if c := &p.clients[0]; chance(r, 30) {
		c.Dies, c.NextName = time.Duration(1+r.Int64N(int64(time.Second))), oneOf(r, c.Name, c.Name+"1")
	}
	for n := range p.clients {
		if c := &p.clients[n]; c.Timeout >= time.Second && chance(r, 15) {
			c.busy = time.Duration(1 + r.Int64N(int64(500*time.Millisecond)))
		}
	}
	return p
}

// drawEqualPlan draws a plan in which clients write equal records on purpose. Their client
// ids may be the same, or differ by a number.
func drawEqualPlan(seed uint64) plan {
	p := drawPlan(seed)
	r := rand.New(rand.NewPCG(seed, 1))
	names := oneOf(r, []string{"c1", "c1", "c1"}, []string{"c1", "c2", "c3"}, []string{"c1", "billing", "metrics"})
	for n := range p.clients {
		c := &p.clients[n]
		c.Name, c.NextName, c.equal = names[n], names[n]+"1", oneOf(r, 30, 100)
		c.ReusesSequences = false // an equal record under the same sequence number is a retry to everybody else
	}
	return p
}

var transactionAPIs = []string{"end_txn", "end_txn", "end_txn", "add_partitions_to_txn", "txn_offset_commit"}

// drawTransactionPlan draws a plan in which some clients use transactions.
func drawTransactionPlan(seed uint64) plan {
	p := drawPlan(seed)
	r := rand.New(rand.NewPCG(seed, 2))
	for range r.IntN(4) {
		p.rules = append(p.rules, drawRule(r, p.partitions, transactionAPIs...))
	}
	for n := range p.clients {
		if n > 0 && chance(r, 30) {
			continue
		}
		c := &p.clients[n]
		c.Idempotent, c.ReusesSequences, c.Acks, c.version = true, false, -1, oneOf[int16](r, 3, 8, 11)
		c.transactional, c.newProtocol, c.aborts, c.deaths, c.newID, c.offsets = true, chance(r, 50), oneOf(r, 0, 20), oneOf(r, 0, 0, 10), chance(r, 30), chance(r, 40)
		c.readsOffset = c.offsets && !c.newID && chance(r, 70)
		if c.newProtocol {
			c.version = 12
		}
		c.keepsProducer = !c.newID && chance(r, 40)
	}
	return p
}

// drawEqualTransactionPlan draws a plan in which clients write equal records in transactions on purpose.
func drawEqualTransactionPlan(seed uint64) plan {
	p := drawTransactionPlan(seed)
	r := rand.New(rand.NewPCG(seed, 4))
	for n := range p.clients {
		c := &p.clients[n]
		c.equal, c.ReusesSequences, c.keepsProducer = oneOf(r, 30, 100), false, false // see drawEqualPlan
	}
	return p
}

func drawMixedPlan(seed uint64) plan {
	return drawMixed(seed, drawPlan, drawTransactionPlan, drawTransactionPlan)
}

func drawEqualMixedPlan(seed uint64) plan {
	return drawMixed(seed, drawEqualPlan, drawEqualTransactionPlan)
}

// drawMixed draws a plan of one of several kinds. It adds large and compressed batches, transactions that time out, and events.
func drawMixed(seed uint64, kinds ...func(seed uint64) plan) plan {
	r := rand.New(rand.NewPCG(seed, 5))
	p := oneOf(r, kinds...)(seed)
	for n := range p.clients {
		c := &p.clients[n]
		c.padding, c.compresses, c.txnTimeout = oneOf(r, 0, 0, 0, 20_000), chance(r, 20), oneOf(r, 0, 0, 500*time.Millisecond, 5*time.Second)
	}
	if chance(r, 50) {
		p.drawEvents(r)
	}
	return p
}

func drawClient(r *rand.Rand, number int) clientPlan {
	c := clientPlan{
		number: number, version: oneOf[int16](r, 3, 7, 8, 9, 11, 12),
		records: 1 + r.IntN(12), batch: oneOf(r, 1, 1, 3, 5), pause: oneOf[time.Duration](r, 0, time.Millisecond, 50*time.Millisecond, time.Second),
	}
	c.Behavior = simtest.Behavior{
		Name: fmt.Sprintf("c%d", number), Idempotent: chance(r, 60), Acks: oneOf[int16](r, -1, -1, 1), InFlight: oneOf(r, 1, 1, 2, 5),
		Timeout:         oneOf(r, 100*time.Millisecond, 200*time.Millisecond, time.Second, 5*time.Second),
		DeliveryTimeout: oneOf(r, 500*time.Millisecond, 5*time.Second, 30*time.Second),
		Backoff:         oneOf[time.Duration](r, 0, 10*time.Millisecond, 100*time.Millisecond, 2*time.Second),
		Retries:         oneOf(r, 2, 5, 20), KeepsConnection: chance(r, 20), Restamps: chance(r, 25), Resends: oneOf(r, 0, 0, 1, 2), NewProducer: chance(r, 40), OtherPartition: chance(r, 30),
	}
	switch {
	case c.Idempotent:
		c.Ordered, c.Acks, c.RepeatsLater, c.ReusesSequences = true, -1, chance(r, 20), chance(r, 10)
		if c.ReusesSequences {
			c.InFlight, c.OtherPartition = 1, false
		}
	case chance(r, 10):
		c.Acks = 0
	default:
		c.Ordered, c.Rebatches, c.RepeatsLater = chance(r, 50), chance(r, 25), chance(r, 20)
	}
	c.ResendsAnew, c.Splits = chance(r, 50), !c.ReusesSequences
	return c
}

func drawRule(r *rand.Rand, partitions int32, apis ...string) string {
	action := oneOf(r, "drop", "disconnect", "disconnect", "error", "throttle", "delay", "delay, disconnect")
	duration := oneOf(r, "20ms", "60ms", "100ms", "250ms", "1s", "3s")
	action = strings.NewReplacer("delay", "delay "+duration, "throttle", "throttle "+duration).Replace(action)
	api := oneOf(r, apis...)
	if action == "error" {
		action += " " + oneOf(r, "NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "UNKNOWN_TOPIC_OR_PARTITION", "NOT_ENOUGH_REPLICAS_AFTER_APPEND")
		if api == "produce" && chance(r, 40) {
			action = "error " + oneOf(r, "INVALID_RECORD", "MESSAGE_TOO_LARGE", "TOPIC_AUTHORIZATION_FAILED", "OUT_OF_ORDER_SEQUENCE_NUMBER", "INVALID_PRODUCER_EPOCH")
		} else if slices.Contains(transactionAPIs, api) && chance(r, 50) {
			action = "error " + oneOf(r, "INVALID_PRODUCER_EPOCH", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "INVALID_TXN_STATE")
		}
	}
	phase := oneOf(r, "before", "after", "after")
	if strings.HasPrefix(action, "throttle") {
		phase = "after"
	}
	return drawConditions(r, partitions, action, phase, api)
}

// drawConditions completes a rule.
func drawConditions(r *rand.Rand, partitions int32, action, phase, api string) string {
	words := []string{action, phase, api}
	if api == "produce" {
		words = append(words, oneOf(r, "", "", "attempt=1", "attempt=1..2", "client=c1", fmt.Sprintf("partition=%d", r.Int32N(partitions))))
	}
	words = append(words, oneOf(r, "", "times=2", "nth=2", "nth=3 times=2", "every=3", "chance=30% times=all", "times=all"))
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func chance(r *rand.Rand, percent int) bool { return r.IntN(100) < percent }

func oneOf[T any](r *rand.Rand, all ...T) T { return simtest.OneOf(r, all...) }

func (p *plan) String() string {
	text := "plan" + simtest.Settings(*p)
	for _, e := range p.events {
		text += "\nevent" + simtest.Settings(e)
	}
	for _, r := range p.rules {
		text += "\nrule " + r
	}
	for _, c := range p.clients {
		text += "\nclient" + simtest.Settings(c)
	}
	return text
}
