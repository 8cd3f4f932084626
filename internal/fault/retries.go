package fault

import (
	"context"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The values of the condition batch.
const (
	batchNew   = "new"
	batchRetry = "retry"
)

// maxUnacknowledged is the number of records that are remembered. If there are more, the older ones are forgotten.
const maxUnacknowledged = 100_000

// unacknowledged has the records without a producer id that were sent and not acknowledged. It recognizes a retry that has other bytes,
// because some clients give it new timestamps, more records or another partition.
type unacknowledged struct {
	mu     sync.Mutex
	counts map[uint64]int // by hash, because a program may write equal records
}

var recordSeed = maphash.MakeSeed()

// hashRecords hashes the topic, key and value of each record. size is that of the keys and values without compression.
func hashRecords(b *wire.Batch) (hashes []uint64, size int64) {
	if b.Err != nil {
		return nil, 0
	}
	topic := maphash.String(recordSeed, b.Topic)
	recordbatch.Scan(b.Raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error { // the broker rejects such a batch
		size += int64(len(r.Key) + len(r.Value))
		if len(hashes) < maxUnacknowledged {
			hashes = append(hashes, maphash.Comparable(recordSeed, [3]uint64{topic, maphash.Bytes(recordSeed, r.Key), maphash.Bytes(recordSeed, r.Value)}))
		}
		return nil
	})
	return hashes, size
}

// add remembers the records of a batch, and reports whether it has known any of them.
func (u *unacknowledged) add(hashes []uint64) (isRetry bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	fresh := slices.DeleteFunc(slices.Clone(hashes), func(h uint64) bool { return u.counts[h] > 0 })
	if u.counts == nil || len(u.counts)+len(fresh) > maxUnacknowledged {
		u.counts = map[uint64]int{}
	}
	for _, h := range fresh {
		u.counts[h]++
	}
	return len(fresh) < len(hashes)
}

func (u *unacknowledged) remove(hashes []uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, h := range hashes {
		if u.counts[h] > 1 {
			u.counts[h]--
		} else {
			delete(u.counts, h)
		}
	}
}

// hasAny reports whether any of the records was sent and not acknowledged.
func (u *unacknowledged) hasAny(hashes []uint64) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.ContainsFunc(hashes, func(h uint64) bool { return u.counts[h] > 0 })
}

// settle forgets the records that a response acknowledges, and remembers the others. result may be nil.
func (u *unacknowledged) settle(sent map[wire.TopicPartition][]uint64, result kmsg.Response) {
	if len(sent) == 0 {
		return
	}
	var stored map[wire.TopicPartition]int64
	if resp, ok := result.(*kmsg.ProduceResponse); ok {
		stored = baseOffsets(resp)
	}
	for tp, hashes := range sent {
		if _, ok := stored[tp]; ok {
			u.remove(hashes)
		} else {
			u.add(hashes)
		}
	}
}

func (u *unacknowledged) isEmpty() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.counts) == 0
}

func (u *unacknowledged) reset() {
	u.mu.Lock()
	defer u.mu.Unlock()
	clear(u.counts)
}

// readsRecords reports whether a retry has to be recognized by its records, which takes time.
func (in *Injector) readsRecords(rules *ruleIndex) bool {
	return in.FollowsRetries.Load() || rules.asksForRetries() || in.observers.Load().asksForRetries()
}

// asksForRetries reports whether a rule has the condition batch.
func (x *ruleIndex) asksForRetries() bool {
	asks := func(a *activeRule) bool { return len(a.rule.Batch) > 0 }
	return slices.ContainsFunc(x.get(int16(kmsg.Produce), Before), asks) || slices.ContainsFunc(x.get(int16(kmsg.Produce), After), asks)
}

// injectKnowingRetries is injectBefore for a Produce request, and sets RepeatsRecords of its batches. A success counts as an
// acknowledgement only if no rule has fired, because after a delay the client may no longer wait for it.
func (in *Injector) injectKnowingRetries(ctx context.Context, req *wire.Request) wire.Reply {
	sent := make(map[wire.TopicPartition][]uint64)
	for i := range req.Batches {
		b := &req.Batches[i]
		if b.Header.ProducerID >= 0 {
			continue // its sequence numbers identify it
		}
		hashes, _ := hashRecords(b)
		b.RepeatsRecords = in.unacknowledged.add(hashes)
		sent[partitionOf(b)] = hashes
	}
	reply := in.injectBefore(ctx, req)
	if resp, ok := reply.Response.(*kmsg.ProduceResponse); ok && len(reply.Fired) == 0 && hasResponse(req, reply) {
		for tp := range baseOffsets(resp) {
			in.unacknowledged.remove(sent[tp])
		}
	}
	return reply
}

// markPipelinedRetries sets RepeatsRecords if an observer needs it, and returns the records for settle. They are remembered
// only after a failure, because a program may have equal records in flight.
func (in *Injector) markPipelinedRetries(req *wire.Request) map[wire.TopicPartition][]uint64 {
	if isAcks0(req) || !in.observers.Load().asksForRetries() {
		return nil
	}
	sent := make(map[wire.TopicPartition][]uint64)
	for i := range req.Batches {
		if b := &req.Batches[i]; b.Header.ProducerID < 0 {
			hashes, _ := hashRecords(b)
			b.RepeatsRecords = in.unacknowledged.hasAny(hashes)
			sent[partitionOf(b)] = hashes
		}
	}
	return sent
}
