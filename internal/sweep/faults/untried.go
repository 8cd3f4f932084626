package faults

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file lists each fault of the table that could apply to a process, and that has given it neither a cell nor a reason.

// An offer is a fault for a process.
type offer struct {
	fault   *Fault
	process string
}

// omitted returns an entry for each fault that applies and is not answered. Those of one process have one reason, so a report joins them.
func omitted(l *cell.Load, isAnswered map[offer]bool) (left []cell.Untried) {
	for _, part := range l.Parts() {
		for _, f := range table {
			if !isAnswered[offer{f, part.Share.Process}] && f.appliesTo(part) {
				left = text.AppendNew(left, whyOmitted(f, part))
			}
		}
	}
	slices.SortStableFunc(left, func(a, b cell.Untried) int { return cmp.Compare(a.Why, b.Why) })
	return left
}

func (f *Fault) appliesTo(l *cell.Load) bool {
	if f.Applies != nil {
		return f.Applies(l)
	}
	return l.Reads()
}

func whyOmitted(f *Fault, l *cell.Load) cell.Untried {
	u := cell.Untried{What: cmp.Or(f.Untried, f.Tried), Why: "the sweep has no such cell for " + phrase.NameOf(l.Share.Process)}
	if isReader := l.Request == nil && l.Has(cell.NeedsInput); !isReader && l.Reads() {
		u.Why, u.Flag = phrase.NameOf(l.Share.Process)+" gets such faults only if it reads the input of a sweep", "--input"
	}
	return u
}

func never(*cell.Load) bool { return false }

func produces(l *cell.Load) bool { return l.Produces > 0 }

func writesToBroker(l *cell.Load) bool {
	return l.Produces+l.Commits+l.TxnCommits+l.TxnEnds+l.Acknowledges > 0
}

// whyOneBroker returns why a process that writes gets no cell of a fault that needs several brokers, or nil.
func whyOneBroker(l *cell.Load, what string, needsOwnBrokers bool) []cell.Untried {
	switch {
	case !writesToBroker(l):
	case l.Upstream && (needsOwnBrokers || l.Brokers <= 1):
		return cell.NotTried(what, "the cluster is a real one", "")
	case l.Brokers <= 1:
		return cell.NotTried(FailedBrokers, "", "--brokers 3")
	}
	return nil
}
