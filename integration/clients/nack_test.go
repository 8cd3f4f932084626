package clients

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestNack checks that each client can write although Metadata has an older leader epoch than the Produce responses.
func TestNack(t *testing.T) {
	t.Parallel()
	const records = 8
	for _, c := range stockClients {
		if c.isTool || c.missing == "idempotence" || c.failsOnNewLeader {
			continue
		}
		t.Run(strings.ReplaceAll(c.name, "/", "-"), func(t *testing.T) {
			t.Parallel()
			c.require(t)
			b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("nack before produce"), kafkatest.Fault("nack after produce times=all"))
			for _, r := range c.produce(t, b.Bootstrap(), []string{fmt.Sprintf("orders,%d,none,1,idempotent", records)})["orders"] {
				if r.Error != "" {
					t.Errorf("record %d got the error %s", r.N, r.Error)
				}
			}
			b.Expect("orders", records)
			b.CheckExactlyOnce(t, "orders")
		})
	}
}
