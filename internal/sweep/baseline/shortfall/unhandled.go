package shortfall

import (
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file tells whether a bad record has kept a program from handling others. The comparison of such a cell looks only for the words of the input,
// and a row that the program should have updated has its word already.

// hasUnhandled reports whether the program has not passed some record, and its outputs lack work. Either sign alone proves nothing.
// A program may handle all records and hold its commit back, and a bad record may change the outputs.
func (m *Shortfall) hasUnhandled() bool { return m.hasOpenRecord() && len(m.MissingWork()) > 0 }

// hasOpenRecord reports whether a restart would read some record again, apart from a last batch that waits without faults, too.
func (m *Shortfall) hasOpenRecord() bool {
	var waiting map[int]bool
	if len(m.Base.Tail) > 0 {
		waiting = m.Base.TailOf(m.Progress)
	}
	for input := range m.Fed {
		if !m.IsCommitted(input) && !m.IsSkipped(input) && !waiting[input] {
			return true
		}
	}
	return false
}

// MissingWork returns the differences that a record without its work explains, and one more record does not.
func (m *Shortfall) MissingWork() []compare.Difference {
	b := m.Base
	all := b.Reference.CompareFields(m.Outputs)
	for _, f := range b.Reference.Compare(m.Outputs) {
		if f.Kind != compare.WrongValue || !b.Reference.HasOnlyShifted(f.Sink, m.Outputs) { // a bad record takes an offset
			all = append(all, f.Differences()...)
		}
	}
	if b.Stepwise != nil { // only the snapshots tell a row that was not deleted from the output of a bad record
		all = append(all, staleAfter(b, m.Progress, len(m.Fed))...)
	}
	return lists.Filter(all, isMissingWork)
}

func isMissingWork(d compare.Difference) bool {
	if d.Kind == compare.Lost || d.Means == compare.Lost {
		return true
	}
	if d.Kind != compare.WrongValue {
		return false
	}
	if d.Excess > 0 {
		return false // a count may include the bad record
	}
	// A bad record rightly changes a field such as last_error.
	return d.Role == compare.Counted || d.Role == compare.Tally || d.Role == compare.Pointer
}
