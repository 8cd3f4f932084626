package integration

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestInitProducerIDFaults disturbs InitProducerId with each kind of fault. A producer of
// franz-go may then fail to write the first record, but the log must have exactly the records
// that it reported as written.
func TestInitProducerIDFaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		action   string
		recovers bool // the second record is written
	}{
		{"drop", true},
		{"disconnect", true},
		{"error COORDINATOR_LOAD_IN_PROGRESS", true},
		{"error CLUSTER_AUTHORIZATION_FAILED", false},
		{"delay 50ms", true},
	} {
		for _, phase := range []string{"before", "after"} {
			t.Run(c.action+" "+phase, inVirtualTime(func(t *testing.T) {
				rule := fmt.Sprintf("%s %s init_producer_id", c.action, phase)
				b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
				cl := b.client(t, append(append(commandtest.FastRetries(), commandtest.ShortTimeouts()...),
					kgo.DefaultProduceTopic("orders"), kgo.RetryTimeout(20*time.Second))...)

				var acknowledged []string
				for n := range 2 {
					ctx, cancel := context.WithTimeout(t.Context(), commandtest.Timeout)
					err := cl.ProduceSync(ctx, kgo.KeyStringRecord(key(n), "value")).FirstErr()
					cancel()
					if err == nil {
						acknowledged = append(acknowledged, key(n))
					}
					if n == 1 && c.recovers != (err == nil) {
						t.Errorf("the second record: %v", err)
					}
				}
				records, err := b.Records("orders")
				if err != nil {
					t.Fatal(err)
				}
				var stored []string
				for _, r := range records {
					stored = append(stored, string(r.Key))
				}
				if fmt.Sprint(stored) != fmt.Sprint(acknowledged) {
					t.Errorf("acknowledged %q, stored %q", acknowledged, stored)
				}
				if fired, _ := b.Fired(rule); fired != 1 {
					t.Errorf("the rule fired %d times", fired)
				}
				if len(stored) > 0 {
					b.CheckExactlyOnce(t, "orders")
				}
			}))
		}
	}
}
