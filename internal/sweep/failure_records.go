package sweep

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A failure record is a row or a record that a failure leaves outside the usual flow, and that lacks the value of the unit. It may be how the program
// gives the unit up, or only a log. This file tells them apart: a program that relies on a write does not go on if the write fails.

// maxFailedSinks is the number of sinks whose first write fails.
const maxFailedSinks = 10

// failFailureRecords plays a cell again in which a failure record has left a loss undecided. This time the first write to each new sink fails, too.
// It returns the new result if the unit is then lost.
func (s *scheduler) failFailureRecords(ctx context.Context, b *baseline.Baseline, t trial.Trial, first result.CellResult, rec *recording.Recording) result.CellResult {
	if first.Breaks || !slices.ContainsFunc(first.Problems, func(p result.Problem) bool { return p.MayBeOnlyLogged }) || ctx.Err() != nil {
		return first
	}
	var sinks []string
	for _, sink := range first.SideSinks() {
		if at, ok := play.FirstWriteTo(sink, rec.Writes); ok && len(sinks) < maxFailedSinks {
			sinks, t.FailedWrites = append(sinks, sink), append(t.FailedWrites, at)
		}
	}
	if sinks == nil {
		return first
	}
	again, _ := s.playOnce(ctx, b, t)
	first.Seconds += again.Seconds
	isLoss := func(p result.Problem) bool {
		return p.IsWrong && slices.Contains([]cell.Outcome{cell.Lost, cell.HalfDone, cell.WrongValue}, p.Outcome)
	}
	if !slices.ContainsFunc(again.Problems, isLoss) {
		return first
	}
	for i, p := range again.Problems {
		if isLoss(p) {
			again.Problems[i].AddReason("the first write to " + phrase.PlaceList(sinks) + " failed, too, so nothing records the failure")
		}
	}
	if !again.ReportsDamage() {
		first.Problems = lists.Filter(first.Problems, func(p result.Problem) bool { return !p.MayBeOnlyLogged }) // that doubt is decided
		first.AddDamageOf(again)
		return first
	}
	again.Seconds = first.Seconds
	again.KeepNotesOf(first)
	return again
}
