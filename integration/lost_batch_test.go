package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestLostBatch crashes the leader before a follower has the second of three records.
func TestLostBatch(t *testing.T) {
	t.Parallel()
	const rule = "crash lose after produce nth=2"
	for client, settings := range map[string][]string{"Java": nil, "confluent-kafka": commandtest.ConfluentFastRetries} {
		for acks, want := range map[string]int{"1": 2, "all": 3} {
			t.Run(client+" with acks="+acks, func(t *testing.T) {
				t.Parallel()
				b := startBroker(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
				out := b.runWriter(t, client, slices.Concat([]string{"3", "each", "acks=" + acks}, settings)...)
				if records, err := b.Records("orders"); err != nil || len(records) != want || strings.Count(out, "acknowledged") != 3 {
					t.Fatalf("%d records are stored (%v), want %d of 3 acknowledged ones:\n%s", len(records), err, want, out)
				}
				if acks == "all" {
					b.CheckExactlyOnce(t, "orders")
					return
				}
				v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
				if err != nil || len(v.Topics[0].Findings) != 1 {
					t.Fatalf("want one finding (%v):\n%s", err, v)
				}
				if f := v.Topics[0].Findings[0]; f.Kind != "falsely_acknowledged" || !strings.Contains(f.First, "o-1") || f.Rule != rule || !strings.Contains(f.Advice, "acks=all") {
					t.Errorf("want o-1 as falsely acknowledged, with the rule and acks=all:\n%s", v)
				}
			})
		}
	}
}
