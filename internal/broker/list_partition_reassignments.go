package broker

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListPartitionReassignments, version 0.
//
// It lists only reassignments that wait for a broker, because all others are complete at once.

func (b *Broker) listPartitionReassignments(r *kmsg.ListPartitionReassignmentsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	topics := b.sortedTopics()
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, t := range topics {
		listed := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.name}
		for _, p := range t.allPartitions() {
			if waiting := p.reassignment; waiting != nil && asksForReassignment(r, t.name, p.number) {
				listed.Partitions = append(listed.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{
					Partition: p.number, Replicas: waiting.Meanwhile(), AddingReplicas: waiting.Adding(), RemovingReplicas: waiting.Removing(),
				})
			}
		}
		if listed.Partitions != nil {
			resp.Topics = append(resp.Topics, listed)
		}
	}
	return resp
}

// asksForReassignment reports whether a request names a partition. A request without a list asks for all.
func asksForReassignment(r *kmsg.ListPartitionReassignmentsRequest, topic string, partition int32) bool {
	return r.Topics == nil || slices.ContainsFunc(r.Topics, func(t kmsg.ListPartitionReassignmentsRequestTopic) bool {
		return t.Topic == topic && slices.Contains(t.Partitions, partition)
	})
}
