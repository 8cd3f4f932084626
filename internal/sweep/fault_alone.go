package sweep

import "github.com/fencepostmq/fencepost/internal/sweep/pace"

const faultAlone = "alone"

// aloneFault feeds one record alone, and kills the program at a commit past it. Input that fills each batch hides a commit on a timer,
// because the buffer is then empty at every commit.
var aloneFault = &Fault{
	Name: faultAlone, Trouble: troubleStop, Moment: "killed at the commit of a record that came alone", Tried: commitsAhead,
	Slow: true, Gentle: always, Breaks: losses,
	Cells: func(l *Load) ([]Trial, []Untried) {
		if why := l.whyNotAhead(); why != nil {
			return nil, why
		}
		return scripted("offset_commit", after, faultAlone), nil
	},
	Script: func(p *player) {
		s, input := p.stage, p.base.Load.Prelude
		p.begin()
		p.feedPrelude()
		s.Input.Feed(input + 1)
		p.awaitGoal(pace.GotInput)
		isPassed := p.awaitCommit(s.Input.Locations()[input], max(p.base.Pace.CommitTime(), p.spec.Timers.Quiet))
		if !isPassed {
			p.abandon("the program does not commit a record that comes alone")
			return
		}
		p.reach()
		s.Target.Kill()
		p.finish()
	},
}
