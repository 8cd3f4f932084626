package schedule

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A failure record is a row or a record that a failure leaves outside the usual flow, and that lacks the value of the unit. It may be how the program
// gives the unit up, or only a log. This file tells them apart: a program that relies on a write does not go on if the write fails.

// maxFailedSinks is the number of sinks whose first write fails.
const maxFailedSinks = 10

// failureRecords is for a loss that a failure record has left undecided. This time the first write to each new sink fails, too.
var failureRecords = &reason{
	name: "with failing failure records", may: convict | doubt | settle, isAboutRun: true,
	applies: func(_ *Scheduler, a attempt) bool { return !a.result.Breaks && a.has(mayBeOnlyLogged) },
	change: func(_ *Scheduler, first attempt, next *setup) bool {
		for _, sink := range failingSinks(first) {
			at, _ := play.FirstWriteTo(sink, first.recording.Writes)
			next.trial.FailedWrites = append(slices.Clip(next.trial.FailedWrites), at)
		}
		return len(next.trial.FailedWrites) > len(first.trial.FailedWrites)
	},
	merge: func(s *Scheduler, first, again attempt) attempt {
		if !again.has(isLoss) {
			return first
		}
		for i, p := range again.result.Problems {
			if isLoss(p) {
				again.result.Problems[i].AddReason("the first write to " + phrase.PlaceList(failingSinks(first)) + " failed, too, so nothing records the failure")
			}
		}
		first.result.Problems = slices.DeleteFunc(first.result.Problems, mayBeOnlyLogged) // that doubt is decided
		return takeIfDamaged(s, first, again)
	},
}

func mayBeOnlyLogged(p result.Problem) bool { return p.MayBeOnlyLogged }

func isLoss(p result.Problem) bool {
	return p.IsWrong && !p.IsApart && slices.Contains([]cell.Outcome{cell.Lost, cell.HalfDone, cell.WrongValue}, p.Outcome)
}

// failingSinks returns the sinks outside the usual flow whose first write can fail.
func failingSinks(a attempt) []string {
	sinks := lists.Filter(a.result.SideSinks(), func(sink string) bool {
		_, ok := play.FirstWriteTo(sink, a.recording.Writes)
		return ok
	})
	return sinks[:min(len(sinks), maxFailedSinks)]
}
