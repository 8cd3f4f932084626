package broker

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartitionReassignments, versions 0 and 1.
//
// Behavior:
//   - The leader stays if it is one of the new replicas. Else the first living one leads.
//   - From version 1 on a request can forbid another number of replicas (KIP-860).
//   - While a new replica is down, the partition also keeps its old ones. Until then a request can cancel the reassignment.
//
// Differences from Apache Kafka:
//   - A reassignment to running brokers is complete at once, because the brokers share the data.
//   - --data does not save a waiting reassignment, so after a restart the partition has the old and the new replicas.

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
	case replicas == nil && p.reassignment == nil:
		return errorf(kerr.NoReassignmentInProgress, "")
	}
	from := p.lead.Load().Replicas
	if p.reassignment != nil {
		from = p.reassignment.From
	}
	if replicas == nil { // it cancels the reassignment
		p.setReplicas(from, nil, b.alive)
		return nil
	}
	if err := b.checkReplicas(replicas, 0); err != nil {
		return err
	}
	if !mayChangeFactor && len(replicas) != len(from) {
		return errorf(kerr.InvalidReplicationFactor, "The replication factor is changed from %d to %d", len(from), len(replicas))
	}
	p.reassign(&cluster.Reassignment{From: from, To: slices.Clone(replicas)}, b.alive)
	return nil
}

// reassign completes a reassignment, or lets it wait. The caller is in changeLeaders.
func (p *partition) reassign(r *cluster.Reassignment, alive cluster.Set) {
	if r.CanComplete(alive) {
		p.setReplicas(r.To, nil, alive)
	} else {
		p.setReplicas(r.Meanwhile(), r, alive)
	}
}

func (p *partition) setReplicas(replicas []int32, waiting *cluster.Reassignment, alive cluster.Set) {
	p.reassignment = waiting
	p.setLead(p.lead.Load().Reassign(replicas, alive))
}
