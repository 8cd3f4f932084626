package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file announces each bug while the sweep goes on.

// announce reports the bugs of a confirmed cell that none of the earlier ones has. It returns all confirmed cells.
func (s *session) announce(c *result.CellResult, earlier []result.CellResult) []result.CellResult {
	if !c.IsConfirmed() {
		return earlier
	}
	confirmed := append(earlier, *c)
	for _, f := range result.FindingsOf(confirmed) {
		if !f.Breaks || !f.IsBug() || !slices.Equal(f.Cells, []string{c.Name()}) {
			continue
		}
		f.Problem.Problem = judge.Problem{Outcome: f.Outcome, Sink: f.Sink, Text: f.Text, Cause: f.Cause, Advice: f.Advice, Process: f.Process} // the rest is shared with the cell
		f.Redact(s.secrets().Learn(c.Output, c.FirstOutput))
		s.report(Progress{Found: &f})
	}
	return confirmed
}
