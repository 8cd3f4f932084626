package faults

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file lists each fault of the table that could apply to a process, and that has given it neither a cell nor a reason.

// A processFault is a fault for a process.
type processFault struct {
	fault   *Fault
	process string
}

// omitted returns an entry for each fault that applies to a process, but has given it neither a cell nor a reason.
// The entries are sorted by their reason, so that a report can join them.
func omitted(profile *trial.Profile, isAnswered map[processFault]bool) (left []trial.Untried) {
	for _, part := range profile.Parts() {
		for _, f := range table {
			if !isAnswered[processFault{f, part.Process.Name}] && f.appliesTo(part) {
				left = text.AppendNew(left, whyOmitted(f, part))
			}
		}
	}
	slices.SortStableFunc(left, func(a, b trial.Untried) int { return cmp.Compare(a.Why, b.Why) })
	return left
}

func (f *Fault) appliesTo(profile *trial.Profile) bool {
	if f.Applies != nil {
		return f.Applies(profile)
	}
	return profile.Reads()
}

func whyOmitted(f *Fault, profile *trial.Profile) trial.Untried {
	u := trial.Untried{What: cmp.Or(f.Untried, f.Tried), Process: profile.Process.Name, Why: "the sweep has no such cell for " + phrase.NameOf(profile.Process.Name)}
	readsInput := profile.Request == nil && profile.Has(trial.NeedsInput)
	if profile.Reads() && !readsInput { // such as the worker of an application
		u.Why, u.Flag = phrase.NameOf(profile.Process.Name)+" gets such faults only if it reads the input of a sweep", "--input"
		u.IsUsual = true
	}
	return u
}

func never(*trial.Profile) bool { return false }

func produces(profile *trial.Profile) bool { return profile.Produces > 0 }

func writesToBroker(profile *trial.Profile) bool {
	return profile.Produces+profile.Commits+profile.TxnCommits+profile.TxnEnds+profile.Acknowledges > 0
}

// whyOneBroker returns why a process that writes gets no cell of a fault that needs several brokers, or nil.
func whyOneBroker(profile *trial.Profile, what string, needsOwnBrokers bool) []trial.Untried {
	switch {
	case !writesToBroker(profile):
		return nil
	case profile.Upstream && (needsOwnBrokers || profile.Brokers <= 1):
		return trial.NotTried(what, "the cluster is a real one", "")
	case profile.Brokers <= 1:
		return trial.UsuallyNotTried(FailedBrokers, "", "--brokers 3")
	}
	return nil
}
