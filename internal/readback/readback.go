// Package readback reads topics back with Kafka requests of its own, which no fault rule applies to. It
// does not import the broker, so it works in front of any Kafka cluster.
package readback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// The newest versions that name topics instead of ids.
	metadataVersion    = 9
	fetchVersion       = 12
	listOffsetsVersion = 4

	offsetForLeaderEpochVersion = 4

	// Timestamps with which ListOffsets returns the first offset, and the one after the last.
	earliest = -2
	latest   = -1

	// fetchBytes is the size of the batches that one Fetch response may have.
	fetchBytes = 16 << 20
)

// A Topic is a topic to read.
type Topic struct {
	Handler   wire.Handler // handles the requests
	Name      string
	Committed bool // leave out the records of aborted and open transactions

	Partitions []int32         // which ones Each reads; nil for all
	From       int64           // the offset in each partition at which Each begins; a negative one counts from the end
	Starts     map[int32]int64 // the lowest offsets that Each reads, by partition; may be nil
}

// An Error reports why a partition, or a part of it, cannot be read.
type Error struct {
	Code      int16 // Kafka's error, 0 if the problem is another one
	partition int32
	problem   string
}

func kafkaError(partition int32, code int16) error {
	return &Error{code, partition, wire.ErrorText(code)}
}

func (e *Error) Error() string {
	return fmt.Sprintf("partition %d cannot be read: %s", e.partition, e.problem)
}

// Each calls yield for each record of the topic and for its batch, sorted by partition and offset. Both are valid
// until yield returns. The error may be an *Error.
func (t *Topic) Each(ctx context.Context, yield func(partition int32, b *kmsg.RecordBatch, r *recordbatch.Record) error) error {
	return t.eachPartition(ctx, func(partition int32, from, to int64) error {
		return t.EachBatch(ctx, partition, from, to, func(b *kmsg.RecordBatch, raw []byte) error {
			if recordbatch.IsControl(b.Attributes) {
				return nil
			}
			return recordbatch.Each(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
				if r.Offset < from || r.Offset >= to {
					return nil
				}
				return yield(partition, b, &r)
			})
		})
	})
}

// EachBatchOfAll is like EachBatch for all partitions that Each reads.
func (t *Topic) EachBatchOfAll(ctx context.Context, yield func(partition int32, b *kmsg.RecordBatch, raw []byte) error) error {
	return t.eachPartition(ctx, func(partition int32, from, to int64) error {
		return t.EachBatch(ctx, partition, from, to, func(b *kmsg.RecordBatch, raw []byte) error { return yield(partition, b, raw) })
	})
}

// eachPartition calls do with the offsets that Each reads of each partition.
func (t *Topic) eachPartition(ctx context.Context, do func(partition int32, from, to int64) error) error {
	partitions := t.Partitions
	if partitions == nil {
		var err error
		if partitions, err = t.ListPartitions(ctx); err != nil {
			return err
		}
	}
	for _, partition := range partitions {
		from, to, err := t.Bounds(ctx, partition)
		if err != nil {
			return err
		}
		if t.From < 0 {
			from = max(from, to+t.From)
		}
		if err := do(partition, max(from, t.From, t.Starts[partition]), to); err != nil {
			return err
		}
	}
	return nil
}

// EachBatch calls yield for each batch with offsets from one offset up to another, control
// batches included. The batch is valid until yield returns.
func (t *Topic) EachBatch(ctx context.Context, partition int32, from, to int64, yield func(b *kmsg.RecordBatch, raw []byte) error) error {
	return t.fetchBatches(ctx, partition, from, to, fetchBytes, func(b *kmsg.RecordBatch, raw []byte, aborted bool) error {
		if aborted {
			return nil
		}
		return yield(b, raw)
	})
}

// fetchBatches is like EachBatch, with Fetch responses of up to limit bytes. It also yields aborted batches, which it
// recognizes only if t.Committed is set.
func (t *Topic) fetchBatches(ctx context.Context, partition int32, from, to int64, limit int32, yield func(b *kmsg.RecordBatch, raw []byte, aborted bool) error) error {
	var aborted abortedTxns
	for from < to {
		if from+1 == to {
			limit = 1 // the broker sends the first batch in any case
		}
		p, err := t.fetch(ctx, partition, from, limit)
		if err != nil {
			return err
		}
		if p.ErrorCode == kerr.OffsetOutOfRange.Code { // retention removed records meanwhile
			start, err := t.listOffset(ctx, partition, earliest)
			if err != nil {
				return err
			}
			if start <= from {
				return kafkaError(partition, p.ErrorCode)
			}
			from = start
			continue
		}
		if p.ErrorCode != 0 {
			return kafkaError(partition, p.ErrorCode)
		}
		aborted.set(p.AbortedTransactions)
		before := from
		for raw := p.RecordBatches; len(raw) > 0 && from < to; {
			var b kmsg.RecordBatch
			if b.ReadFrom(raw) != nil {
				break // the size limit cut it off
			}
			size := recordbatch.PrefixSize + int(b.Length)
			if err := yield(&b, raw[:size], aborted.has(&b)); err != nil {
				return err
			}
			from, raw = max(from, b.FirstOffset+int64(b.LastOffsetDelta)+1), raw[size:]
		}
		if from == before {
			return &Error{0, partition, fmt.Sprintf("the Fetch response has no batch at offset %d", from)}
		}
	}
	return nil
}

