package api

import (
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A topic that is created again begins at offset 0. Its records have nothing to do with those of the old topic.
func TestUpstreamTopicCreatedAgain(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for _, name := range []string{"through the gateway", "by another client of the cluster"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := meanDamage(t, kafkatest.RunT(t, kafkatest.Topic("orders", 1)))
			gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
			by := gateway
			if name != "through the gateway" {
				by = cluster
			}
			once := []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}
			produce(t, newClient(t, gateway, once...), 0, 5)
			createAgain(t, by)
			if err := cluster.Fault("disconnect after produce"); err != nil {
				t.Fatal(err)
			}
			produce(t, newClient(t, gateway, once...), 0, 1)
			server.Of(gateway).Finish(t.Context())
			v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			if len(v.Topics) != 2 || !v.Topics[0].Deleted || v.Topics[0].State != kafkatest.ExactlyOnce || v.Topics[1].Totals[verdict.Duplicated] != 1 {
				t.Errorf("got %s, want a deleted topic that is exactly once, and a new one with a duplicated record", v)
			}
		})
	}
}

// createAgain deletes the topic orders and creates it.
func createAgain(t *testing.T, b *kafkatest.Broker) {
	t.Helper()
	admin := kadm.NewClient(newClient(t, b))
	if _, err := admin.DeleteTopic(t.Context(), "orders"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.CreateTopic(t.Context(), 1, 1, nil, "orders"); err != nil {
		t.Fatal(err)
	}
}

func TestTopicCreatedAgainAfterReset(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	client := newClient(t, b)
	produce(t, client, 0, 5)
	b.Reset()
	createAgain(t, b)
	produce(t, newClient(t, b), 0, 3)
	v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.Topics) != 1 || v.Topics[0].Counts.Records != 3 {
		t.Errorf("got %s, want 3 records", v)
	}
}
