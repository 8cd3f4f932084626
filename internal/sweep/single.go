package sweep

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Single runs a program once, against the broker that start returns and with the fault rules of that broker. The program
// is fed, killed and started again as in a cell. When ctx ends, it gets SIGTERM.
//
// Only if a fault has fired and the outputs do not have each input record once does the program run again: twice, without faults,
// with brokers of Options.Start. Then the comparison tells a lost record from one that the program filters out.
//
// stdout and stderr must be safe for concurrent use.
func Single(ctx context.Context, o Options, start func(stage.Launch) (play.Broker, error), stdout, stderr io.Writer) (*result.SingleResult, error) {
	if err := o.Resolve(); err != nil {
		return nil, err
	}
	s, err := openSession(ctx, o)
	if s != nil {
		defer s.close()
	}
	if err != nil {
		return nil, err
	}
	defer s.outside(ctx) // gives its notes as notices
	if o.RepeatsWork() {
		s.spec.WatchOriginals(ctx, s.notice)
		defer s.spec.Originals.End() // the same
	}
	if o.InOrder {
		s.spec = s.spec.InOrder(spec.Order{IsGiven: true})
	}
	at := play.Setting{Spec: s.spec, Baseline: &baseline.Baseline{Spec: s.spec, Program: o.PresumedKind()}, Start: start, Stdout: stdout, Stderr: stderr}
	var seen obstacles
	at.Obstacle = seen.add
	r, err := s.runner.Play(s.ctx, runner.Run{At: at, Script: play.Once, Trial: trial.Trial{Purpose: trial.Single}})
	if r.Teardown != "" {
		s.notice(r.Teardown)
	}
	for _, note := range s.spec.Brokers.Notes() {
		s.notice(note)
	}
	switch {
	case err != nil:
	case r.Ending == recording.Crashing:
		err = fmt.Errorf("the program exits again and again, last with exit code %d", r.ExitCode)
	case r.Ending == recording.TimedOut && o.MayServe():
		err = fmt.Errorf("the program was not done within --timeout %s; %s", at.Baseline.Timeout(), r.Detail)
	}
	if err != nil {
		return nil, s.redacted(s.spec.Policy.Explain(seen.explain(err)))
	}
	s.explainRefusals(r.ExitCode != 0)
	single := &result.SingleResult{ExitCode: r.ExitCode, Restarts: r.Restarts, Input: s.spec.Input.Len()}
	if single.Input > 0 && ctx.Err() == nil {
		err = s.judgeSingle(s.ctx, r, single)
	}
	single.Redact(s.secrets())
	return single, s.redacted(err)
}

// explainRefusals names those that were no news when they happened.
func (s *session) explainRefusals(hasFailed bool) {
	refusals := s.spec.Policy.Refusals()
	for _, r := range refusals {
		if r.IsQuiet() {
			s.notice(r.Text)
		}
	}
	if hasFailed && slices.ContainsFunc(refusals, (*confine.Refusal).MayBeDownload) {
		s.notice(confine.BuildFirst)
	}
}

func (s *session) judgeSingle(ctx context.Context, r *recording.Recording, single *result.SingleResult) error {
	x := s.spec.Input.Index
	t, hasAmounts := x.Trace(r.Outputs), len(s.spec.Aggregates) > 0 || r.Reached && len(s.spec.DependencySpecs) > 0
	single.Whole = t.One == single.Input && !hasAmounts
	if single.Whole {
		return nil
	}
	if !r.Reached {
		if len(t.None) > 0 && !hasAmounts {
			single.Note = fmt.Sprintf("no output names %d of the %s: %s; no fault fired, so the program probably filters them out or rejects them",
				len(t.None), text.Plural(single.Input, "input record"), nameRecords(x, t.None))
		}
		return nil
	}
	s.notice("running the program without faults, to compare its outputs")
	b, err := s.calibrateWith(ctx, s.spec)
	if s.runner.Fatal() != nil {
		return err
	} else if err != nil {
		single.Note = "the outputs cannot be compared: " + err.Error()
		return ctx.Err()
	}
	findings := b.Reference.Compare(r.Outputs)
	single.Compared, single.Whole = true, len(findings) == 0
	single.SetProblems(judge.Explain(&judge.Decision{}, r, b, &judge.Rules{}, findings, nil))
	for i, p := range single.Problems {
		if p.MayBeOnlyLogged {
			single.Problems[i].Advice = "a sweep finds out whether that is only a log"
		}
	}
	return nil
}

// nameRecords names the first of some input records, and counts the others.
func nameRecords(x *compare.Index, inputs []int) string {
	const maxSubjects = 100_000 // a subject takes more memory than a small record
	f := compare.Finding{Records: len(inputs)}
	for _, input := range inputs[:min(len(inputs), maxSubjects)] {
		f.Subjects = append(f.Subjects, compare.Subject{Name: x.Name(input), Input: input})
	}
	return phrase.RecordsText(x, &f)
}
