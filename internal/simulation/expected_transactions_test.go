package simulation

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kerr"
)

// expectTransactions returns the expected verdict for an intent that was written in transactions.
func (i *intent) expectTransactions() expectation {
	j := expectation{}
	switch committed := committedCopies(i.stored); {
	case committed > 1:
		j.kinds = []verdict.Kind{verdict.CommittedTwice}
		if i.committedLate() {
			j.kinds = append(j.kinds, verdict.CommitUnconfirmed)
		}
	case committed == 1 && i.confirmed:
		return j
	case committed == 1:
		j.kinds = []verdict.Kind{verdict.CommitUnconfirmed}
		if !i.deliveries[len(i.deliveries)-1].read {
			j.kinds = append(j.kinds, verdict.Unconfirmed)
		}
		if i.inOpenTransaction() || i.committedAfterDeletion() { // the client tried again and died, or no reader saw the commit
			j.kinds = append(j.kinds, verdict.NeverCommitted)
		}
	case i.confirmed:
		j.kinds, j.unknowable = []verdict.Kind{verdict.FalselyAcknowledged}, i.responseOvertaken()
	case i.inOpenTransaction():
		j.kinds = []verdict.Kind{verdict.NeverCommitted}
		if slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.base < 0 }) { // that copy looks like a record of its own
			j.kinds = append(j.kinds, verdict.Missing)
		}
	case i.commitFailed():
		j.kinds = []verdict.Kind{verdict.NeverCommitted}
		if !i.deliveries[len(i.deliveries)-1].appended { // the broker took it for a retry of an aborted one
			j.kinds = append(j.kinds, verdict.Missing, verdict.FalselyAcknowledged)
		} else if slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.base < 0 && !d.txnAttempt.aborted }) {
			j.kinds = append(j.kinds, verdict.Missing) // it also failed in a transaction that was never ended
		}
	case slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
		afterAbort := d.result == kerr.InvalidProducerEpoch.Message || d.result == kerr.TransactionAbortable.Message ||
			d.result == kerr.InvalidTxnState.Message && !d.txnAttempt.givenUp
		return !d.txnAttempt.aborted || afterAbort
	}):
		// The client may have aborted a later transaction with another id, or the broker rejected the abort.
		last := i.deliveries[len(i.deliveries)-1].txnAttempt
		j.kinds, j.unknowable = []verdict.Kind{verdict.Missing}, last.aborted || last.givenUp
	case slices.ContainsFunc(i.deliveries, i.repeatsAborted): // later the client gave it up
		j.kinds, j.unknowable = []verdict.Kind{verdict.Missing, verdict.FalselyAcknowledged}, true
	}
	return j
}

// positions returns where an intent is stored. If it spans eras, that includes copies from before a reset.
func (t *truth) positions(i *intent) []position {
	if !i.spansEras {
		return i.stored
	}
	return slices.DeleteFunc(slices.Clone(i.everStored), func(p position) bool { return t.log[p.slot] != i })
}

const (
	removedException = "exception: removed before the verdict, which names that limit"
	equalException   = "exception: the others in the transaction look as if they were written again"
)

// lostEvidence reports whether a verdict names a limit because records of a transaction were removed, and the plan does remove records.
func (w *world) lostEvidence(r *verdict.Topic) bool {
	return (w.plan.removesRecords() || r.Deleted && slices.ContainsFunc(w.truth.intents, func(i *intent) bool { return i.spansEras })) &&
		r.State != verdict.ExactlyOnce && slices.ContainsFunc(r.Limits, func(l string) bool { return strings.Contains(l, "cannot be read any more") })
}

func committedCopies(stored []position) (n int) {
	for _, p := range stored {
		if p.state() == "committed" {
			n++
		}
	}
	return n
}

// repeatsAborted reports whether the broker took a delivery for a retry from an earlier transaction that was aborted, and
// the client sent a commit.
func (i *intent) repeatsAborted(d *delivery) bool {
	return d.success && d.txnAttempt.commits && !slices.ContainsFunc(i.stored, func(p position) bool {
		return p.slot == d.slotOf(i) && p.txn.attempt == d.txnAttempt
	})
}

// responseOvertaken reports whether a retry got its response before the appended batch did. The verdict then
// takes the retry for the first delivery.
func (i *intent) responseOvertaken() bool {
	return slices.ContainsFunc(i.deliveries, func(first *delivery) bool {
		return first.appended && slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
			return d != first && d.by == first.by && d.sequence == first.sequence && d.success && d.responded.Before(first.responded)
		})
	})
}

// commitFailed reports whether the broker got a commit of the last transaction with an intent, and has the
// intent in that transaction. The caller has checked that no copy is committed.
func (i *intent) commitFailed() bool {
	last := i.deliveries[len(i.deliveries)-1].txnAttempt
	stored := func(d *delivery) bool { return d.txnAttempt == last && d.base >= 0 }
	return slices.ContainsFunc(last.ends, func(d *delivery) bool { return d.commit && d.hasArrived() }) && slices.ContainsFunc(i.deliveries, stored)
}

// commitSucceeded reports whether the last response to the client was that it has committed the transaction. The client may
// not have read it yet.
func (i *intent) commitSucceeded() bool {
	history := i.history()
	last := history[len(history)-1]
	return last.commit && last.success
}

// committedLate reports whether a delayed EndTxn request of an earlier transaction committed a copy.
func (i *intent) committedLate() bool {
	return slices.ContainsFunc(i.stored, func(p position) bool { return p.txn != nil && p.txn.late })
}

