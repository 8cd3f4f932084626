package api

import (
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestEligibleLeader writes a record with acks=1 while the follower is down, and brings back only the follower.
func TestEligibleLeader(t *testing.T) {
	for _, tt := range []struct {
		name    string
		down    func(*fencepost.Broker) error
		elected bool
	}{
		{"stopped", func(b *fencepost.Broker) error { return b.StopBroker(2) }, true},
		{"crashed", func(b *fencepost.Broker) error { return b.CrashBroker(2, fencepost.Crash{}) }, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			b := fencepost.RunT(t, fencepost.Brokers(2), fencepost.Topic("orders", 1, "min.insync.replicas=2", "unclean.leader.election.enable=false"))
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
			v, err := b.Verdict(t.Context(), fencepost.Query{Final: true})
			must(err)
			if lost := len(records) == 0; lost != tt.elected || lost != (v.State == fencepost.NotExactlyOnce) {
				t.Errorf("got %d records and %v", len(records), v)
			}
		})
	}
}
