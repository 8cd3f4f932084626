package broker

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ElectLeaders, versions 0 to 2 (the election type from 1).
//
// Behavior:
//   - A preferred election makes the first replica the leader. If it is down, the result is
//     PREFERRED_LEADER_NOT_AVAILABLE.
//   - An unclean election makes the first living replica the leader of an offline partition, see
//     unclean_election.go. If all replicas are down, the result is ELIGIBLE_LEADERS_NOT_AVAILABLE.
//   - A null list of topics means all that need an election. As in Kafka, a topic that needs none is
//     listed without partitions.
//
// Difference from Apache Kafka: the message for a missing partition does not contain the topic
// name. Repeated for each partition it could be very long.

// Election types (ElectionType).
const (
	preferredElection = 0
	uncleanElection   = 1
)

func (b *Broker) electLeaders(r *kmsg.ElectLeadersRequest) kmsg.Response {
	if e := r.ElectionType; e != preferredElection && e != uncleanElection {
		return wire.ErrorResponse(r, kerr.InvalidRequest.Code, fmt.Sprintf("Unknown election type %d", e))
	}
	resp := r.ResponseKind().(*kmsg.ElectLeadersResponse)
	if r.Topics == nil {
		for _, t := range b.sortedTopics() {
			entry := kmsg.ElectLeadersResponseTopic{Topic: t.name}
			for n := range t.allPartitions() {
				if err := b.elect(t, int32(n), r.ElectionType); err != errElectionNotNeeded {
					entry.Partitions = append(entry.Partitions, electionResult(int32(n), err))
				}
			}
			resp.Topics = append(resp.Topics, entry)
		}
	}
	for _, req := range r.Topics {
		t := b.topicByName(req.Topic)
		entry := kmsg.ElectLeadersResponseTopic{Topic: req.Topic}
		for _, n := range req.Partitions {
			entry.Partitions = append(entry.Partitions, electionResult(n, b.elect(t, n, r.ElectionType)))
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func electionResult(partition int32, err *apiError) kmsg.ElectLeadersResponseTopicPartition {
	resp := kmsg.ElectLeadersResponseTopicPartition{Partition: partition}
	resp.ErrorCode, resp.ErrorMessage = err.codeAndMessage()
	return resp
}

var errElectionNotNeeded = errorf(kerr.ElectionNotNeeded, "Leader election not needed for topic partition.")

// elect makes the preferred replica of a partition its leader. t is nil if there is no such topic.
func (b *Broker) elect(t *topic, n int32, kind int8) *apiError {
	p := t.partition(n)
	switch {
	case t == nil:
		return errorf(kerr.UnknownTopicOrPartition, "there is no such topic")
	case p == nil:
		return errorf(kerr.UnknownTopicOrPartition, "there is no such partition")
	}
	lead := p.lead.Load()
	preferred := lead.Replicas[0]
	switch {
	case kind == uncleanElection && b.electUnclean(t, n, cluster.All):
		return nil
	case kind == uncleanElection && lead.Leader == cluster.NoLeader:
		return errorf(kerr.EligibleLeadersNotAvailable, "Eligible topic partition leaders are not available.")
	case kind == uncleanElection || lead.Leader == preferred:
		return errElectionNotNeeded
	case !slices.Contains(lead.ISR, preferred):
		return errorf(kerr.PreferredLeaderNotAvailable, "The preferred leader was not available.")
	}
	if err := b.MoveLeader(t.name, n, preferred); err != nil {
		return errorf(kerr.PreferredLeaderNotAvailable, "%v", err)
	}
	return nil
}
