package journal

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// maxPartitions is the number of partitions whose records are judged. For further ones there
// are only events.
const maxPartitions = 10_000

// maxDeleted is the number of deleted topics whose verdict is kept.
const maxDeleted = 1000

// A topic is one that a batch has arrived for since the last Reset.
type topic struct {
	log        *topicLog
	counts     verdict.Counts
	producers  map[int64]struct{} // up to maxProducers
	connection int64              // of the first batch
	complete   uint64             // counts.Records when it had the same records as without faults
	uncompared int                // stored records that the history no longer has
	expired    int                // stored records that were older than retention.ms when they arrived

	severalPartitions, severalConnections, transactional bool
	committedEarlier                                     bool             // a transaction with records from before the start was committed, see Resume
	thinned                                              bool             // by a DeleteRecords request, or by compaction in the brokers in memory
	trimmed                                              verdict.Contents // see BeforeTrim
}

func (t *topic) countProducer(id int64) {
	if len(t.producers) < maxProducers {
		t.producers[id] = struct{}{}
		t.counts.Producers = len(t.producers)
	}
}

// offsetsByTopic has offsets by topic and partition.
type offsetsByTopic map[string]map[int32]int64

func (o offsetsByTopic) set(tp wire.TopicPartition, offset int64) {
	if o[tp.Topic] == nil {
		o[tp.Topic] = map[int32]int64{}
	}
	o[tp.Topic][tp.Partition] = offset
}

func (o offsetsByTopic) partitions() (all []wire.TopicPartition) {
	for name, offsets := range o {
		for number := range offsets {
			all = append(all, wire.TopicPartition{Topic: name, Partition: number})
		}
	}
	return all
}

// A deletedTopic keeps its verdict. topic is nil if it was only read.
type deletedTopic struct {
	log       *topicLog
	topic     *topic
	lastEvent uint64 // the number of the last event before the deletion
}

// DeletedAfter reports whether a topic was deleted after the event with a number.
func (j *Journal) DeletedAfter(name string, event uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.ContainsFunc(j.state.deleted, func(d deletedTopic) bool { return d.log.Name == name && event <= d.lastEvent })
}

// eachTopicLocked calls do for each topic, the deleted ones first. t is nil if no batch has arrived for it.
func (j *Journal) eachTopicLocked(do func(l *topicLog, t *topic)) {
	for _, d := range j.state.deleted {
		do(d.log, d.topic)
	}
	for name, l := range j.logs {
		do(l, j.state.topics[name])
	}
}

// A partition has the offsets that the journal has seen in one partition.
type partition struct {
	wire.TopicPartition
	topic  *topic
	ledger *ledger
	random uint64 // distinguishes the batches of two partitions, see state.attempt
	start  int64  // log end offset at the last Reset, see Journal.countFrom
	first  int64  // offset of the first record that was appended since then
	end    int64  // after the last record that was appended

	connection int64  // the newest one that has written to it
	open       bool   // its ledger is in state.openLedgers
	run        int    // position of its last run in history.runs, unless that has moved
	runRequest uint64 // the request number of that run

	confirmed   int64       // end offset of the last batch that a client got a success for
	confirmedAt time.Time   // when the client got it
	last        lastBatch   // this batch; zero if all replicas have it, or after ReadLog has checked it
	earlier     []lastBatch // the last batches of earlier leaders, until ReadLog checks them
}

func (p *partition) appended(first, end int64) {
	if p.end == 0 || first < p.first {
		p.first = first
	}
	p.end, p.ledger.End = max(p.end, end), max(p.ledger.End, end)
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
	if p == nil {
		l := j.ledgerLocked(name, number)
		if l == nil {
			return nil
		}
		if s.topics[name] == nil {
			s.topics[name] = &topic{log: j.logs[name], producers: map[int64]struct{}{}}
		}
		p = &partition{TopicPartition: tp, topic: s.topics[name], ledger: l, random: rand.Uint64(), start: j.countFrom[name][number]}
		s.partitions[tp], p.topic.severalPartitions = p, p.topic.severalPartitions || number > 0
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

// BeforeDeletion reads what a later verdict needs from a topic that is about to be deleted without a request.
func (j *Journal) BeforeDeletion(ctx context.Context, name string) {
	j.AwaitInFlight(ctx)
	j.readBeforeRemoval(name)
}

// DeleteTopic ends the verdict on a topic that was deleted by a request that the journal has not seen.
func (j *Journal) DeleteTopic(name string) { j.withLock(func() { j.deleteTopicLocked(name) }) }

// deleteTopicLocked removes a deleted topic. Its verdict stays.
func (j *Journal) deleteTopicLocked(name string) {
	delete(j.countFrom, name)
	for _, r := range j.inFlight.requests {
		r.deleted = append(r.deleted, name)
	}
	s, log := j.state, j.logs[name]
	s.history.Unconfirmed = slices.DeleteFunc(slices.Clone(s.history.Unconfirmed), func(d facts.Delivery) bool { return d.Topic.Name == name })
	if s.lastPartition = nil; log == nil {
		return
	}
	for number, l := range log.ledgers { // each partition has a ledger
		l.Deleted = true
		delete(s.partitions, wire.TopicPartition{Topic: name, Partition: number})
	}
	j.ledgers -= len(log.ledgers)
	s.deleted = append(s.deleted[max(0, len(s.deleted)+1-maxDeleted):], deletedTopic{log, s.topics[name], s.events.count})
	for _, r := range j.consumers.byTopic[name] {
		r.committed, r.next = -1, -1
	}
	delete(s.topics, name)
	delete(j.logs, name)
}

// Counts returns the number of records and batches of each topic by their outcome.
func (j *Journal) Counts() map[string]verdict.Counts {
	all := map[string]verdict.Counts{}
	j.mu.Lock()
	defer j.mu.Unlock()
	for name, t := range j.state.topics {
		all[name] = t.counts
	}
	return all
}

// Topics returns the names of all topics that a batch arrived for, deleted ones included.
func (j *Journal) Topics() (names []string) {
	j.withLock(func() { names = j.topicsLocked() })
	return names
}

func (j *Journal) topicsLocked() (names []string) {
	j.eachTopicLocked(func(l *topicLog, t *topic) {
		if t != nil {
			names = append(names, l.Name)
		}
	})
	slices.Sort(names)
	return slices.Compact(names)
}
