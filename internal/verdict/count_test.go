package verdict

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
)

func TestCountAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		count                check.Count
		totals               map[Kind]int
		advice, afterFailure string
	}{
		"too few":                   {check.Count{Want: 3, Have: 2}, nil, adviceOnShortage, ""},
		"lost with acks=1":          {check.Count{Want: 3, Have: 2}, map[Kind]int{FalselyAcknowledged: 1}, "", ""},
		"rejected or not committed": {check.Count{Want: 3, Have: 1}, map[Kind]int{Missing: 1, NeverCommitted: 1}, "", ""},
		"partly explained":          {check.Count{Want: 3, Have: 1}, map[Kind]int{Missing: 1}, adviceOnShortage, ""},
		"a loss and two copies":     {check.Count{Want: 3, Have: 4, Extra: 2}, map[Kind]int{Missing: 1, Duplicated: 2}, "", ""},
		"too many":                  {check.Count{Want: 3, Have: 4}, map[Kind]int{Missing: 1}, adviceOnSurplus, adviceOnSurplus},
	} {
		t.Run(name, func(t *testing.T) {
			topic := Topic{Totals: c.totals, Expected: new(uint64(c.count.Want)), committed: uint64(c.count.Have)}
			topic.Findings = []Finding{topic.countFinding(&c.count)}
			if got := AfterFailure(Report{Topics: []Topic{topic}}).Topics[0].Findings[0].Advice; got != c.afterFailure {
				t.Errorf("after a failure: got %q, want %q", got, c.afterFailure)
			}
			if got := topic.Findings[0].Advice; got != c.advice {
				t.Errorf("got %q, want %q", got, c.advice)
			}
		})
	}
}
