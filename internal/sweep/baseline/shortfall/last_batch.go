package shortfall

import (
	"bytes"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file is about a program that writes only full batches.
// A fault may shift its batches. Other records then wait in the end, and the outputs rightly differ from those without faults.

// apartFromTail returns the differences that another last batch cannot explain.
func (m *Shortfall) apartFromTail() (kept []compare.Finding) {
	for _, f := range m.Findings {
		f.Subjects = lists.Filter(f.Subjects, func(s compare.Subject) bool { return !m.tailExplains(f, s) })
		f.Records = len(f.Subjects)
		if f.Records > 0 {
			kept = append(kept, f)
		}
	}
	return kept
}

// tailExplains reports whether a difference may only follow from another last batch.
func (m *Shortfall) tailExplains(f compare.Finding, s compare.Subject) bool {
	if f.Kind == compare.WrongValue || !compare.IsOfOneRecord(s) {
		return true // a sum or a count includes other records
	}
	if !m.Base.ReplacesRowsIn(f.Sink) {
		return false // each record has its own outputs
	}
	if f.IsStale() {
		return false // the snapshots have shown that the program is past every record of the row
	}
	// For example, a price that waits without faults is now written. So no row has the price before it, and that looks lost.
	return f.Kind == compare.Lost && m.mayBeReplacedByTail(s.Input)
}

// mayBeReplacedByTail reports whether a record that waits only without faults may write the same row as an input record.
func (m *Shortfall) mayBeReplacedByTail(input int) bool {
	for last := range m.Base.Tail {
		if !m.tail[last] && mayShareRow(m.Base, last, input) {
			return true
		}
	}
	return false
}

// mayShareRow guesses from their keys whether two input records write the same row, as two events of one customer do.
func mayShareRow(b *baseline.Baseline, x, y int) bool {
	if b.Stepwise.IsUnordered {
		return true // rows do not follow the keys
	}
	keyOfX, keyOfY := b.Spec.Input.Records[x].Key, b.Spec.Input.Records[y].Key
	return keyOfX == nil || keyOfY == nil || bytes.Equal(keyOfX, keyOfY)
}
