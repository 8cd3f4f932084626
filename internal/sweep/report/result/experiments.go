package result

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file chooses the further runs that may explain the bugs of a service, and applies what they show. No outcome changes by that.

// isHandedOver reports whether a process has ended or lost its partitions while input was left. The restart at the end of a run does not count.
func isHandedOver(r *recording.Recording) bool {
	readers := map[int]bool{}
	for _, a := range r.Acts {
		if a.Kind == trace.Fetched {
			readers[a.Life] = true
		}
	}
	return len(readers) > 1 || slices.ContainsFunc(r.Trace.Lives, func(l trace.Life) bool { return l.Assigned > 1 })
}

// mayBeMemory reports whether state that was only in memory can explain a problem.
func mayBeMemory(p *judge.Problem) bool {
	harm := harmOf(p)
	return p.IsWrong && !p.IsApart && p.Finding != nil && p.Mistake.MayBeMemory() && (harm == cell.Lost || harm == cell.WrongValue)
}

// NeedsIdleRestarts reports whether a run with play.IdleRestarts may explain a bug that fails the sweep.
func NeedsIdleRestarts(cells []CellResult) bool {
	return slices.ContainsFunc(cells, func(c CellResult) bool {
		return c.handedOver && slices.ContainsFunc(c.Problems, func(p Problem) bool { return p.Breaks && mayBeMemory(&p.Problem) })
	})
}

// mayBeRepeat reports whether input that was read again can explain a problem of the run with idle restarts.
func mayBeRepeat(p *judge.Problem, r *recording.Recording) bool {
	if !r.Trace.HasReadAgain() {
		return false
	}
	if len(r.Trace.Commits) == 0 {
		return true // the program has got again all that its memory had
	}
	// A stock that is too low looks like a loss, also if an order is booked twice.
	return harmOf(p) != cell.Lost || p.Mistake == cause.RepeatsWork
}

// ExplainByIdleRestarts blames memory for the damage in each output that this run damages, too. That alone shows only that the
// restart matters, so the program must not have done the damage with old records, or with its start.
func ExplainByIdleRestarts(cells []CellResult, r *recording.Recording, b *baseline.Baseline) {
	damaged := map[string]*cause.Cause{} // by sink
	for _, p := range judge.Decide(r, b, &judge.Rules{}).Problems {
		if mayBeMemory(&p) && !mayBeRepeat(&p, r) && !cause.WritesAtStart(r, p.Finding.Sink) {
			damaged[p.Sink] = cause.OnlyInMemory(b, p.Finding.Sink)
			damaged[p.Sink].Process = p.Process
		}
	}
	for i := range cells {
		c := &cells[i]
		for j := range c.Problems {
			if p, why := &c.Problems[j], damaged[c.Problems[j].Sink]; why != nil && c.handedOver && p.IsBug() && mayBeMemory(&p.Problem) {
				p.BlameMemory(why)
				c.recognize()
				c.rewriteReport()
			}
		}
	}
}

// rewriteReport follows a change of the problems.
func (c *CellResult) rewriteReport() {
	c.Report = c.verdict
	c.describe()
}

// A Shrink is a cell that runs again with one record alone.
type Shrink struct {
	Trial trial.Trial

	finding Finding
	member  cellProblem
}

// ShrinksOf returns one for each bug that fails the sweep, and whose cause is unknown or whose story has holes. trials has those of the cells.
func ShrinksOf(cells []CellResult, trials []trial.Trial, b *baseline.Baseline) (all []Shrink) {
	for _, f := range FindingsOf(cells) {
		isExplained := f.Mistake == cause.ForgetsState || f.Mistake != "" && !f.HasHoles
		if !f.Breaks || isExplained {
			continue
		}
		for _, m := range f.members {
			i := slices.IndexFunc(trials, func(t trial.Trial) bool { return t.Name() == m.cell.Name() && !t.NeedsTwo })
			if i < 0 || m.Finding == nil || m.IsApart || m.Mistake != f.Mistake {
				continue
			}
			if t, ok := faults.AloneAt(trials[i], cmp.Or(m.cell.aimed, m.Record), b); ok {
				all = append(all, Shrink{Trial: t, finding: f, member: m})
				break
			}
		}
	}
	return all
}

// Explain applies the run of the trial, and its control. The other problems of the bug get the same mistake, so that it stays one bug.
func (s *Shrink) Explain(r, control *recording.Recording, b *baseline.Baseline) {
	p, before := s.member.Problem, s.finding.Mistake
	if !judge.ExplainAlone(&p.Problem, r, control, b, faults.RulesOf(b, s.member.cell.Cell), s.Trial.Record) {
		return
	}
	for _, m := range s.finding.members {
		if m.Problem != p && m.Mistake == before && before != "" {
			m.ReplaceAdvice(p.Advice)
			m.Mistake, m.Process, m.Reach = p.Mistake, p.Process, cause.AtThisFault
			m.LeadsToRetry = p.LeadsToRetry
		}
		m.cell.recognize()
		m.cell.rewriteReport()
	}
}
