package broker

import (
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// StreamsGroupHeartbeat and StreamsGroupDescribe, versions 0 and 1: Streams groups (KIP-1071).
//
// Behavior:
//   - The first member sets the topology. One with another topology is rejected until the group is deleted.
//   - The broker creates the repartition and changelog topics. No task is assigned until all topics exist.
//
// Differences from Apache Kafka:
//   - The first assignment is not delayed, and a member that waits for an assignment gets a short heartbeat interval.
//   - The assignor ignores racks and the offsets of tasks.

const (
	// pendingHeartbeatInterval lets a member ask again soon when its assignment is about to be made.
	pendingHeartbeatInterval = 500 * time.Millisecond
	// The defaults of Kafka's group.streams.task.offset.interval.ms and group.streams.acceptable.recovery.lag.
	taskOffsetIntervalMillis = 60_000
	acceptableRecoveryLag    = 10_000
	// noTopologyDescription is the status NOT_STORED of a Kafka without a plugin for descriptions of topologies.
	noTopologyDescription = 1
)

func (b *Broker) streamsGroupHeartbeat(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.StreamsGroupHeartbeatRequest)
	resp := r.ResponseKind().(*kmsg.StreamsGroupHeartbeatResponse)
	if !b.options.Configs.HasGroupProtocol("streams") {
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		return resp
	}
	if err := checkTopologyTopics(r.Topology); err != nil {
		return streamsError(r, err)
	}
	b.mu.RLock()
	settings := b.configs.StreamsSettings(r.Group)
	b.mu.RUnlock()
	result, err := b.groups.StreamsHeartbeat(&group.StreamsHeartbeatRequest{
		StreamsGroupHeartbeatRequest: r, ClientID: req.Client, ClientHost: clientHost(req.Conn), Topics: b.groupTopics(),
		SessionTimeout: settings.SessionTimeout, AssignmentInterval: settings.AssignmentInterval, Standbys: settings.Standbys,
	}, resp)
	if err != nil {
		b.logRejection(req, r.Group, err)
		return streamsError(r, &apiError{errorCode(err), err.Error()})
	}
	if r.MemberEpoch < 0 {
		return resp
	}
	failure := b.createMissingTopics(req, result.Missing)
	for i := range resp.Status {
		if s := &resp.Status[i]; s.StatusCode == group.MissingInternalTopics {
			s.StatusDetail += failure
		}
	}
	if result.Pending && failure == "" {
		settings.HeartbeatInterval = min(settings.HeartbeatInterval, pendingHeartbeatInterval)
	}
	resp.HeartbeatIntervalMillis = int32(settings.HeartbeatInterval.Milliseconds())
	resp.TaskOffsetIntervalMillis, resp.AcceptableRecoveryLag = taskOffsetIntervalMillis, acceptableRecoveryLag
	return resp
}

func streamsError(r *kmsg.StreamsGroupHeartbeatRequest, err *apiError) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.StreamsGroupHeartbeatResponse)
	resp.ErrorCode, resp.ErrorMessage = err.codeAndMessage()
	return resp
}

// checkTopologyTopics rejects names that a topology must not use.
func checkTopologyTopics(t *kmsg.StreamsGroupHeartbeatRequestTopology) *apiError {
	for _, name := range wire.TopologyTopics(t) {
		if isInternal(name) {
			return errorf(group.ErrInvalidTopology, "Use of Kafka internal topics %s in a Kafka Streams topology is prohibited.", name)
		}
		if config.TopicNameProblem(name) != "" {
			return errorf(group.ErrInvalidTopology, "Topic names %s are not valid topic names.", name)
		}
	}
	return nil
}

// createMissingTopics creates the internal topics of a topology, unless the client may not create one of them. It returns what
// has failed for the status of the response, or "".
func (b *Broker) createMissingTopics(req *wire.Request, missing []kmsg.TopicInfo) (failure string) {
	var denied []string
	for _, info := range missing {
		if !req.MayUse(kmsg.ACLOperationCreate, info.Topic) {
			denied = append(denied, info.Topic)
		}
	}
	if denied != nil {
		return "; Unauthorized to CREATE on topics " + strings.Join(denied, ", ") + "."
	}
	if failures := b.createStreamsTopics(missing); failures != nil {
		return "; Creation failed: " + strings.Join(failures, ", ")
	}
	return ""
}

// createStreamsTopics creates internal topics of a topology. It returns those that failed, each with its error.
func (b *Broker) createStreamsTopics(all []kmsg.TopicInfo) (failures []string) {
	for _, info := range all {
		spec := topicSpec{name: info.Topic, partitions: info.NumPartitions, replicas: max(0, int(info.ReplicationFactor)), configs: map[string]string{}}
		for _, c := range info.Configs {
			spec.configs[c.Key] = c.Value
		}
		if spec.replicas > b.options.Brokers {
			spec.replicaErr = errorf(kerr.InvalidReplicationFactor, "the replication factor is %d, and there are %d broker(s)", spec.replicas, b.options.Brokers)
		}
		if _, err := b.createTopic(spec, false); err != nil && err.code != kerr.TopicAlreadyExists.Code {
			failures = append(failures, info.Topic+" ("+err.text+")")
		}
	}
	return failures
}

func (b *Broker) streamsGroupDescribe(node int32, r *kmsg.StreamsGroupDescribeRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.StreamsGroupDescribeResponse)
	for _, id := range r.Groups {
		g, err := b.groups.DescribeStreams(id)
		if r.IncludeAuthorizedOperations {
			g.AuthorizedOperations = groupOperations
		}
		if r.IncludeTopologyDescription {
			g.TopologyDescriptionStatus = noTopologyDescription
		}
		if failed := b.describeError(node, id, err); failed != nil {
			g = kmsg.NewStreamsGroupDescribeResponseGroup()
			g.ErrorCode, g.ErrorMessage = failed.codeAndMessage()
		}
		g.Group = id
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}
