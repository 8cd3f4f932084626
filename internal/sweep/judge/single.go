package judge

import (
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// A SingleDecision is how the outputs of a single run differ from those without faults.
type SingleDecision struct {
	Problems   []Problem
	Unfinished int  // input records that have neither their outputs nor a commit
	IsWhole    bool // nothing differs
}

// DecideSingle compares the outputs of a single run, with their values. isCutShort means that the program may have been at work when it was stopped.
func DecideSingle(r *recording.Recording, b *baseline.Baseline, isCutShort bool) SingleDecision {
	r = b.Unnamed.AsPlayed(r)
	d := decideSingle(r, b, isCutShort)
	if r, wide, ok := b.Widen(r); ok {
		apart := problemsApart(decideSingle(r, wide, isCutShort).Problems, b)
		d.Problems, d.IsWhole = append(d.Problems, apart...), d.IsWhole && len(apart) == 0
	}
	askAboutUnnamed(d.Problems, b)
	return d
}

func decideSingle(r *recording.Recording, b *baseline.Baseline, isCutShort bool) (d SingleDecision) {
	findings := b.Reference.Compare(r.Outputs)
	d.IsWhole = len(findings) == 0
	if isCutShort {
		findings, d.Unfinished = withoutUnfinished(shortfall.New(recording.ProgressOf(r), b, shortfall.Aim{}), findings)
	}
	if d.Unfinished > 0 { // then a value may not be final either
		d.Problems = Explain(&Decision{}, r, b, &Rules{}, findings, nil)
		return d
	}
	fields := b.Reference.CompareFields(r.Outputs)
	d.Problems = Explain(&Decision{}, r, b, &Rules{}, findings, fields)
	if lists.Every(d.Problems, isAllowedDuplicate) {
		d.Problems = append(d.Problems, mismatches(b, &classified{findings: findings, outputs: r.Outputs}, fields)...)
	}
	d.IsWhole = d.IsWhole && len(d.Problems) == 0
	return d
}

// withoutUnfinished leaves out the differences that the program would mend if it went on, and counts their input records.
func withoutUnfinished(short *shortfall.Shortfall, findings []compare.Finding) (proven []compare.Finding, unfinished int) {
	inputs := map[int]bool{}
	for _, f := range findings {
		if !short.MayHeal(f) {
			proven = append(proven, f)
			continue
		}
		passed, differences := compare.Finding{Kind: f.Kind, Sink: f.Sink}, f.Differences()
		for i, fate := range short.FatesOf(f) {
			if fate.IsUncommitted() {
				inputs[differences[i].Input] = true
			} else {
				passed.Add(differences[i])
			}
		}
		if passed.Records > 0 {
			proven = append(proven, passed)
		}
	}
	return proven, len(inputs)
}
