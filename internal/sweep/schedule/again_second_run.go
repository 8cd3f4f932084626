package schedule

import (
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// secondRun says whether a bug shows again. One cell of each cause gets it.
var secondRun = &reason{
	name: "a second time", may: confirm, isSecondRun: true,
	applies: func(s *Scheduler, a attempt) bool {
		return a.needsSecondRun() && s.Times == 0 && a.result.NeedsRepeat() && s.claim(&a.result)
	},
	change: asConfirmation,
	merge: func(s *Scheduler, first, again attempt) attempt {
		first.result.AddSecondRun(again.result)
		if !again.result.Breaks {
			s.unclaim(&first.result)
		}
		return first
	},
}

// claim reports whether a cell is the first with one of its causes.
func (s *Scheduler) claim(c *result.CellResult) (isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		if p.Breaks && !s.repeated[p.CauseKey()] {
			s.repeated[p.CauseKey()], isFirst = true, true
		}
	}
	return isFirst
}

// unclaim lets another cell with the same cause run a second time.
func (s *Scheduler) unclaim(c *result.CellResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		delete(s.repeated, p.CauseKey())
	}
}
