package wire

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// everyAPI runs a test for every API that kmsg has, served or not, with a decoded request of
// the latest version.
func everyAPI(t *testing.T, test func(t *testing.T, req kmsg.Request)) {
	for key := range int16(101) {
		req := kmsg.RequestForKey(key)
		if req == nil {
			continue
		}
		t.Run(kmsg.NameForKey(key), func(t *testing.T) {
			req.SetVersion(req.MaxVersion())
			test(t, roundTrip(t, filled(req)))
		})
	}
}

// odd matches about half of all partitions, or of all topics without partitions.
func odd(tp TopicPartition) bool {
	sum := tp.Partition
	for _, b := range []byte(tp.Topic) {
		sum += int32(b)
	}
	return sum%2 != 0
}

func matching(all []TopicPartition, match func(TopicPartition) bool) []TopicPartition {
	return slices.DeleteFunc(slices.Clone(all), not(match))
}

func partitionsIn(msg any) []TopicPartition { return slices.Collect(Partitions(msg)) }

func TestSplitPartitions(t *testing.T) {
	everyAPI(t, func(t *testing.T, body kmsg.Request) {
		before := body.AppendTo(nil)
		all := partitionsIn(body)
		if len(all) == 0 && hasPartitions(structOf(body).Type()) {
			t.Skip("the latest version names partitions in other fields")
		}
		req := &Request{Client: "c", Body: body, Mode: Internal}
		in, out := SplitPartitions(req, odd)
		for _, part := range []struct {
			name string
			req  *Request
			want []TopicPartition
		}{{"in", in, matching(all, odd)}, {"out", out, matching(all, not(odd))}} {
			if (part.req == nil) != (len(part.want) == 0) {
				t.Fatalf("%s is %+v, want partitions %v", part.name, part.req, part.want)
			}
			if part.req == nil {
				continue
			}
			if got := partitionsIn(part.req.Body); !slices.Equal(got, part.want) {
				t.Errorf("%s has %v, want %v", part.name, got, part.want)
			}
			if part.req.Client != "c" || part.req.Mode != Internal || part.req.Body.GetVersion() != body.GetVersion() {
				t.Errorf("%s has lost other fields: %+v", part.name, part.req)
			}
			if again := roundTrip(t, part.req.Body); !slices.Equal(partitionsIn(again), part.want) {
				t.Errorf("%s is encoded with partitions %v, want %v", part.name, partitionsIn(again), part.want)
			}
		}
		if !bytes.Equal(body.AppendTo(nil), before) {
			t.Error("the original request was changed")
		}
	})
}

func TestSplitPartitionsAllOrNone(t *testing.T) {
	always := func(TopicPartition) bool { return true }
	everyAPI(t, func(t *testing.T, body kmsg.Request) {
		if len(partitionsIn(body)) == 0 {
			t.Skip("no partitions")
		}
		for _, tt := range []struct {
			name  string
			split func() (all, none *Request)
		}{
			{"match", func() (*Request, *Request) { return SplitPartitions(&Request{Body: body}, always) }},
			{"no match", func() (*Request, *Request) {
				in, out := SplitPartitions(&Request{Body: body}, not(always))
				return out, in
			}},
		} {
			all, none := tt.split()
			if none != nil {
				t.Errorf("%s: the other request has %v", tt.name, partitionsIn(none.Body))
			}
			if !bytes.Equal(all.Body.AppendTo(nil), body.AppendTo(nil)) {
				t.Errorf("%s: %+v, want %+v", tt.name, all.Body, body)
			}
		}
	})
}

func sorted(all []TopicPartition) []TopicPartition {
	slices.SortFunc(all, func(a, b TopicPartition) int {
		if a.Topic != b.Topic {
			return strings.Compare(a.Topic, b.Topic)
		}
		return int(a.Partition) - int(b.Partition)
	})
	return all
}

