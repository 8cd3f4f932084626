package broker

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopics, versions 2 to 7 (configs in the response from 5, topic ids from 7).
//
// Behavior:
//   - A topic's partitions have leaders when the response is sent.
//   - Broker 1 leads partition 0, broker 2 partition 1, and so on, unless the request assigns the
//     replicas. By default a partition has three, or as many as there are brokers.
//   - Errors have Kafka's order: the name, the configs, then the number of partitions and replicas.
//   - A topic listed twice is not created and gets one INVALID_REQUEST.
//
// Differences from Apache Kafka:
//   - If the names of two topics in a request collide, the first one is created.
//   - The partitions of all topics together are limited.
//   - A request may have more than 10,000 topics and partitions together.

// maxRequestPartitions is the most partitions that one request may create
// (QuorumController.MAX_RECORDS_PER_USER_OP of Kafka).
const maxRequestPartitions = 10_000

func (b *Broker) createTopics(r *kmsg.CreateTopicsRequest) kmsg.Response {
	count := map[string]int{} // entries by topic
	for i := range r.Topics {
		count[r.Topics[i].Topic]++
	}
	if b.requestedPartitions(r, count) > maxRequestPartitions {
		return wire.ErrorResponse(r, kerr.PolicyViolation.Code, "Excessively large number of partitions per request.")
	}
	resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
	for i := range r.Topics {
		t := &r.Topics[i]
		switch n := count[t.Topic]; {
		case n == 1:
			resp.Topics = append(resp.Topics, b.createRequestedTopic(t, r.ValidateOnly))
		case n > 1:
			resp.Topics = append(resp.Topics, notCreated(t.Topic, errorf(kerr.InvalidRequest, "Duplicate topic name.")))
			count[t.Topic] = 0 // skip the other entries
		}
	}
	return resp
}

// requestedPartitions counts the partitions of a request, without topics that are listed twice.
func (b *Broker) requestedPartitions(r *kmsg.CreateTopicsRequest, count map[string]int) (n int) {
	for i := range r.Topics {
		switch t := &r.Topics[i]; {
		case count[t.Topic] > 1:
		case len(t.ReplicaAssignment) > 0:
			n += len(t.ReplicaAssignment)
		case t.NumPartitions == -1:
			n += int(b.options.Partitions)
		default:
			n += max(int(t.NumPartitions), 0)
		}
	}
	return n
}

func (b *Broker) createRequestedTopic(req *kmsg.CreateTopicsRequestTopic, validateOnly bool) kmsg.CreateTopicsResponseTopic {
	spec := b.newTopicSpec(req)
	t, err := b.createTopic(spec, validateOnly)
	if err != nil {
		return notCreated(req.Topic, err)
	}
	resp := kmsg.NewCreateTopicsResponseTopic()
	resp.Topic, resp.TopicID = t.name, t.id
	resp.NumPartitions, resp.ReplicationFactor = int32(len(t.allPartitions())), int16(len(t.partition(0).lead.Load().Replicas))
	resp.Configs = b.describeNewTopic(spec)
	return resp
}

// describeNewTopic returns all configs of a topic. Those that the request sets are returned as
// they were sent.
func (b *Broker) describeNewTopic(spec topicSpec) (all []kmsg.CreateTopicsResponseTopicConfig) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, described := range b.configs.Describe(config.Topic(spec.name), spec.configs) {
		c := kmsg.NewCreateTopicsResponseTopicConfig()
		c.Name, c.Value, c.Source = described.Name, described.Value, int8(described.Source)
		all = append(all, c)
	}
	return all
}

func notCreated(name string, err *apiError) kmsg.CreateTopicsResponseTopic {
	resp := kmsg.NewCreateTopicsResponseTopic()
	resp.Topic, resp.ErrorCode, resp.ErrorMessage = name, err.code, &err.text
	resp.NumPartitions, resp.ReplicationFactor = -1, -1
	resp.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // the Java client fails on null
	return resp
}