// committedAfterDeletion reports whether a delayed EndTxn request committed a copy when its topic no longer existed.
func (i *intent) committedAfterDeletion() bool {
	return slices.ContainsFunc(i.stored, func(p position) bool { return p.txn != nil && p.txn.late && p.txn.openAtDeletion })
}

// inOpenTransaction reports whether a copy of an intent is in an open transaction.
func (i *intent) inOpenTransaction() bool {
	return slices.ContainsFunc(i.stored, func(p position) bool { return p.state() == "open" })
}

// lastEnds returns the EndTxn requests of the last transaction with the transactional id that a finding names.
func (t *truth) lastEnds(f *verdict.Finding) (ends []*delivery) {
	for _, a := range t.attempts {
		if strings.Contains(f.Text, strconv.Quote(a.id)) {
			ends = a.ends
		}
	}
	return ends
}

// skippedRecords returns the intents that the client did not write, although its consumer group went past their input. Some
// were not even sent, because another record of the transaction had failed.
func (t *truth) skippedRecords(f *verdict.Finding) (lost []*intent) {
	for _, i := range t.intents {
		skipped := func(a *attempt) bool {
			return strings.HasPrefix(a.id, i.client+"-txn-") && strings.Contains(f.Text, strconv.Quote(a.id)) && t.farthest[a.input.group] > a.input.offset
		}
		if committedCopies(i.stored) == 0 && slices.ContainsFunc(t.attempts, skipped) {
			lost = append(lost, i)
		}
	}
	if len(lost) < f.Records {
		return []*intent{nil}
	}
	return lost
}

// causedSkip reports whether a finding on skipped input has the right cause for any skipped record, because it lists no records.
func (t *truth) causedSkip(f *verdict.Finding) bool {
	return strings.Contains(f.Text, " of the input ") && slices.ContainsFunc(t.skippedRecords(f), func(i *intent) bool { return i != nil && i.arrived() && t.causedBy(i, f) })
}

// uncommittedRecords returns the intents in the transaction that a finding names. The transaction is
// open, or it was aborted although the client sent a commit, and at least one of its records is lost.
func (t *truth) uncommittedRecords(f *verdict.Finding) []*intent {
	if strings.Contains(f.Text, " of the input ") {
		return t.skippedRecords(f)
	}
	in := map[*transaction][]*intent{}
	for _, i := range t.intents {
		for _, p := range t.positions(i) {
			if p.txn != nil && strings.Contains(f.Text, strconv.Quote(p.txn.id)) {
				in[p.txn] = append(in[p.txn], i)
			}
		}
	}
	open := strings.Contains(f.Text, "still open") || strings.Contains(f.Text, "timed out")
	for x, all := range in {
		written := func(i *intent) bool { return i.isEqual() && i.label() != f.First } // an equal record counts as written again
		for len(all) > f.Records && slices.ContainsFunc(all, written) {
			n := slices.IndexFunc(all, written)
			all = slices.Delete(all, n, n+1)
		}
		if known := slices.DeleteFunc(slices.Clone(all), func(i *intent) bool { return i.spansEras }); len(known) == f.Records && known[0].label() == f.First {
			all = known // the others were stored before a reset
		}
		if len(all) > f.Records { // the others were written again
			all = slices.DeleteFunc(all, func(i *intent) bool { return i.label() != f.First && i.label() != f.Last })
			all = all[:min(len(all), f.Records)]
		}
		skipped := strings.Contains(f.Text, "went past its input") && t.farthest[x.attempt.input.group] > x.attempt.input.offset
		// An open transaction may have timed out.
		lost := x.state != "committed" && (x.attempt.commits || skipped) && slices.ContainsFunc(all, func(i *intent) bool { return !i.isReadable() || i.inOpenTransaction() || i.spansEras })
		named := t.hasFirstCopy(x, f) && (f.First == "" || slices.ContainsFunc(all, func(i *intent) bool { return i.label() == f.First }))
		wasOpen := x.state == "open" || x.late && x.openAtDeletion
		if named && len(all) > 0 && len(all) <= f.Records && (open && wasOpen || !open && lost) {
			return all
		}
	}
	return []*intent{nil}
}

// hasFirstCopy reports whether a transaction has a record at the first offset of a finding.
func (t *truth) hasFirstCopy(x *transaction, f *verdict.Finding) bool {
	at := slot{f.Copies[0].Partition, f.Copies[0].Offset}
	return t.log[at] != nil && slices.ContainsFunc(t.log[at].everStored, func(p position) bool { return p.slot == at && p.txn == x })
}

// checkSkippedInput checks that a topic is not exactly once if a program has skipped the input of a transaction that failed.
// It leaves out equal records, and histories with a reset or a deleted topic.
func (w *world) checkSkippedInput(topic *verdict.Topic) {
	t := w.truth
	for _, i := range t.intents {
		if !i.inTxn || !i.arrived() || i.isEqual() || !t.eraBegan.IsZero() || committedCopies(i.stored) > 0 {
			continue
		}
		a := i.deliveries[len(i.deliveries)-1].txnAttempt
		if !a.failed || t.farthest[a.input.group] <= a.input.offset {
			continue
		}
		switch {
		case topic.State == verdict.Pending: // checkFinal checks the reason
		case topic.State == verdict.NotExactlyOnce:
			w.result.counts["topics right: skipped input"]++
		case !slices.ContainsFunc(t.attempts, func(o *attempt) bool { return o.id == a.id && o.commitsInput }):
			w.result.counts["exception: skipped input of a transactional id that never committed offsets"]++
		case slices.ContainsFunc(t.intents, i.isInTransactionWithEqual):
			w.result.counts[equalException]++
		default:
			w.problem("missed skipped input", i, topic, "the group has committed offset %d", t.farthest[a.input.group])
		}
		return
	}
}
