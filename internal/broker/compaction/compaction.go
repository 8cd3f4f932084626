// Package compaction decides which records of a compacted partition remain, by the rules of Kafka's log cleaner.
//
// A record that remains keeps its offset and its timestamp. A reader of the result ends with the same value for each key as a reader
// of the input.
//
// The package has no clock and no lock. It knows neither the log nor when compaction is due.
package compaction

import (
	"context"
	"hash/maphash"
	"iter"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Input is the part of a log to compact, with the state of its partition. Times are in milliseconds.
type Input struct {
	Batches   iter.Seq[[]byte] // valid batches before the last stable offset; read twice
	Start     int64            // the log start offset
	Aborted   []Aborted        // in the order of their markers
	Producers map[int64]Producer

	Now             int64
	MinLag          int64 // min.compaction.lag.ms
	DeleteRetention int64 // delete.retention.ms
}

// An Aborted is an aborted transaction.
type Aborted struct {
	ProducerID  int64
	First, Last int64 // offsets of its first record and of its marker
}

// A Producer is a producer that the partition remembers.
type Producer struct {
	Epoch      int16
	LastOffset int64 // of its last batch in this epoch; -1 if it has only a marker
}

// Result describes a compaction.
type Result struct {
	End     int64          // the offset after the batches that were compacted; 0 if there were none
	Emptied map[int64]bool // the markers, by offset, of aborted transactions that have no batch any more
}

// Run calls visit with each batch before Result.End, and with what remains of it, or nil. Both are valid until visit returns.
//
// It stops before the first batch that is younger than MinLag. It removes aborted records, records without a key, and records whose
// key has a later one. A tombstone, or the marker of a transaction without batches, gets a delete horizon, and a later run
// removes it from then on. An empty batch remains only if it is the last one, or the last of its producer.
func Run(ctx context.Context, in Input, visit func(batch, remains []byte)) (Result, error) {
	c := cleaner{Input: in, latest: map[keyHash]int64{}, seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}}
	if err := c.findLatest(ctx); err != nil {
		return Result{}, err
	}
	txns := newTransactions(in.Aborted)
	for raw := range in.Batches {
		h, err := header(ctx, raw)
		if err != nil {
			return Result{}, err
		}
		if h.FirstOffset >= c.end {
			break
		}
		cleaned, err := c.clean(&h, raw, txns.read(&h))
		if err != nil {
			return Result{}, err
		}
		visit(raw, cleaned)
	}
	return Result{End: c.end, Emptied: txns.emptied}, nil
}

type cleaner struct {
	Input
	seeds  [2]maphash.Seed
	latest map[keyHash]int64 // offset of the last record of each key
	end    int64
	keep   []bool // for the records of the current batch
}

// A keyHash stands for a key, so that memory does not depend on the size of keys. Kafka uses 128 bits, too.
type keyHash [2]uint64

func (c *cleaner) hash(key []byte) keyHash {
	return keyHash{maphash.Bytes(c.seeds[0], key), maphash.Bytes(c.seeds[1], key)}
}

// header returns the header of a batch unless ctx has ended.
func header(ctx context.Context, raw []byte) (kmsg.RecordBatch, error) {
	h, invalid := recordbatch.ParseHeader(raw)
	if invalid != nil {
		return h, invalid
	}
	return h, ctx.Err()
}

func lastOffset(h *kmsg.RecordBatch) int64 { return h.FirstOffset + int64(h.LastOffsetDelta) }

// findLatest sets latest and end.
func (c *cleaner) findLatest(ctx context.Context) error {
	txns := newTransactions(c.Aborted)
	for raw := range c.Batches {
		h, err := header(ctx, raw)
		if err != nil || c.MinLag > 0 && h.MaxTimestamp > c.Now-c.MinLag {
			return err
		}
		c.end = lastOffset(&h) + 1
		if txns.read(&h) || recordbatch.IsControl(h.Attributes) {
			continue
		}
		if err := recordbatch.Scan(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
			if r.Key != nil && r.Offset >= c.Start {
				c.latest[c.hash(r.Key)] = r.Offset
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// clean returns what remains of a batch, or nil. obsolete is the result of transactions.read.
func (c *cleaner) clean(h *kmsg.RecordBatch, raw []byte, obsolete bool) ([]byte, error) {
	horizon := recordbatch.DeleteHorizon(h)
	expired := horizon != recordbatch.NoHorizon && horizon <= c.Now
	c.keep = c.keep[:0]
	needsHorizon := false
	switch {
	case recordbatch.IsControl(h.Attributes):
		c.keep, needsHorizon = append(c.keep, h.NumRecords > 0 && !(obsolete && expired)), obsolete
	case !obsolete:
		if err := recordbatch.Scan(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
			keep := r.Key != nil && r.Offset >= c.latest[c.hash(r.Key)] && (r.Value != nil || !expired)
			c.keep, needsHorizon = append(c.keep, keep), needsHorizon || keep && r.Value == nil
			return nil
		}); err != nil {
			return nil, err
		}
	}
	switch empty := !slices.Contains(c.keep, true); {
	case empty && (lastOffset(h)+1 == c.end || c.isLastOfProducer(h)):
		return recordbatch.Emptied(*h), nil
	case empty:
		return nil, nil
	case needsHorizon && horizon == recordbatch.NoHorizon:
		horizon = c.Now + min(c.DeleteRetention, math.MaxInt64-c.Now)
	case !slices.Contains(c.keep, false):
		return raw, nil
	}
	return recordbatch.Filtered(*h, c.keep, horizon)
}

// isLastOfProducer reports whether a batch has the last sequence number of its producer, or else its epoch.
func (c *cleaner) isLastOfProducer(h *kmsg.RecordBatch) bool {
	p, known := c.Producers[h.ProducerID]
	if known && p.LastOffset < 0 {
		return recordbatch.IsControl(h.Attributes) && h.ProducerEpoch == p.Epoch
	}
	return known && p.LastOffset == lastOffset(h)
}
