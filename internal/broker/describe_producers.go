package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeProducers, version 0.
//
// Behavior:
//   - It lists the producers that a partition tracks, in the order of their ids.
//   - Every replica of a partition knows its producers.
//   - An invalid topic name is INVALID_TOPIC_EXCEPTION.
//
// Difference from Apache Kafka: a missing partition has a message, too, and the message for an
// invalid name does not contain it. Repeated for each partition it could be very long.

func (b *Broker) describeProducers(node int32, r *kmsg.DescribeProducersRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DescribeProducersResponse)
	for _, req := range r.Topics {
		t := b.topicByName(req.Topic)
		notFound := errorf(kerr.UnknownTopicOrPartition, "there is no such partition")
		if config.TopicNameProblem(req.Topic) != "" {
			notFound = errorf(kerr.InvalidTopicException, "the topic name is invalid")
		}
		entry := kmsg.DescribeProducersResponseTopic{Topic: req.Topic}
		for _, n := range req.Partitions {
			result := kmsg.NewDescribeProducersResponseTopicPartition()
			result.Partition = n
			switch p := t.partition(n); {
			case p == nil:
				result.ErrorCode, result.ErrorMessage = notFound.codeAndMessage()
			case !p.hasReplica(node):
				result.ErrorCode = kerr.NotLeaderForPartition.Code
			default:
				result.ActiveProducers = p.activeProducers()
			}
			entry.Partitions = append(entry.Partitions, result)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func (p *partition) activeProducers() (all []kmsg.DescribeProducersResponseTopicPartitionActiveProducer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for info := range p.producers.All() {
		a := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		a.ProducerID, a.ProducerEpoch = info.ProducerID, int32(info.Epoch)
		a.LastSequence, a.LastTimestamp = info.LastSequence, info.LastTimestamp
		a.CoordinatorEpoch, a.CurrentTxnStartOffset = -1, -1
		if m, ok := p.txns.markers[info.ProducerID]; ok {
			a.CoordinatorEpoch = 0
			if info.LastSequence < 0 || m.offset > info.LastOffset {
				a.LastTimestamp = m.timestamp
			}
		}
		if first, open := p.txns.open[info.ProducerID]; open {
			a.CurrentTxnStartOffset = first
		}
		all = append(all, a)
	}
	return all
}

// Producers returns what a partition remembers of its producers, with their short ids, or false if there is no such partition.
// DescribeProducers has only the newest batch of each.
func (b *Broker) Producers(topic string, partition int32) ([]producer.Memory, bool) {
	p := b.topicByName(topic).partition(partition)
	if p == nil {
		return nil, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.producers.Memories()
	for i := range all {
		all[i].ProducerID = b.ProducerTag().Short(all[i].ProducerID)
	}
	return all, true
}
