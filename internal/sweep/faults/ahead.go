package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultAhead = "ahead"

// aheadFault pauses the program at its commits, and kills it at the first one that is ahead of its outputs. It only chooses the moment, so
// a loss is real.
var aheadFault = &Fault{
	Name: faultAhead, Class: cell.ClassStop, Verb: "was", Moment: "killed at a commit that was ahead of the outputs", Tried: commitsAhead, Script: playAhead, Lenient: always, Wrong: losses,
	Applies: readsInBatches,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if why := whyNotAhead(profile); why != nil {
			return nil, why
		}
		return []trial.Trial{trial.NewTarget("offset_commit", "", 1).Trial(cell.After, faultAhead, trial.Hold, cell.FirstRequest)}, nil
	},
}

const commitsAhead = "a kill at a commit that is ahead of the outputs"

// readsInBatches reports whether a process is a consumer in a service. In an application each record comes alone, so the plain kill
// after its commit finds the same bugs.
func readsInBatches(profile *trial.Profile) bool { return profile.Reads() && profile.Request == nil }

// whyNotAhead returns why no cell looks for commits that are ahead of the outputs, or nil.
func whyNotAhead(profile *trial.Profile) []trial.Untried {
	switch {
	case profile.Records == 0 || profile.Commits == 0:
		return trial.NotTried(commitsAhead, whyNoCommit(profile), "")
	case !profile.HasWords && profile.Overwritten == nil:
		return trial.NotTried(commitsAhead, trial.NoWords, "")
	}
	return nil
}

// maxLooks is the number of commits at which the program is paused.
const maxLooks = 20

// playAhead holds the response to one commit after the other. At each, it pauses the program and looks at the outputs.
func playAhead(p *play.Player) {
	s := p.Stage
	p.Begin()
	p.FeedLeading()
	p.Arm()
	s.Input.Feed(max(p.Base.Profile.Leading+1, p.Spec.Input.Thirds(2)))
	for looks := 1; ; looks++ {
		p.AwaitTrap(pace.PastTrap)
		if !p.Triggered() || p.Failed() {
			break
		}
		s.Target.Pause()
		p.Trap.Release()
		p.Reach()
		if isAhead(p) {
			s.Target.Kill()
			break
		}
		if looks == maxLooks {
			break
		}
		p.Arm()
		s.Target.Resume()
	}
	s.Target.Resume()
	if !p.Failed() {
		p.Trap.Release()
	}
	p.Finish()
}

// isAhead reports whether a committed record of a paused program has no output. It reports false if the effects cannot be read now.
func isAhead(p *play.Player) bool {
	s := p.Stage
	v := p.AwaitFor(p.Spec.Timers.Quiet, func(v *stage.Snapshot) bool { return v.InFlight == 0 })
	if !s.Outputs.Peek() {
		return false
	}
	at := recording.Progress{Fed: s.Input.Locations(), Trace: &v.State, Outputs: s.Outputs.Look()}
	if shortfall.IsAhead(p.Base, at, s.Input.Fed()) {
		return true // the row of a committed record still has its old value
	}
	isCommitted := func(record compare.Subject) bool {
		return compare.IsOfOneRecord(record) && at.IsCommitted(record.Input)
	}
	return slices.ContainsFunc(lostByWords(p.Base, at.Outputs), func(f compare.Finding) bool {
		return f.Kind == compare.Lost && slices.ContainsFunc(f.Subjects, isCommitted)
	})
}