func TestExcludeAndMerge(t *testing.T) {
	everyAPI(t, func(t *testing.T, body kmsg.Request) {
		resp := roundTrip(t, filled(body.ResponseKind()))
		before := resp.AppendTo(nil)
		all := partitionsIn(resp)
		even, rest := ExcludePartitions(resp, odd), ExcludePartitions(resp, not(odd))
		if got, want := partitionsIn(even), matching(all, not(odd)); !slices.Equal(got, want) {
			t.Errorf("ExcludePartitions returned %v, want %v", got, want)
		}
		merged := MergeResponses(even, rest)
		if got, want := sorted(partitionsIn(merged)), sorted(slices.Clone(all)); !slices.Equal(got, want) {
			t.Errorf("MergeResponses returned %v, want %v", got, want)
		}
		for _, r := range []kmsg.Response{even, rest, merged} {
			if got := roundTrip(t, r); !slices.Equal(partitionsIn(got), partitionsIn(r)) {
				t.Errorf("%v is encoded as %v", partitionsIn(r), partitionsIn(got))
			}
		}
		if len(partitionsIn(even)) != len(matching(all, not(odd))) || !bytes.Equal(resp.AppendTo(nil), before) {
			t.Error("the original response was changed")
		}
	})
}

// namedPartitions are the partitions that the requests below name.
var namedPartitions = []TopicPartition{{"orders", 0}, {"orders", 1}, {"audit", 7}}

func produceTwo() *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.SetVersion(9)
	req.Acks = -1
	audit := produceOf("audit", []byte("c"))
	audit[0].Partitions[0].Partition = 7
	req.Topics = append(produceOf("orders", []byte("a"), []byte("b")), audit...)
	return req
}

func describeProducersTwo() *kmsg.DescribeProducersRequest {
	req := kmsg.NewPtrDescribeProducersRequest()
	req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0, 1}}, {Topic: "audit", Partitions: []int32{7}}}
	return req
}

func metadataTwo() *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.SetVersion(12)
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("orders")}, {TopicID: [16]byte{9}}}
	return req
}

func deleteTopics(version int16) *kmsg.DeleteTopicsRequest {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.SetVersion(version)
	if version < 6 {
		req.TopicNames = []string{"orders", "audit"}
		return req
	}
	req.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: kmsg.StringPtr("orders")}, {TopicID: [16]byte{9}}}
	return req
}

// withVersion sets the version of a request or response.
func withVersion[M interface{ SetVersion(int16) }](v int16, m M) M {
	m.SetVersion(v)
	return m
}

// fetchOffsets returns a request of groups billing and shipping for partition 0 of one topic
// each; "" for all offsets of the group.
func fetchOffsets(topics ...string) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	for i, topic := range topics {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = []string{"billing", "shipping"}[i]
		if topic != "" {
			g.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, Partitions: []int32{0}}}
		}
		req.Groups = append(req.Groups, g)
	}
	return req
}

func TestPartitions(t *testing.T) {
	unnamed := produceTwo()
	unnamed.SetVersion(13)
	unnamed.Topics[0].Topic, unnamed.Topics[0].TopicID = "", [16]byte{1}
	tests := []struct {
		name string
		msg  any
		want []TopicPartition
	}{
		{"produce", produceTwo(), namedPartitions},
		{"produce with an unknown topic ID", unnamed, []TopicPartition{{"", 0}, {"", 1}, {"audit", 7}}},
		{"describe_producers", describeProducersTwo(), namedPartitions},
		{"metadata by name and ID", metadataTwo(), []TopicPartition{{"orders", -1}, {"", -1}}},
		{"metadata of all topics", kmsg.NewPtrMetadataRequest(), nil},
		{"delete_topics by name", deleteTopics(5), []TopicPartition{{"orders", -1}, {"audit", -1}}},
		{"delete_topics by name and ID", deleteTopics(6), []TopicPartition{{"orders", -1}, {"", -1}}},
		{"offset_fetch of groups", withVersion(8, fetchOffsets("orders", "audit")), []TopicPartition{{"orders", 0}, {"audit", 0}}},
		{"api_versions", kmsg.NewPtrApiVersionsRequest(), nil},
		{"produce without topics", kmsg.NewPtrProduceRequest(), nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, partitionsIn(tt.msg)); diff != "" {
				t.Errorf("partitions (-want +got):\n%s", diff)
			}
		})
	}
}

