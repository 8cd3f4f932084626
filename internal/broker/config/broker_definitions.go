package config

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cluster"
)

// brokerDefinitions are the broker's configs that describe this broker, or that programs look up.
// Kafka has 350. Those that set defaults of topics and groups come from the definitions of topics
// and groups, see allBrokerDefinitions.
var brokerDefinitions = []definition{
	{name: "advertised.listeners", kind: list,
		doc: "The address at which this client reaches the broker."},
	{name: "authorizer.class.name", kind: text, readOnly: true, check: checkAuthorizer,
		doc: "The authorizer that applies the ACLs, if any."},
	{name: "auto.create.topics.enable", kind: boolean, value: "true", readOnly: true,
		doc: "Whether a Metadata request may create topics."},
	{name: "broker.id", kind: integer, value: "-1", readOnly: true,
		doc: "The id of this broker."},
	{name: "default.replication.factor", kind: integer, value: "1", readOnly: true, check: atLeast(1),
		doc: "The replicas of a topic that is created without a number."},
	{name: "delete.topic.enable", kind: boolean, value: "true", readOnly: true,
		doc: "Whether topics can be deleted."},
	{name: "fetch.max.bytes", kind: integer, value: "57671680", readOnly: true, check: atLeast(1024),
		doc: "The most bytes of records in a Fetch response."},
	{name: "group.initial.rebalance.delay.ms", kind: integer, value: "3000",
		doc: "Has no effect: a new group never waits for more members."},
	{name: "group.max.session.timeout.ms", kind: integer, value: "1800000", readOnly: true, check: atLeast(1),
		doc: "The longest session timeout of a member of a classic group."},
	{name: "group.min.session.timeout.ms", kind: integer, value: "6000", readOnly: true, check: atLeast(0),
		doc: "The shortest session timeout of a member of a classic group."},
	{name: "listeners", kind: list,
		doc: "The same as advertised.listeners."},
	{name: "log.cleaner.backoff.ms", kind: long, value: "15000", check: atLeast(0),
		doc: "Has no effect, because compaction runs on command or after max.compaction.lag.ms."},
	{name: "log.cleaner.enable", kind: boolean, value: "true",
		doc: "Whether topics can be compacted."},
	{name: "log.retention.check.interval.ms", kind: long, value: "300000",
		doc: "Has no effect, because retention is applied at each request."},
	{name: "log.retention.hours", kind: integer, value: "168", readOnly: true,
		doc: "log.retention.ms in hours. The default has no effect."},
	{name: "log.retention.minutes", kind: integer, noBrokerDefault: true,
		doc: "log.retention.ms in minutes."},
	{name: "max.incremental.fetch.session.cache.slots", kind: integer, value: "1000", readOnly: true,
		doc: "The most fetch sessions."},
	{name: "max.request.partition.size.limit", kind: integer, value: "2000", readOnly: true,
		doc: "The most partitions in a DescribeTopicPartitions response."},
	{name: "node.id", kind: integer, value: "1", readOnly: true, check: between(0, cluster.MaxFirstNode),
		doc: "The id of this node."},
	{name: "num.io.threads", kind: integer, value: "8", check: atLeast(1),
		doc: "Has no effect."},
	{name: "num.network.threads", kind: integer, value: "3", check: atLeast(1),
		doc: "Has no effect."},
	{name: "num.partitions", kind: integer, value: "1", readOnly: true,
		doc: "The partitions of a topic that is created without a number."},
	{name: "offset.metadata.max.bytes", kind: integer, value: "4096", readOnly: true,
		doc: "The most characters of the metadata of a committed offset."},
	{name: "offsets.retention.minutes", kind: integer, value: "10080",
		doc: "Has no effect: an offset expires only if its commit has a retention time."},
	{name: "offsets.topic.num.partitions", kind: integer, value: "50", readOnly: true,
		doc: "The partitions of __consumer_offsets."},
	{name: "offsets.topic.replication.factor", kind: short, value: "3", readOnly: true,
		doc: "The replicas of __consumer_offsets."},
	{name: "process.roles", kind: list, readOnly: true,
		doc: "The roles of this process."},
	{name: "producer.id.expiration.ms", kind: integer, value: "86400000", check: atLeast(1),
		doc: "Has no effect: producers are remembered as long as their partitions exist."},
	{name: "socket.request.max.bytes", kind: integer, value: "104857600", readOnly: true, check: atLeast(1),
		doc: "The most bytes of a request."},
	{name: "transaction.max.timeout.ms", kind: integer, value: "900000", readOnly: true, check: atLeast(1),
		doc: "The longest timeout of a transaction."},
	{name: "transaction.state.log.min.isr", kind: integer, value: "2", readOnly: true,
		doc: "The min.insync.replicas of __transaction_state."},
	{name: "transaction.state.log.num.partitions", kind: integer, value: "50", readOnly: true,
		doc: "The partitions of __transaction_state."},
	{name: "transaction.state.log.replication.factor", kind: short, value: "3", readOnly: true,
		doc: "The replicas of __transaction_state."},
}

// allBrokerDefinitions adds the configs that set defaults of topics and groups.
func allBrokerDefinitions() []definition {
	all := slices.Clone(brokerDefinitions)
	for _, d := range slices.Concat(topicDefinitions, groupDefinitions) {
		if d.brokerName != "" {
			d.name, d.doc = d.brokerName, "The default of "+d.name+"."
			if d.name == "log.retention.ms" {
				d.check = nil // as in Kafka, every negative value means no limit
			}
			all = append(all, d)
		}
	}
	for i := range all {
		all[i].brokerName = all[i].name
	}
	return all
}
