package simulation

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// isEqual reports whether an intent is one of several equal records.
func (i *intent) isEqual() bool { return i.key == "" }

// maybeSentAgain reports whether an equal record looks as if the application had sent i
// again, as far as the broker can know. It does if it was sent after a delivery of i had
// failed, or had waited for long. But an idempotent client that got no response keeps the
// sequence numbers or starts a new epoch, and one with acks=0 never learns of a failure.
func (i *intent) maybeSentAgain(other *intent) bool {
	if other == nil || other == i || !other.isEqual() || application(other.client) != application(i.client) || !other.arrived() {
		return false
	}
	return slices.ContainsFunc(other.deliveries, func(b *delivery) bool { return b.hasArrived() && i.failedBefore(b) })
}

// failedBefore reports whether the client may have taken a delivery of i for failed when it sent b.
func (i *intent) failedBefore(b *delivery) bool {
	return slices.ContainsFunc(i.deliveries, func(a *delivery) bool {
		if !a.hasArrived() || a.acks == 0 || a.by.id >= 0 && a.by == b.by && !a.rejected {
			return false
		}
		ended := !a.responded.IsZero()
		waited := b.reported.Sub(a.waitsSince) >= lateAfter && (!ended || a.responded.Sub(a.waitsSince) >= lateAfter)
		return waited || ended && !a.success && !b.reported.Before(a.responded)
	})
}

// application is a client id without its number.
func application(client string) string { return strings.TrimRight(client, "0123456789") }

// checkEqualRecord compares the findings on one of several equal records. Which of them a
// finding names does not matter, but the state does, and so does a finding without need.
func (w *world) checkEqualRecord(i *intent, want expectation, got []*verdict.Finding, topic *verdict.Topic) {
	switch {
	case len(want.kinds) == 0 && w.truth.hasEqual(i, got[0].Kind):
		w.result.counts["other findings on equal records"]++
	case len(want.kinds) == 0:
		w.result.counts["groundless findings on equal records: "+string(got[0].Kind)]++
		if (got[0].Kind == verdict.Missing || got[0].Kind == verdict.Unconfirmed) && (i.movedWithTimestamp() || w.truth.hasPlainTwins()) {
			return // between copies with the same timestamp
		}
		if got[0].Kind != verdict.ProbablyDuplicated && (got[0].Kind != verdict.Duplicated || !slices.ContainsFunc(w.truth.records(got[0]), i.plainTwin)) {
			w.problem("groundless finding on an equal record", i, topic, "%s, copies %+v", got[0].Kind, got[0].Copies)
		}
	case len(got) > 0 && slices.Contains(want.kinds, got[0].Kind):
		w.result.counts["findings right: "+string(got[0].Kind)]++
	case topic.State == verdict.NotExactlyOnce:
		w.result.counts["other findings on equal records"]++
	case w.lostEvidence(topic):
		w.result.counts[removedException]++
	case topic.State == verdict.Pending:
		w.result.counts["exception: "+undecided]++
	case want.unknowable || i.inTxn && w.truth.writtenAgain(i) || slices.ContainsFunc(topic.Notes, mayBeMissing):
		w.result.counts["exception: the broker cannot know: "+string(want.kinds[0])]++
	default:
		w.problem("wrong exactly once", i, topic, "want %s", want.kinds[0])
	}
}

// mayBeMissing reports whether a note says that a record failed, and may be missing.
func mayBeMissing(note string) bool {
	return strings.Contains(note, "and an equal one is stored") || strings.Contains(note, "after an error, and no equal ones were committed later")
}

// hasEqual reports whether there is a finding on a record that is equal to i. The verdict cannot tell which of
// the two is missing or unconfirmed.
func (t *truth) hasEqual(i *intent, kind verdict.Kind) bool {
	unsure := func(k verdict.Kind) bool { return k == verdict.Missing || k == verdict.Unconfirmed }
	return unsure(kind) && slices.ContainsFunc(t.intents, func(other *intent) bool {
		return other.isEqual() && application(other.client) == application(i.client) && len(t.expect(other).kinds) > 0
	})
}

// undecided is the exception for a topic with more than verdict.MaxEqual equal records in doubt.
const undecided = "too many equal records in doubt"

// isUndecided reports whether a verdict is pending because of them.
func (t *truth) isUndecided(r *verdict.Topic) bool {
	sent := 0
	for _, i := range t.intents {
		if i.isEqual() {
			sent += len(i.deliveries)
			if i.inTxn {
				sent += len(i.stored) // they are read back after a commit in doubt
			}
		}
	}
	return r.State == verdict.Pending && sent > verdict.MaxEqual &&
		slices.ContainsFunc(r.Limits, func(l string) bool { return strings.Contains(l, "equal records in doubt") })
}

// replaced reports whether i failed and an equal record was written afterwards: it looks as
// if the application had sent i again.
func (t *truth) replaced(i *intent) bool {
	return i.isEqual() && slices.ContainsFunc(t.intents, func(other *intent) bool { return i.maybeSentAgain(other) && len(other.stored) > 0 })
}

// writtenAgain reports whether it looks as if the application had written i again: an equal record that is not older is
// stored in another transaction.
func (t *truth) writtenAgain(i *intent) bool {
	last := i.deliveries[len(i.deliveries)-1]
	return slices.ContainsFunc(t.intents, func(other *intent) bool {
		return other != i && other.isEqual() && slices.ContainsFunc(other.deliveries, func(d *delivery) bool {
			return d.base >= 0 && d.txnAttempt != last.txnAttempt && d.times[0] >= last.times[0]
		})
	})
}

// isInTransactionWithEqual reports whether the last transaction with i also has one of several equal records.
func (i *intent) isInTransactionWithEqual(other *intent) bool {
	last := i.deliveries[len(i.deliveries)-1].txnAttempt
	return other.isEqual() && slices.ContainsFunc(other.deliveries, func(d *delivery) bool { return d.txnAttempt == last })
}

// movedWithTimestamp reports whether the application sent an intent again to another partition with
// the same timestamp. In the same millisecond it may have written two records.
func (i *intent) movedWithTimestamp() bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
		return d.partition != i.deliveries[0].partition && d.times[slices.Index(d.intents, i)] == i.deliveries[0].times[slices.Index(i.deliveries[0].intents, i)]
	})
}

// hasPlainTwins reports whether there are any equal records without a producer id that have equal timestamps. Then it is not
// certain which of several equal records is missing or unconfirmed.
func (t *truth) hasPlainTwins() bool {
	return slices.ContainsFunc(t.intents, func(i *intent) bool { return i.isEqual() && slices.ContainsFunc(t.intents, i.plainTwin) })
}

// plainTwin reports whether two records without a producer id have equal timestamps.
func (i *intent) plainTwin(other *intent) bool {
	return other != nil && other != i && len(i.stored) > 0 && other.arrived() && i.deliveries[0].by.id < 0 && other.deliveries[0].by.id < 0 &&
		slices.ContainsFunc(other.deliveries, func(d *delivery) bool { return d.times[slices.Index(d.intents, other)] == i.stored[0].time })
}