func TestPartitionsBreak(t *testing.T) {
	for _, msg := range []any{produceTwo(), metadataTwo(), deleteTopics(5)} {
		for range Partitions(msg) {
			break
		}
	}
}

func TestHasTopicsAndPartitions(t *testing.T) {
	onlyTopics := []string{"metadata", "create_topics", "delete_topics", "create_partitions", "describe_topic_partitions", "delete_share_group_offsets"}
	// The responses of describe_log_dirs and list_partition_reassignments have no error code for
	// each partition.
	partitions := []string{
		"produce", "fetch", "list_offsets", "delete_records", "describe_producers", "offset_for_leader_epoch", "elect_leaders",
		"add_partitions_to_txn", "txn_offset_commit", "offset_commit", "offset_fetch", "offset_delete", "alter_partition_reassignments", "describe_quorum",
		"describe_share_group_offsets", "alter_share_group_offsets",
	}
	for _, api := range APIs() {
		wantPartitions := slices.Contains(partitions, api.SnakeName())
		wantTopics := wantPartitions || slices.Contains(onlyTopics, api.SnakeName())
		if HasTopics(api.Key) != wantTopics || HasPartitions(api.Key) != wantPartitions {
			t.Errorf("%s: topics %v, partitions %v; want %v, %v", api.Name, HasTopics(api.Key), HasPartitions(api.Key), wantTopics, wantPartitions)
		}
	}
	for _, key := range []int16{-1, 999} {
		if HasTopics(key) || HasPartitions(key) {
			t.Errorf("unknown API key %d has topics or partitions", key)
		}
	}
}

// requestOf returns the Request that a connection makes of a Produce request.
func requestOf(produce *kmsg.ProduceRequest) *Request {
	return &Request{Conn: &Conn{ID: 3}, Client: "app", Body: produce, Batches: AppendBatches(nil, produce)}
}

func TestSplitPartitionsOfProduce(t *testing.T) {
	tests := []struct {
		name    string
		match   func(TopicPartition) bool
		in, out []TopicPartition
	}{
		{"one partition", func(tp TopicPartition) bool { return tp == namedPartitions[1] }, namedPartitions[1:2], []TopicPartition{namedPartitions[0], namedPartitions[2]}},
		{"one topic", func(tp TopicPartition) bool { return tp.Topic == "orders" }, namedPartitions[:2], namedPartitions[2:]},
		{"all", func(TopicPartition) bool { return true }, namedPartitions, nil},
		{"none", func(TopicPartition) bool { return false }, nil, namedPartitions},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			req := requestOf(produceTwo())
			in, out := SplitPartitions(req, tt.match)
			wantPart(t, req, in, tt.in)
			wantPart(t, req, out, tt.out)
			if !slices.Equal(partitionsIn(req.Body), namedPartitions) || len(req.Batches) != 3 {
				t.Errorf("the original request now has %v and %d batches", partitionsIn(req.Body), len(req.Batches))
			}
		})
	}
}

func wantPart(t *testing.T, whole, part *Request, want []TopicPartition) {
	t.Helper()
	if part == nil || len(want) == 0 {
		if part != nil || len(want) > 0 {
			t.Errorf("got %+v, want partitions %v", part, want)
		}
		return
	}
	if part.Conn != whole.Conn || part.Client != whole.Client || part.Body.(*kmsg.ProduceRequest).Acks != -1 {
		t.Errorf("the part has lost other fields: %+v", part)
	}
	var batches []TopicPartition
	for _, b := range part.Batches {
		batches = append(batches, TopicPartition{b.Topic, b.Partition})
	}
	if diff := cmp.Diff([][]TopicPartition{want, want}, [][]TopicPartition{partitionsIn(part.Body), batches}); diff != "" {
		t.Errorf("partitions of the body and of the batches (-want +got):\n%s", diff)
	}
	for _, topic := range part.Body.(*kmsg.ProduceRequest).Topics {
		if len(topic.Partitions) == 0 {
			t.Errorf("topic %s has no partitions", topic.Topic)
		}
	}
}

