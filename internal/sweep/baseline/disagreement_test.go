package baseline

import (
	"errors"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestWithEvidence(t *testing.T) {
	failed := trace.Act{Event: trace.Event{Kind: trace.Called, Process: "relay", Dependency: "DB", Text: "SELECT ?", Error: "SQLSTATE 53400"}}
	first := &recording.Recording{Printed: []recording.Printed{{Process: "api", Output: "up\x1b[2J\n"}, {Process: "relay"}}}
	second := &recording.Recording{Acts: []trace.Act{failed, failed}, Printed: []recording.Printed{{Process: "relay", Output: "no slot\n"}}}
	const want = `they disagree
the output of api in the first run:
  up\x1b[2J
errors in the second run:
  relay got SQLSTATE 53400 from DB for "SELECT ?"
the output of relay in the second run:
  no slot`
	if got := withEvidence(errors.New("they disagree"), first, second).Error(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
