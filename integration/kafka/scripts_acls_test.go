package kafka

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// saslPortDistance is how far start-kafka puts the port for SASL from the first one.
const saslPortDistance = 20

// compareWithACLs compares brokers that have an authorizer. With FENCEPOST_KAFKA_ACLS it asks a live one, too, as in
//
//	AUTHORIZER=true integration/kafka/start-kafka .cache/kafka-data 19192 1 \
//		env FENCEPOST_KAFKA_ACLS=127.0.0.1:19192 go test ./integration/kafka -run TestResponses/ACLs -record
func compareWithACLs(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.SASL(admin, password), kafkatest.SASL(app, password), kafkatest.ACLs(), kafkatest.Superuser(admin))
	c := &comparison{policies: map[bool]string{false: b.Addr()}}
	if address := os.Getenv("FENCEPOST_KAFKA_ACLS"); address != "" {
		awaitAllCoordinators(t, address)
		takeFirstID(t, address)
		first := netip.MustParseAddrPort(address)
		c.kafka = netip.AddrPortFrom(first.Addr(), first.Port()+saslPortDistance).String()
	}
	t.Run("denied", func(t *testing.T) { c.compareFile(t, "acls_denied", withACLs(deniedScripts)) })
	t.Run("operations", func(t *testing.T) { c.compareFile(t, "acls_operations", withACLs(operationScripts())) })
	t.Run("others", func(t *testing.T) { c.compareFile(t, "acls", withACLs(aclScripts)) })
}

// withACLs lets scripts begin as the superuser, with the topics t and u. They run alone, because they replace all ACLs.
func withACLs(scripts []script) (all []script) {
	for _, sc := range scripts {
		all = append(all, script{name: sc.name, alone: true, steps: append([]step{only(), as(admin), topic("t", 1), topic("u", 1)}, sc.steps...)})
	}
	return all
}

// authorizedAPIs are those that an authenticated client can send. DeleteTopics is last, because the others need their topics.
var authorizedAPIs = func() []wire.API {
	others := lists.Filter(wire.APIs(), func(api wire.API) bool {
		return !slices.Contains([]kmsg.Key{kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.ApiVersions, kmsg.DeleteTopics}, kmsg.Key(api.Key))
	})
	last, _ := wire.Lookup(int16(kmsg.DeleteTopics))
	return append(others, last)
}()

// topicAPIs need a permission for a topic, and none for the cluster.
var topicAPIs = apisOf(kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete,
	kmsg.OffsetForLeaderEpoch, kmsg.DescribeProducers, kmsg.DescribeTopicPartitions, kmsg.DeleteRecords, kmsg.CreateTopics)

// groupTopicAPIs need a permission for a topic after one for a group or a transactional id.
var groupTopicAPIs = apisOf(kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.AddPartitionsToTxn, kmsg.TxnOffsetCommit,
	kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.DescribeShareGroupOffsets)

func apisOf(keys ...kmsg.Key) []wire.API {
	return lists.Filter(wire.APIs(), func(api wire.API) bool { return slices.Contains(keys, kmsg.Key(api.Key)) })
}

const (
	wholeGroup       = "allow all group g"
	wholeTransaction = "allow all transactional_id x"
	theCluster       = "cluster =kafka-cluster"
)

// deniedScripts have only requests that fail as a whole, or for their only topic. TestInjectedDenials uses them, too.
var deniedScripts = []script{
	{name: "no permission", steps: append([]step{only()}, samples(authorizedAPIs, "t")...)},
	{name: "no permission for the topic", steps: append([]step{
		notCompared(commit(8, "g", "", offset("u-0", 1))), only(wholeGroup, wholeTransaction),
	}, samples(groupTopicAPIs, "t")...)},
	{name: "no permission for the group of a transaction", steps: append([]step{only(wholeTransaction)},
		samples(apisOf(kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit), "t")...)},
}

