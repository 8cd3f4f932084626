package report

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// SingleText returns what a single run adds to the report of the verdict.
func SingleText(r *result.SingleResult) string {
	var s strings.Builder
	if r.Restarts > 0 {
		fmt.Fprintf(&s, "the program was started again %s\n", text.Plural(r.Restarts, "time"))
	}
	switch {
	case r.Whole && r.Compared:
		s.WriteString("the outputs are as without faults\n")
	case r.Whole:
		fmt.Fprintf(&s, "each input record has its output (%d)\n", r.Input)
	case r.Compared:
		s.WriteString("the outputs are not as without faults\n")
	}
	for _, p := range r.Problems {
		fmt.Fprintf(&s, "  %s  %s\n", p.Outcome, p.Text)
		if p.Because != "" {
			fmt.Fprintf(&s, "    %s\n", p.Because)
		}
		if (p.Breaks || p.Outcome == cell.Undecided) && p.Advice != "" {
			fmt.Fprintf(&s, "    to do: %s\n", p.Advice)
		}
	}
	if r.Unfinished > 0 {
		fmt.Fprintf(&s, "  unfinished  the program has not committed %s that the outputs lack\n", text.Plural(r.Unfinished, "input record"))
	}
	if r.Note != "" {
		s.WriteString(r.Note + "\n")
	}
	return text.PrintableLines(s.String())
}
