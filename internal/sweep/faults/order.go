package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// orderFault reports a disorder that the runs without faults have shown. It starts no program. Its cell gives the finding a name for --only,
// --allow and --baseline.
var orderFault = &Fault{
	Name: cell.KeyOrder, Class: cell.ClassNone, Moment: "nothing failed", Tried: "the order without faults", Applies: never, Lenient: always,
	Judge: judgeOrder,
	Script: func(p *play.Player) {
		if !p.Base.Profile.ChecksOrder {
			p.Abandon("no key has several outputs in a topic")
		}
		p.Reach()
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if !profile.IsOrdered {
			return nil, nil
		}
		all := trial.Scripted("input", cell.After, cell.KeyOrder)
		all[0].IsProven, all[0].IsRedundant = profile.HasDisorder, !profile.HasDisorder
		return all, nil
	},
}

func judgeOrder(_ *recording.Recording, b *baseline.Baseline) (all []judge.Problem) {
	for _, d := range b.Reference.Disorders() {
		if !d.IsBug() {
			continue
		}
		why := "out of order in " + phrase.SinkName(d.Sink) + ", and no fault is needed for that"
		all = append(all, judge.Problem{
			Outcome: cell.Reordered, IsWrong: true, Sink: phrase.UserName(d.Sink), Records: d.Records, Names: judge.NamesOf(&d.Finding),
			Text: phrase.RecordsText(b.Spec.Input.Index, &d.Finding) + ": " + why, Cause: why, Mistake: cause.SharesKey,
			Advice: "handle the records of one key one after the other: in a pool, choose the worker by the key or by the partition",
		})
	}
	return all
}
