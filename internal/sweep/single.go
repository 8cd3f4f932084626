package sweep

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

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
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Single runs a program once, against the broker that start returns and with the fault rules of that broker. The program
// is fed, killed and started again as in a cell. When ctx ends, it gets SIGTERM.
//
// After a fault the program may run again: twice, without faults, with brokers of Options.Start. That happens if the outputs do not have
// each input record once, or if the verdict has a doubt. The comparison tells a lost record from one that the program filters out,
// and finds a value that repeated work has changed.
//
// stdout and stderr must be safe for concurrent use.
func Single(ctx context.Context, o Options, start func(stage.Launch) (play.Broker, error), stdout, stderr io.Writer) (*result.SingleResult, error) {
	if err := o.Resolve(); err != nil {
		return nil, err
	}
	s, err := openSession(ctx, o, !o.RepeatsWork() && !o.Confine)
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
	at := play.Setting{Spec: s.spec, Baseline: &baseline.Baseline{Spec: s.spec, Program: o.PresumedKind()}, Stdout: stdout, Stderr: stderr}
	var broker play.Broker
	at.Start = func(l stage.Launch) (_ play.Broker, err error) {
		broker, err = start(l)
		return broker, err
	}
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
		return nil, s.redacted(s.withRefusals(seen.explain(err)))
	}
	s.explainRefusals(r.ExitCode != 0)
	single := &result.SingleResult{ExitCode: r.ExitCode, Restarts: r.Restarts, Input: s.spec.Input.Len()}
	if r.Reached && r.Terminated && (single.Input == 0 || !recording.ProgressOf(r).IsSettled()) {
		single.CutShort = time.Now()
	}
	if single.Input > 0 && ctx.Err() == nil {
		err = s.judgeSingle(s.ctx, r, broker, single)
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

func (s *session) judgeSingle(ctx context.Context, r *recording.Recording, broker play.Broker, single *result.SingleResult) error {
	v, err := broker.Verdict(ctx, verdict.Query{Final: true})
	if err != nil {
		return err
	}
	x := s.spec.Input.Index
	t, hasAmounts := x.Trace(r.Outputs), len(s.spec.Aggregates) > 0 || r.Reached && len(s.spec.DependencySpecs) > 0
	isDoubted := r.Reached && verdict.IsDoubted(v)
	single.Whole = t.One == single.Input && !hasAmounts && !isDoubted
	if single.Whole {
		return nil
	}
	if !r.Reached {
		if len(t.None) > 0 && !hasAmounts && r.ExitCode == 0 {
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
		single.Unexplained = t.One < single.Input && len(t.None) < single.Input
		return ctx.Err()
	}
	d := judge.DecideSingle(r, b, !single.CutShort.IsZero())
	single.Compared, single.Whole, single.Unfinished, single.Uncompared = true, d.IsWhole, d.Unfinished, b.Survey.Skipped
	single.SetProblems(d.Problems)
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
