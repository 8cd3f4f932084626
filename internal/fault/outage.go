package fault

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// This file has the action outage. It rejects a batch and its retries until the client gives the batch up, and lets the program's next send pass.

// These limits end an outage early. In virtual time, a client with a backoff of 1 ms would compute for minutes, and the verdict
// remembers each rejected record.
const (
	maxOutageRetries = 3000 // of one batch
	maxOutageRecords = 100_000
)

// maxBehind is the number of batches behind the first that are remembered between two of its retries.
const maxBehind = 1000

// An outage begins with one request, and applies to the partitions of that request.
type outage struct {
	ends     time.Time
	maxBytes int64 // see Injector.MaxOutageBytes

	mu         sync.Mutex
	partitions map[wire.TopicPartition]*leaderless
	records    int       // in the batches that it has rejected
	bytes      int64     // of those records
	rejectedAt time.Time // the last of them
	outlasted  *Retrying // nil unless a client has retried its batch after the outage
}

// A leaderless is a partition in an outage.
type leaderless struct {
	first   sentBatch        // with which the outage began
	records map[uint64]bool  // the hashes of its records
	retries int              // of first
	behind  map[batchID]bool // the other batches of its producer since its last attempt
	isOver  bool
}

// A sentBatch is what an outage compares of a batch.
type sentBatch struct {
	batchID
	producer int64 // -1 for none
	epoch    int16
	records  []uint64 // hashes
	bytes    int64
}

// A batchID is the same in each retry of a batch. The sequence alone is not enough: kafkajs gives that of a failed batch to its next one.
type batchID struct {
	sequence    int32
	firstRecord uint64
}

func sentBatchOf(b *wire.Batch) sentBatch {
	sent := sentBatch{producer: -1}
	sent.records, sent.bytes = hashRecords(b)
	if b.Err == nil && b.Header.ProducerID >= 0 {
		sent.producer, sent.epoch, sent.sequence = b.Header.ProducerID, b.Header.ProducerEpoch, b.Header.FirstSequence
	}
	if len(sent.records) > 0 {
		sent.firstRecord = sent.records[0]
	}
	return sent
}

func (b *sentBatch) hasProducerOf(other *sentBatch) bool {
	return b.producer == other.producer && b.epoch == other.epoch
}

// beginOutage begins the outage of a rule that has fired on a request.
func (in *Injector) beginOutage(req *wire.Request, f *firedRule) {
	o := &outage{ends: time.Now().Add(f.rule.Outage), maxBytes: cmp.Or(in.MaxOutageBytes.Load(), math.MaxInt64), partitions: map[wire.TopicPartition]*leaderless{}}
	appliesTo := f.appliesTo()
	for i := range req.Batches {
		b := &req.Batches[i]
		if f.partitions != nil && !appliesTo(partitionOf(b)) {
			continue
		}
		p := &leaderless{first: sentBatchOf(b), records: map[uint64]bool{}, behind: map[batchID]bool{}}
		for _, hash := range p.first.records {
			p.records[hash] = true
		}
		o.partitions[partitionOf(b)] = p
	}
	f.active.outage.Store(o)
}

func partitionOf(b *wire.Batch) wire.TopicPartition {
	return wire.TopicPartition{Topic: b.Topic, Partition: b.Partition}
}

// outageError is what a client gets from a broker that does not lead the partition.
var outageError = kerr.NotLeaderForPartition.Code

// fireInOutage returns the error for the batches of a Produce request that an outage rejects, or nil.
func (in *Injector) fireInOutage(req *wire.Request) *firedRule {
	for _, phase := range []Phase{Before, After} {
		for _, a := range in.rulesByAPI.Load().get(req.Body.Key(), phase) {
			o := a.outage.Load()
			if o == nil {
				continue
			}
			if rejected := o.rejected(req); rejected != nil {
				return a.notLeaderOf(rejected)
			}
		}
	}
	return nil
}

// notLeaderOf returns the error with which a rule that has fired earlier rejects some batches.
func (a *activeRule) notLeaderOf(partitions []wire.TopicPartition) *firedRule {
	rule := &Rule{Action: Error, Phase: Before, Name: a.rule.Name}
	return &firedRule{rule: rule, text: a.text, partitions: partitions, code: outageError}
}

// rejected returns the partitions of a request whose batches the outage rejects.
func (o *outage) rejected(req *wire.Request) (all []wire.TopicPartition) {
	for i := range req.Batches {
		at := partitionOf(&req.Batches[i])
		p := o.partitions[at] // the map never changes
		if p != nil && o.rejects(p, sentBatchOf(&req.Batches[i]), req) {
			all = append(all, at)
		}
	}
	return all
}

func (o *outage) rejects(p *leaderless, b sentBatch, req *wire.Request) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	isAtLimit := p.retries >= maxOutageRetries || o.records >= maxOutageRecords || o.bytes >= o.maxBytes
	if isAtLimit || !time.Now().Before(o.ends) {
		p.isOver = true
	}
	switch {
	case p.isRetry(&b):
		if p.isOver {
			o.outlasted = &Retrying{Client: req.Client, Software: req.Software, Plain: b.producer < 0, HitLimit: isAtLimit}
		}
		p.retries++
		clear(p.behind)
	case !b.hasProducerOf(&p.first): // the client has begun a new epoch, or the program has a second producer
		p.isOver = p.isOver || p.repeatsRecord(&b)
		return false
	case p.behind[b.batchID]: // a client retries in order, so it has given the first batch up, and has kept its epoch
		p.isOver = true
	case len(p.behind) < maxBehind:
		p.behind[b.batchID] = true
	}
	if !p.isOver {
		o.records += len(b.records)
		o.bytes += b.bytes
		o.rejectedAt = time.Now()
	}
	return !p.isOver
}

// isRetry reports whether a batch is a retry of the first one. Without idempotence, a client may put the records into other batches.
func (p *leaderless) isRetry(b *sentBatch) bool {
	if !b.hasProducerOf(&p.first) {
		return false
	}
	return b.batchID == p.first.batchID || b.producer < 0 && p.repeatsRecord(b)
}

func (p *leaderless) repeatsRecord(b *sentBatch) bool {
	return slices.ContainsFunc(b.records, func(hash uint64) bool { return p.records[hash] })
}

// reaction returns the client that has retried its batch after the outage, or nil, and when the outage has last rejected a batch.
func (o *outage) reaction() (outlasted *Retrying, rejectedAt time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.outlasted, o.rejectedAt
}
