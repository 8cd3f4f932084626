package sweep

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/sweep/schedule"
)

// This file checks that an extracted Spring Boot jar behaves like the user's command. A class archive does not help with nested jars,
// but extracting them changes the jar's path and its class loader. So the sweep begins again with the user's command in these cases:
//
//   - The extracted program fails without faults.
//   - It writes other records than the first run, which keeps the user's command. Another value in one field, such as the path of
//     the jar, is not noticed.
//   - A broken cell passes when it is repeated with the user's command. Only one such cell is checked.
//
// A bug that only the real jar has can show only in the cell of keepCommandAtError. The others miss it, so a pass names the extraction.

const extractionDiffers = "a run with the extracted Spring Boot jar has failed or differs, so the sweep begins again with your command" + plainStartsHint

// errOnlyExtractedBreaks ends a sweep that has to begin again with the user's command.
var errOnlyExtractedBreaks = errors.New("a cell breaks only with the extracted jar")

// keepCommandAtError lets the first trial with a permanent error start the user's jar, because no run without faults comes to the code
// that handles it. For example, a dead letter from CompletableFuture.runAsync fails only there, because that thread cannot load nested jars.
func keepCommandAtError(trials []trial.Trial) {
	first := slices.IndexFunc(trials, func(t trial.Trial) bool { return t.Fault == cell.Fatal })
	if first < 0 { // a program without Produce requests meets such an error as a write that fails at every attempt
		first = slices.IndexFunc(trials, func(t trial.Trial) bool { return t.Fault == cell.Outage && t.Point.Dependency != "" })
	}
	if first >= 0 {
		trials[first].KeepsCommand = true
	}
}

// withCommand returns a calibrator for the first runs. They keep the user's command, so that a run with an extracted jar has to agree with them.
func (c calibrator) withCommand() calibrator {
	c.at.KeepsCommand = c.checksJars
	return c
}

// A commandError is from a run with the user's command.
type commandError struct{ error }

func (e commandError) Unwrap() error { return e.error }

func mayBeDueToExtraction(err error) bool {
	_, isOfCommand := errors.AsType[commandError](err)
	_, isOfBoth := errors.AsType[baseline.NoEffectError](err)
	return !isOfCommand && !isOfBoth
}

// compareExtracted counts the records of a program that ends, because its outputs may not be compared.
func (c calibrator) compareExtracted(ctx context.Context, given, extracted *recording.Recording) (err error) {
	if extracted == given {
		extracted, err = c.play(ctx, play.EndsWithoutFaults, trial.Trial{})
	}
	if err == nil && !maps.Equal(given.Survey.Workload.Records, extracted.Survey.Workload.Records) {
		return errors.New("the extracted jar writes another number of records")
	}
	return err
}

// breaksOnlyExtracted plays one broken cell with the user's command. A program may find a setting by the path of its jar, such as
// idempotence, and no run without faults shows the lack of that.
func (s *session) breaksOnlyExtracted(b *baseline.Baseline, trials []trial.Trial, earlier *result.Result, cells []result.CellResult) bool {
	trialOf := func(c result.CellResult) trial.Trial {
		return trials[slices.IndexFunc(trials, func(t trial.Trial) bool { return t.Name() == c.Name() })]
	}
	cells = lists.Filter(cells, func(c result.CellResult) bool { return !trialOf(c).KeepsCommand })
	broken := slices.IndexFunc(cells, func(c result.CellResult) bool { return c.IsConfirmed() })
	if broken < 0 {
		broken = slices.IndexFunc(cells, func(c result.CellResult) bool { return c.Breaks })
	}
	if broken < 0 || !s.tuning.HasExtractedJar() || s.ctx.Err() != nil {
		return false
	}
	t := trialOf(cells[broken])
	t.KeepsCommand = true
	s.notice("running " + t.Name() + " again, with the jar as you have built it")
	config := s.scheduling(b, 1, 0)
	config.Policy, config.Times = s.options.policy(b.Spec, earlier), 1
	given := schedule.New(s.ctx, config)
	defer given.Stop()
	return !given.RunCell(t).Breaks && s.ctx.Err() == nil
}
