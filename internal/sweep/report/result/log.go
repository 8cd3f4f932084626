package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
)

// quoteLog gives each problem of a cell what is new in the program's log.
func (c *CellResult) quoteLog(r *recording.Recording, b *baseline.Baseline) {
	for i := range c.Problems {
		p := &c.Problems[i]
		if p.Outcome == cell.CouldNotRun {
			continue // its error has the log
		}
		namesRecord := func(entry string) bool {
			if !p.Record.IsSet() {
				return false
			}
			inputs, _ := b.Spec.Input.Index.Carried(&compare.Record{Value: []byte(entry)})
			return slices.Contains(inputs, p.Record.Index())
		}
		p.Log = r.Log.Quote(&b.UsualLog, logs.Focus{Fault: r.StartOfFault(), NamesRecord: namesRecord, NoRecovery: p.IsWithoutRecovery()})
	}
}

// WithoutLogsOfPasses returns a copy of a result without the logs of the cells that pass. Nobody needs those,
// and a log may have a secret that no rule recognizes.
func (r *Result) WithoutLogsOfPasses() *Result {
	shown := *r
	shown.Cells, shown.Findings = slices.Clone(r.Cells), slices.Clone(r.Findings)
	for i := range shown.Cells {
		c := &shown.Cells[i]
		if c.needsLog() {
			continue
		}
		c.Output, c.FirstOutput, c.Problems = "", "", slices.Clone(c.Problems)
		for j := range c.Problems {
			c.Problems[j].Log = nil
		}
	}
	for i := range shown.Findings {
		if f := &shown.Findings[i]; f.Log != nil && !r.Cell(f).needsLog() {
			f.Log = nil
		}
	}
	return &shown
}

// needsLog reports whether something has gone wrong in a cell, even if a flag lets it pass.
func (c *CellResult) needsLog() bool {
	if c.Breaks || c.IsOpen || c.Outcome == cell.Undecided {
		return true
	}
	return slices.ContainsFunc(c.Problems, func(p Problem) bool { return p.IsWrong || p.IsBug() })
}
