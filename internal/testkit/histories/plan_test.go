package histories

import (
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A plan has everything that is decided before a history starts. Each client has its own
// random generator for later decisions, so that they do not depend on the order of
// goroutines.
type plan struct {
	seed            uint64
	partitions      int32
	rules           []string
	faultTime       time.Duration // how long there are faults
	producers       []producerPlan
	consumers       int
	deletions       int
	brokers         int
	outages         []outage
	linearizability bool // record operations for the checker
}

// A kind is the kind of a producer.
type kind int

const (
	// idempotent producers retry like the Java client (KIP-98, KIP-360).
	idempotent kind = iota
	// nonidempotent producers have no producer ID, and retry after a timeout.
	nonidempotent
	// noAcks producers use acks=0 and never retry.
	noAcks
)

type producerPlan struct {
	simtest.Behavior
	version   int16 // of Produce
	records   int
	batch     int     // most records per batch
	cutChance float64 // probability for each connection
}

// generator returns a client's random generator.
func (p *plan) generator(name string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(p.seed, h.Sum64()))
}

// generatePlan returns the plan for a seed.
func generatePlan(seed uint64) plan {
	p := plan{seed: seed}
	r := p.generator("plan")
	p.partitions = 1 + r.Int32N(3)
	p.faultTime = time.Duration(1+r.IntN(20)) * time.Second
	p.consumers = r.IntN(3)
	if r.IntN(3) == 0 {
		p.deletions = 1 + r.IntN(4)
	}
	for i := range 1 + r.IntN(4) {
		p.producers = append(p.producers, generateProducer(r, i, []kind{idempotent, nonidempotent, noAcks}[pick(r, 6, 3, 1)]))
	}
	for range r.IntN(5) {
		p.rules = append(p.rules, generateRule(r, p.partitions))
	}
	p.brokers, p.outages = generateOutages(p.generator("brokers"))
	return p
}

// pick returns a random index with these weights.
func pick(r *rand.Rand, weights ...int) int {
	total := 0
	for _, w := range weights {
		total += w
	}
	n := r.IntN(total)
	for i, w := range weights {
		if n -= w; n < 0 {
			return i
		}
	}
	panic("weights add up")
}

// oneOf returns a random element.
func oneOf[T any](r *rand.Rand, all ...T) T { return simtest.OneOf(r, all...) }

func generateProducer(r *rand.Rand, number int, k kind) producerPlan {
	plan := producerPlan{version: oneOf[int16](r, 3, 7, 8, 9, 11, 12), records: 5 + r.IntN(40), batch: 1 + r.IntN(4), cutChance: oneOf(r, 0, 0, 0.2, 0.5)}
	plan.Behavior = simtest.Behavior{
		Name: fmt.Sprintf("p%d", number), NextName: fmt.Sprintf("p%d", number), Idempotent: k == idempotent, Acks: -1, InFlight: 1 + r.IntN(5),
		Timeout: time.Duration(oneOf(r, 50, 300, 2000)) * time.Millisecond, Backoff: 5 * time.Millisecond, Tick: time.Millisecond,
		Retries: math.MaxInt, Resends: r.IntN(3), Ordered: r.IntN(2) == 0, KeepsWindow: r.IntN(4) > 0,
	}
	if k == noAcks {
		plan.Acks = 0
	}
	if r.IntN(4) == 0 {
		plan.Dies, plan.Forgets = time.Duration(1+r.IntN(oneOf(r, 30, 30, 2000)))*time.Millisecond, r.IntN(2) == 0
	}
	return plan
}