// abortedTxns finds the batches of aborted transactions, which a Fetch response lists (KIP-98).
type abortedTxns struct {
	later []kmsg.FetchResponseTopicPartitionAbortedTransaction // that begin at a later offset, in order
	open  map[int64]bool                                       // producer ids whose transaction has begun and not ended
}

// set sets the aborted transactions that a Fetch response lists.
func (a *abortedTxns) set(all []kmsg.FetchResponseTopicPartitionAbortedTransaction) {
	a.later = slices.Clone(all)
	slices.SortFunc(a.later, func(x, y kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(x.FirstOffset, y.FirstOffset)
	})
}

// has reports whether a batch is part of an aborted transaction.
func (a *abortedTxns) has(b *kmsg.RecordBatch) bool {
	for len(a.later) > 0 && a.later[0].FirstOffset <= b.FirstOffset {
		if a.open == nil {
			a.open = make(map[int64]bool)
		}
		a.open[a.later[0].ProducerID] = true
		a.later = a.later[1:]
	}
	if recordbatch.IsControl(b.Attributes) {
		delete(a.open, b.ProducerID)
		return false
	}
	return recordbatch.IsTransactional(b.Attributes) && a.open[b.ProducerID]
}

func (t *Topic) ask(ctx context.Context, body kmsg.Request) kmsg.Response {
	return t.Handler.Handle(ctx, &wire.Request{Conn: &wire.Conn{}, Client: "fencepost", Body: body, Mode: wire.Internal}).Result
}

// ErrNoTopic is wrapped by the error about a topic that does not exist.
var ErrNoTopic = errors.New("there is no topic")

// ListPartitions lists the partitions of the topic.
func (t *Topic) ListPartitions(ctx context.Context) (all []int32, err error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.AllowAutoTopicCreation = metadataVersion, false
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.Name}}
	resp, ok := t.ask(ctx, req).(*kmsg.MetadataResponse)
	if !ok || len(resp.Topics) != 1 {
		return nil, fmt.Errorf("topic %s cannot be read: no response to a Metadata request", t.Name)
	}
	switch found := &resp.Topics[0]; found.ErrorCode {
	case 0:
		for i := range found.Partitions {
			all = append(all, found.Partitions[i].Partition)
		}
		return all, nil
	case kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code:
		return nil, fmt.Errorf("%w %s", ErrNoTopic, t.Name)
	default:
		return nil, fmt.Errorf("topic %s cannot be read: %s", t.Name, wire.ErrorText(found.ErrorCode))
	}
}

// EpochStart returns the offset at which the leader with an epoch began (KIP-101). It fails if the cluster does not know that.
func (t *Topic) EpochStart(ctx context.Context, partition, epoch int32) (offset int64, ok bool) {
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.Version, req.ReplicaID = offsetForLeaderEpochVersion, -1
	p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	p.Partition, p.LeaderEpoch = partition, epoch-1 // the response has the end of that one
	req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: t.Name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}}}
	resp, ok := t.ask(ctx, req).(*kmsg.OffsetForLeaderEpochResponse)
	if !ok || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, false
	}
	found := &resp.Topics[0].Partitions[0]
	return found.EndOffset, found.ErrorCode == 0 && found.EndOffset >= 0
}

// fetch reads up to limit bytes from an offset on, and at least one whole batch if there is one.
func (t *Topic) fetch(ctx context.Context, partition int32, offset int64, limit int32) (*kmsg.FetchResponseTopicPartition, error) {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.SessionEpoch, req.MaxBytes, req.IsolationLevel = fetchVersion, -1, -1, limit, t.isolationLevel()
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, limit
	req.Topics = []kmsg.FetchRequestTopic{{Topic: t.Name, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, ok := t.ask(ctx, req).(*kmsg.FetchResponse)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case ok && resp.ErrorCode != 0:
		return nil, kafkaError(partition, resp.ErrorCode)
	case !ok || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1:
		return nil, &Error{0, partition, "no response to a Fetch request"}
	}
	return &resp.Topics[0].Partitions[0], nil
}

// OffsetAt returns the first offset of a partition whose record is not older than a timestamp, in ms since 1970, or
// -1 if there is none.
func (t *Topic) OffsetAt(ctx context.Context, partition int32, timestamp int64) (int64, error) {
	return t.listOffset(ctx, partition, timestamp)
}

// Bounds returns the log start offset and the high watermark, or the last stable offset for
// committed records.
func (t *Topic) Bounds(ctx context.Context, partition int32) (start, end int64, err error) {
	if start, err = t.listOffset(ctx, partition, earliest); err == nil {
		end, err = t.listOffset(ctx, partition, latest)
	}
	return start, end, err
}

// listOffset returns the offset for a timestamp, which may be earliest or latest.
func (t *Topic) listOffset(ctx context.Context, partition int32, timestamp int64) (int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID, req.IsolationLevel = listOffsetsVersion, -1, t.isolationLevel()
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = partition, timestamp
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: t.Name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	resp, ok := t.ask(ctx, req).(*kmsg.ListOffsetsResponse)
	if !ok || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, &Error{0, partition, "no response to a ListOffsets request"}
	}
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
		return 0, kafkaError(partition, code)
	}
	return resp.Topics[0].Partitions[0].Offset, nil
}

func (t *Topic) isolationLevel() int8 {
	if t.Committed {
		return 1
	}
	return 0
}
