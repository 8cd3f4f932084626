package verdict

import "slices"

// Uncommitted lists the open transactions that wrote records, and older ones that did not end as their client wanted.
func (t *Tracker) Uncommitted() (all []*Transaction) {
	for _, x := range t.txns {
		if !x.Ended && len(x.Ranges) > 0 {
			all = append(all, x)
		}
	}
	return append(all, t.replaced...)
}

// Undecided lists the transactions whose records may have been written again. Unless the verdict is final, an open one may still be
// committed.
func (t *Tracker) Undecided(final bool) []*Transaction {
	return slices.DeleteFunc(t.Uncommitted(), func(x *Transaction) bool { return !final && (!x.Aborted || x.givenUp) })
}

// BeforeDeletion lists the transactions whose records have to be searched before some topics are deleted. It leaves out those that an
// EndTxn request is about to end. It clears the earlier results of both kinds: Delete treats a transaction without a result as unreadable.
func (t *Tracker) BeforeDeletion(deleted func(topic string) bool) (all []*Transaction) {
	for _, x := range t.Uncommitted() {
		affected := slices.ContainsFunc(x.Ranges, func(r Range) bool { return deleted(r.Topic) })
		for input := range x.offsets {
			affected = affected || deleted(input.Topic) // Reprocessed needs its committed offsets
		}
		if affected && x.mayBeLost() {
			if x.lost = nil; x.Aborted || x.ending == 0 {
				all = append(all, x)
			}
		}
	}
	return all
}

// FailedBefore lists the transactions whose commit failed, and whose records x may have written again. It lists each only once.
func (t *Tracker) FailedBefore(x *Transaction) (all []*Transaction) {
	for _, o := range t.replaced {
		if o.ID == x.ID && o.Aborted && !x.Aborted && !o.givenUp && !o.searched && len(o.Ranges) > 0 && len(x.Ranges) > 0 {
			o.searched, all = true, append(all, o)
		}
	}
	return all
}

// SetUnreadable records that the records of a transaction in some ranges cannot be read. Their topics cannot be judged, unless
// the client learns that the transaction is committed, or gives it up.
func (t *Tracker) SetUnreadable(x *Transaction, ranges []Range) {
	for _, r := range ranges {
		x.unreadable = true
		delete(x.lost, r.Topic) // the records may have been written again to another partition
		if topic := t.topics[r.Topic]; topic != nil && !slices.Contains(topic.unreadable, x) {
			topic.unreadable = slices.DeleteFunc(topic.unreadable, func(o *Transaction) bool { return !o.NeedsRecords() })
			topic.unreadable = append(topic.unreadable[:min(len(topic.unreadable), maxEnded)], x)
		}
	}
}

// abortedByMistake reports whether a transaction was aborted, although its client wanted to commit it or went past its input.
func (x *Transaction) abortedByMistake() bool {
	return x.Aborted && (x.wantsCommit || len(x.skippedInput()) > 0)
}

// NeedsRecords reports whether the verdict on a transaction depends on its records.
func (x *Transaction) NeedsRecords() bool {
	switch {
	case x.Aborted:
		return x.abortedByMistake() || x.awaitsOverlap()
	case !x.Ended:
		return !x.abortFailed() || x.skippedAfterError()
	case x.commit.Response == Success:
		return x.unaware && !x.confirmedFor(nil) // the response was late, and the program started again
	}
	return !x.confirmedByOffsets
}

// ConfirmAbort calls Forget for a transaction that has an abort marker, as its client wanted. It reports whether the caller must still
// search for the records, because a request failed and the broker rejected the abort.
func (t *Tracker) ConfirmAbort(x *Transaction) (search bool) {
	t.Forget(x)
	if search = x.Aborted && x.givenUp && x.abortRejected && !x.inDeleted; search {
		x.lost, t.replaced = nil, append(t.replaced, x)
	}
	return search
}

// Forget records that an uncommitted transaction lost no records. It also ends the transaction as aborted, unless input was lost or
// the verdict on a deleted topic depends on it.
func (t *Tracker) Forget(x *Transaction) {
	x.lost = map[string]lostRecords{}
	for _, r := range x.Ranges {
		if topic := t.topics[r.Topic]; topic != nil {
			topic.unreadable = slices.DeleteFunc(topic.unreadable, func(o *Transaction) bool { return o == x })
		}
	}
	if len(x.lostInput()) > 0 || x.inDeleted {
		return
	}
	x.givenUp = x.givenUp || len(x.failed) > 0 // what failed is not among the records that were written again
	t.end(x, true)
}

// SetLost records which records of a transaction were not written again.
func (x *Transaction) SetLost(s *Rewrites) { x.lost = s.lost }
