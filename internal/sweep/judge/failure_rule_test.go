package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// A run with one record alone may replace the cause of a problem.
func TestReplacedCauseHasFailureRule(t *testing.T) {
	var p Problem
	for _, c := range []struct {
		mistake cause.Mistake
		rules   int
	}{{cause.CommitsPastFailure, 1}, {cause.CommitsPastFailure, 1}, {cause.ForgetsState, 0}} {
		p.setCause(&cause.Cause{Mistake: c.mistake, Advice: "change it"})
		if got := strings.Count(p.Advice, cause.WithFailureRule("")); got != c.rules || p.LeadsToRetry != (c.rules > 0) {
			t.Errorf("%s: %s", c.mistake, p.Advice)
		}
	}
}
