package sweep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// TestEventsWithDifferentKeys lets the worker of a saved application read a further partition, which has no record.
func TestEventsWithDifferentKeys(t *testing.T) {
	for partition, hasLag := range []bool{false, true} {
		program, runs := (&recordedSweep{
			design: "read-model-api", requests: "amounts.http", schema: model, processes: list{"api=read-model-api", "worker=read-model commits-first"},
		}).load(t)
		for _, r := range runs {
			for _, life := range r.Trace.Lives {
				if len(life.Positions) > 0 {
					life.Positions[trace.Partition{Topic: "orders", Partition: int32(partition)}] = trace.Position{}
				}
			}
		}
		profile := calibrate(t, program, runs).Profile
		if got := fmt.Sprintf("%+v", profile.Lags); strings.Contains(got, "OfPartition:true IsByChance:true") != hasLag {
			t.Errorf("with partition %d: got the lags %s", partition, got)
		}
		if !hasLag {
			var reasons []string
			for _, u := range profile.UntriedLags {
				reasons = append(reasons, u.Why)
			}
			savedtext.Check(t, "means: the events keep their order only while the topic has one partition", strings.Join(reasons, "\n"))
		}
	}
}
