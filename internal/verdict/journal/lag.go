package journal

import (
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// Lag returns the lag of a group in a partition whose log has the offsets from start to end, as the verdict counts it.
// committed is negative if the group has no offset. It then counts from its first Fetch, or else from the start.
func (j *Journal) Lag(group string, tp wire.TopicPartition, committed, start, end int64) int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	var log facts.PartitionLog
	var finished facts.Spans
	if t := j.logs[tp.Topic]; t != nil && t.ledgers[tp.Partition] != nil {
		l := t.ledgers[tp.Partition]
		log.Markers, log.Aborted, log.Open = l.Markers, l.Aborted, l.openSpans()
		if s := j.state.shares.all[shareKey{group, l}]; s != nil {
			finished = s.Finished
		}
	}
	log.Start, log.End = start, end
	if r := j.consumers.readers[named{group, tp}]; r != nil && committed < 0 && r.next >= 0 {
		committed = r.first
	}
	return int64(log.Lag(committed, finished))
}

// openSpans returns the records of all open transactions.
func (l *ledger) openSpans() (all facts.Spans) {
	for _, x := range l.open {
		for _, s := range x.spans {
			all.Add(s)
		}
	}
	return all
}
