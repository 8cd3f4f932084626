package journal

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// An Inspection is a verdict with marks, and the events that were stored at the same moment. It is not safe for concurrent use.
type Inspection struct {
	Report    verdict.Report
	Events    []Event
	LastEvent uint64 // its number, which is more than len(Events) if some are no longer stored

	log       facts.Log
	deleted   map[string][]deletedAt // by name, the oldest first
	topics    map[string]facts.Topic // that exist
	judged    map[facts.Topic]*verdict.Topic
	committed map[facts.Partition]map[int64]bool // the producers with a commit marker, built when first needed
	tag       producer.Tag
}

type deletedAt struct {
	topic     facts.Topic
	lastEvent uint64
}

// Inspect is Verdict, and also returns what the verdict says about each stored event.
func (j *Journal) Inspect(ctx context.Context, q verdict.Query) (*Inspection, error) {
	in := &Inspection{judged: map[facts.Topic]*verdict.Topic{}, committed: map[facts.Partition]map[int64]bool{}, tag: j.ProducerTag}
	var err error
	if in.Report, err = j.awaitReport(ctx, verdict.WithMarks(q), in); err != nil {
		return nil, err
	}
	j.shortenProducerIDs(in.Events)
	for i := range in.Report.Topics {
		t := &in.Report.Topics[i]
		in.judged[verdict.MarksOf(t).Topic] = t
	}
	return in, nil
}

func (j *Journal) captureLocked(in *Inspection, run *verdict.Run) {
	in.Events, in.LastEvent, in.log = j.state.events.all(), j.state.events.count, run.Log
	in.deleted, in.topics = map[string][]deletedAt{}, map[string]facts.Topic{}
	for _, d := range j.state.deleted {
		in.deleted[d.log.Name] = append(in.deleted[d.log.Name], deletedAt{d.log.Topic, d.lastEvent})
	}
	for name, l := range j.logs {
		in.topics[name] = l.Topic
	}
}

// topicOf distinguishes the topics that have had the name in an event.
func (in *Inspection) topicOf(e *Event) facts.Topic {
	for _, d := range in.deleted[e.Topic] {
		if e.Number <= d.lastEvent {
			return d.topic
		}
	}
	return in.topics[e.Topic]
}

// Generation returns a number that differs between the topics that have had the name in an event.
func (in *Inspection) Generation(e *Event) int { return in.topicOf(e).Generation }

// Topic returns the verdict on the topic of an event, or nil if that is not judged.
func (in *Inspection) Topic(e *Event) *verdict.Topic { return in.judged[in.topicOf(e)] }

// Marks returns what the verdict says about the records of some attempts to write one batch.
func (in *Inspection) Marks(attempts ...*Event) []verdict.Mark {
	return MarksOn(in.Topic(attempts[0]), attempts...)
}

// MarksOn is Inspection.Marks for a known topic, which may be nil.
func MarksOn(t *verdict.Topic, attempts ...*Event) []verdict.Mark {
	if t == nil {
		return nil
	}
	var deliveries []verdict.Delivery
	for _, e := range attempts {
		deliveries = append(deliveries, verdict.Delivery{
			Partition: e.Partition, Connection: e.Connection, Responded: e.Time, Offset: e.Result.BaseOffset, Records: e.Records,
		})
	}
	return verdict.MarksOf(t).On(deliveries...)
}

// Transaction returns the state of the transaction that the batch of an event is stored in.
func (in *Inspection) Transaction(e *Event) readback.TxnState {
	at := facts.Partition{Topic: in.topicOf(e), Number: e.Partition}
	switch in.log.Partitions[at].Fate(e.Result.BaseOffset) {
	case facts.Aborted:
		return readback.TxnAborted
	case facts.Undecided:
		return readback.TxnOpen
	case facts.Visible:
		if in.committers(at)[e.ProducerID] {
			return readback.TxnCommitted
		}
	}
	return readback.NoTxn
}

// committers returns the producers that have committed in a partition. Such a producer writes nothing outside a transaction.
func (in *Inspection) committers(at facts.Partition) map[int64]bool {
	log := in.log.Partitions[at]
	if log == nil || in.committed[at] != nil {
		return in.committed[at]
	}
	all := map[int64]bool{}
	for _, m := range log.Markers {
		if m.Commit {
			all[in.tag.Short(m.ProducerID)] = true
		}
	}
	in.committed[at] = all
	return all
}
