package api

import (
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDialReachesEachBrokerWithPorts(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Fault("observe before list_groups node=3 name=third"))
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Broker(3).Request(t.Context(), kmsg.NewPtrListGroupsRequest()); err != nil {
		t.Fatal(err)
	}
	if n, err := b.Fired("third"); n != 1 {
		t.Errorf("broker 3 has got %d requests (%v), want 1", n, err)
	}
}
