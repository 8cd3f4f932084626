package sweep

import (
	"cmp"
	"context"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file is the first step of a sweep. It decides how often the program is calibrated, and with which settings.

// learn plays the runs without faults.
func (s *session) learn(ctx context.Context) (*baseline.Baseline, error) {
	s.beginsEarly = true
	defer func() { s.beginsEarly = false }()
	s.head.close()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	s.report(Progress{}) // the runs without faults begin
	return s.calibrateTuned(ctx)
}

// calibrateTuned is calibrate with cheaper starts. If a JVM fails with them, it tries again with fewer settings.
func (s *session) calibrateTuned(ctx context.Context) (b *baseline.Baseline, err error) {
	if !s.options.PlainStarts {
		s.tuning.Close()                    // that of a sweep which begins again
		s.tuning, _ = stage.NewTuning(true) // without a directory for it, starts are plain
	}
	if s.keepsJars && s.tuning != nil {
		s.tuning.DropExtractedJars()
	}
	for {
		s.checksJars = true
		b, err = s.choosePartitions(ctx)
		s.checksJars = false
		if err == nil && !s.options.List && s.tuning.HasUntriedArchive() {
			return s.tryArchives(ctx, b)
		}
		if err == nil || ctx.Err() != nil {
			return b, err
		}
		if s.tuning.HasExtractedJar() && mayBeDueToExtraction(err) {
			s.tuning.DropExtractedJars()
			s.notice(extractionDiffers)
			continue
		}
		dropped := s.tuning.Retreat()
		if dropped == "" {
			return nil, err
		}
		s.notice("a JVM has failed, so the sweep begins again without " + dropped + plainStartsHint)
	}
}

const plainStartsHint = "; --plain-starts saves this attempt"

// tryArchives runs the program without faults again, because a cell would blame it for a start that fails with its new archive.
func (s *session) tryArchives(ctx context.Context, without *baseline.Baseline) (*baseline.Baseline, error) {
	b, err := s.calibrate(ctx)
	if err == nil || ctx.Err() != nil {
		return b, err
	}
	s.tuning.DropArchives()
	s.notice("a run with the sweep's options for the JVM has failed, so the sweep goes on without a class archive" + plainStartsHint)
	return without, nil
}

// calibrate runs the program without faults, and chooses how its input is fed.
func (s *session) calibrate(ctx context.Context) (*baseline.Baseline, error) {
	b, err := s.calibrateInOrder(ctx, s.feeding.order)
	return s.chooseOrder(ctx, b, err)
}

func (s *session) calibrateWith(ctx context.Context, spec *spec.Spec) (*baseline.Baseline, error) {
	c := calibrator{at: s.setting(spec, nil), serially: s.options.fixedParallel(spec) == 1, notice: s.notice, recorded: s.options.Recorded}
	c.playRun, c.at.KeepsSnapshots = s.playWithoutFaults, s.options.keepsSnapshots
	c.checksJars, c.uncommitted = s.checksJars, &s.uncommitted
	if s.beginsEarly && !c.serially {
		c.newHeadStart = s.newHeadStart
	}
	var seen obstacles
	c.at.Obstacle = seen.add
	c.at.NoInput = func(hint string) { s.noInput.Do(func() { s.notice(hint) }) }
	c.at.Waiting = s.withRefusedWrites(c.at.Waiting)
	b, err := c.runWithBackground(ctx)
	err = cmp.Or(s.runner.Fatal(), err)
	err = s.redacted(s.withRefusals(seen.explain(spec.Brokers.Explain(s.explainShared(err)))))
	s.runner.EndIfFatal(err) // now with the hints
	return b, err
}

// describe adds what was learned to the result, and warns of what the user may want to correct before the cells.
func (s *session) describe(b *baseline.Baseline, r *result.Result) {
	for _, warning := range s.options.idleInSweep(b) {
		s.notice(warning)
	}
	for _, w := range b.FailingWrites {
		s.notice(w.Note().Text)
	}
	r.Describe(b)
	r.InputHash, r.Tuned, r.HasExtractedJar = s.spec.InputHash(), s.tuning.Settings(), s.tuning.HasExtractedJar()
}
