package judge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file judges the outputs that no flag names. A run is judged a second time with them, and only the problems in those outputs count.
// So a cache or a query can neither excuse nor convict another output.

// A Naming has the values of the flags that say whether a sink is an output. Either Calls or Copy is set.
type Naming struct{ Ignore, Calls, Copy string }

// judgeUnnamed adds the problems and notes of the outputs that the run has kept apart.
func judgeUnnamed(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	if rules.Judge != nil || hasShorterInput(r) {
		return // those comparisons need outputs from the middle of a run
	}
	r, wide, ok := b.Widen(r)
	if !ok {
		return
	}
	second := decide(r, wide, rules)
	decision.Problems = append(decision.Problems, problemsApart(second.Problems, b)...)
	for _, n := range second.Notes {
		if n.Name == note.Differs {
			decision.Notes = text.AppendNew(decision.Notes, n)
		}
	}
}

// problemsApart returns the problems in the unnamed outputs. It drops a record that is moved or given up, because the other outputs tell of that.
func problemsApart(all []Problem, b *baseline.Baseline) (apart []Problem) {
	for _, p := range all {
		counts := p.IsWrong || p.Outcome == cell.Undecided || isAllowedDuplicate(p)
		if counts && sinkInDoubt(&p, b) != "" {
			p.IsApart, p.MayBeOnlyLogged, p.awaitsInput = true, false, false
			apart = append(apart, p)
		}
	}
	return apart
}

// sinkInDoubt returns the sink of a problem if that may be no output, and otherwise "".
func sinkInDoubt(p *Problem, b *baseline.Baseline) string {
	for _, sink := range b.InDoubt() {
		if phrase.UserName(sink) == p.Sink {
			return sink
		}
	}
	return ""
}

// askAboutUnnamed makes damage unproven if only the user knows whether its sink is an output.
func askAboutUnnamed(problems []Problem, b *baseline.Baseline) {
	for i := range problems {
		p := &problems[i]
		sink := sinkInDoubt(p, b)
		if !p.IsWrong || sink == "" {
			continue
		}
		if b.IsOnlyOutput(sink) && p.Unproven != "" {
			continue // naming the route would not decide that
		}
		if b.IsOnlyOutput(sink) && p.Outcome == cell.Lost {
			p.AddReason("the sweep sees no other output; if " + p.Sink + " is optional, name the real output with --effects or --dependency")
			continue
		}
		d := sinkDoubtOf(sink, b.Spec)
		offer := phrase.OfferIgnore(d.ifRight, p.Sink)
		p.Advice, p.Offer = phrase.JoinClauses(offer.Text, d.ifOutput), IgnoreOffer{Pattern: offer.Ignores, OtherAdvice: d.ifOutput}
		if b.Unnamed.AreAll && len(b.InDoubt()) == 1 { // --ignore would leave nothing to compare
			p.ReplaceAdvice(d.ifOutput)
		}
		p.Process, p.LeadsToRetry = "", false // what the program has to change is told once the output is named
		if p.Unproven == "" {
			p.Naming = d.Naming
		}
		p.Unproven, p.Key = cmp.Or(p.Unproven, d.why), sink
	}
}

// A sinkDoubt says why an unnamed sink may be no output, and how the user can answer that.
type sinkDoubt struct {
	Naming
	why, ifRight, ifOutput string
}

func sinkDoubtOf(sink string, s *spec.Spec) sinkDoubt {
	name := phrase.UserName(sink)
	d := sinkDoubt{Naming: Naming{Ignore: phrase.IgnorePattern(name)}, ifRight: "if they may differ after a fault"}
	if d.Copy = s.UnnamedRedis(sink); d.Copy != "" {
		d.why, d.ifOutput = "the keys of "+name+" may be a cache or statistics", "if the keys are outputs, use --copy "+d.Copy
		return d
	}
	d.Calls, d.ifOutput = name, "if the calls have an effect, use --calls "+text.ShellWord(name)
	if strings.HasPrefix(name, "POST ") {
		d.why, d.ifRight = name+" may be a query", "if it is a query"
	} else {
		d.why, d.ifRight = name+" may only update a cache or a status", "if these calls may differ after a fault"
	}
	return d
}

// unnamedProblems returns the problems of an application with a wide baseline: one for each unnamed output that is not as the others imply.
// For example, a failed request has stored no order, but its charge was made.
func (end *endState) unnamedProblems(s *spec.Spec) (all []Problem) {
	isNamed := func(d state.Difference) bool { return !s.IsUnnamed(d.Sink) }
	wrongNamed := func(e *baseline.Expected) int { return lists.Count(end.assess(e).breaking, isNamed) }
	fewest := wrongNamed(slices.MinFunc(end.allowed, func(a, b *baseline.Expected) int { return wrongNamed(a) - wrongNamed(b) }))
	best := end.bestAssessment(lists.Filter(end.allowed, func(e *baseline.Expected) bool { return wrongNamed(e) == fewest }))

	differences := slices.DeleteFunc(slices.Clone(best.breaking), isNamed)
	if end.lacksStateWithoutFailed(s) {
		differences = lists.Filter(differences, func(d state.Difference) bool { return d.Kind == compare.Duplicated })
	}
	for _, sink := range sinksOf(differences) {
		end.best = best
		end.best.breaking = lists.Filter(differences, func(d state.Difference) bool { return d.Sink == sink })
		all = append(all, end.damage()...)
	}
	end.best = best
	return all
}

// lacksStateWithoutFailed reports whether a request has failed that has only unnamed outputs, such as a read that fills a cache.
// No run without faults leaves such a request out.
func (end *endState) lacksStateWithoutFailed(s *spec.Spec) bool {
	_, failed := end.Choices(end.rec.Requests.Exchanges)
	return slices.ContainsFunc(failed, func(request int) bool { return lists.Every(end.Effects[request], s.IsUnnamed) })
}
