package fault

import (
	"math"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fires reports whether the rule fires on the request.
func fires(t *testing.T, text string, req *wire.Request) bool {
	t.Helper()
	return len(newInjector(t, newBroker(), text).Handle(t.Context(), req).Fired) > 0
}

func TestMatch(t *testing.T) {
	orders := batchOf("orders", 2)
	wrapping := withSequences(orders, math.MaxInt32-1, 4) // 2147483646, 2147483647, 0 and 1
	tests := []struct {
		name    string
		rule    string // without "disconnect after"
		req     *wire.Request
		matches bool
	}{
		{"no condition", "produce", produce(orders), true},
		{"another API", "produce", fetch("orders", 0), false},

		{"topic", "produce topic=orders", produce(orders), true},
		{"another topic", "produce topic=order", produce(orders), false},
		{"one topic of a list", "produce topic=audit,orders", produce(orders), true},
		{"one topic of a request", "produce topic=orders", produce(batchOf("audit", 0), orders), true},
		{"topic names are case-sensitive", "produce topic=Orders", produce(orders), false},
		{"topic by its beginning", "produce topic=ord*", produce(orders), true},
		{"topic by a character", "produce topic=order?", produce(orders), true},
		{"no character for the question mark", "produce topic=orders?", produce(orders), false},
		{"a topic id that is unknown", "produce topic=*", produce(batchOf("", 0)), false},
		{"topic of a fetch", "fetch topic=orders", fetch("orders", 0), true},
		{"another topic of a fetch", "fetch topic=audit", fetch("orders", 0), false},
		{"a fetch of nothing new", "fetch topic=*", fetch("orders"), false},
		{"a fetch of nothing new, no condition", "fetch", fetch("orders"), true},
		{"topic of a metadata request", "metadata topic=orders", metadata("audit", "orders"), true},
		{"metadata of all topics names none", "metadata topic=*", metadata(), false},
		{"metadata of all topics, no condition", "metadata", metadata(), true},

		{"partition", "produce partition=2", produce(orders), true},
		{"another partition", "produce partition=1", produce(orders), false},
		{"a range of partitions", "produce partition=0..2", produce(orders), true},
		{"below a range of partitions", "produce partition=3..9", produce(orders), false},
		{"topic and partition of two batches", "produce topic=audit partition=2", produce(batchOf("audit", 0), orders), false},
		{"topic and partition of one batch", "produce topic=audit partition=0", produce(batchOf("audit", 0), orders), true},

		{"client", "produce client=web", withClient("web", produce(orders)), true},
		{"another client", "produce client=web", produce(orders), false},
		{"client by its beginning", "produce client=web*", withClient("web/é 1", produce(orders)), true},
		{"client by its end", "produce client=*1", withClient("web/é 1", produce(orders)), true},
		{"client by a character of two bytes", `produce client="web/? 1"`, withClient("web/é 1", produce(orders)), true},
		{"no client id", `produce client=""`, withClient("", produce(orders)), true},
		{"a client id when none is wanted", `produce client=""`, produce(orders), false},
		{"client of a request without topics", "init_producer_id client=kgo", initProducer(-1), true},

		{"node", "produce node=2", toNode(2, produce(orders)), true},
		{"another node", "produce node=1,3", toNode(2, produce(orders)), false},

		{"group", "heartbeat group=a*", request(&kmsg.HeartbeatRequest{Group: "app"}), true},
		{"another group", "heartbeat group=ap", request(&kmsg.HeartbeatRequest{Group: "app"}), false},
		{"one group of several", "describe_groups group=b", request(&kmsg.DescribeGroupsRequest{Groups: []string{"a", "b"}}), true},
		{"group of an OffsetFetch before version 8", "offset_fetch group=a", request(&kmsg.OffsetFetchRequest{Version: 7, Group: "a"}), true},
		{"group of an OffsetFetch", "offset_fetch group=b topic=y", request(offsetsOf("a", "x", "b", "y")), true},
		{"group and topic of two groups", "offset_fetch group=b topic=x", request(offsetsOf("a", "x", "b", "y")), false},
		{"coordinator of a group", "find_coordinator group=a", request(&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"a"}}), true},
		{"coordinator of a transactional id", "find_coordinator group=a", request(&kmsg.FindCoordinatorRequest{CoordinatorKey: "a", CoordinatorType: 1}), false},
		{"transactional id of a coordinator", "find_coordinator txn=a", request(&kmsg.FindCoordinatorRequest{CoordinatorKey: "a", CoordinatorType: 1}), true},
		{"transactional id", "end_txn txn=tx-?", request(&kmsg.EndTxnRequest{TransactionalID: "tx-1"}), true},
		{"transactional id of a producer", "init_producer_id txn=tx", request(&kmsg.InitProducerIDRequest{TransactionalID: kmsg.StringPtr("tx")}), true},
		{"no transactional id", "init_producer_id txn=*", initProducer(7), false},
		{"transactional id of a batch", "produce txn=tx", inTxn("tx", produce(orders)), true},
		{"a batch without transaction", "produce txn=*", produce(orders), false},
		{"transactional id and group", "txn_offset_commit txn=tx group=app", request(&kmsg.TxnOffsetCommitRequest{Group: "app", TransactionalID: "tx"}), true},

		{"producer", "produce producer=7", produce(orders), true},
		{"another producer", "produce producer=8", produce(orders), false},
		{"a batch without producer id", "produce producer=-1", produce(withoutProducer(orders)), true},
		{"a batch without producer id has no other", "produce producer=0..9", produce(withoutProducer(orders)), false},
		{"a batch that is malformed has none", "produce producer=-1..9", produce(withParseError(orders)), false},
		{"a batch that is malformed has its partition", "produce partition=2 attempt=1", produce(withParseError(orders)), true},
		{"producer of a request", "init_producer_id producer=7", initProducer(7), true},
		{"another producer of a request", "init_producer_id producer=7", initProducer(8), false},
		{"no producer of a request", "init_producer_id producer=-1", initProducer(-1), true},

		{"attempt", "produce attempt=2", produce(withAttempt(orders, 2)), true},
		{"another attempt", "produce attempt=1", produce(withAttempt(orders, 2)), false},
		{"attempts that are unknown", "produce attempt=1..2147483647", produce(withAttempt(orders, 0)), false},
		{"attempt of one batch", "produce attempt=1", produce(withAttempt(orders, 2), batchOf("orders", 3)), true},

		{"first sequence", "produce sequence=5", produce(withSequences(orders, 5, 3)), true},
		{"last sequence", "produce sequence=7", produce(withSequences(orders, 5, 3)), true},
		{"past the last sequence", "produce sequence=8", produce(withSequences(orders, 5, 3)), false},
		{"before the first sequence", "produce sequence=4", produce(withSequences(orders, 5, 3)), false},
		{"a range that ends in the batch", "produce sequence=0..5", produce(withSequences(orders, 5, 3)), true},
		{"a range that begins in the batch", "produce sequence=7..99", produce(withSequences(orders, 5, 3)), true},
		{"a range around the batch", "produce sequence=0..99", produce(withSequences(orders, 5, 3)), true},
		{"a range in the batch", "produce sequence=6", produce(withSequences(orders, 5, 3)), true},
		{"a range beside the batch", "produce sequence=0..4,8..9", produce(withSequences(orders, 5, 3)), false},
		{"before the wrap", "produce sequence=2147483647", produce(wrapping), true},
		{"past the wrap", "produce sequence=1", produce(wrapping), true},
		{"a range past the wrap", "produce sequence=1..100", produce(wrapping), true},
		{"beyond a batch that wraps", "produce sequence=2..2147483645", produce(wrapping), false},
		{"no sequence", "produce sequence=0..2147483647", produce(withoutProducer(orders)), false},
		{"a sequence without a producer id", "produce sequence=0", produce(withProducer(orders, -1)), false},
		{"a batch that claims no records", "produce sequence=5", produce(withSequences(orders, 5, 0)), true},
		{"a batch that claims fewer than none", "produce sequence=6..9", produce(withSequences(orders, 5, math.MinInt32)), false},
		{"a batch that is malformed has no sequence", "produce sequence=0..2147483647", produce(withParseError(orders)), false},

		{"first offset", "produce offset=0", produce(orders), true},
		{"last offset", "produce offset=2", produce(orders), true},
		{"past the last offset", "produce offset=3", produce(orders), false},
		{"offset of a batch that claims no records", "produce offset=0", produce(withSequences(orders, 0, 0)), true},
		{"past a batch that claims no records", "produce offset=1", produce(withSequences(orders, 0, 0)), false},
		{"offset of a batch that is malformed", "produce offset=0", produce(withParseError(orders)), true},
		{"offset of a batch that was rejected", "produce offset=0..99", produce(batchOf("orders", 95)), false},
		{"offset and partition of two batches", "produce offset=0 partition=95", produce(orders, batchOf("orders", 95)), false},
		{"offset that a fetch reads from", "fetch offset=15", fetch("orders", 5, 15), true},
		{"another offset than a fetch reads from", "fetch offset=6..14", fetch("orders", 5, 15), false},
		{"offset and partition of a fetch", "fetch offset=15 partition=1", fetch("orders", 5, 15), true},
		{"offset of another partition of a fetch", "fetch offset=15 partition=0", fetch("orders", 5, 15), false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := fires(t, "disconnect after "+test.rule, test.req); got != test.matches {
				t.Errorf("%s: %t", test.rule, got)
			}
			if strings.Contains(test.rule, "produce offset") {
				return // there is no offset before
			}
			if got := fires(t, "disconnect before "+test.rule, test.req); got != test.matches {
				t.Errorf("%s, before: %t", test.rule, got)
			}
		})
	}
}

