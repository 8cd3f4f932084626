package api

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rejectedLog fails a test, and returns the lines of its log about rejected requests.
func rejectedLog(f *fakeT) []string {
	f.Errorf("the test has failed")
	f.end()
	_, section, _ := strings.Cut(strings.Join(f.logs, "\n"), "the broker has rejected these requests, the latest first:\n")
	return strings.Split(section, "\n")
}

func TestFailedTestLogsRejectedRequests(t *testing.T) {
	t.Run("one line for each API and error", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Topic("orders", 1, "max.message.bytes=100"), kafkatest.Fault("error INVALID_REQUEST before list_groups"))
		client := newClient(t, b, kgo.ProducerBatchCompression(kgo.NoCompression()))
		admin := kadm.NewClient(client)
		for partition := range int32(3) {
			var offsets kadm.Offsets
			offsets.AddOffset("orders", partition, 1, -1)
			admin.CommitOffsets(t.Context(), "billing", offsets)
		}
		admin.ListGroups(t.Context())
		client.ProduceSync(t.Context(), kgo.SliceRecord(make([]byte, 200)))
		admin.CreateTopic(t.Context(), 1, 1, nil, "orders")
		want := []string{
			`  CreateTopics: TOPIC_ALREADY_EXISTS for topic "orders", client "kgo": Topic 'orders' already exists.`,
			`  Produce: MESSAGE_TOO_LARGE for topic "orders", partition 0, client "kgo"`,
			`  OffsetCommit: UNKNOWN_TOPIC_OR_PARTITION 2 times, last for group "billing", topic "orders", partition 2, client "kgo"`,
		}
		got := rejectedLog(&f)
		if len(got) != len(want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		for i := range want {
			if !strings.HasPrefix(got[i], want[i]) {
				t.Errorf("got %q, want %q", got[i], want[i])
			}
		}
	})
	t.Run("at most ten lines", func(t *testing.T) {
		var f fakeT
		client := newClient(t, kafkatest.RunT(&f))
		broker := client.SeedBrokers()[0]
		for _, req := range []kmsg.Request{
			kmsg.NewPtrHeartbeatRequest(), kmsg.NewPtrJoinGroupRequest(), kmsg.NewPtrSyncGroupRequest(), kmsg.NewPtrLeaveGroupRequest(),
			kmsg.NewPtrEndTxnRequest(), kmsg.NewPtrAddOffsetsToTxnRequest(), kmsg.NewPtrOffsetDeleteRequest(), kmsg.NewPtrConsumerGroupHeartbeatRequest(),
			kmsg.NewPtrShareGroupHeartbeatRequest(), &kmsg.DeleteGroupsRequest{Groups: []string{"none"}},
			&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{"none"}}, &kmsg.CreateTopicsRequest{Topics: make([]kmsg.CreateTopicsRequestTopic, 1)},
		} {
			if _, err := broker.Request(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}
		if got := rejectedLog(&f); len(got) != 11 || got[10] != "  and 2 earlier kinds" {
			t.Errorf("got %q", got)
		}
	})
}
