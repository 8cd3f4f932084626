package verdict

import (
	"maps"
	"slices"
)

// An assumption is what the tracker infers about the input of a failed transaction.
type assumption struct {
	assumedLater bool         // assumeInputBefore has handled the transaction, or SetOverlap found that its input was kept
	skippedBy    *Transaction // the transaction that committed offsets past the input, or nil
	lastCommit   *Transaction // the last transaction that committed offsets before skippedBy, or nil
	estimate     int          // input records without output, in all partitions
	estimatedAt  uint64       // number of the last transaction that added to the estimate
	needsOverlap bool         // assumed input was skipped, and SetOverlap has not decided yet
}

// assumeInput is called for a transaction without offsets when a batch or request of it fails, or when a consumer of its group begins
// while it is open. Many programs send the offsets last, so a transaction that fails has none. The input is assumed to begin at the
// offsets that the last transaction committed.
func (t *Tracker) assumeInput(x *Transaction) {
	if len(x.offsets) > 0 || x.Ended || x.Abandoned {
		return
	}
	for p, last := range t.committed {
		if last.ID == x.ID {
			x.assume(p, t.groupOffsets[p])
		}
	}
}

// assumeInputBefore is like assumeInput for failed transactions whose consumer group was unknown, such as the first one of a program.
// The first commit after them names the group. Their input may be from any partition, so the first commit of each further partition is
// checked, too. The assumption ends if a consumer may have read the input again.
func (t *Tracker) assumeInputBefore(next *Transaction) {
	for _, x := range t.replaced {
		failed := !x.wantsCommit && (len(x.failed) > 0 || x.givenUp && len(x.Ranges) > 0)
		unknown := len(x.offsets) == 0 && !x.hasOutput && !x.assumedLater && x.ID == next.ID && x.number < next.number
		if !(failed && unknown || x.assumedLater && x.hasAssumedInput() && x.sharesGroup(next)) {
			continue
		}
		x.assumedLater = true
		before := len(x.offsets)
		for p, o := range next.offsets {
			if o.advances && x.offsets[p] == nil {
				x.assume(p, t.offsetBefore(p, o))
				x.offsets[p].advances = o.offset > x.offsets[p].offset // a single input record belongs to next
			}
		}
		if len(x.offsets) == before {
			continue
		}
		x.skippedBy, x.needsOverlap = nil, false // commitOffsets sets them again
		if len(next.Ranges) == 0 || t.lastStart(next) >= x.number {
			x.forgetAssumed()
		}
	}
}

// sharesGroup reports whether two transactions have offsets of the same consumer group.
func (x *Transaction) sharesGroup(other *Transaction) bool {
	for p := range x.offsets {
		for o := range other.offsets {
			if p.Group == o.Group {
				return true
			}
		}
	}
	return false
}

// lastStart returns the number of the transaction that was newest when a consumer of x's input topics last started or went back. The input
// of transactions up to that number may have been read again.
func (t *Tracker) lastStart(x *Transaction) (number uint64) {
	groups := make(map[string]string) // by topic
	for p := range x.offsets {
		groups[p.Topic] = p.Group
	}
	for c, at := range t.positions {
		if group, isInput := groups[c.topic]; isInput && t.readsFor(group, at.Client) {
			number = max(number, at.start.transaction)
		}
	}
	return number
}

func (x *Transaction) assume(p GroupPartition, first int64) {
	x.offsets[p] = &inputOffset{first: first, offset: first + 1, assumed: true, advances: true}
}

func (x *Transaction) hasAssumedInput() bool {
	for _, o := range x.offsets {
		return o.assumed // all or none are assumed
	}
	return false
}

// forgetAssumed removes the offsets that were assumed.
func (x *Transaction) forgetAssumed() {
	maps.DeleteFunc(x.offsets, func(_ GroupPartition, o *inputOffset) bool { return o.assumed })
}

// SkippedBy lists the failed transactions whose input x went past.
func (t *Tracker) SkippedBy(x *Transaction) (all []*Transaction) {
	for _, failed := range t.replaced {
		if failed.skippedBy == x {
			all = append(all, failed)
		}
	}
	return all
}