func TestMergeResponses(t *testing.T) {
	a, b := kmsg.NewPtrProduceResponse(), kmsg.NewPtrProduceResponse()
	a.ThrottleMillis, b.ThrottleMillis = 1, 2
	a.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: 0, BaseOffset: 5}}}}
	b.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: 1, ErrorCode: 6}}}}
	want := kmsg.NewPtrProduceResponse()
	want.ThrottleMillis = 1
	want.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{
		{Partition: 0, BaseOffset: 5}, {Partition: 1, ErrorCode: 6},
	}}}
	ignoreTags := cmpopts.IgnoreUnexported(kmsg.Tags{})
	if diff := cmp.Diff(want, MergeResponses(a, b), ignoreTags); diff != "" {
		t.Errorf("MergeResponses (-want +got):\n%s", diff)
	}
	if MergeResponses(nil, b) != kmsg.Response(b) || MergeResponses(a, nil) != kmsg.Response(a) || MergeResponses(nil, nil) != nil {
		t.Error("merging with nil changes a response")
	}
	if len(a.Topics[0].Partitions) != 1 || len(b.Topics[0].Partitions) != 1 {
		t.Error("an original response was changed")
	}
}

func TestMergeResponsesTopicIDs(t *testing.T) {
	a, b := kmsg.NewPtrProduceResponse(), kmsg.NewPtrProduceResponse()
	part := []kmsg.ProduceResponseTopicPartition{{}}
	a.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", TopicID: [16]byte{1}, Partitions: part}}
	b.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", TopicID: [16]byte{2}, Partitions: part}, {Topic: "audit", TopicID: [16]byte{1}, Partitions: part}}
	if n := len(MergeResponses(a, b).(*kmsg.ProduceResponse).Topics); n != 3 {
		t.Errorf("got %d topics, want 3", n)
	}
}

func TestExcludePartitionsWithoutPartitions(t *testing.T) {
	r := kmsg.NewPtrMetadataResponse()
	name := "none"
	r.Topics = []kmsg.MetadataResponseTopic{{Topic: &name, ErrorCode: 3}}
	got := ExcludePartitions(r, func(tp TopicPartition) bool { return tp.Topic != name })
	if n := len(got.(*kmsg.MetadataResponse).Topics); n != 1 {
		t.Errorf("got %d topics, want 1", n)
	}
}

// Two responses that are merged from the same one must not share memory.
func TestMergeResponsesTwice(t *testing.T) {
	response := func(topic string, partition int32) *kmsg.ProduceResponse {
		resp := kmsg.NewPtrProduceResponse()
		resp.Topics = append(make([]kmsg.ProduceResponseTopic, 0, 4), kmsg.ProduceResponseTopic{Topic: topic,
			Partitions: append(make([]kmsg.ProduceResponseTopicPartition, 0, 4), kmsg.ProduceResponseTopicPartition{Partition: partition})})
		return resp
	}
	first := response("orders", 0)
	for _, tt := range []struct{ one, other *kmsg.ProduceResponse }{
		{response("audit", 1), response("users", 2)},   // topics are appended
		{response("orders", 1), response("orders", 2)}, // partitions are
	} {
		merged := MergeResponses(first, tt.one)
		want := partitionsIn(merged)
		MergeResponses(first, tt.other)
		if got := partitionsIn(merged); !slices.Equal(got, want) {
			t.Errorf("a second merge changed the first to %v, want %v", got, want)
		}
	}
}

