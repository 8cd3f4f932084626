package kafka

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// differences lists every difference to Apache Kafka that is intended. docs/apis.md#differences
// is generated from it.
//
// In a pattern, * matches any text. An empty pattern does too.
var differences = []difference{
	{
		situation: "the first batch of a producer in a partition does not start at [sequence number](idempotent-producer.md) 0, for example because the producer was started before the broker. After a topic was deleted and created again, the producer may also go on with its next number",
		kafka:     "accepted, by versions 2.5 to 4.4. In a transaction of version 2 (KIP-890), which Java's client uses since 4.0, Kafka 4.4 rejects it too",
		ours:      "OUT_OF_ORDER_SEQUENCE_NUMBER; with `--unknown-producer accept` the same as Kafka. A sweep sets that in the cells in which a client gives a batch up",
		reason:    "the producer's earlier records are not in the log, and a test must notice that; Kafka 4.5 rejects it too if the partition has never had a record",
		where: append(
			rejectedProduce(unknownBeginsAt0, "NONE", "OUT_OF_ORDER_SEQUENCE_NUMBER"),
			occurrence{script: unknownBeginsAt0, step: "Produce v12 | t-3: b *", field: "*.ErrorCode", kafka: "OUT_OF_ORDER_SEQUENCE_NUMBER", ours: "NONE"},
			occurrence{script: unknownBeginsAt0, step: "Produce v12 | t-3: b *", field: "*.BaseOffset", kafka: "-1"},
			occurrence{script: unknownBeginsAt0, step: "ListOffsets *", field: "*.Offset"},
			occurrence{script: unknownOfNext, step: "Produce v12 | t-1: a 3+1", field: "*.ErrorCode", kafka: "NONE", ours: "OUT_OF_ORDER_SEQUENCE_NUMBER"},
			occurrence{script: unknownOfNext, step: "Produce v12 | t-1: a 3+1", field: "*.BaseOffset", kafka: "0", ours: "-1"},
		),
	},
	{
		situation: "a topic that a Metadata request creates",
		kafka:     "is missing in the responses of the next milliseconds",
		ours:      "is missing only in that response. A group reader of kafka-go that starts before its topic then gets no partitions and sees no change, even with `WatchPartitionChanges`. Create the topic first, as with `--topic`",
		reason:    "the result should not depend on timing",
	},
	{
		situation: "the response to EndTxn",
		kafka:     "may come before the markers are written, so a consumer with `read_committed` may not see the records right after the commit",
		ours:      "comes after the markers, so that consumer sees them at once. A test that reads without waiting passes here, and can fail on Kafka",
		reason:    "the result should not depend on timing",
	},
	{
		situation: "the first rebalance of a classic group",
		kafka:     "waits 3 s for more members (`group.initial.rebalance.delay.ms`)",
		ours:      "does not wait. If a test relies on that time, use `--fault 'delay 3s before join_group times=all'`",
		reason:    "a consumer in a test should start quickly",
	},
	{
		situation: "DescribeConfigs for a broker",
		kafka:     "lists all configs and all listeners",
		ours:      "lists the defaults of topics and groups, the configs that programs usually look up, and the listener that the client uses",
		reason:    "the others have no meaning here",
	},
	{
		situation: "a producer with epoch -1 that the partition does not know",
		kafka:     "accepted without a sequence check; a known producer gets INVALID_PRODUCER_EPOCH",
		ours:      "always INVALID_PRODUCER_EPOCH",
		reason:    "epochs start at 0, and without a sequence check duplicates are not detected",
		isDetail:  true,
		where: append(
			rejectedProduce("a negative epoch", "NONE", "INVALID_PRODUCER_EPOCH"),
			occurrence{script: "a negative epoch", step: "Produce v12 | t-0: a *+1", field: "*.BaseOffset"}, // Kafka has one more batch
			occurrence{script: "a negative epoch", step: "ListOffsets *", field: "*.Offset", kafka: "3", ours: "2"},
		),
	},
	{
		situation: "the next batch of a transaction, after one whose epoch the coordinator has not given out",
		kafka:     "OUT_OF_ORDER_SEQUENCE_NUMBER if the rejected batch had a lower sequence number",
		ours:      "accepted",
		reason:    "a rejected batch changes nothing",
		isDetail:  true,
		where: []occurrence{
			{script: inventedEpoch, step: "Produce v12 * a 1+1, transactional", field: "*.ErrorCode", kafka: "OUT_OF_ORDER_SEQUENCE_NUMBER", ours: "NONE"},
			{script: inventedEpoch, step: "Produce v12 * a 1+1, transactional", field: "*.BaseOffset", kafka: "-1", ours: "1"},
		},
	},
	{
		situation: "Produce with null records",
		kafka:     "no response, so the client waits until its timeout",
		ours:      "INVALID_RECORD",
		reason:    "the client should learn what is wrong",
		isDetail:  true,
		where:     []occurrence{{script: "malformed: a null record set", step: "Produce *", field: "response", kafka: "no response", ours: "*INVALID_RECORD*"}},
	},
	{
		situation: "malformed records, or a batch with an impossible length",
		kafka:     "UNKNOWN_SERVER_ERROR",
		ours:      "INVALID_RECORD",
		reason:    "the error is in the batch, not in the broker",
		isDetail:  true,
		where: []occurrence{
			{step: "Produce *", field: "*.ErrorCode", kafka: "UNKNOWN_SERVER_ERROR", ours: "INVALID_RECORD"},
		},
	},
	{
		situation: "a record whose offset delta is not its index in the batch",
		kafka:     "accepted without changes if the batch is not compressed, else UNKNOWN_SERVER_ERROR",
		ours:      "INVALID_RECORD",
		reason:    "consumers would see an offset twice or miss one",
		isDetail:  true,
		where: append(
			rejectedProduce("an offset delta inside a record", "NONE", "INVALID_RECORD"),
			occurrence{script: "an offset delta inside a record", step: "ListOffsets *", field: "*.Offset", kafka: "2", ours: "0"},
			occurrence{script: "an offset delta inside a record", step: "Fetch *"}, // Fencepost has no records
		),
	},
	{
		situation: "a partition that is listed twice in a Produce request",
		kafka:     "only the last entry is handled, and only it gets a response",
		ours:      "all entries are handled in order, and each gets a response",
		reason:    "no batch should be lost without an error",
		isDetail:  true,
		where: []occurrence{
			{script: "a partition listed twice", step: "Produce *", field: "*, again 1]", kafka: "-", ours: "there"},
			{script: "a partition listed twice", step: "ListOffsets *", field: "*.Offset", kafka: "1", ours: "2"},
		},
	},
	{
		situation: "a rejected batch",
		kafka:     "mostly without an error message",
		ours:      "with an error message that says what is wrong and what is expected",
		reason:    "the client's log should show the reason",
		isDetail:  true,
		where:     []occurrence{{step: "Produce *", field: "*.ErrorMessage", kafka: "-", ours: `"*`}},
	},
	{
		situation: "the text of some error messages",
		kafka:     "has other words for a wrong magic byte or record size, a malformed request, an unknown partition, a partition that is not in the transaction, and a group of the other protocol",
		ours:      "another text that says what is wrong and what is expected",
		reason:    "clients use the error code; the message is for people",
		isDetail:  true,
		where: []occurrence{
			{step: "Produce *", field: "*.ErrorMessage", kafka: `"Record size *`, ours: `"*`},
			{step: "Produce *", field: "*.ErrorMessage", kafka: `"Invalid magic *`, ours: `"*`},
			{step: "Produce *", field: "*.ErrorMessage", kafka: `"Partition was not added *`, ours: `"the partition is not in an open transaction *`},
			{step: "ConsumerGroupHeartbeat *", field: "ErrorMessage", kafka: `"Cannot upgrade classic group *`, ours: `"Group g is not a consumer group."`},
			{step: "DescribeProducers *", field: "*.ErrorMessage", ours: `"*`},
			{step: "ShareGroupHeartbeat *", field: "ErrorMessage", kafka: "-", ours: `"MemberId can't be empty."`},
			{step: "AlterClientQuotas *", field: "*.ErrorMessage", kafka: `"*entity shouldnot *`, ours: `"*entity should not *`},
			{step: "AlterClientQuotas *", field: "*.ErrorMessage", kafka: `"Ignoring duplicate entity *`, ours: `"Duplicate quota key *`},
			{step: "FindCoordinator *", field: "*ErrorMessage", kafka: `"*`, ours: `"*`},
			{step: "ElectLeaders *", field: "*.ErrorMessage", kafka: `"No such *`, ours: `"there is no such *`},
			{step: "DescribeConfigs *", field: "*.ErrorMessage", kafka: `"This most likely occurs *`, ours: `"Unknown resource type *`},
			{step: "IncrementalAlterConfigs *", field: "*.ErrorMessage", kafka: "-", ours: `"Unknown operations type *`},
		},
	},
	{
		situation: "FindCoordinator without an error",
		kafka:     `the error message is "NONE" in versions 1 to 3, and "" from 4 on`,
		ours:      "the error message is null",
		reason:    "there is no error",
		isDetail:  true,
		where: []occurrence{
			{step: "FindCoordinator *", field: "ErrorMessage", kafka: `"NONE"`, ours: "-"},
			{step: "FindCoordinator *", field: "Coordinators[*].ErrorMessage", kafka: `""`, ours: "-"},
		},
	},
	{
		situation: "a Fetch of committed records that reaches its size limit",
		kafka:     "lists all aborted transactions from the offset to the end of the segment",
		ours:      "lists those in the returned records",
		reason:    "otherwise small reads of a log with many aborted transactions would return little else",
		isDetail:  true,
		where: []occurrence{
			{script: "several transactions are aborted", step: "Fetch v12 read committed*", field: "*.AbortedTransactions[*", kafka: "there", ours: "-"},
		},
	},
	{
		situation: "an unknown isolation level",
		kafka:     "UNKNOWN_SERVER_ERROR",
		ours:      "INVALID_REQUEST",
		reason:    "the error is in the request, not in the broker",
		isDetail:  true,
		where: []occurrence{
			{step: "ListOffsets v7 isolation 2 *", field: "*.ErrorCode", kafka: "UNKNOWN_SERVER_ERROR", ours: "INVALID_REQUEST"},
			{step: "Fetch v12 isolation 2 *", field: "*ErrorCode", kafka: "UNKNOWN_SERVER_ERROR", ours: "INVALID_REQUEST"},
		},
	},
	{
		situation: "two topics in one CreateTopics request whose names differ only in dots and underscores",
		kafka:     "both are created, although with two requests the second one would be rejected",
		ours:      "the second one is rejected with INVALID_TOPIC_EXCEPTION",
		reason:    "one request and two requests should have the same result",
		isDetail:  true,
		where:     []occurrence{{script: "names that collide", step: `CreateTopics v7 "c.d" of 1 | "c_d" of 1`, field: "Topics[c_d]*"}},
	},
	{
		situation: "the size of the log directory when memory is not limited",
		kafka:     "the size of the disk",
		ours:      "unknown (-1)",
		reason:    "there is no disk",
		isDetail:  true,
		where: []occurrence{
			{step: "DescribeLogDirs *", field: "*.TotalBytes", ours: "-"},
			{step: "DescribeLogDirs *", field: "*.UsableBytes", ours: "-"},
		},
	},
	{
		situation: "the record of a committed offset in `__consumer_offsets`",
		kafka:     "has the id of the topic in a tagged field",
		ours:      "has only the name",
		reason:    "offsets are deleted with their topic, so the name is enough",
		isDetail:  true,
		where:     []occurrence{{script: "commit* in __consumer_offsets", field: "*.Value.TopicID", ours: "-"}},
	},
	{
		situation: "the first heartbeat in a share group",
		kafka:     "gets no partitions; they come in the next epoch, when their state is initialized",
		ours:      "gets the partitions",
		reason:    "a test need not wait for a second heartbeat",
		where:     []occurrence{{step: "ShareGroupHeartbeat *", field: "ErrorMessage", kafka: "*coordinator (3)*", ours: "*coordinator (2)*"}},
	},
	{
		situation: "the lists in a ShareFetch response",
		kafka:     "may split adjacent acquired records into several ranges, and has no partitions if MaxRecords is 0",
		ours:      "one range for each delivery count, and all partitions in the first response of a session",
		reason:    "the client gets the same records",
		isDetail:  true,
		where: []occurrence{
			{step: "ShareFetch * MaxRecords=2 ShareAcquireMode=1", field: "*.AcquiredRecords[*"},
			{step: "ShareFetch * epoch 0 MaxRecords=0", field: "Topics[*]", kafka: "-", ours: "there"},
		},
	},
	{
		situation: "a member of a Streams group that waits for internal topics or for the next assignment",
		kafka:     "gets the usual heartbeat interval; the first assignment of a group is delayed by 3 s",
		ours:      "gets an interval of 500 ms, and there is no delay",
		reason:    "an application in a test should start quickly",
		where:     []occurrence{{step: "StreamsGroupHeartbeat *", field: "HeartbeatIntervalMillis", kafka: "5000", ours: "500"}},
	},
	{
		situation: "the response to ApiVersions",
		kafka:     "77 APIs and 7 features",
		ours:      "only the [supported APIs](apis.md), and the feature flags of groups and transactions. share.version is 1, because share groups have no built-in dead-letter topics here",
		reason:    "clients use what is listed",
		isDetail:  true,
		where: []occurrence{
			{step: "ApiVersions *", field: "ApiKeys[*]", kafka: "there", ours: "-"},
			{step: "ApiVersions *", field: "SupportedFeatures[*]", kafka: "there", ours: "-"},
			{step: "ApiVersions *", field: "FinalizedFeatures[*]", kafka: "there", ours: "-"},
			{step: "ApiVersions *", field: "*Features[share.version].*", kafka: "2", ours: "1"},
		},
	},
	{
		situation: "with `--kafka-version 3.9`, Produce before version 3 and Fetch before version 4",
		kafka:     "3.9 converts their record formats",
		ours:      "the connection is closed, and the log and the report say why",
		reason:    "the formats before Kafka 0.11 have no producer ids and no transactions",
		where:     []occurrence{{script: "3.9: old record formats", field: "response", ours: "connection closed"}},
	},
	{
		situation: "the start of the last transaction after EndTxn 5 aborted an empty one",
		kafka:     "the time of the EndTxn request",
		ours:      "none (-1)",
		reason:    "no transaction has started",
		isDetail:  true,
		where:     []occurrence{{script: "an empty transaction", step: "DescribeTransactions *", field: "*.StartTimestamp", kafka: "(now)", ours: "-1"}},
	},
	{
		situation: "a topic for which AlterShareGroupOffsets is denied",
		kafka:     "has its id in the response",
		ours:      "has none",
		reason:    "clients look for the name",
		isDetail:  true,
		where:     []occurrence{{script: "a share session loses its topic", step: "AlterShareGroupOffsets *", field: "*.TopicID", ours: "-"}},
	},
	{
		situation: "an error of a partition in ShareFetch or ShareAcknowledge, if a fault rule returns it",
		kafka:     "is in the partition",
		ours:      "is at the top of the response",
		reason:    "these requests do not name the partitions of their session",
		isDetail:  true,
	},
	{
		situation: "a change of the [ACLs](security.md#acls)",
		kafka:     "reaches the brokers a moment after the response",
		ours:      "applies at once. A test that uses a new ACL without waiting passes here, and can fail on Kafka",
		reason:    "the result should not depend on timing",
	},
	{
		situation: "ApiVersions with an unknown version and a header without tagged fields",
		kafka:     "the connection is closed, because Kafka expects tagged fields",
		ours:      "UNSUPPORTED_VERSION, as with tagged fields",
		reason:    "a newer client should learn the supported versions, whatever its header looks like",
		isDetail:  true,
		where:     []occurrence{{script: "unknown versions of ApiVersions", field: "response", kafka: "connection closed", ours: "response *0023"}},
	},
}

