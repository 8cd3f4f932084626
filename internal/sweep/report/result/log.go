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
