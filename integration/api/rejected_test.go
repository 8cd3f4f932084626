package api

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rejectedLog fails a test, and returns its log without the events.
func rejectedLog(f *fakeT, b *kafkatest.Broker) string {
	events := b.Events()
	f.Errorf("the test has failed")
	f.end()
	return f.logWithout(events)
}

func TestFailedTestLogsRejectedRequests(t *testing.T) {
	t.Run("one line for each API and error", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Seed(42), kafkatest.Topic("orders", 1, "max.message.bytes=100"), kafkatest.Fault("error INVALID_REQUEST before list_groups"))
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
		got := rejectedLog(&f, b)
		for name, want := range map[string]int{"TOPIC_ALREADY_EXISTS": 1, "MESSAGE_TOO_LARGE": 1, "UNKNOWN_TOPIC_OR_PARTITION": 1, "ListGroups": 0} {
			if n := strings.Count(got, name); n != want {
				t.Errorf("got %s %d times, want %d:\n%s", name, n, want, got)
			}
		}
		savedtext.Check(t, "", got)
	})
	t.Run("at most ten lines", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Seed(42))
		client := newClient(t, b)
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
		got := rejectedLog(&f, b)
		if !strings.Contains(got, "SyncGroup") || strings.Contains(got, "JoinGroup") {
			t.Errorf("want only the last ten requests:\n%s", got)
		}
		savedtext.Check(t, "", got)
	})
}
