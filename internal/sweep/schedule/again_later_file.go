package schedule

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// laterFile is for a run whose next input file may have come too soon. For example, a program commits an order that it has moved to a
// retry topic, and then gets its payment. So that file now waits for as long as the first run has gone on writing.
var laterFile = &reason{
	name: "with a later file", may: replace, isSecondRun: true,
	applies: func(_ *Scheduler, a attempt) bool {
		return a.needsSecondRun() && a.recording.NextFileAt > 0 && a.has(result.DependsOnOrder)
	},
	change: func(_ *Scheduler, first attempt, next *setup) bool {
		rec, t := first.recording, &next.trial
		lastWrite := rec.NextFileAt
		for _, a := range rec.Acts {
			if a.Writes {
				lastWrite = max(lastWrite, a.Ended)
			}
		}
		t.FileDelay = time.Duration((lastWrite-rec.StartOfFault())*float64(time.Second)) + first.baseline.Spec.Timers.Quiet
		t.Purpose, t.ExtraTime = trial.Confirm, t.ExtraTime+t.FileDelay
		return true
	},
	merge: func(_ *Scheduler, first, again attempt) attempt {
		if again.result.Outcome == cell.NotReached || again.has(result.DependsOnOrder) {
			first.result.AddSecondRun(again.result)
			return first
		}
		return again
	},
}
