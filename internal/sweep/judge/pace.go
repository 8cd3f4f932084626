package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file is about an output that changes with the pace of the input. For example, a copier sends the latest record of each key once a second.

// NeedsPaceControl reports whether a run without faults at another pace may excuse one of the problems.
func NeedsPaceControl(problems []Problem, r *recording.Recording, b *baseline.Baseline) bool {
	if b.Program != spec.Service || r.InputEnd > 0 {
		return false
	}
	return slices.ContainsFunc(problems, func(p Problem) bool { return p.Finding != nil && b.MayDependOnPace(p.Finding.Sink) })
}

// doubtIfPaced makes the damage in each such output unproven.
func doubtIfPaced(problems []Problem, r *recording.Recording, b *baseline.Baseline) {
	if r.Paced == nil {
		return
	}
	for i := range problems {
		p := &problems[i]
		if !p.IsWrong || p.Finding == nil {
			continue
		}
		sink := p.Finding.Sink
		if !b.MayDependOnPace(sink) || !b.Reference.DependsOnPace(sink, b.Plain.Outputs[sink], r.Paced) {
			continue
		}
		p.Unproven = "even without a fault, which records " + p.Sink + " gets depends on the pace of the input"
		p.Mistake, p.Process, p.LeadsToRetry, p.Key = "", "", false, sink
		p.ReplaceAdvice("let the program send every record in a sweep, or compare what the server has in the end, with --effects")
		if phrase.IsTopic(sink) {
			p.Unproven += ", while each key ends with the same value"
			p.ReplaceAdvice("if only the last value of each key matters, use --last " + text.ShellWord(p.Sink))
		}
	}
}