func TestFillTopicNames(t *testing.T) {
	known, unknown := [16]byte{1}, [16]byte{2}
	name := func(id [16]byte) string {
		if id == known {
			return "orders"
		}
		return ""
	}
	produce, fetch := kmsg.NewPtrProduceRequest(), kmsg.NewPtrFetchRequest()
	produce.Topics = []kmsg.ProduceRequestTopic{{TopicID: known}, {TopicID: unknown}, {Topic: "kept", TopicID: known}, {}}
	fetch.Topics = []kmsg.FetchRequestTopic{{TopicID: known}, {TopicID: unknown}, {Topic: "kept", TopicID: known}, {}}
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{TopicID: known}, {TopicID: unknown}, {Topic: "kept", TopicID: known}, {}}
	inTxn := kmsg.NewPtrTxnOffsetCommitRequest()
	inTxn.Topics = []kmsg.TxnOffsetCommitRequestTopic{{TopicID: known}, {TopicID: unknown}, {Topic: "kept", TopicID: known}, {}}
	want := []string{"orders", "", "kept", ""}
	for _, req := range []kmsg.Request{produce, fetch, commit, inTxn} {
		FillTopicNames(req, name)
		if got := reflectTopics(req); !slices.Equal(got, want) {
			t.Errorf("%T has names %q, want %q", req, got, want)
		}
	}
	// With a name, it would look as if the client had chosen by name.
	for _, req := range []kmsg.Request{metadataTwo(), deleteTopics(6)} {
		before := fmt.Sprintf("%+v", req)
		FillTopicNames(req, func([16]byte) string { t.Errorf("%T: topicName was called", req); return "x" })
		if after := fmt.Sprintf("%+v", req); after != before {
			t.Errorf("%T was changed from %s to %s", req, before, after)
		}
	}
}

func reflectTopics(req kmsg.Request) []string {
	var names []string
	topics := reflect.ValueOf(req).Elem().FieldByName("Topics")
	for i := range topics.Len() {
		names = append(names, topics.Index(i).FieldByName("Topic").String())
	}
	return names
}

// A group without topics requests all of its offsets. It does not match any topic.
func TestSplitPartitionsOfGroups(t *testing.T) {
	to := func(topic string) func(TopicPartition) bool {
		return func(tp TopicPartition) bool { return tp.Topic == topic }
	}
	names := func(req *Request) (groups []string) {
		if req == nil {
			return nil
		}
		for _, g := range req.Body.(*kmsg.OffsetFetchRequest).Groups {
			groups = append(groups, g.Group)
		}
		return groups
	}
	for _, tt := range []struct {
		name    string
		topics  []string
		in, out []string
	}{
		{"one of two", []string{"orders", "audit"}, []string{"billing"}, []string{"shipping"}},
		{"both", []string{"orders", "orders"}, []string{"billing", "shipping"}, nil},
		{"one without topics", []string{"", "orders"}, []string{"shipping"}, []string{"billing"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in, out := SplitPartitions(&Request{Body: withVersion(8, fetchOffsets(tt.topics...))}, to("orders"))
			if diff := cmp.Diff([][]string{tt.in, tt.out}, [][]string{names(in), names(out)}); diff != "" {
				t.Errorf("in and out (-want +got):\n%s", diff)
			}
		})
	}
}

func TestMergeResponsesOfGroups(t *testing.T) {
	response := func(group, topic string) *kmsg.OffsetFetchResponse {
		resp := withVersion(9, kmsg.NewPtrOffsetFetchResponse())
		resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: group, Topics: []kmsg.OffsetFetchResponseGroupTopic{{Topic: topic}}}}
		return resp
	}
	got := MergeResponses(MergeResponses(response("billing", "orders"), response("shipping", "orders")), response("billing", "audit"))
	want := response("billing", "orders")
	want.Groups[0].Topics = append(want.Groups[0].Topics, kmsg.OffsetFetchResponseGroupTopic{Topic: "audit"})
	want.Groups = append(want.Groups, response("shipping", "orders").Groups...)
	if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(kmsg.Tags{}), cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("merged response (-want +got):\n%s", diff)
	}
}

func TestFillTopicNamesOfGroups(t *testing.T) {
	req := fetchOffsets("", "kept")
	req.Groups[0].Topics = []kmsg.OffsetFetchRequestGroupTopic{{TopicID: [16]byte{1}}}
	FillTopicNames(req, func([16]byte) string { return "orders" })
	if diff := cmp.Diff([]TopicPartition{{"kept", 0}}, partitionsIn(req)); diff != "" || req.Groups[0].Topics[0].Topic != "orders" {
		t.Errorf("the request is %+v (%s)", req, diff)
	}
}