// Names of scripts that are used more than once.
const (
	unknownBeginsAt0 = "the first batch of an unknown producer starts at 0"
	unknownOfNext    = "a producer that knows one partition is unknown to the next"
	inventedEpoch    = "an epoch that the coordinator has not given out"
)

// rejectedProduce matches a Produce that Kafka accepts and Fencepost rejects.
func rejectedProduce(script, kafka, ours string) []occurrence {
	return []occurrence{
		{script: script, step: "Produce *", field: "*.ErrorCode", kafka: kafka, ours: ours},
		{script: script, step: "Produce *", field: "*.BaseOffset", ours: "-1"},
	}
}

// A difference is one row of docs/apis.md#differences, unless it is a detail.
type difference struct {
	situation string // for a reader of the page: on which occasion
	kafka     string
	ours      string // what fencepost does
	reason    string // why
	isDetail  bool   // only a malformed request, an admin tool or a reader of raw responses meets it

	where []occurrence
}

// An occurrence is where scripts show a difference. All fields are patterns.
type occurrence struct{ script, step, field, kafka, ours string }

// matchedOccurrences are the occurrences that a script has shown.
var matchedOccurrences sync.Map

// isKnownDifference reports whether a mismatch is in the list.
func isKnownDifference(script, step string, m mismatch) bool {
	for i := range differences {
		d := &differences[i]
		for _, s := range d.where {
			if s.matches(script, step, m) {
				matchedOccurrences.Store(s, true)
				return true
			}
		}
	}
	return false
}

