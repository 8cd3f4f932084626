package sweep

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file reports what the runs have done to the user's data, or were kept from.

// reportRealData adds the refusals to a result, and the originals that have changed. All runs must have ended.
func (s *session) reportRealData(r *result.Result) {
	add := func(name string, warnings []string) {
		for _, warning := range warnings {
			r.AddNotes(s.options.policy(s.spec, nil), note.Note{Name: name, Text: warning})
		}
	}
	add(note.Bypass, s.spec.Policy.ReachableOriginals())
	add(note.OriginalChanged, s.spec.Originals.End())
	r.Untested = append(r.Untested, s.spec.RealData.Untested()...)
	r.ChangesFiles = s.spec.Project.WasChanged()
	refusals := s.spec.Policy.Refusals()
	add(note.Refused, confine.Texts(refusals))
	for _, refusal := range refusals {
		if refusal.Database != "" {
			r.Untested = append(r.Untested, fmt.Sprintf("the program has not reached %s at %s", refusal.Database, refusal.To))
		}
	}
}

// withRefusedWrites names the refused writes when a run without faults first takes long. Its program may try them again for minutes.
func (s *session) withRefusedWrites(waiting func(string)) func(string) {
	name := sync.OnceFunc(func() {
		for _, refusal := range s.spec.Policy.RefusedWrites() {
			s.notice(refusal.Text)
		}
	})
	return func(what string) {
		waiting(what)
		name()
	}
}

// whyNothingIsProved returns "", unless the runs without faults were kept from a database. Then the program has not run as in production.
func whyNothingIsProved(program *spec.Spec) string {
	for _, refusal := range program.Policy.UsualRefusals() {
		if refusal.Database != "" {
			return "even without faults the sweep has " + refusal.Text
		}
	}
	return ""
}

// learnUnshared is learn. It returns an error if --effects reads a path of --may-write in which the program keeps its output.
func (s *session) learnUnshared(ctx context.Context) (*baseline.Baseline, error) {
	if s.spec.Effects == "" || len(s.options.MayWrite) == 0 {
		return s.learn(ctx)
	}
	before := s.effectsWithoutProgram(ctx)
	b, err := s.learn(ctx)
	if err != nil {
		return nil, err
	}
	return b, b.CheckEffectsAreOwn(before, s.effectsWithoutProgram(ctx))
}

// effectsWithoutProgram returns nothing if the command fails, as it does for a file that only the program creates.
func (s *session) effectsWithoutProgram(ctx context.Context) []compare.Record {
	at := play.Setting{Spec: s.spec, Baseline: &baseline.Baseline{Spec: s.spec, Program: spec.Service}, Start: s.start}
	r, _ := s.runner.Play(ctx, runner.Run{At: at, Script: play.OnlyEffects, Trial: trial.Trial{Purpose: trial.Learn}})
	return r.Outputs[compare.Effects]
}

// explainShared names the servers that the runs share, if the error may be due to them.
func (s *session) explainShared(err error) error {
	if _, ok := errors.AsType[baseline.SharedStateError](err); ok {
		return s.spec.RealData.Explain(err)
	}
	return err
}
