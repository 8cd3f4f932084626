package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// mayNeverOvertake is the doubt about input that falls behind. For example, a reply in a saga never comes before its request.
const mayNeverOvertake = "only you know whether the records can come in this order"

// lagFault lets a topic or a partition of the input fall behind. It needs no fault rule, because the sweep writes the input.
var lagFault = &Fault{
	Name: cell.Lag, Class: cell.ClassNone, Moment: "a part of the input fell behind", Tried: "input that falls behind", Applies: never,
	Unproven: mayNeverOvertake, Lenient: always, Slow: true, Judge: judge.Lag,
	// A program may stop at an early record as it does at a bad one.
	Aim: shortfall.Aim{Goal: pace.PastBadRecord, Compare: judge.HarmOfLag},
	Cells: func(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
		for i := 0; i < len(profile.InputLags) && profile.Has(trial.NeedsInput); i++ {
			all = append(all, lagCell(profile.InputLags[i].Position()))
		}
		return all, nil
	},
	Script: func(p *play.Player) {
		p.Begin()
		p.FeedWithLag(p.Base.Profile.LagOf(p.Trial.Cell))
		p.Finish()
	},
}

// HoldingBack returns the run in which a partition comes last within each input file. It is no cell of the sweep, see baseline.SplitLags.
func HoldingBack(lag *trial.InputLag) (*play.Script, trial.Trial) {
	script := &play.Script{Aim: lagFault.Aim, Play: func(p *play.Player) {
		p.Begin()
		p.FeedFilesWithLag(lag)
		p.Finish()
	}}
	t := lagCell(lag.Position())
	t.Purpose = trial.Control
	return script, t
}

func lagCell(position string) trial.Trial {
	return trial.Trial{Cell: cell.New("input", cell.Before, cell.Lag, position, "")}
}
