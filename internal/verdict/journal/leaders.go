package journal

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// replicationTime is how long other brokers may take to get records that the leader has acknowledged with acks=1. Before that, the
// log seems to end earlier.
const replicationTime = time.Second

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
		p.ledger.Lost.Add(facts.Span{From: end, To: p.confirmed})
		p.confirmed = end
	}
}

// ReadLog looks in the log of a real cluster for transaction markers, for the records of runs, and for
// acknowledged records that were lost. The clients must have ended. It does nothing if nothing has happened since the last call.
func (j *Journal) ReadLog(ctx context.Context) {
	changed := false
	j.withLock(func() { changed, j.changed = j.changed, false })
	if !changed {
		return
	}
	defer j.withLock(func() { j.changed = j.changed || ctx.Err() != nil }) // then not everything was read
	if j.AwaitInFlight(ctx); j.beginRead(ctx) == nil {
		j.readFacts(ctx, topicSet{all: true})
		j.endRead()
	}
	var written []*partition
	j.withLock(func() {
		for _, p := range j.state.partitions {
			if p.confirmed > 0 {
				written = append(written, p)
			}
		}
	})
	for _, p := range written {
		log, end := j.ReadBack(p.Topic, false), int64(0)
		confirmed := j.checkLeaders(ctx, p, log)
		for began := time.Now(); end < confirmed && ctx.Err() == nil; {
			var err error
			if _, end, err = log.Bounds(ctx, p.Partition); err != nil {
				end = confirmed // the outcome stays open
			} else if end < confirmed && time.Since(began) > replicationTime {
				j.withLock(func() { p.truncate(end) })
				break
			} else if end < confirmed {
				wait(ctx, waitStep)
			}
		}
	}
}

// checkLeaders compares the last batch that each leader confirmed with the log. If the log has another batch there, the next leader did not
// have the records, and another program has written to their offsets. A batch that cannot be read counts as present. checkLeaders returns the
// end offset that the log should have.
func (j *Journal) checkLeaders(ctx context.Context, p *partition, log *readback.Topic) (confirmed int64) {
	var all []lastBatch
	j.withLock(func() { all, p.earlier, p.last, confirmed = append(p.earlier, p.last), nil, lastBatch{}, p.confirmed })
	for i, last := range all {
		if last.end == 0 { // it was checked before
			continue
		}
		log.EachBatch(ctx, p.Partition, last.end-1, last.end, func(b *kmsg.RecordBatch, _ []byte) error { // see above
			if !last.replacedBy(b) {
				return nil
			}
			if start, ok := log.EpochStart(ctx, p.Partition, b.PartitionLeaderEpoch); ok {
				j.withLock(func() { p.ledger.Lost.Add(facts.Span{From: max(start, p.first), To: last.end}) })
			}
			return nil
		})
		if ctx.Err() != nil {
			j.withLock(func() { p.earlier = append(p.earlier, all[i:]...) })
			break
		}
	}
	return confirmed
}
