package broker

import (
	"github.com/fencepostmq/fencepost/internal/log"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListOffsets, versions 1 to 11.
//
// Behavior:
//   - It returns the offset of the first record with a timestamp or a later one, also inside a
//     compressed batch, or the offset that a special timestamp asks for.
//   - Nothing is tiered here, so the offsets for latestTiered and earliestPending are -1.
//   - A partition listed twice gets one INVALID_REQUEST.
//
// Difference from Apache Kafka: an unknown isolation level is INVALID_REQUEST. Kafka fails with
// UNKNOWN_SERVER_ERROR.

// Special timestamps (ListOffsetsRequest).
const (
	latestOffset       = -1
	earliestOffset     = -2
	maxTimestampOffset = -3 // KIP-734
	earliestLocal      = -4 // KIP-405
	latestTiered       = -5 // KIP-1005
	earliestPending    = -6 // KIP-1023
)

// specialTimestamps has the version that introduced each.
var specialTimestamps = map[int64]int16{
	latestOffset: 0, earliestOffset: 0, maxTimestampOffset: 7, earliestLocal: 8, latestTiered: 9, earliestPending: 11,
}

// Isolation levels.
const (
	readUncommitted = 0
	readCommitted   = 1
)

func invalidIsolation(level int8) bool { return level != readUncommitted && level != readCommitted }

func (b *Broker) listOffsets(node int32, r *kmsg.ListOffsetsRequest) kmsg.Response {
	if r.Version == 0 {
		return b.listOffsetsV0(node, r)
	}
	if invalidIsolation(r.IsolationLevel) {
		return wire.ErrorResponse(r, kerr.InvalidRequest.Code, "")
	}
	resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
	count := map[wire.TopicPartition]int{}
	for tp := range wire.Partitions(r) {
		count[tp]++
	}
	index := map[string]int{}
	for i := range r.Topics {
		req := &r.Topics[i]
		t := b.topicByName(req.Topic)
		for j := range req.Partitions {
			p := &req.Partitions[j]
			tp := wire.TopicPartition{Topic: req.Topic, Partition: p.Partition}
			n := count[tp]
			if n == 0 {
				continue // listed before
			}
			delete(count, tp)
			result := kmsg.NewListOffsetsResponseTopicPartition()
			result.Partition, result.Timestamp, result.Offset, result.LeaderEpoch = p.Partition, -1, -1, -1
			partition := t.partition(p.Partition)
			if err := checkListOffsets(node, partition, p, r.Version, n > 1); err != nil {
				result.ErrorCode = err.Code
			} else {
				result.ErrorCode = partition.listOffset(node, r, p.Timestamp, &result)
			}
			entry := topicEntry(&resp.Topics, index, kmsg.ListOffsetsResponseTopic{Topic: req.Topic}, req.Topic)
			entry.Partitions = append(entry.Partitions, result)
		}
	}
	return resp
}

// checkListOffsets checks a partition's entry in Kafka's order.
func checkListOffsets(node int32, p *partition, req *kmsg.ListOffsetsRequestTopicPartition, version int16, duplicate bool) *kerr.Error {
	since, special := specialTimestamps[req.Timestamp]
	switch {
	case duplicate:
		return kerr.InvalidRequest
	case req.Timestamp < 0 && (!special || version < since):
		return kerr.UnsupportedVersion
	case p == nil:
		return kerr.UnknownTopicOrPartition
	}
	if err := checkLeaderEpoch(req.CurrentLeaderEpoch, p.lead.Load()); err != nil {
		return err
	}
	return p.checkLeader(node)
}

// topicEntry returns the entry of a topic in a response that has one for each topic. It appends
// the new entry if there is none. index has the position of each topic.
func topicEntry[T any](topics *[]T, index map[string]int, newEntry T, name string) *T {
	i, ok := index[name]
	if !ok {
		i = len(*topics)
		index[name] = i
		*topics = append(*topics, newEntry)
	}
	return &(*topics)[i]
}

// listOffset fills in the offset for a timestamp, or returns an error code. Records that the isolation level does not allow
// to read are not found. The earliest offset is returned even then.
func (p *partition) listOffset(node int32, r *kmsg.ListOffsetsRequest, timestamp int64, result *kmsg.ListOffsetsResponseTopicPartition) int16 {
	var ts, offset int64
	found := false
	if timestamp >= 0 || timestamp == maxTimestampOffset {
		ts, offset, found = p.findTimestamp(timestamp)
	}
	v := p.boundsAt(node)
	end := v.visibleEnd(r.IsolationLevel)
	switch {
	case timestamp == earliestOffset, timestamp == earliestLocal:
		result.Offset, result.LeaderEpoch = v.start, v.epochs.At(v.start)
	case found && offset < end:
		result.Timestamp, result.Offset, result.LeaderEpoch = ts, offset, v.epochs.At(offset)
	case v.epochs.LastStart() > v.high && r.Version < offsetNotAvailableSince:
		return kerr.LeaderNotAvailable.Code
	case v.epochs.LastStart() > v.high: // an earlier leader may have shown a higher watermark (KIP-207)
		return kerr.OffsetNotAvailable.Code
	case timestamp == latestOffset:
		result.Offset, result.LeaderEpoch = end, v.epochs.Last()
	}
	return 0
}

const offsetNotAvailableSince = 5

// findTimestamp finds the first record with this timestamp or a later one, or for
// maxTimestampOffset the first record with the highest timestamp.
func (p *partition) findTimestamp(timestamp int64) (ts, offset int64, ok bool) {
	p.mu.Lock()
	if timestamp == maxTimestampOffset {
		if ts, offset, ok = p.log.MaxTimestamp(); offset != log.UnknownOffset {
			p.mu.Unlock()
			return ts, offset, ok
		}
		timestamp = ts
	}
	batch, start := p.log.FirstBatchSince(timestamp), p.log.Start()
	p.mu.Unlock() // decompressing batches takes time
	for batch != nil {
		var next int64
		ts, offset, next = findInBatch(batch, timestamp, start)
		if offset >= 0 {
			return ts, offset, true
		}
		// The matching records were before the log start offset, or compaction has removed them.
		p.mu.Lock()
		batch = p.log.Batch(next)
		p.mu.Unlock()
	}
	return -1, -1, false
}

// findInBatch finds the first record of a batch with this timestamp or a later one, and with offset
// start or higher. offset is -1 if there is none; next is the offset after the batch.
func findInBatch(batch []byte, timestamp, start int64) (ts, offset, next int64) {
	ts, offset = -1, -1
	recordbatch.Scan(batch, recordbatch.MaxDecompressed, func(r recordbatch.Record) error { // the batch was valid when it was written
		if offset < 0 && r.Timestamp >= timestamp && r.Offset >= start {
			ts, offset = r.Timestamp, r.Offset
		}
		return nil
	})
	h, _ := recordbatch.ParseHeader(batch)
	return ts, offset, h.FirstOffset + int64(h.LastOffsetDelta) + 1
}
