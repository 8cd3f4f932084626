package judge

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has what differs in the combined cells of a program that ends, in which a send fails for good.

// isLoss is ended.IsLoss, also for the outcomes of a comparison.
func isLoss(o cell.Outcome, v *verdict.Report) bool { return o == cell.Lost || ended.IsLoss(o, v) }

// explainCombined adds to a problem of a combined cell its other names, and the flag for a program that keeps a failed record.
func explainCombined(p *Problem, c cell.Cell, v *verdict.Report) {
	for _, name := range otherNames(p.Outcome, v) {
		p.Aliases = append(p.Aliases, Alias{Outcome: name, Allows: true})
	}
	if !isLoss(p.Outcome, v) {
		return
	}
	allowed := p.Outcome
	if allowed == ended.WrongCount {
		allowed = ended.Missing // which covers both phases
	}
	if p.Advice == "" {
		p.Advice = "report the error of each send that fails"
	}
	p.Advice += fmt.Sprintf("; if the program keeps the record for its next run, and consumers drop duplicates, use --allow %s", text.ShellWord(c.Fault+"="+string(allowed)))
}

// otherNames returns the outcomes that the same mistake has after a single fault. Users have those in --allow and in earlier reports.
func otherNames(o cell.Outcome, v *verdict.Report) (names []cell.Outcome) {
	switch {
	case isLoss(o, v):
		names = append(names, ended.Missing)
		if ended.HasKind(v, verdict.Unconfirmed) { // produce/after/fatal calls this run unconfirmed, whatever it lacks
			names = append(names, ended.Unconfirmed)
		}
	case o == cell.Duplicated, o == ended.ProbablyDuplicated, o == ended.WrongCount: // only a client's own retry keeps the timestamp
		names = append(names, cell.Duplicated, ended.ProbablyDuplicated)
	}
	return names
}

// notGivenUpWithin is ended.NotGivenUp in real time, where the time limit of a run may have shortened the outage.
func notGivenUpWithin(timeout time.Duration, r *fault.Retrying) cell.Untried {
	var u cell.Untried
	u.What, u.Why = ended.NotGivenUp(r)
	if length := ended.OutageWithin(timeout); length < ended.RealOutage {
		u.Why += fmt.Sprintf("; your --timeout ends the outage after %s", length)
	}
	return u
}