func TestMatchOffsetOfDuplicate(t *testing.T) {
	broker := newBroker()
	s := newInjector(t, broker, "disconnect after produce offset=1")
	broker.appended[wire.TopicPartition{Topic: "orders"}] = 3
	if got := handle(s, broker, produce(batchOf("orders", 0))); got.Fired != nil {
		t.Errorf("offsets 3 to 5: %v", got)
	}
	broker.appended[wire.TopicPartition{Topic: "orders"}] = 0 // the response then has the offsets of the first copy
	if got := handle(s, broker, produce(batchOf("orders", 0))); len(got.Fired) != 1 {
		t.Errorf("offsets 0 to 2: %v", got)
	}
}

// matchSlowly is a simple implementation of matchGlob with exponential time.
func matchSlowly(glob, name []rune) bool {
	switch {
	case len(glob) == 0:
		return len(name) == 0
	case glob[0] == '*':
		return matchSlowly(glob[1:], name) || len(name) > 0 && matchSlowly(glob, name[1:])
	default:
		return len(name) > 0 && (glob[0] == '?' || glob[0] == name[0]) && matchSlowly(glob[1:], name[1:])
	}
}

func TestMatchGlob(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		glob := rapid.StringMatching(`[aä€*?]{0,7}`).Draw(t, "glob")
		name := rapid.StringMatching(`[aä€]{0,8}`).Draw(t, "name")
		if got, want := matchGlob(glob, name), matchSlowly([]rune(glob), []rune(name)); got != want {
			t.Fatalf("%q matches %q: %t", glob, name, got)
		}
	})
}

func TestMatchGlobMultibyte(t *testing.T) {
	if matchGlob("*??bc", "€bc") {
		t.Error("one character matches two question marks")
	}
}

func TestMatchGlobManyStars(t *testing.T) {
	glob := strings.Repeat("*a", 100) + "b"
	if matchGlob(glob, strings.Repeat("a", 30000)) { // does not end if all ways are tried
		t.Error("it matches")
	}
}
