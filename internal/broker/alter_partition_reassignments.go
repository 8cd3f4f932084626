package broker

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartitionReassignments, versions 0 and 1.
//
// Behavior:
//   - The leader stays if it is one of the new replicas. Else the first living one leads.
//   - From version 1 on a request can forbid another number of replicas (KIP-860).
//
// Difference from Apache Kafka: a reassignment is complete at once, also to a broker that is down, because the brokers share
// the data. So there is never one to cancel.

func (b *Broker) alterPartitionReassignments(r *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	resp.AllowReplicationFactorChange = r.Version == 0 || r.AllowReplicationFactorChange
	b.changeLeaders(func() {
		for _, t := range r.Topics {
			results := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				result := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition}
				result.ErrorCode, result.ErrorMessage = b.reassignLocked(t.Topic, p.Partition, p.Replicas, resp.AllowReplicationFactorChange).codeAndMessage()
				results.Partitions = append(results.Partitions, result)
			}
			resp.Topics = append(resp.Topics, results)
		}
	})
	return resp
}

func (b *Broker) reassignLocked(topic string, number int32, replicas []int32, mayChangeFactor bool) *apiError {
	p := b.topics[topic].partition(number)
	switch {
	case b.topics[topic] == nil:
		return errorf(kerr.UnknownTopicOrPartition, "Unable to find a topic named %s.", topic)
	case p == nil:
		return errorf(kerr.UnknownTopicOrPartition, "Unable to find partition %s:%d.", topic, number)
	case replicas == nil:
		return errorf(kerr.NoReassignmentInProgress, "")
	}
	if err := b.checkReplicas(replicas, 0); err != nil {
		return err
	}
	lead := p.lead.Load()
	if !mayChangeFactor && len(replicas) != len(lead.Replicas) {
		return errorf(kerr.InvalidReplicationFactor, "The replication factor is changed from %d to %d", len(lead.Replicas), len(replicas))
	}
	p.setLead(lead.Reassign(slices.Clone(replicas), b.alive))
	return nil
}
