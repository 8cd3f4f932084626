package api

import (
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestGroupsOverHTTP commits offsets and reads how far the group is behind.
func TestGroupsOverHTTP(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Brokers(brokers), kafkatest.Topic("orders", 1))
		if got := call(t, b, "GET", "/groups", ""); got != "[]\n" {
			t.Errorf("got %s, want no groups", got)
		}
		call(t, b, "POST", "/records/orders", `[{"value": "1"}, {"value": "2"}, {"value": "3"}]`)
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		offsets := kadm.Offsets{}
		offsets.AddOffset("orders", 0, 1, -1)
		if err := kadm.NewClient(client).CommitAllOffsets(t.Context(), "billing", offsets); err != nil {
			t.Fatal(err)
		}
		const want = `[{"group":"billing","state":"Empty","partitions":[{"topic":"orders","partition":0,"committed":1,"lag":2,"position":-1}]}]` + "\n"
		if got := call(t, b, "GET", "/groups", ""); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
