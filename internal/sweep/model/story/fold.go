package story

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// nearby is the number of rows that stay on each side of a fault or a mark.
	nearby = 2
	// minFolded is the smallest number of rows that one row stands for.
	minFolded = 3
)

// fold replaces consecutive rows that are equal in both runs by one row, such as "... 12 equal steps". Rows near a fault or a mark stay.
func fold(rows []Row) (short []Row) {
	isNotable := func(r Row) bool { return r.Faulty.Fault || r.Faulty.Mark != "" || r.Usual.Mark != "" }
	canFold := func(i int) bool {
		neighbours := rows[max(0, i-nearby):min(len(rows), i+nearby+1)]
		return rows[i].isRoutine() && !slices.ContainsFunc(neighbours, isNotable)
	}
	for i := 0; i < len(rows); {
		n := 0
		for i+n < len(rows) && canFold(i+n) {
			n++
		}
		if n < minFolded {
			short = append(short, rows[i])
			i++
			continue
		}
		l := Line{Text: "... " + text.Plural(n, "equal step")}
		short = append(short, Row{l, l})
		i += n
	}
	return short
}

// isRoutine reports whether a row has a call or a write with the same result in both runs, which does not go to the output of the story.
func (r *Row) isRoutine() bool {
	usual, faulty := r.Usual.step, r.Faulty.step
	if usual == nil || faulty == nil {
		return false // only one run has the step
	}
	if faulty.Role != Request || faulty.ToSink {
		return false
	}
	return usual.Fate() == faulty.Fate() && isSame(usual.Rows, faulty.Rows) && isSame(usual.Answer, faulty.Answer)
}

func isSame[T comparable](a, b *T) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// isBoundary reports whether a step only begins or ends a transaction of SQL.
func (s *Step) isBoundary() bool {
	if s.SQL == nil || len(s.SQL.Statements) > 1 {
		return false
	}
	return s.Txn == trace.Commits || s.Txn == trace.Aborts || s.Txn == trace.Begins && s.SQL.OnlyBegins()
}

// boundariesDecide reports whether a reader needs BEGIN and COMMIT to see what was stored together, or when.
func boundariesDecide(usual, faulty *Path) bool {
	if faulty.Has(func(s *Step) bool { return s.isBoundary() && s.Fault != "" }) || usual.CommitsEarly() {
		return true
	}
	isWrite := func(s *Step) bool { return s.Took && !s.isBoundary() }
	first := usual.Find(isWrite)
	return usual.Has(func(s *Step) bool { return isWrite(s) && s.Settled != first.Settled })
}

// isNoise reports whether a story leaves out a step.
func (p *Path) isNoise(s *Step, showsBoundaries bool) bool {
	if s.isDisturbed() || s.ToSink {
		return false
	}
	return p.namesOnlyOthers(s.Act) || s.isBoundary() && !showsBoundaries
}
