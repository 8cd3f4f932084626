package journal

import (
	"maps"
	"math/rand/v2"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxPartitions is the number of partitions whose records are judged. For further ones there
// are only events.
const maxPartitions = 10_000

// A partition has the offsets that the journal has seen in one partition.
type partition struct {
	wire.TopicPartition
	tracked *verdict.Tracked
	random  uint64 // distinguishes the batches of two partitions, see state.attempt
	start   int64  // log end offset at the last Reset, see Journal.countFrom
	first   int64  // offset of the first record that was appended since then
	end     int64  // after the last record that was appended

	confirmed   int64       // end offset of the last batch that a client got a success for
	confirmedAt time.Time   // when the client got it
	last        lastBatch   // this batch; zero if all replicas have it, or after ReadLog has checked it
	earlier     []lastBatch // the last batches of earlier leaders, until ReadLog checks them
}

// A lastBatch is the last batch that a leader has confirmed. If it is in the log, so are the ones before.
type lastBatch struct {
	leader     int32
	first, end int64 // offsets
	header     kmsg.RecordBatch
}

// replacedBy reports whether the batch that the log has at the last offset is another one.
func (l *lastBatch) replacedBy(b *kmsg.RecordBatch) bool {
	if b.FirstOffset >= l.end || b.NumRecords <= b.LastOffsetDelta {
		return false // retention or compaction has removed records
	}
	h := &l.header
	return b.FirstOffset != l.first || b.ProducerID != h.ProducerID || b.ProducerEpoch != h.ProducerEpoch || b.FirstSequence != h.FirstSequence ||
		b.FirstTimestamp != h.FirstTimestamp && !recordbatch.HasAppendTime(b.Attributes)
}

func (p *partition) appended(first, end int64) {
	if p.end == 0 || first < p.first {
		p.first = first
	}
	p.end = max(p.end, end)
}

// confirm records the offsets of a batch that a client got a success for. If it was sent after the last one, and has lower
// offsets, the log was truncated: a new leader did not have the records. leaderOnly means acks=1: the other brokers may not have them yet.
func (p *partition) confirm(b *kmsg.RecordBatch, first int64, leader int32, leaderOnly bool, sent, responded time.Time) {
	truncated := first < p.confirmed && sent.After(p.confirmedAt)
	if truncated || leader != p.last.leader && p.last.end > 0 && first >= p.confirmed {
		p.earlier = append(p.earlier, p.last)
	}
	if truncated {
		p.truncate(first)
	}
	if end := first + int64(b.NumRecords); end > p.confirmed {
		p.confirmed, p.confirmedAt, p.last = end, responded, lastBatch{}
		if leaderOnly {
			p.last = lastBatch{leader, first, end, *b}
			p.last.header.Records = nil // they alias the request
		}
	}
}

// truncate records that the log of the cluster ended at an offset.
func (p *partition) truncate(end int64) {
	if end < p.confirmed {
		p.tracked.Truncated(p.Partition, end, p.confirmed)
		p.confirmed = end
	}
}

// partitionLocked returns a partition, and adds it if it is new. It returns nil if there are
// maxPartitions already.
func (j *Journal) partitionLocked(name string, number int32) *partition {
	s := j.state
	if p := s.lastPartition; p != nil && p.Partition == number && p.Topic == name {
		return p
	}
	tp := wire.TopicPartition{Topic: name, Partition: number}
	p := s.partitions[tp]
	if p == nil && name != "" && len(s.partitions) < maxPartitions {
		p = &partition{TopicPartition: tp, tracked: j.tracker.AddTopic(name), random: rand.Uint64(), start: j.countFrom[tp]}
		s.partitions[tp] = p
	}
	s.lastPartition = p
	return p
}

func count(c *verdict.Counts, e *Event) {
	switch e.Result.Outcome {
	case Accepted:
		c.Batches++
		c.Records += uint64(max(e.Records, 0))
	case Duplicate:
		c.Duplicates++
	case OutOfOrder:
		c.OutOfOrder++
	case Fenced:
		c.Fenced++
	case Rejected:
		c.Rejected++
	case NotReceived:
		c.NotReceived++
	case Unknown:
		c.Unknown++
	}
	switch stored := e.Result.Outcome.Stored(); {
	case e.Response.Status == NotRequested:
		c.NotRequested++
	case stored && e.Response.Lost():
		c.ResponsesLost++
	case stored && !e.Response.Confirmed():
		c.FalseErrors++
	}
}

// DeleteTopic ends the verdict on a topic that was deleted by a request that the journal has not seen.
func (j *Journal) DeleteTopic(name string) { j.withLock(func() { j.deleteTopicLocked(name) }) }

// deleteTopicLocked removes a deleted topic. Its verdict stays.
func (j *Journal) deleteTopicLocked(name string) {
	maps.DeleteFunc(j.countFrom, func(tp wire.TopicPartition, _ int64) bool { return tp.Topic == name })
	maps.DeleteFunc(j.state.partitions, func(tp wire.TopicPartition, _ *partition) bool { return tp.Topic == name })
	for _, r := range j.inFlight.requests {
		r.deleted = append(r.deleted, name)
	}
	j.state.lastPartition = nil
	j.tracker.Delete(name)
}

// Counts returns the number of records and batches of each topic by their outcome.
func (j *Journal) Counts() (all map[string]verdict.Counts) {
	j.withLock(func() { all = j.tracker.Counts() })
	return all
}

// Topics returns the names of all topics that a batch arrived for, deleted ones included.
func (j *Journal) Topics() (names []string) {
	j.withLock(func() { names = j.tracker.Topics() })
	return names
}
