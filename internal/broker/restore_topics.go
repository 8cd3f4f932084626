package broker

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These methods apply the entries about topics and partitions for a restorer. They take no locks, because nothing else runs yet.

func (b *Broker) restoreTopic(s *saved.Topic) error {
	if len(s.Leaders) != len(s.Replicas) {
		return errors.New("a topic lacks the leaders of its partitions")
	}
	configs, t := saved.Convert[string](s.Configs), b.byID[s.ID]
	if t == nil {
		t = &topic{name: s.Name, id: s.ID}
		t.settings.Store(b.configs.TopicSettings(configs))
		t.partitions.Store(&[]*partition{})
		b.topics[t.name], b.byID[t.id], b.byMetric[metricName(t.name)] = t, t, t.name
	}
	added := b.newPartitionsLocked(t, len(s.Replicas)-len(t.allPartitions()), func(n int) []int32 { return s.Replicas[n] })
	for _, p := range added {
		p.restoreLeader(&saved.Leader{Replicas: s.Replicas[p.number], Leader: s.Leaders[p.number]})
	}
	t.partitions.Store(new(slices.Concat(t.allPartitions(), added)))
	b.partitions += len(added)
	return b.configs.Set(config.Topic(t.name), configs)
}

func (b *Broker) restoreDeletion(id saved.TopicID) error {
	if b.byID[id] == nil {
		return errors.New("unknown topic")
	}
	b.removeTopic(b.byID[id])
	return nil
}

func (b *Broker) restoreDeletedTopics(s *saved.DeletedTopics) {
	b.topicIDs.first = s.FirstGeneration
	for id, name := range s.Names {
		b.topicIDs.deleted[id] = name
	}
	for name, partitions := range s.Positions {
		for _, positions := range partitions {
			b.deletedTopics[name] = append(b.deletedTopics[name], producer.RestorePositions(positions))
		}
	}
}

func (b *Broker) restoreConfigs(s *saved.Configs) error {
	return b.configs.Set(config.Resource{Type: kmsg.ConfigResourceType(s.Type), Name: string(s.Name)}, saved.Convert[string](s.Values))
}

// restoreBatch updates the producers with the same functions as a Produce or an EndTxn.
func (p *partition) restoreBatch(raw []byte) error {
	h, err := recordbatch.ParseHeader(raw)
	if err != nil {
		return err
	}
	if h.FirstOffset < p.log.End() {
		return errors.New("a batch begins before the end of its log")
	}
	p.log.Put(raw)
	switch {
	case recordbatch.IsControl(h.Attributes):
		p.noteMarkerLocked(txn.Producer{ID: h.ProducerID, Epoch: h.ProducerEpoch}, recordbatch.IsCommit(raw), txnMarker{h.FirstOffset, h.MaxTimestamp})
	case h.ProducerID >= 0:
		// Compaction may have lowered the number of records. The last offset stays.
		sequence := producer.Batch{ProducerID: h.ProducerID, Epoch: h.ProducerEpoch, FirstSequence: h.FirstSequence, RecordCount: h.LastOffsetDelta + 1}
		p.noteBatchLocked(sequence, recordbatch.IsTransactional(h.Attributes), h.FirstOffset, h.MaxTimestamp)
	}
	return nil
}

func (p *partition) restoreLeader(s *saved.Leader) {
	p.epochs = nil
	for _, e := range s.Epochs {
		p.epochs = append(p.epochs, cluster.EpochStart(e))
	}
	p.lead.Store(&cluster.Partition{Replicas: s.Replicas, ISR: []int32{}, Leader: s.Leader, Epoch: s.Epoch, Reelections: s.Epoch - p.epochs.Last()})
}

func (p *partition) restoreTrim(start int64) error {
	err := p.log.Trim(start)
	p.forgetAbortedLocked()
	return err
}

// restoreState keeps the aborted transactions that the batches have shown. They are not saved, because a folder of format 1 may have
// batches that a compaction has removed from the log.
func (p *partition) restoreState(s *saved.PartitionState, policy producer.Policy) {
	p.log.SetBounds(s.Start, s.End)
	before := p.producers.Len()
	p.producers = producer.Restore(policy, s.Producers)
	p.countProducersLocked(before)
	p.txns.open, p.txns.markers = s.Open, map[int64]txnMarker{}
	for id, m := range s.Markers {
		p.txns.markers[id] = txnMarker{m.Offset, m.Timestamp}
	}
	p.txns.aborted = slices.DeleteFunc(p.txns.aborted, func(a abortedTxn) bool { return a.Last >= s.End })
	p.forgetAbortedLocked()
}
