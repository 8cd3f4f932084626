//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestExcuses follows the advice of each report with the flag that it names.
func TestExcuses(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, c := range []struct {
		bug, flag string
		want      cell.Outcome
		breaks    bool
		says      string
	}{
		{"retries-without-amount", "", cell.WrongValue, true, "--ignore invoices.value.cents"},
		{"retries-without-amount", "--ignore=invoices.value.cents", cell.ExactlyOnce, false, ""},
		{"logs-to-topic", "", cell.Lost, true, "results"},
		{"gives-up", "", cell.Undecided, false, "--given-up results"},
		{"gives-up", "--given-up=VOID", cell.GivenUp, false, ""},
	} {
		t.Run(c.bug+" "+c.flag, func(t *testing.T) {
			t.Parallel()
			cell := sweepService(t, nil, "forward", c.bug, strings.Fields("--only fatal "+c.flag)...).Cells[0]
			var said string
			for _, p := range cell.Problems {
				said += p.Because + p.Advice
			}
			if cell.Outcome != c.want || cell.Breaks != c.breaks || !strings.Contains(said, c.says) {
				t.Errorf("%s, breaks=%v; want %s and %q:\n%s", cell.Outcome, cell.Breaks, c.want, c.says, cell.Report)
			}
		})
	}
}
