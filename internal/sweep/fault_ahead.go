package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

const faultAhead = "ahead"

// aheadFault pauses the program at its commits, and kills it at the first one that is ahead of its outputs. It only chooses the moment, so
// a loss is real.
var aheadFault = &Fault{
	Name: faultAhead, Trouble: troubleStop, Moment: "killed at a commit that was ahead of the outputs", Tried: commitsAhead, Script: playAhead, Gentle: always, Breaks: losses,
	Cells: func(l *Load) ([]Trial, []Untried) {
		if why := l.whyNotAhead(); why != nil {
			return nil, why
		}
		return []Trial{target{api: "offset_commit"}.trial(after, faultAhead, stage.Hold, position{first, 1})}, nil
	},
}

const commitsAhead = "commits that are ahead"

// whyNotAhead returns why no cell looks for commits that are ahead of the outputs, or nil.
func (l *Load) whyNotAhead() []Untried {
	switch {
	case l.Records == 0 || l.Commits == 0:
		return untried(commitsAhead, l.whyNoCommit(), "")
	case !l.HasWords:
		return untried(commitsAhead, noWords, "")
	}
	return nil
}

// maxLooks is the number of commits at which the program is paused.
const maxLooks = 20

func playAhead(p *player) {
	s := p.stage
	p.begin()
	p.feedPrelude()
	p.arm()
	s.Input.Feed(max(p.base.Load.Prelude+1, p.spec.input.Thirds(2)))
	for looks := 1; ; looks++ {
		p.awaitTrap(pace.PastTrap)
		if !p.sprung() || p.failed() {
			break
		}
		s.Target.Pause()
		p.trap.Release()
		p.reach()
		if p.isAhead() {
			s.Target.Kill()
			break
		}
		if looks == maxLooks {
			break
		}
		p.arm()
		s.Target.Resume()
	}
	if s.Target.Resume(); !p.failed() {
		p.trap.Release()
	}
	p.finish()
}

// isAhead reports whether a committed record of a paused program has no output. It reports false if the effects cannot be read now.
func (p *player) isAhead() bool {
	s := p.stage
	v := p.awaitFor(p.spec.Timers.Quiet, func(v *stage.Snapshot) bool { return v.InFlight == 0 })
	if !s.Outputs.Peek() {
		return false
	}
	at := standing{fed: s.Input.Locations(), trace: &v.State}
	return slices.ContainsFunc(p.base.Words.Compare(s.Outputs.Look()), func(f compare.Finding) bool {
		return f.Kind == compare.Lost && slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return isNamed(s) && at.isCommitted(s.Input) })
	})
}
