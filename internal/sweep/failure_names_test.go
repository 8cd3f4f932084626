package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// The saved service has lost the invoice of o-01. Here it writes that order to a topic which has o-02 in every run.
func TestFailureTopicInUse(t *testing.T) {
	for _, c := range []struct {
		topic    string
		givenUp  []string
		outcome  cell.Outcome
		suggests bool
	}{
		{"orders.DLT", nil, cell.Moved, false},
		{"orders.failed", nil, cell.Lost, true},
		{"orders.failed", []string{"orders.failed"}, cell.Moved, false},
		{"errors", nil, cell.Lost, true},
		{"orders.large", nil, cell.Lost, false},
	} {
		saved := recordedSweep{design: "relay", bug: "logs-errors"}
		program, runs := saved.load(t)
		program.GivenUp = c.givenUp
		for _, r := range runs {
			writes(c.topic, `{"id": "o-02"}`)(program, r)
		}
		writes(c.topic, `{"id": "o-01", "customer": "bob", "cents": 1}`)(program, runs[len(runs)-1])
		runs = slices.Insert(runs, 2, runs[0]) // o-02 is now a kind of its own, for which the sweep plays a further run
		cells := judge(t, program, runs).Cells
		got, said := cells[len(cells)-1], ""
		for _, p := range got.Problems {
			said += "\n" + p.Text + ": " + p.Because
		}
		if got.Outcome != c.outcome || strings.Contains(said, "--given-up "+c.topic) != c.suggests {
			t.Errorf("%+v: got %s:%s", c, got.Outcome, said)
		}
	}
}
