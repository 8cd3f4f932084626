package baseline

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestBulkCalls(t *testing.T) {
	call := func(dependency string, writes bool, records ...int) trace.Act {
		return trace.Act{Event: trace.Event{Kind: trace.Called, Dependency: dependency}, Writes: writes, Carries: trace.Carries{Inputs: records}}
	}
	acts := []trace.Act{call("ONE_RECORD", true, 1, 1), call("READ", false, 1, 2), call("BULK", true, 1, 2), call("BULK", true, 3, 4)}
	if got := bulkCalls(acts); !slices.Equal(got, []string{"BULK"}) {
		t.Errorf("got %q, want only BULK", got)
	}
}
