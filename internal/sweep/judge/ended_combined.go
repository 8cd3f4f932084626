package judge

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has what differs in the combined cells of a program that ends, in which a send fails for good.

// explainCombined adds to a problem of a combined cell its other names, and the flag for a program that keeps a failed record.
func explainCombined(p *Problem, c cell.Cell, v *verdict.Report) {
	for _, name := range ended.OtherNames(c, p.Outcome, v) {
		p.Aliases = append(p.Aliases, Alias{Outcome: name, Allows: true})
	}
	if !ended.IsLoss(p.Outcome, v) {
		return
	}
	if p.Advice == "" {
		p.Advice = "report the error of each send that fails"
	}
	p.Advice += "; if the program keeps the record for its next run, and consumers drop duplicates, use --allow " + text.ShellWord(ended.AllowKeeping(c, p.Outcome))
}