func (s occurrence) matches(script, step string, m mismatch) bool {
	return matchesPattern(s.script, script) && matchesPattern(s.step, step) && matchesPattern(s.field, m.path) && matchesPattern(s.kafka, m.kafka) && matchesPattern(s.ours, m.ours)
}

var patterns sync.Map // of *regexp.Regexp by the text that they are from

// matchesPattern reports whether a text matches a pattern. An empty pattern matches
// everything.
func matchesPattern(pattern, text string) bool {
	if pattern == "" || pattern == text {
		return true
	}
	compiled, ok := patterns.Load(pattern)
	if !ok {
		quoted := strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `.*`)
		compiled, _ = patterns.LoadOrStore(pattern, regexp.MustCompile(`(?s)^`+quoted+`$`))
	}
	return compiled.(*regexp.Regexp).MatchString(text)
}

// reportStale fails the test for each listed difference that no script shows any more.
func reportStale(t *testing.T) {
	for i := range differences {
		for _, s := range differences[i].where {
			if _, ok := matchedOccurrences.Load(s); !ok {
				t.Errorf("no script shows %+v of the difference %q any more: remove it from the list", s, differences[i].situation)
			}
		}
	}
}

// TestDifferencesPage compares docs/apis.md#differences with the list.
func TestDifferencesPage(t *testing.T) {
	if err := fixture.CheckGenerated("../../docs/apis.md", "differences", differencesPage(), *savedtext.Update); err != nil {
		t.Error(err)
	}
}

const pageHead = `Tests send the same requests to Fencepost and to Apache Kafka %s, and compare the responses. These differ on purpose.
[The whole list](../integration/kafka/differences_test.go) has the reasons, and %d details of the protocol.

| situation | Apache Kafka | Fencepost |
|---|---|---|
`

func differencesPage() string {
	shown := slices.DeleteFunc(slices.Clone(differences), func(d difference) bool { return d.isDetail })
	var b strings.Builder
	fmt.Fprintf(&b, pageHead, version, len(differences)-len(shown))
	for i := range shown {
		d := &shown[i]
		fmt.Fprintf(&b, "| %s | %s | %s |\n", d.situation, d.kafka, d.ours)
	}
	return b.String()
}

func TestMatchesPattern(t *testing.T) {
	for _, c := range []struct {
		pattern, text string
		want          bool
	}{
		{"", "anything", true},
		{"*", "", true},
		{"a*c", "abbc", true},
		{"a*c", "abcd", false},
		{"a.c", "abc", false},
		{"Topics[t].*", "Topics[t].Partitions[0]", true},
	} {
		if got := matchesPattern(c.pattern, c.text); got != c.want {
			t.Errorf("matchesPattern(%q, %q) = %v", c.pattern, c.text, got)
		}
	}
}
