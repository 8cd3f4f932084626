package story

import (
	"slices"
)

// This file tells the records apart that share an id, as the events of one order do. A call has only that id.

// ownerAmongSiblings returns whether act i belongs to a record, if the act has only an id that several records share.
func (r *Run) ownerAmongSiblings(i int, record Record) owner {
	sharedID := record.Siblings[0].Input // an id is known by its first record
	if !slices.Contains(r.facts[i].ids, sharedID) {
		return anotherRecord
	}
	inFlight, fetchedAlone := r.siblingsBefore(i, record.Siblings)
	switch {
	case len(inFlight) == 1:
		return thisRecordIf(inFlight[0].Input == record.Input)
	case len(inFlight) > 1 && r.areCommittedInTurn(inFlight[0], inFlight[1]): // so the program is at work on the oldest
		return thisRecordIf(inFlight[0].Input == record.Input)
	case fetchedAlone != nil:
		return thisRecordIf(fetchedAlone.Input == record.Input)
	}
	return unknown
}

// siblingsBefore returns the siblings that the process of act i has fetched and not committed when the act begins, oldest first.
// fetchedAlone is the sibling that was fetched last, or nil if that fetch had other records, too.
func (r *Run) siblingsBefore(i int, siblings []Record) (inFlight []Record, fetchedAlone *Record) {
	act := &r.acts[i]
	for n := range r.acts[:i] {
		fetch := &r.acts[n]
		for _, s := range siblings {
			if fetch.Life != act.Life || !delivers(fetch, s) {
				continue
			}
			fetchedAlone = nil
			if recordsIn(fetch) == 1 {
				fetchedAlone = &s
			}
			isListed := slices.ContainsFunc(inFlight, func(other Record) bool { return other.Input == s.Input })
			if !isListed && r.commitTime(s) > act.Seconds {
				inFlight = append(inFlight, s)
			}
		}
	}
	slices.SortFunc(inFlight, func(x, y Record) int { return x.Input - y.Input })
	return inFlight, fetchedAlone
}

// areCommittedInTurn reports whether two records of one partition are committed one after the other, and not together.
func (r *Run) areCommittedInTurn(first, second Record) bool {
	return first.Partition == second.Partition && r.commitTime(first) < r.commitTime(second)
}

// commitTime returns when a record was committed. If it never was, that is a time after the end of the run.
func (r *Run) commitTime(record Record) float64 {
	if c, ok := r.state.CommitPast(record.Partition, record.Offset); ok {
		return c.Seconds
	}
	return r.acts[len(r.acts)-1].Ended + 1
}
