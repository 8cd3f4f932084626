package journal

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// readRuns gets the records of runs from the log, and adds them to the history. If nothing has gone wrong, only two things need them: a
// transaction that is still open, and equal records from two connections. These are looked for in the topics of ending.
// The caller has called beginRead.
func (j *Journal) readRuns(ctx context.Context, ending topicSet) {
	var s *state
	var taken map[facts.Partition][]facts.Delivery
	j.withLock(func() { s, taken = j.state, j.takeRunsLocked(ending) })
	var read, unread []facts.Delivery
	for p, runs := range taken {
		slices.SortFunc(runs, func(a, b facts.Delivery) int { return cmp.Compare(a.Offset, b.Offset) })
		if found := j.readPartition(ctx, s, p, runs); ctx.Err() == nil {
			read = append(read, found...)
		} else {
			unread = append(unread, runs...)
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	h := &s.history
	h.Deliveries, h.runs, h.reading = append(h.Deliveries, read...), append(h.runs, unread...), false
	for i := range read {
		h.size += sizeOf(&read[i])
	}
	h.size += len(unread) * requestSize
}

// takeRunsLocked removes the runs that a verdict needs, and returns the newest of them that fit into the history.
func (j *Journal) takeRunsLocked(ending topicSet) map[facts.Partition][]facts.Delivery {
	s, h := j.state, &j.state.history
	if len(h.runs) == 0 {
		return nil
	}
	candidates := maps.Keys(ending.names)
	if ending.all || h.disturbed {
		candidates = maps.Keys(s.topics)
	}
	needed := map[facts.Topic]*topic{}
	for name := range candidates {
		t := s.topics[name]
		if t == nil {
			continue
		}
		if h.disturbed || t.severalConnections || t.transactional {
			needed[t.log.Topic] = t
		}
	}
	taken, room := map[facts.Partition][]facts.Delivery{}, h.limit-h.size
	if len(needed) == 0 {
		return nil
	}
	for _, r := range slices.Backward(h.runs) {
		t := needed[r.Topic]
		if t == nil {
			continue
		}
		if room -= int(r.Count); room >= 0 {
			taken[r.Partition] = append(taken[r.Partition], r)
		} else if t.uncompared += int(r.Count); r.TxnID != "" {
			h.Deliveries, h.size = append(h.Deliveries, removed(r)), h.size+batchSize+1
		}
		h.size -= requestSize
	}
	h.runs = slices.DeleteFunc(h.runs, func(r facts.Delivery) bool { return needed[r.Topic] != nil })
	h.reading = true
	return taken
}

// removed returns a run with one record that stands for all of its own.
func removed(run facts.Delivery) facts.Delivery {
	run.Records = []facts.Record{facts.Unreadable(run.Count, run.Request<<20^uint64(run.Number), uint64(run.Offset), run.Arrived.UnixMilli())}
	run.Records[0].Removed = true
	return run
}

// readPartition returns runs, which are sorted by offset, with the records that the log still has.
func (j *Journal) readPartition(ctx context.Context, s *state, p facts.Partition, runs []facts.Delivery) (read []facts.Delivery) {
	id, last := s.criteria.IdentityOf(p.Topic.Name), &runs[len(runs)-1]
	found, i := make([]int32, len(runs)), 0
	add := func(b *kmsg.RecordBatch, raw []byte) error {
		for i < len(runs)-1 && runs[i].Offset+int64(runs[i].Count) <= b.FirstOffset {
			i++
		}
		d := runs[i]
		if b.FirstOffset < d.Offset || recordbatch.IsControl(b.Attributes) || max(b.ProducerID, -1) != d.ID || b.NumRecords != b.LastOffsetDelta+1 {
			return nil // it is another batch, or compaction has changed it
		}
		records, err := facts.ReadRecords(raw, b.NumRecords, id)
		if err != nil {
			return nil
		}
		if n := len(read) - 1; found[i] > 0 && read[n].Offset+int64(read[n].Count) == b.FirstOffset {
			read[n].Records, read[n].Count = append(read[n].Records, records...), read[n].Count+b.NumRecords
		} else {
			if d.ID >= 0 {
				d.Sequence = producer.LastSequence(d.Sequence, int32(b.FirstOffset-d.Offset)+1)
			}
			d.Offset, d.Count, d.Records = b.FirstOffset, b.NumRecords, records
			read = append(read, d)
		}
		found[i] += b.NumRecords
		return nil
	}
	j.ReadBack(p.Topic.Name, false).EachBatch(ctx, p.Number, runs[0].Offset, last.Offset+int64(last.Count), add) // see below
	for i, run := range runs {
		if run.Count -= found[i]; run.Count > 0 && run.TxnID != "" { // without a transaction they were stored and acknowledged, and that is all
			read = append(read, removed(run))
		}
	}
	return read
}

// beginRead waits until nobody else reads facts from the log.
func (j *Journal) beginRead(ctx context.Context) error {
	select {
	case j.reading <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (j *Journal) endRead() { <-j.reading }

// readFacts completes the facts with what only the log has.
func (j *Journal) readFacts(ctx context.Context, ending topicSet) {
	j.readMarkers(ctx, ending)
	j.readRuns(ctx, ending)
}

// beforeDeletion reads what a later verdict needs of the topics of a request that deletes records. A topic without a name is any.
func (j *Journal) beforeDeletion(ctx context.Context, body kmsg.Request) {
	var names []string
	switch r := body.(type) {
	case *kmsg.DeleteTopicsRequest:
		names = slices.Clone(r.TopicNames)
		for _, t := range r.Topics {
			names = append(names, *cmp.Or(t.Topic, new(string)))
		}
	case *kmsg.DeleteRecordsRequest:
		for _, t := range r.Topics {
			names = append(names, t.Topic)
			j.setThinned(t.Topic)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, inFlightTime)
	defer cancel()
	if j.beginRead(ctx) != nil {
		return
	}
	defer j.endRead()
	ending := topicSet{all: slices.Contains(names, ""), names: map[string]bool{}}
	for _, name := range names {
		ending.names[name] = true
	}
	if _, deletesTopics := body.(*kmsg.DeleteTopicsRequest); !deletesTopics {
		ending = j.withOpenTransactions(ending) // Kafka Streams deletes records all the time, so equal records are no reason to read
	}
	j.readFacts(ctx, ending)
}

// withOpenTransactions returns those topics of a set that are in an open transaction.
func (j *Journal) withOpenTransactions(topics topicSet) topicSet {
	j.mu.Lock()
	defer j.mu.Unlock()
	open := map[string]bool{}
	for l := range j.state.openLedgers {
		if topics.has(l.Topic.Name) {
			open[l.Topic.Name] = true
		}
	}
	return topicSet{names: open}
}

// A topicSet has all topics, or those with some names.
type topicSet struct {
	all   bool
	names map[string]bool
}

func (s topicSet) has(name string) bool { return s.all || s.names[name] }