// operationScripts allow one operation on everything, and show which APIs then pass.
func operationScripts() (all []script) {
	for op := kmsg.ACLOperationRead; op <= kmsg.ACLOperationIdempotentWrite; op++ {
		for _, resources := range [][]string{{"topic t", "group g", "transactional_id x"}, {theCluster}} {
			var acls []string
			for _, resource := range resources {
				acls = append(acls, fmt.Sprintf("allow %v %s", op, resource))
			}
			sc := script{name: fmt.Sprintf("only %v on %s", op, strings.Join(resources, ", ")), steps: []step{only(acls...)}}
			for _, api := range authorizedAPIs {
				sc.steps = append(sc.steps, onlyDenial(newest(kmsg.Key(api.Key), onlyT)))
			}
			all = append(all, sc)
		}
	}
	return all
}

var (
	onlyT = []string{"t"}
	both  = []string{"t", "u"}
)

var someACLs = []string{
	"allow read topic t", "deny write topic t User:other 10.0.0.1", "allow read topic t...", "allow all topic =* User:*", "allow read topic two",
	"allow read group t", "allow alter " + theCluster,
}

var aclScripts = []script{
	{name: "create, describe and delete", steps: []step{
		describeACLs(3, allACLs), createACLs(1, someACLs...), createACLs(3, someACLs[0], someACLs[0]), awaitACLs(len(someACLs)),
		describeACLs(1, allACLs), describeACLs(2, topicACLs(kmsg.ACLResourcePatternTypeAny, "t")),
		describeACLs(3, topicACLs(kmsg.ACLResourcePatternTypeLiteral, "t")), describeACLs(3, topicACLs(kmsg.ACLResourcePatternTypePrefixed, "two")),
		describeACLs(3, topicACLs(kmsg.ACLResourcePatternTypeMatch, "two")),
		describeACLs(3, aclFilter{"of app", func(f *kmsg.DeleteACLsRequestFilter) { f.Principal = new("User:app") }}),
		describeACLs(3, aclFilter{"of a host", func(f *kmsg.DeleteACLsRequestFilter) { f.Host = new("10.0.0.1") }}),
		describeACLs(3, aclFilter{"to write", func(f *kmsg.DeleteACLsRequestFilter) { f.Operation = kmsg.ACLOperationWrite }}),
		describeACLs(3, aclFilter{"that deny", func(f *kmsg.DeleteACLsRequestFilter) { f.PermissionType = kmsg.ACLPermissionTypeDeny }}),
		deleteACLs(1, topicACLs(kmsg.ACLResourcePatternTypeLiteral, "nosuch")),
		deleteACLs(3, topicACLs(kmsg.ACLResourcePatternTypeMatch, "two"), topicACLs(kmsg.ACLResourcePatternTypePrefixed, "t")), awaitACLs(4),
		describeACLs(3, allACLs),
	}},
	{name: "invalid ACLs", steps: []step{
		createACLs(3, "allow read cluster =other", "allow read topic =", "allow read topic t app", "allow read topic t User:app 10.0.0.0/x", "allow read topic t"),
		awaitACLs(1), describeACLs(3, allACLs),
	}},
	{name: "patterns", steps: []step{
		topic("two", 1),
		only("allow read topic t"), operationsOn("t", "two", "u"),
		only("allow write topic t..."), operationsOn("t", "two", "u"),
		only("allow alter_configs topic =*", "allow delete topic t"), operationsOn("t", "two", "u"),
		only("allow all topic =*...", "allow all group t"), operationsOn("t"),
	}},
	{name: "a denial comes first, and implies nothing", steps: []step{
		only("allow all topic =*", "deny write topic t", "deny alter_configs topic t", "deny all topic u..."), operationsOn("t", "u"),
		only("allow read topic t", "deny describe topic =*"), operationsOn("t"), read(from("t-0", 0)),
	}},
	{name: "principals and hosts", steps: []step{
		only("allow read topic t User:*", "allow read topic u User:other", "allow read topic u Group:app"), operationsOn("t", "u"),
		only("allow read topic t User:app 127.0.0.1", "allow read topic u User:app 127.0.0.2"), operationsOn("t", "u"),
		only("allow read topic t User:app 127.0.0.0/8", "allow read topic u User:app 10.0.0.0/8"), operationsOn("t", "u"),
		only("deny all topic t User:*"), as(admin), operationsOn("t"),
	}},
	{name: "one of two topics", steps: slices.Concat(
		[]step{only(wholeGroup, wholeTransaction, "allow all topic u")},
		newestOf(topicAPIs, both),
		[]step{
			sample(kmsg.AddPartitionsToTxn, 3, both), newest(kmsg.DescribeConfigs, both, onlyConfig("retention.ms")), newest(kmsg.AlterConfigs, both),
			newest(kmsg.IncrementalAlterConfigs, both), newest(kmsg.CreatePartitions, both), newest(kmsg.DeleteTopics, both),
		},
	)},
	{name: "a rejected batch is not stored", steps: []step{
		only("allow write topic u"), sendAcks(0, to("t-0", nonidempotent(1))), as(app), sendAcks(-1, to("t-0", nonidempotent(1)), to("u-0", nonidempotent(1))),
		producer("p"), sendInTxn(11, "x", to("u-0", by("p", 0, 1).inTxn())), as(admin), end("t-0"), end("u-0"),
	}},
	{name: "an idempotent producer", steps: slices.Concat(
		initWith("allow write topic t"), initWith("allow write topic t..."), initWith("allow idempotent_write "+theCluster), initWith("allow read topic t"),
		initWith("allow write topic t", "deny write topic t"), initWith("allow write topic two...", "deny all topic t..."),
		initWith("allow write topic t...", "deny write topic t"), initWith("allow write topic t", "deny write topic =*"),
	)},
	{name: "lists of topics", steps: []step{
		only("allow describe topic u"),
		metadataWith(12, "of all", func(r *kmsg.MetadataRequest) { r.Topics = nil }), metadata(0),
		metadataWith(12, "t by id", byIDs("t")), metadataWith(12, "u by id", byIDs("u")), metadata(12, "t", "t"),
		topicPartitions(1, nil), topicPartitions(10, nil, "t", "u", "nosuch"),
	}},
	{name: "operations on the cluster", steps: slices.Concat(
		clusterWith("allow create "+theCluster), clusterWith("allow alter "+theCluster), clusterWith("allow all "+theCluster, "deny create "+theCluster),
	)},
	{name: "create and delete topics", steps: []step{
		only("allow describe topic new...", "allow create topic new2"),
		metadataWith(12, "creating", func(r *kmsg.MetadataRequest) { r.AllowAutoTopicCreation = true }, "new1", "new2", "other"),
		metadataWith(12, "not creating", func(r *kmsg.MetadataRequest) { r.AllowAutoTopicCreation = false }, "new1"),
		only("allow create " + theCluster), create(7, spec("a", 1)), create(4, spec("b", 1)),
		only("allow describe topic t", "allow describe topic nosuch"), deleteTopics(6, "t", "u", "nosuch", "other"),
		deleteByID("t", kmsg.DeleteTopicsRequestTopic{TopicID: idOf("t")}), deleteByID("u", kmsg.DeleteTopicsRequestTopic{TopicID: idOf("u")}),
	}},
	{name: "lists of groups and offsets", steps: []step{
		notCompared(commit(8, "g", "", offset("t-0", 1), offset("u-0", 2))), notCompared(commit(8, "h", "", offset("t-0", 3))),
		only("allow read group g", "allow describe topic u"),
		listGroups(5), plain(5, "g, h", &kmsg.DescribeGroupsRequest{Groups: []string{"g", "h"}, IncludeAuthorizedOperations: true}),
		allCommitted(7, "g"), allCommitted(9, "g"), allCommitted(10, "g"), committed(9, "g", []string{"t-0", "u-0"}, andGroup("h", "u-0")), coordinator(4, 0, "g", "h"),
		only("allow describe " + theCluster), onlyOwnEntries(listGroups(5)),
		only("allow delete group g"), deleteGroups(2, "g", "h"),
	}},
	{name: "lists of transactions", steps: []step{
		notCompared(initTxn(4, "x", "p", nil)), notCompared(initTxn(4, "y", "q", nil)), notCompared(addTo(3, "x", "p", "t-0", "u-0")),
		only("allow write transactional_id x", "allow describe topic u"), listTxns(1), describeTxns("x", "y"), coordinator(4, 1, "x", "y"),
	}},
	{name: "configs of the broker and of groups", steps: []step{
		only(), describeConfigs(4, kmsg.ConfigResourceTypeBroker, "1", "node.id"), describeConfigs(4, kmsg.ConfigResourceTypeGroupConfig, "g"),
		alterResource(1, true, kmsg.ConfigResourceTypeBroker, "", set("log.retention.ms", "1")),
		replaceConfigs(2, true, kmsg.ConfigResourceTypeBroker, "", "log.retention.ms=1"),
		alterResource(1, true, kmsg.ConfigResourceTypeGroupConfig, "g", set("consumer.session.timeout.ms", "50000")),
		only("allow describe_configs " + theCluster), describeConfigs(4, kmsg.ConfigResourceTypeBroker, "1", "authorizer.class.name"),
	}},
	{name: "a fetch as a replica", steps: []step{only("allow read topic t"), sample(kmsg.Fetch, 12, onlyT, with("ReplicaID", 2))}},
	{name: "a regular expression finds only visible topics", steps: []step{
		awaitTopic("u", "h"), only(wholeGroup, "allow read topic u"),
		notCompared(consumerHeartbeat("g", "a", subscribed(), matching("[tu]"))),
		notCompared(until(consumerHeartbeat("g", "a"), func(r *kmsg.ConsumerGroupHeartbeatResponse) bool {
			return r.Assignment != nil && len(r.Assignment.Topics) > 0
		})),
		onlyDenial(describeConsumers(1, "g")), only(wholeGroup), describeConsumers(1, "g"),
	}},
	{name: "a share session loses its topic", steps: []step{
		awaitTopic("t", "h"), notCompared(groupConfig("g", "share.auto.offset.reset=earliest")), notCompared(send("t-0", nonidempotent(2))), joinShare("g", "a", "t"),
		only(wholeGroup, "allow read topic t"), notCompared(awaitShared("a")), only(wholeGroup),
		shareFetch(2, "a", 1), acknowledge(2, "a", 2, ack(0, 1, 1)), shareFetch(2, "a", 3, ack(0, 1, 1)), describeShare("g"), shareOffsets(1, "g"),
		alterShareOffset("h", "t-0", 0), only("allow all group h"), alterShareOffset("h", "t-0", 0), deleteShareOffsets("h", "t"),
	}},
	{name: "a topology with a hidden topic", steps: []step{
		only(wholeGroup), streamsHeartbeat(1, "g", "a", running(copying)),
		as(admin), notCompared(streamsHeartbeat(1, "g", "a", running(copying))), as(app), describeStreams(1, "g"),
	}},
}

func newestOf(apis []wire.API, topics []string) (all []step) {
	for _, api := range apis {
		all = append(all, newest(kmsg.Key(api.Key), topics))
	}
	return all
}

func onlyConfig(name string) requestOption {
	return requestOption{name, func(_ *scriptState, req kmsg.Request) {
		resources := req.(*kmsg.DescribeConfigsRequest).Resources
		for i := range resources {
			resources[i].ConfigNames = []string{name}
		}
	}}
}

func initWith(acls ...string) []step {
	return []step{only(acls...), onlyDenial(plain(4, fmt.Sprint(acls), kmsg.NewPtrInitProducerIDRequest()))}
}

func clusterWith(acls ...string) []step {
	return []step{only(acls...), cluster(1, 1, true), metadataWith(10, "with operations", func(r *kmsg.MetadataRequest) {
		r.Topics, r.IncludeClusterAuthorizedOperations = []kmsg.MetadataRequestTopic{}, true
	})}
}
