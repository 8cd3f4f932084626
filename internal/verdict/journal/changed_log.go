package journal

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// The brokers in memory report when they compact or truncate a log. For a real cluster, see leaders.go.

var errThinned = errors.New("records of the topic were removed")

// lossOf returns whether a batch was acknowledged although its leader did not keep it.
func (r *request) lossOf(e *Event) facts.Loss {
	if r.crashed && e.Result.Outcome == Rejected && e.Response.Confirmed() {
		return facts.Unreplicated
	}
	return facts.NoLoss
}

// BeforeCompaction reads what a later verdict needs of a topic.
func (j *Journal) BeforeCompaction(topic string) {
	j.setThinned(topic)
	j.readBeforeRemoval(topic)
}

func (j *Journal) setThinned(topic string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if t := j.state.topics[topic]; t != nil {
		t.thinned = true
	}
}

func (j *Journal) wasThinned(topic string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.state.topics[topic]
	return t != nil && t.thinned
}

// BeforeTruncation waits for the last requests of the old leader, and reads the records that may be lost.
func (j *Journal) BeforeTruncation(topic string) {
	j.withLock(func() { j.state.history.fault(time.Now(), facts.FaultSource{}) })
	j.AwaitInFlight(context.Background())
	j.readBeforeRemoval(topic)
}

func (j *Journal) readBeforeRemoval(topic string) {
	ctx := context.Background()
	if j.beginRead(ctx) == nil {
		defer j.endRead()
		j.readFacts(ctx, topicSet{names: map[string]bool{topic: true}})
	}
}

// Truncated records that a partition has lost the offsets from end on. Other records will get them, so the lost batches give theirs up.
func (j *Journal) Truncated(topic string, number int32, end int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	p := j.partitionLocked(topic, number)
	if p == nil {
		return
	}
	l, tail := p.ledger, facts.Span{From: max(end, p.first), To: p.end}
	named := j.state.loseDeliveries(p, end)
	var unnamed facts.Spans // the history no longer has them
	if p.topic.uncompared > 0 {
		unnamed = l.visibleWithin(named.Gaps(tail))
	}
	for _, s := range unnamed {
		l.Lost.Add(s)
	}
	counts, aborted := &p.topic.counts, l.Aborted.Within(tail)
	for _, s := range aborted {
		named.Add(s)
	}
	counts.Records -= min(counts.Records, uint64(named.Len()))
	counts.Aborted -= min(counts.Aborted, uint64(aborted.Len()))

	reopened := j.state.endedFrom(p, end)
	l.truncate(end)
	p.start, p.end = min(p.start, end), min(p.end, end)
	if from, ok := j.countFrom[p.Topic][p.Partition]; ok {
		j.countFrom.set(p.TopicPartition, min(from, end))
	}
	for _, d := range reopened {
		s := facts.Span{From: d.Offset, To: d.Offset + int64(d.Count)}
		counts.Aborted -= min(counts.Aborted, uint64(l.Aborted.Within(s).Len()))
		l.Aborted = append(l.Aborted.Within(facts.Span{To: s.From}), l.Aborted.Within(facts.Span{From: s.To, To: end})...)
		j.appendedLocked(p, d.TxnID, d.Producer, s)
	}
}

// loseDeliveries marks the batches from offset end on as lost, and returns their offsets.
func (s *state) loseDeliveries(p *partition, end int64) (offsets facts.Spans) {
	isLost := func(d facts.Delivery) bool { return d.Partition == p.ledger.Partition && d.Offset >= end }
	s.history.runs = slices.DeleteFunc(s.history.runs, isLost)
	all := slices.Clone(s.history.Deliveries) // a snapshot may share them
	for i := range all {
		d := &all[i]
		if !isLost(*d) {
			continue
		}
		offsets.Add(facts.Span{From: d.Offset, To: d.Offset + int64(d.Count)})
		d.Offset, d.Recognized, d.Loss = -1, false, facts.Truncated
		if sent := s.producers.find(p.producerKey(d.ID)); sent != nil {
			for n := range sent.ring { // a retry may get the same offset, and is no duplicate then
				sent.ring[n].stored = sent.ring[n].stored && sent.ring[n].offset < end
			}
		}
	}
	s.history.Deliveries = all
	return offsets
}

// endedFrom marks and returns the batches before offset end whose transaction has its marker from there on. It follows loseDeliveries, so
// no snapshot shares them.
func (s *state) endedFrom(p *partition, end int64) (all []facts.Delivery) {
	l := p.ledger
	for n, d := range s.history.Deliveries {
		if d.Partition != l.Partition || d.TxnID == "" || d.Offset < 0 || d.Recognized {
			continue
		}
		later := l.Markers[l.MarkersBefore(d.Offset):]
		if i := slices.IndexFunc(later, func(m facts.Marker) bool { return m.ProducerID == d.ID }); i >= 0 && later[i].Offset >= end {
			all, s.history.Deliveries[n].Loss = append(all, d), facts.MarkerTruncated
		}
	}
	return all
}

// visibleWithin returns those of the offsets that are neither markers nor aborted.
func (l *ledger) visibleWithin(offsets facts.Spans) (visible facts.Spans) {
	hidden := slices.Clone(l.Aborted)
	for _, m := range l.Markers {
		hidden.Add(facts.Span{From: m.Offset, To: m.Offset + 1})
	}
	for _, s := range offsets {
		visible = append(visible, hidden.Gaps(s)...)
	}
	return visible
}

// truncate forgets all about the offsets from end on.
func (l *ledger) truncate(end int64) {
	kept := facts.Span{To: end}
	l.End, l.scanned = min(l.End, end), min(l.scanned, end)
	l.Markers, l.Aborted = slices.Clone(l.Markers[:l.MarkersBefore(end)]), l.Aborted.Within(kept)
	maps.DeleteFunc(l.Batches, func(offset int64, _ []facts.Record) bool { return offset >= end })
	maps.DeleteFunc(l.open, func(_ int64, x *openTxn) bool {
		x.spans = x.spans.Within(kept)
		return len(x.spans) == 0
	})
}