// Error codes of fault rules. Those in sequenceCodes are errors of the sequence check.
var (
	retriableCodes = []string{"NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "UNKNOWN_TOPIC_OR_PARTITION", "NOT_ENOUGH_REPLICAS_AFTER_APPEND"}
	fatalCodes     = []string{"INVALID_RECORD", "MESSAGE_TOO_LARGE", "TOPIC_AUTHORIZATION_FAILED"}
	sequenceCodes  = []string{"OUT_OF_ORDER_SEQUENCE_NUMBER", "INVALID_PRODUCER_EPOCH"}
)

// generateRule returns a random fault rule.
func generateRule(r *rand.Rand, partitions int32) string {
	codes := append(append(append([]string{}, retriableCodes...), fatalCodes...), sequenceCodes...)
	return generateRuleWithCodes(r, partitions, codes)
}

func generateRuleWithCodes(r *rand.Rand, partitions int32, codes []string) string {
	api := []string{"produce", "fetch", "list_offsets", "init_producer_id", "delete_records"}[pick(r, 12, 2, 2, 2, 1)]
	if api != "produce" {
		codes = retriableCodes[:2]
	}
	action := oneOf(r, "drop", "disconnect", "error "+oneOf(r, codes...), "delay "+generateDelay(r), "delay "+generateDelay(r)+", disconnect")
	phase := oneOf(r, "before", "after")
	words := []string{action, phase, api}
	if api == "produce" {
		words = append(words, generateMatch(r, partitions, phase)...)
	}
	return strings.Join(append(words, generateSchedule(r)...), " ")
}

// generateDelay rarely returns more than the timeouts of clients.
func generateDelay(r *rand.Rand) string {
	return []string{"1ms", "40ms", "400ms", "5s", "1h"}[pick(r, 4, 4, 4, 2, 1)]
}

func generateMatch(r *rand.Rand, partitions int32, phase string) []string {
	switch pick(r, 4, 3, 1, 1, 1, 1, 1) {
	case 1:
		return []string{oneOf(r, "attempt=1", "attempt=2", "attempt=1..2")}
	case 2:
		return []string{fmt.Sprintf("partition=%d", r.Int32N(partitions))}
	case 3:
		return []string{"client=" + oneOf(r, "p0", "p1", "p*")}
	case 4:
		return []string{fmt.Sprintf("sequence=%d..%d", r.IntN(5), 5+r.IntN(20))}
	case 5:
		return []string{fmt.Sprintf("producer=%d", oneOf(r, -1, 1000, 1001))}
	case 6:
		if phase == "after" {
			return []string{fmt.Sprintf("offset=%d..%d", r.IntN(10), 10+r.IntN(30))}
		}
	}
	return nil
}

func generateSchedule(r *rand.Rand) []string {
	switch r.IntN(5) {
	case 0:
		return []string{fmt.Sprintf("nth=%d", 1+r.IntN(8))}
	case 1:
		return []string{fmt.Sprintf("nth=%d", 1+r.IntN(4)), fmt.Sprintf("times=%d", 1+r.IntN(4))}
	case 2:
		return []string{fmt.Sprintf("every=%d", 2+r.IntN(5)), "times=all"}
	case 3:
		return []string{fmt.Sprintf("chance=%d%%", 5+r.IntN(40)), "times=all"}
	}
	return []string{fmt.Sprintf("times=%d", 1+r.IntN(3))}
}

// generateNetwork decides where a connection breaks.
func generateNetwork(r *rand.Rand, chance float64) simtest.Network {
	n := perfect()
	if r.IntN(4) == 0 {
		n.Split = 1 + r.IntN(300)
	}
	switch {
	case r.Float64() >= chance:
	case r.IntN(2) == 0:
		n.CutSent = 1 + r.IntN(1500)
	default:
		n.CutRead = 1 + r.IntN(400)
	}
	return n
}

// String describes the plan of a history that failed.
func (p *plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "partitions %d, faults for %s, consumers %d, deletions %d\n", p.partitions, p.faultTime, p.consumers, p.deletions)
	fmt.Fprintf(&b, "brokers %d\n", p.brokers)
	for _, o := range p.outages {
		fmt.Fprintf(&b, "%s\n", o)
	}
	for _, r := range p.rules {
		fmt.Fprintf(&b, "rule %s\n", r)
	}
	for _, c := range p.producers {
		fmt.Fprintf(&b, "producer%s\n", simtest.Settings(c))
	}
	return strings.TrimSuffix(b.String(), "\n")
}
