package api

import (
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestEligibleLeader writes a record with acks=1 while the follower is down, and brings back only the follower.
func TestEligibleLeader(t *testing.T) {
	for _, tt := range []struct {
		name    string
		down    func(*kafkatest.Broker) error
		elected bool
	}{
		{"stopped", func(b *kafkatest.Broker) error { return b.StopBroker(2) }, true},
		{"crashed", func(b *kafkatest.Broker) error { return b.CrashBroker(2, kafkatest.Crash{}) }, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			b := kafkatest.RunT(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 1, "min.insync.replicas=2", "unclean.leader.election.enable=false"))
			must(tt.down(b))
			client := newClient(t, b, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
			produce(t, client, 0, 1)
			client.Close()
			b.CheckExactlyOnce(t, "orders") // consumers cannot read the record, but it is stored
			must(b.StopBroker(1))
			must(b.StartBroker(2))
			if leader := b.Leader("orders", 0); (leader == 2) != tt.elected {
				t.Errorf("got the leader %d", leader)
			}
			must(b.StartBroker(1))
			records, err := b.Records("orders")
			must(err)
			v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
			must(err)
			if lost := len(records) == 0; lost != tt.elected || lost != (v.State == kafkatest.NotExactlyOnce) {
				t.Errorf("got %d records and %v", len(records), v)
			}
		})
	}
}
