package result

import (
	"maps"
	"path"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// This file decides whether two problems with the same mistake are in the same code. A program can make one mistake in two places.

// mayBeIn reports whether a problem may be in the code of a finding.
func (f *Finding) mayBeIn(s cellProblem) bool {
	return !slices.ContainsFunc(f.members, func(m cellProblem) bool { return m.Mistake == s.Mistake && s.isApartFrom(m) })
}

// isApartFrom reports whether two problems seem to be in different code. sharesCodeWith overrules it.
func (s cellProblem) isApartFrom(other cellProblem) bool {
	if s.isInOtherHandlerThan(other) {
		return true
	}
	if !s.isLostByFailure() && !other.isLostByFailure() {
		return false
	}
	// For example, a handler ignores a failed send of a status, and also swallows the error of an INSERT.
	return !s.sharesOutputWith(other)
}

// isLostByFailure reports whether the code that handles a failed call or write has lost an output.
func (s cellProblem) isLostByFailure() bool {
	if !s.IsBug() || !s.Mistake.IsOfHandler() {
		return false
	}
	if s.Mistake == cause.RespondsEarly {
		return false // the one response has to wait, whichever write is missing
	}
	return s.harm() == cell.Lost && faults.Of(s.cell.Cell).Class == cell.ClassFailure
}

// sharesCodeWith reports whether one change is likely to fix two problems that have the same cause.
func (s cellProblem) sharesCodeWith(other cellProblem) bool {
	if s.Mistake != other.Mistake {
		return false // one of them has only joined its finding as further damage
	}
	if s.cell == other.cell && s.Record.IsSet() && s.Record == other.Record {
		return true // for example, a lost cancellation lacks its row of history, and leaves the reserved stock too high
	}
	if !s.isInOtherHandlerThan(other) {
		return s.sharesOutputWith(other)
	}
	if s.isOfRoute() {
		return false
	}
	isInLoop := s.isInEveryKind && other.isInEveryKind && s.cell.API == other.cell.API
	return isInLoop || s.sharesOutputWith(other)
}

// isOfRoute reports whether a mistake is in the handler of an HTTP request. Two routes need a fix each, also if they write the same table.
func (s cellProblem) isOfRoute() bool {
	return slices.Contains([]cause.Mistake{cause.RespondsEarly, cause.WritesApart, cause.LacksTransaction}, s.Mistake)
}

// sharesOutputWith reports whether the faults of two problems have harmed an output in the same way.
// For example, one catch covers two INSERTs. A failure of the first loses both rows, and a failure of the second only its own.
func (s cellProblem) sharesOutputWith(other cellProblem) bool {
	others := other.harmedSinks()
	return slices.ContainsFunc(s.harmedSinks(), func(sink string) bool { return slices.Contains(others, sink) })
}

// harmedSinks returns the outputs that have the harm of a problem in its cell.
func (s cellProblem) harmedSinks() (sinks []string) {
	for i := range s.cell.Problems {
		if p := &s.cell.Problems[i]; p.harm() == s.harm() {
			sinks = append(sinks, p.Sink)
		}
	}
	return sinks
}

// showsInEveryKind reports whether each kind that has met the failure of a problem shows its mistake.
// Then the mistake is around the handlers, as when the loop catches the errors of all of them.
func showsInEveryKind(s cellProblem, cells []CellResult) bool {
	if faults.Of(s.cell.Cell).Class != cell.ClassFailure {
		return false
	}
	alike := lists.Filter(cells, func(c CellResult) bool { return c.IsDecided() && hasSameFault(c.Cell, s.cell.Cell) })
	hasMistake := func(p Problem) bool { return p.IsBug() && p.Mistake == s.Mistake }
	shows := map[string]bool{}
	for _, c := range alike {
		kind := c.Kind
		if c.Request != "" {
			kind = c.Route()
		}
		shows[kind] = shows[kind] || slices.ContainsFunc(c.Problems, hasMistake)
	}
	return !slices.Contains(slices.Collect(maps.Values(shows)), false)
}

// hasSameFault reports whether two cells differ only in their position.
func hasSameFault(a, b cell.Cell) bool {
	return path.Dir(a.Name()) == path.Dir(b.Name())
}

// joinSharedCode makes one finding of those that have the same cause in the same code.
func joinSharedCode(all []Finding) []Finding {
	for i := 0; i < len(all); i++ {
		for {
			n := slices.IndexFunc(all[i+1:], func(other Finding) bool { return all[i].sharesCodeWith(&other) })
			if n < 0 {
				break
			}
			for _, s := range all[i+1+n].members {
				all[i].add(s)
			}
			all = slices.Delete(all, i+1+n, i+2+n)
		}
	}
	return all
}

func (f *Finding) sharesCodeWith(other *Finding) bool {
	if !f.hasCauseOf(&other.Problem) {
		return false
	}
	return slices.ContainsFunc(f.members, func(s cellProblem) bool { return slices.ContainsFunc(other.members, s.sharesCodeWith) })
}
