package services

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// TestWrongAmountAmongRepeats has a service that repeats all work, as it may, and adds one amount without its rate. The balance then looks as
// if each record but that one had been added twice.
func TestWrongAmountAmongRepeats(t *testing.T) {
	r := sweepDesign(t, designOf(2000097), only("STORE/before/cut/1"))
	if r.Broken != len(r.Cells) || r.Findings[0].Mistake != cause.GoesOnWrongly {
		t.Error(r)
	}
}