// newTopicSpec reads the entry of a request. If a config is listed twice, the last value counts.
func (b *Broker) newTopicSpec(req *kmsg.CreateTopicsRequestTopic) topicSpec {
	spec := topicSpec{name: req.Topic, partitions: req.NumPartitions, configs: map[string]string{}}
	var nulls []string
	for _, c := range req.Configs {
		if c.Value == nil {
			nulls = append(nulls, c.Name)
			continue
		}
		spec.configs[c.Name] = *c.Value
	}
	if len(nulls) > 0 {
		spec.configErr = errorf(kerr.InvalidConfig, "Null value not supported for topic configs: %s", strings.Join(nulls, ","))
	}
	if len(req.ReplicaAssignment) > 0 {
		spec.partitions = int32(len(req.ReplicaAssignment))
		spec.assignment, spec.replicaErr = b.readAssignment(req)
	} else {
		spec.replicas = max(0, int(req.ReplicationFactor))
		spec.replicaErr = b.checkFactor(req)
	}
	return spec
}

// checkFactor checks the replication factor. It reports an invalid number of partitions before
// a factor that is too high, as Kafka does.
func (b *Broker) checkFactor(req *kmsg.CreateTopicsRequestTopic) *apiError {
	factor := req.ReplicationFactor
	if factor == 0 || factor < -1 {
		return errorf(kerr.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value.")
	}
	if req.NumPartitions == 0 || req.NumPartitions < -1 {
		return errInvalidPartitionCount
	}
	if brokers := b.options.Brokers; int(factor) > brokers {
		return errorf(kerr.InvalidReplicationFactor, "Unable to replicate the partition %d time(s): The target replication factor of %d "+
			"cannot be reached because only %d broker(s) are registered or some brokers have all their log directories cordoned.", factor, factor, brokers)
	}
	return nil
}

// readAssignment returns the replicas of each partition. The request has to list the partitions 0 to
// n-1, in any order, each with as many brokers.
func (b *Broker) readAssignment(req *kmsg.CreateTopicsRequestTopic) (map[int32][]int32, *apiError) {
	switch {
	case req.ReplicationFactor != -1:
		return nil, errorf(kerr.InvalidRequest, "A manual partition assignment was specified, but replication factor was not set to -1.")
	case req.NumPartitions != -1:
		return nil, errorf(kerr.InvalidRequest, "A manual partition assignment was specified, but numPartitions was not set to -1.")
	}
	assignment, factor := map[int32][]int32{}, 0
	for _, a := range req.ReplicaAssignment {
		if assignment[a.Partition] != nil {
			return nil, errorf(kerr.InvalidReplicaAssignment, "Found multiple manual partition assignments for partition %d", a.Partition)
		}
		if err := b.checkReplicas(a.Replicas, factor); err != nil {
			return nil, err
		}
		assignment[a.Partition], factor = slices.Clone(a.Replicas), len(a.Replicas)
	}
	for i := range assignment {
		if i < 0 || int(i) >= len(assignment) {
			return nil, errorf(kerr.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence")
		}
	}
	return assignment, nil
}

// checkReplicas checks the replicas of a partition. factor is the number that the other partitions
// have, 0 for the first one. Like Kafka, it reports the lowest wrong id.
func (b *Broker) checkReplicas(brokers []int32, factor int) *apiError {
	if len(brokers) == 0 {
		return errorf(kerr.InvalidReplicaAssignment, "The manual partition assignment includes an empty replica list.")
	}
	ordered := slices.Sorted(slices.Values(brokers))
	for i, id := range ordered {
		if i > 0 && id == ordered[i-1] {
			return errorf(kerr.InvalidReplicaAssignment, "The manual partition assignment includes the broker %d more than once.", id)
		}
		if !b.nodes.Has(id) {
			return errorf(kerr.InvalidReplicaAssignment, "The manual partition assignment includes broker %d, but no such broker is registered.", id)
		}
	}
	if factor > 0 && len(brokers) != factor {
		return errorf(kerr.InvalidReplicaAssignment, "The manual partition assignment includes a partition with %d replica(s), "+
			"but this is not consistent with previous partitions, which have %d replica(s).", len(brokers), factor)
	}
	return nil
}
