package broker

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Metadata, versions 0 to 13 (topic ids from 12).
//
// Behavior:
//   - It lists the living brokers. The first of them is the controller. Without an advertised address
//     the response has the host that the client connected to.
//   - A partition whose replicas are all down has no leader and the error LEADER_NOT_AVAILABLE.
//   - If a request lists a topic by id, only the topics listed by id are returned.
//   - An id before version 12, or an entry without name and id, fails the whole request.
//   - A topic that the request creates gets UNKNOWN_TOPIC_OR_PARTITION, as in Kafka. Clients ask again.
//   - All operations are authorized.

// Authorized operations have a bit for each operation (AclEntry.supportedOperations).
const (
	topicOperations = 1<<kmsg.ACLOperationRead | 1<<kmsg.ACLOperationWrite | 1<<kmsg.ACLOperationCreate |
		1<<kmsg.ACLOperationDelete | 1<<kmsg.ACLOperationAlter | 1<<kmsg.ACLOperationDescribe |
		1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs
	clusterOperations = 1<<kmsg.ACLOperationCreate | 1<<kmsg.ACLOperationAlter | 1<<kmsg.ACLOperationDescribe |
		1<<kmsg.ACLOperationClusterAction | 1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs |
		1<<kmsg.ACLOperationIdempotentWrite
)

func (b *Broker) metadata(c *wire.Conn, r *kmsg.MetadataRequest) kmsg.Response {
	if err := checkMetadata(r); err != nil {
		resp := wire.ErrorResponse(r, err.Code, "").(*kmsg.MetadataResponse)
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.Topic == nil {
				t.Topic = kmsg.StringPtr("") // as in Kafka
			}
		}
		return resp
	}
	resp := r.ResponseKind().(*kmsg.MetadataResponse)
	alive := b.living()
	resp.ClusterID, resp.ControllerID = &b.clusterID, alive.First()
	if r.IncludeClusterAuthorizedOperations {
		resp.AuthorizedOperations = clusterOperations
	}
	for _, id := range alive.IDs() {
		node, at := kmsg.NewMetadataResponseBroker(), c.AddressOf(id)
		node.NodeID, node.Host, node.Port, node.Rack = id, at.Host, at.Port, b.rack
		resp.Brokers = append(resp.Brokers, node)
	}
	resp.Topics = b.requestedTopics(r, alive)
	if r.IncludeTopicAuthorizedOperations {
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.Topic != nil {
				t.AuthorizedOperations = topicOperations
			}
		}
	}
	return resp
}

// checkMetadata returns the error of a request that its version does not allow.
func checkMetadata(r *kmsg.MetadataRequest) *kerr.Error {
	noName := slices.ContainsFunc(r.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.Topic == nil })
	hasID := slices.ContainsFunc(r.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} })
	switch {
	case r.Version < 12 && (noName || hasID):
		return kerr.InvalidRequest
	case noName && !hasID:
		return kerr.UnknownServerError
	}
	return nil
}

// requestedTopics describes the topics that a request lists, each once. Version 0 asks for all topics
// with an empty list, later versions with null.
func (b *Broker) requestedTopics(r *kmsg.MetadataRequest, alive cluster.Set) (all []kmsg.MetadataResponseTopic) {
	if r.Topics == nil || r.Version == 0 && len(r.Topics) == 0 {
		for _, t := range b.sortedTopics() {
			all = append(all, t.metadata(alive))
		}
		return all
	}
	seenIDs := map[[16]byte]bool{{}: true}
	for i := range r.Topics {
		if id := r.Topics[i].TopicID; !seenIDs[id] {
			seenIDs[id] = true
			all = append(all, b.metadataByID(id, alive))
		}
	}
	if len(all) > 0 {
		return all
	}
	seen := map[string]bool{}
	for i := range r.Topics {
		if name := r.Topics[i].Topic; name != nil && !seen[*name] {
			seen[*name] = true
			all = append(all, b.metadataByName(*name, r.Version < 4 || r.AllowAutoTopicCreation, alive))
		}
	}
	return all
}

func (b *Broker) metadataByID(id [16]byte, alive cluster.Set) kmsg.MetadataResponseTopic {
	if t := b.topicByID(id); t != nil {
		return t.metadata(alive)
	}
	resp := kmsg.NewMetadataResponseTopic()
	resp.TopicID, resp.ErrorCode = id, kerr.UnknownTopicID.Code
	return resp
}

// metadataByName describes a topic. If it does not exist, it may be created for the next request.
func (b *Broker) metadataByName(name string, create bool, alive cluster.Set) kmsg.MetadataResponseTopic {
	if t := b.topicByName(name); t != nil {
		return t.metadata(alive)
	}
	resp := kmsg.NewMetadataResponseTopic()
	resp.Topic, resp.IsInternal, resp.ErrorCode = &name, isInternal(name), kerr.UnknownTopicOrPartition.Code
	if config.TopicNameProblem(name) != "" {
		resp.ErrorCode = kerr.InvalidTopicException.Code
	} else if create && b.options.AutoCreate && name != clusterMetadata {
		b.createTopic(autoCreateSpec(name), false) // without the topic the next request gets the same error
	}
	return resp
}

func (t *topic) metadata(alive cluster.Set) kmsg.MetadataResponseTopic {
	resp := kmsg.NewMetadataResponseTopic()
	resp.Topic, resp.TopicID, resp.IsInternal = &t.name, t.id, isInternal(t.name)
	resp.Partitions = make([]kmsg.MetadataResponseTopicPartition, len(t.allPartitions()))
	for i := range resp.Partitions {
		p := &resp.Partitions[i]
		p.Default()
		lead := t.allPartitions()[i].lead.Load()
		p.Partition, p.Leader, p.LeaderEpoch = int32(i), lead.Leader, max(lead.FirstEpoch(), t.allPartitions()[i].shownEpoch.Load())
		p.Replicas, p.ISR, p.OfflineReplicas = lead.Replicas, lead.ISR, lead.Offline(alive)
		if lead.Leader == cluster.NoLeader {
			p.ErrorCode = kerr.LeaderNotAvailable.Code
		}
	}
	return resp
}
