package sweep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// TestEventsWithDifferentKeys lets the worker of a saved application read a further partition, which has no record.
func TestEventsWithDifferentKeys(t *testing.T) {
	for partition, want := range []string{"keep their order only while it has one partition", "OfPartition:true IsByChance:true"} {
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
		if got := fmt.Sprintf("%+v %+v", profile.UntriedLags, profile.Lags); !strings.Contains(got, want) {
			t.Errorf("with partition %d: got %s, want %q", partition, got, want)
		}
	}
}