// An Overlap shows whether a program kept the input of a failed transaction in memory: then the next transaction has the same keys. The
// numbers of records cannot show that, because a program may filter its input, or write several records for each input record.
type Overlap struct {
	Next    *Transaction // that went past the input
	Earlier *Transaction // the commit before Next, or nil

	keysRepeat bool            // Earlier has one of the keys, so equal keys in Next prove nothing
	byLabel    bool            // there is no identity, so the key counts, or the beginning of the value
	found      map[uint64]bool // for each record of the failed transaction, whether Next has it
	withoutKey bool            // one of these records has neither a key nor an identity
}

// NewOverlap returns nil if no comparison is needed. Otherwise the caller adds the stored records of x, then those of Next and Earlier, and
// calls SetOverlap.
func (x *Transaction) NewOverlap(id func(topic string) Identity) *Overlap {
	if !x.needsOverlap {
		return nil
	}
	o := &Overlap{Next: x.skippedBy, byLabel: id(x.output) == IdentityNone, found: make(map[uint64]bool)}
	if !x.assumedLater { // else SetOverlap does not use it
		o.Earlier = x.lastCommit
	}
	o.AddFailed(x.sample)
	return o
}

func (o *Overlap) hash(r Record, labels []byte) uint64 {
	if o.byLabel {
		return hashBytes([]byte(labelAt(labels, r.label)))
	}
	return r.hash
}

// AddFailed adds records of the failed transaction.
func (o *Overlap) AddFailed(records Records) {
	for _, r := range records.list {
		o.found[o.hash(r, records.labels)] = false
		o.withoutKey = o.withoutKey || o.byLabel && !isKeyAt(records.labels, r.label)
	}
}

// AddNext adds records of Next.
func (o *Overlap) AddNext(records Records) {
	for _, r := range records.list {
		hash := o.hash(r, records.labels)
		if _, wanted := o.found[hash]; wanted {
			o.found[hash] = true
		}
	}
}

// AddEarlier adds records of Earlier.
func (o *Overlap) AddEarlier(records Records) {
	for _, r := range records.list {
		_, wanted := o.found[o.hash(r, records.labels)]
		o.keysRepeat = o.keysRepeat || wanted
	}
}

// Empty reports whether no record of the failed transaction is known. A delayed batch may still arrive.
func (o *Overlap) Empty() bool { return len(o.found) == 0 }

// awaitsOverlap reports whether only SetOverlap can show that the input was skipped.
func (a *assumption) awaitsOverlap() bool { return a.assumedLater && a.needsOverlap }

// SetOverlap removes the assumed input if the program has kept it: Next has every key of x, and Earlier has none. After assumeInputBefore
// the estimate is weak, so one common key is enough, or a record without a key and an estimate of 0. unreadable are the ranges of Next
// that could not be read.
func (t *Tracker) SetOverlap(x *Transaction, o *Overlap, unreadable []Range) {
	found := slices.Collect(maps.Values(o.found))
	kept := !o.keysRepeat && !slices.Contains(found, false)
	if x.assumedLater {
		kept = slices.Contains(found, true) || o.withoutKey && x.estimate == 0
	}
	if !kept && unreadable != nil && x.assumedLater {
		t.SetUnreadable(x, unreadable)
		return
	}
	if x.needsOverlap = false; kept {
		x.forgetAssumed()
		x.assumedLater = true // so that nothing is assumed again
	}
}

// reduceEstimates avoids counting skipped input twice. It reduces each estimate by the records of other problems with the same skippedBy,
// and removes problems that reach zero.
func reduceEstimates(all []*problem) []*problem {
	var estimates []*problem
	counted := make(map[*Transaction]int) // by skippedBy
	for _, f := range all {
		if len(f.input) > 0 && f.transaction.hasAssumedInput() {
			estimates = append(estimates, f)
		} else {
			counted[f.transaction.skippedBy] += f.records
		}
	}
	for _, f := range estimates {
		f.records = max(0, f.records-counted[f.transaction.skippedBy])
		counted[f.transaction.skippedBy] += f.records
	}
	return slices.DeleteFunc(all, func(f *problem) bool { return f.records == 0 })
}
