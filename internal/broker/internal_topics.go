package broker

import "strings"

// internalTopics are the topics in which Kafka stores its own state (Topic.INTERNAL_TOPICS), with
// their configs. This broker creates them when a client asks for them or for a coordinator. Only
// __consumer_offsets gets records, see consumer_offsets.go.
var internalTopics = map[string]map[string]string{
	consumerOffsets: {
		"cleanup.policy": "compact", "compression.type": "producer", "segment.bytes": "104857600",
	},
	transactionState: {
		"cleanup.policy": "compact", "compression.type": "uncompressed", "min.insync.replicas": "1",
		"segment.bytes": "104857600", "unclean.leader.election.enable": "false",
	},
	"__share_group_state": {
		"cleanup.policy": "delete", "compression.type": "producer", "min.insync.replicas": "1",
		"retention.ms": "-1", "segment.bytes": "104857600",
	},
}

const (
	consumerOffsets  = "__consumer_offsets"
	transactionState = "__transaction_state"
	// clusterMetadata is the controllers' log. No topic can have this name.
	clusterMetadata = "__cluster_metadata"
	// internalPartitions is the default of offsets.topic.num.partitions and
	// transaction.state.log.num.partitions.
	internalPartitions = 50
)

// isInternal reports whether a topic name is one of Kafka's internal topics. Clients cannot write
// to them or delete their records.
func isInternal(name string) bool {
	if !strings.HasPrefix(name, "__") {
		return false // without a lookup, because every Produce request asks
	}
	_, ok := internalTopics[name]
	return ok
}

// autoCreateSpec describes a topic that is created because a Metadata request names it.
func autoCreateSpec(name string) topicSpec {
	if isInternal(name) {
		return topicSpec{name: name, partitions: internalPartitions, configs: internalTopics[name]}
	}
	return topicSpec{name: name, partitions: -1}
}
