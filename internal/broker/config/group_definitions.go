package config

// groupDefinitions are Kafka's group configs (GroupConfig). GroupSettings and its kin have those with an effect.
// The others are here so that kafka-configs.sh shows and alters groups as usual.
var groupDefinitions = []definition{
	{name: "consumer.assignment.interval.ms", kind: integer, value: "1000", brokerName: "group.consumer.assignment.interval.ms"},
	{name: "consumer.heartbeat.interval.ms", kind: integer, value: "5000", brokerName: "group.consumer.heartbeat.interval.ms", check: atLeast(1)},
	{name: "consumer.session.timeout.ms", kind: integer, value: "45000", brokerName: "group.consumer.session.timeout.ms", check: atLeast(1)},
	{name: "errors.deadletterqueue.copy.record.enable", kind: boolean, value: "false", brokerName: "errors.deadletterqueue.copy.record.enable"},
	{name: "errors.deadletterqueue.topic.name", kind: text, brokerName: "errors.deadletterqueue.topic.name"},
	{name: "share.assignment.interval.ms", kind: integer, value: "1000", brokerName: "group.share.assignment.interval.ms"},
	{name: "share.auto.offset.reset", kind: text, value: "latest", brokerName: "share.auto.offset.reset", check: checkOffsetReset},
	{name: "share.delivery.count.limit", kind: integer, value: "5", brokerName: "group.share.delivery.count.limit", check: between(2, 25)},
	{name: "share.heartbeat.interval.ms", kind: integer, value: "5000", brokerName: "group.share.heartbeat.interval.ms", check: atLeast(1)},
	{name: "share.isolation.level", kind: text, value: "read_uncommitted", brokerName: "share.isolation.level", check: oneOf("read_committed", "read_uncommitted")},
	{name: "share.partition.max.record.locks", kind: integer, value: "2000", brokerName: "group.share.partition.max.record.locks", check: between(100, 10_000)},
	{name: "share.record.lock.duration.ms", kind: integer, value: "30000", brokerName: "group.share.record.lock.duration.ms", check: atLeast(1000)},
	{name: "share.renew.acknowledge.enable", kind: boolean, value: "true", brokerName: "share.renew.acknowledge.enable"},
	{name: "share.session.timeout.ms", kind: integer, value: "45000", brokerName: "group.share.session.timeout.ms", check: atLeast(1)},
	{name: "streams.assignment.interval.ms", kind: integer, value: "1000", brokerName: "group.streams.assignment.interval.ms"},
	{name: "streams.assignor.name", kind: text, value: "sticky", brokerName: "group.streams.assignors"},
	{name: "streams.heartbeat.interval.ms", kind: integer, value: "5000", brokerName: "group.streams.heartbeat.interval.ms", check: atLeast(1)},
	{name: "streams.initial.rebalance.delay.ms", kind: integer, value: "3000", brokerName: "group.streams.initial.rebalance.delay.ms"},
	{name: "streams.num.standby.replicas", kind: integer, value: "0", brokerName: "group.streams.num.standby.replicas", check: atLeast(0)},
	{name: "streams.rack.aware.assignment.tags", kind: list, brokerName: "group.streams.rack.aware.assignment.tags"},
	{name: "streams.session.timeout.ms", kind: integer, value: "45000", brokerName: "group.streams.session.timeout.ms", check: atLeast(1)},
}
