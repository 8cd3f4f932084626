package kafka

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeScripts describe the cluster, topics and producers.
var describeScripts = []script{
	{name: "the cluster", steps: []step{
		cluster(0, 0, false), cluster(1, 1, false), cluster(2, 1, false), cluster(2, 1, true), cluster(1, 2, false), cluster(1, 0, false), cluster(1, 9, false),
	}},
	{name: "topics' partitions", steps: []step{
		topic("t", 3), topic("u", 1),
		topicPartitions(2000, nil, "t"), topicPartitions(2000, nil, "u", "t"), topicPartitions(2, nil, "t", "u"), topicPartitions(3, nil, "t", "u"),
		topicPartitions(0, nil, "t"), topicPartitions(-1, nil, "u", "t"), topicPartitions(2000, nil, "nosuch", "t"), topicPartitions(2, nil, "nosuch", "t"),
		topicPartitions(2000, nil, "t", "t"), topicPartitions(2000, nil, "a b"),
		topicPartitions(2000, &partitionName{"t", 1}, "t", "u"), topicPartitions(1, &partitionName{"t", 1}, "t", "u"), topicPartitions(2000, &partitionName{"t", 9}, "t", "u"),
		topicPartitions(2000, &partitionName{"u", 0}, "t", "u"), topicPartitions(2000, &partitionName{"zzz", 0}, "t", "u"), topicPartitions(2000, &partitionName{"nosuch", 0}, "t", "u"),
		topicPartitions(2000, &partitionName{"t", -1}, "t"),
	}},
	{name: "producers", steps: []step{
		topic("t", 2), producer("a", "b"),
		describeProducers("t-0"), describeProducers("t-9"), describeProducers("nosuch-0"), describeProducers(),
		send("t-0", by("a", 0, 3)), send("t-0", by("b", 0, 1).withEpoch(4)), send("t-0", nonidempotent(2)),
		describeProducers("t-0", "t-1", "t-2"), describeProducers("t-0", "t-0"),
	}},
	{name: "log directories", steps: []step{
		topic("t", 2), producer("a"), send("t-0", by("a", 0, 3)),
		logDirs(1, "t-0", "t-1"), logDirs(4, "t-0", "t-7"), logDirs(2, "nosuch-0"), logDirs(5, "t-0"),
	}},
	{name: "leaders are elected", steps: []step{
		topic("t", 2),
		elect(2, 0, "t-0"), elect(2, 1, "t-0"), elect(2, 0, "t-0", "t-5"), elect(2, 0, "nosuch-0"), elect(2, 9, "t-0"), elect(0, 0, "t-0"), elect(1, 1, "t-1"),
	}},
	{name: "coordinators", steps: []step{
		awaitCoordinator(0, "group"), awaitCoordinator(1, "txn"), awaitCoordinator(1, ""), awaitCoordinator(0, ""), awaitCoordinator(0, "one"), awaitCoordinator(0, "two"),
		coordinator(0, 0, "group"), coordinator(1, 0, "group"), coordinator(2, 1, "txn"), coordinator(3, 0, ""), coordinator(3, 1, ""),
		coordinator(3, 9, "key"), coordinator(3, -1, "key"), coordinator(2, 9, "key"),
		coordinator(4, 0, "one", "two"), coordinator(4, 0), coordinator(4, 0, "one", "one"), coordinator(5, 1, "txn"), coordinator(6, 0, "group"),
		coordinator(4, 9, "key"), coordinator(6, 2, "share"), coordinator(5, 2, "share"), coordinator(4, math.MaxInt8),
	}},
	{name: "producer ids", steps: []step{
		producer("first"),
		initVersion(0, "a", nil), initVersion(1, "b", nil), initVersion(2, "c", nil), initVersion(3, "d", nil), initVersion(4, "e", nil), initVersion(5, "f", nil),
		initVersion(4, "g", func(s *scriptState, r *kmsg.InitProducerIDRequest) {
			r.ProducerID, r.ProducerEpoch = s.producers["a"].id, 0
		}),
		initVersion(4, "h", func(_ *scriptState, r *kmsg.InitProducerIDRequest) { r.ProducerID, r.ProducerEpoch = 1<<50, 77 }),
		initVersion(4, "i", func(_ *scriptState, r *kmsg.InitProducerIDRequest) { r.TransactionTimeoutMillis = 0 }),
		initVersion(4, "j", func(_ *scriptState, r *kmsg.InitProducerIDRequest) { r.TransactionTimeoutMillis = -1 }),
		initVersion(4, "k", func(_ *scriptState, r *kmsg.InitProducerIDRequest) { r.TransactionalID = kmsg.StringPtr(emptyName) }),
	}},
	{name: "a producer id without an epoch, and the reverse", steps: []step{
		awaitCoordinator(1, "x"), madeUpProducer("nobody", -1, -1), producer("a"),
		initVersion(5, "only an epoch", epochOf("nobody", 0)), initVersion(3, "only an id", epochOf("a", -1)),
		initVersion(5, "only an epoch", transactional("x", epochOf("nobody", 0))), initVersion(5, "only an id", transactional("x", epochOf("a", -1))),
		initVersion(5, "only an id and no timeout", transactional("x", func(s *scriptState, r *kmsg.InitProducerIDRequest) {
			r.ProducerID, r.TransactionTimeoutMillis = s.producers["a"].id, 0
		})),
		describeTxns("x"),
	}},
	{name: "producer ids of a transactional id", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initVersion(4, "a", transactional("x", nil)), // epoch 0
		send("t-0", by("a", 0, 1)),
		initVersion(4, "again", transactional("x", nil)),             // epoch 1
		initVersion(5, "again", transactional("x", epochOf("a", 1))), // with epoch 1 it gets epoch 2
		initVersion(5, "again", transactional("x", epochOf("a", 1))), // the same once more, as after a lost response
		initVersion(4, "again", transactional("x", epochOf("a", 0))), // a zombie
		initVersion(3, "again", transactional("x", epochOf("a", 0))), initVersion(4, "again", transactional("x", epochOf("a", 9))),
		initVersion(2, "again", transactional("x", nil)), initVersion(0, "again", transactional("x", nil)), // epochs 3 and 4
		send("t-0", by("a", 0, 1).withEpoch(4)), send("t-0", by("a", 1, 1)), // the zombie is fenced
		initVersion(4, "other", transactional("y", epochOf("a", 4))), // with the ID of another producer
		initVersion(4, "none", timeout("z", 0)), initVersion(4, "none", timeout("z", -1)), initVersion(4, "none", timeout("z", 900_001)), initVersion(4, "most", timeout("z", 900_000)),
	}},
}
