package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	// lateAfter is how long a response may take before a client may have given up.
	lateAfter = 90 * time.Millisecond
	// closeTime is how exactly the order of a response and of a client's close is known.
	closeTime = 2 * time.Millisecond
	// copyTime is how long a stored record is remembered whose client may have given up.
	copyTime = 10 * time.Second
)

// A result is what the checks found out about the verdicts on one history.
type result struct {
	counts   map[string]int
	problems []string
}

// problem records an error of the verdict.
func (w *world) problem(class string, i *intent, topic *verdict.Topic, format string, args ...any) {
	text := class + ": " + fmt.Sprintf(format, args...)
	if i != nil {
		text += "\n  " + i.describe()
	}
	w.result.problems = append(w.result.problems, text+"\n"+strings.TrimSpace(topic.String()))
}

// An expectation is what a verdict has to say about an intent.
type expectation struct {
	kinds      []verdict.Kind // any of them is right; none if nothing is wrong
	unknowable bool           // to the broker
}

// expect returns the right verdict for an intent whose client has ended.
func (t *truth) expect(i *intent) expectation {
	switch {
	case !i.arrived():
		return expectation{}
	case i.inTxn:
		return i.expectTransactions()
	case len(i.stored) == 0 && i.isConfirmed():
		return expectation{kinds: []verdict.Kind{verdict.FalselyAcknowledged}}
	case len(i.stored) == 0 && t.deceived(i): // the client did not read it
		return expectation{kinds: []verdict.Kind{verdict.FalselyAcknowledged, verdict.Missing}}
	case len(i.stored) == 0:
		return expectation{kinds: []verdict.Kind{verdict.Missing}, unknowable: t.replaced(i)}
	case len(i.stored) > 1:
		return i.expectDuplicate()
	case i.isConfirmed() || slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.acks == 0 && d.appended }):
		return expectation{}
	}
	j := expectation{kinds: []verdict.Kind{verdict.Unconfirmed}, unknowable: slices.ContainsFunc(i.deliveries, (*delivery).unread)}
	if j.unknowable {
		j.kinds = append(j.kinds, verdict.Missing) // a later copy looks like a record of its own
		if t.deceived(i) {
			j.kinds = append(j.kinds, verdict.FalselyAcknowledged)
		}
	}
	return j
}

func (i *intent) expectDuplicate() expectation {
	j := expectation{kinds: []verdict.Kind{verdict.Duplicated}}
	j.unknowable = slices.ContainsFunc(i.deliveries, (*delivery).unread)
	if j.unknowable || i.sentMuchLater() || i.restamped() ||
		slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.client != i.deliveries[0].client }) {
		j.kinds = append(j.kinds, verdict.ProbablyDuplicated)
		if j.unknowable && !i.isConfirmed() { // the last copy looks like a record of its own, stored or not
			j.kinds = append(j.kinds, verdict.Unconfirmed, verdict.Missing)
		}
	}
	return j
}

// restamped reports whether copies of an intent have different timestamps.
func (i *intent) restamped() bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.times[slices.Index(d.intents, i)] != i.stored[0].time })
}

// sentMuchLater reports whether the client sent an intent again after a long pause.
func (i *intent) sentMuchLater() bool {
	for n, d := range i.deliveries[1:] {
		if d.sent.Sub(i.deliveries[n].responded) >= copyTime {
			return true
		}
	}
	return false
}

// unread reports whether the client did not use a successful response, and the broker
// cannot know.
func (d *delivery) unread() bool {
	return d.success && !d.read && (d.link.closedAt.IsZero() || !d.link.closedAt.Before(d.responded.Add(-closeTime)))
}

// topicOf returns the verdict on the topic, or on the one that was deleted. Without a batch
// there is none.
func topicOf(r verdict.Report, deleted bool) verdict.Topic {
	for _, t := range r.Topics {
		if t.Deleted == deleted {
			return t
		}
	}
	return verdict.Topic{State: verdict.ExactlyOnce}
}

// checkFinal compares the last verdict on a topic with the truth.
func (w *world) checkFinal(topic verdict.Topic) {
	w.truth.mu.Lock()
	defer w.truth.mu.Unlock()
	w.result.counts["verdicts"]++
	found := w.findings(&topic)
	if topic.State == verdict.Pending && !w.truth.isUndecided(&topic) && !w.lostEvidence(&topic) {
		w.problem("wrong state", nil, &topic, "nobody sends anything any more")
	}
	for _, i := range w.truth.intents {
		w.result.counts["records"]++
		w.checkRecord(i, w.truth.expect(i), found[i], &topic)
	}
	w.checkSkippedInput(&topic)
}

// findings returns the findings of each intent. A nil intent has those that match none.
func (w *world) findings(topic *verdict.Topic) map[*intent][]*verdict.Finding {
	found := map[*intent][]*verdict.Finding{}
	for n := range topic.Findings {
		for _, i := range w.truth.records(&topic.Findings[n]) {
			found[i] = append(found[i], &topic.Findings[n])
		}
	}
	for n := range topic.Findings {
		w.truth.fill(&topic.Findings[n], found)
	}
	if found[nil] != nil {
		w.problem("unknown record", nil, topic, "%s", found[nil][0].Kind)
	}
	if (len(found) > 0) != (topic.State == verdict.NotExactlyOnce) {
		w.problem("wrong state", nil, topic, "%d records have findings", len(found))
	}
	return found
}

func (w *world) checkRecord(i *intent, want expectation, got []*verdict.Finding, topic *verdict.Topic) {
	if !slices.Contains(want.kinds, verdict.NeverCommitted) { // true, besides the copies that count
		got = slices.DeleteFunc(got, func(f *verdict.Finding) bool { return f.Kind == verdict.NeverCommitted })
	}
	for len(got) > 1 && strings.Contains(got[0].Text, " of the input ") { // it names no records, so it may be about others
		got = got[1:]
	}
	switch {
	case len(want.kinds) == 0 && len(got) == 0:
		w.result.counts["records right"]++
	case i.spansEras && (len(got) == 0 || !i.confirmed || committedCopies(w.truth.positions(i)) != 1 || topic.Deleted && len(i.everStored) > len(i.stored) || len(i.everStored) > len(w.truth.positions(i))):
		w.result.counts["exception: reset or topic deleted during a transaction"]++
	case i.spansEras && !i.isEqual() && !(got[0].Kind == verdict.FalselyAcknowledged && slices.ContainsFunc(i.deliveries, i.repeatsAborted)):
		w.problem("groundless finding", i, topic, "%s, but the record is committed once and the client knows", got[0].Kind)
	case i.isEqual():
		w.checkEqualRecord(i, want, got, topic)
	case len(want.kinds) == 0 && got[0].Kind == verdict.FalselyAcknowledged && w.truth.deceived(i): // the application wrote it again late
		w.result.counts["exception: stored, and written again later under a used sequence number"]++
	case len(want.kinds) == 0:
		w.problem("groundless finding", i, topic, "%s, but the record is stored once and the client knows", got[0].Kind)
	case i.inTxn && w.lostEvidence(topic) && (len(got) == 0 || got[0].Kind == verdict.CommitUnconfirmed && want.kinds[0] == verdict.CommittedTwice):
		w.result.counts[removedException]++
	case len(got) == 0 && w.truth.reusedAfterReset(i):
		w.result.counts["exception: a sequence number from before a reset is used again"]++
	case len(got) == 0 && i.committedLate() && w.plan.removesRecords():
		w.result.counts["exception: committed by a delayed EndTxn request, and removed with its marker"]++
	case len(got) == 0 && want.unknowable:
		w.result.counts["exception: the broker cannot know: "+string(want.kinds[0])]++
	case len(got) == 0 && i.inTxn && slices.ContainsFunc(w.truth.intents, i.isInTransactionWithEqual):
		w.result.counts[equalException]++
	case len(got) == 0 && w.truth.wants(want.kinds[0]) <= topic.Totals[want.kinds[0]]: // an unnamed record of a finding
		w.result.counts["findings right: "+string(want.kinds[0])]++
	case len(got) == 0:
		w.problem("missed "+string(want.kinds[0]), i, topic, "the topic is %s", topic.State)
	case len(i.stored) > verdict.MaxEqual && len(got) > 0:
		w.result.counts["exception: too many copies of a record"]++
	case slices.ContainsFunc(got, func(f *verdict.Finding) bool { return !slices.Contains(want.kinds, f.Kind) }):
		w.problem("wrong kind for "+string(want.kinds[0]), i, topic, "%s, %d findings", got[0].Kind, len(got))
	case !w.truth.causedBy(i, got[0]) && !w.truth.causedSkip(got[0]):
		w.problem("wrong cause", i, topic, "%s caused by %q", got[0].Kind, got[0].Rule)
	default:
		w.result.counts["findings right: "+string(got[0].Kind)]++
	}
}

// wants returns the number of records that need a finding of a kind, without equal ones.
func (t *truth) wants(kind verdict.Kind) (n int) {
	for _, i := range t.intents {
		if !i.isEqual() && slices.Contains(t.expect(i).kinds, kind) {
			n++
		}
	}
	return n
}

// deceived reports whether a client got the offset of another record for an intent.
func (t *truth) deceived(i *intent) bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.success && t.log[d.slotOf(i)] != i })
}

// reusedAfterReset reports whether a client got the offset of another record, whose transaction began before a reset.
func (t *truth) reusedAfterReset(i *intent) bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
		other := t.log[d.slotOf(i)]
		return d.success && other != nil && other != i && (other.spansEras || !other.arrived())
	})
}

// causedBy reports whether the rules that a finding names can have caused it. A finding
// may name none only if no rule affected the record itself.
func (t *truth) causedBy(i *intent, f *verdict.Finding) bool {
	history := i.history()
	if f.Kind == verdict.NeverCommitted && !strings.Contains(f.Text, "commit failed") { // a client that dies needs no rule for that
		history = t.lastEnds(f)
	}
	var fired []string
	for _, d := range history {
		fired = append(fired, d.rules...)
		// A batch before it on the connection failed. A client that dies or times out before it reads a success looks the same.
		if strings.HasPrefix(d.outcome, "success") || d.success && (d.outcome == "the client died" || d.outcome == "timed out") {
			for _, f := range d.link.fired {
				fired = append(fired, f.rule)
			}
		}
		if d.intents == nil {
			continue
		}
		if other := t.log[d.slotOf(i)]; d.success && other != nil && other != i { // it had the sequence number first
			for _, o := range other.deliveries {
				if !o.responded.After(d.arrived) {
					fired = append(fired, o.rules...)
				}
			}
		}
	}
	if f.Rule == "" {
		// A deletion may have caused it, a request of an earlier transaction, or the client's end.
		died := slices.ContainsFunc(history, func(d *delivery) bool { return d.outcome == "the client died" })
		// Without a rule, brokers reject requests after the leader or coordinator has moved, while too few replicas are in sync, or
		// because a delayed InitProducerId request or a timeout has begun a new epoch.
		byBroker := []string{kerr.NotLeaderForPartition.Message, kerr.NotCoordinator.Message, kerr.NotEnoughReplicas.Message, kerr.ProducerFenced.Message}
		if a := i.deliveries[0].txnAttempt; a != nil && a.mayTimeOut {
			byBroker = append(byBroker, kerr.InvalidTxnState.Message, kerr.InvalidProducerEpoch.Message)
		}
		rejected := slices.ContainsFunc(slices.Concat(history, t.ledTo(i)), func(d *delivery) bool { return slices.Contains(byBroker, d.result) })
		// A delayed batch may begin a transaction after its client has given up.
		afterwards := f.Kind == verdict.NeverCommitted && !slices.ContainsFunc(history, func(end *delivery) bool { return i.storedBefore(end.responded) })
		return len(fired) == 0 || t.deleted != nil || i.committedLate() || died || rejected || afterwards
	}
	for _, earlier := range t.ledTo(i) {
		fired = append(fired, earlier.rules...)
	}
	for id, rules := range t.addRules {
		if strings.Contains(f.Text, strconv.Quote(id)) && strings.Contains(f.Text, "aborted after an error") {
			fired = append(fired, rules...)
		}
	}
	last := i.deliveries[len(i.deliveries)-1]
	for _, c := range t.crashes { // the leader has moved, and requests may have got lost on their way
		if !last.hasArrived() || c.at.Before(last.responded) {
			fired = append(fired, c.rule)
		}
	}
	return !slices.ContainsFunc(strings.Split(f.Rule, "; "), func(rule string) bool { return !slices.Contains(fired, rule) })
}

// storedBefore reports whether an intent was appended before a time.
func (i *intent) storedBefore(at time.Time) bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.appended && d.responded.Before(at) })
}

// ledTo returns the deliveries whose failure can have led to what happened to an intent:
// what its client sent earlier to the same partition, and its EndTxn requests. If such a delivery never arrived, a
// request for another partition may have closed its connection. Any batch of a transaction may have made it time out.
func (t *truth) ledTo(i *intent) (all []*delivery) {
	last := i.deliveries[len(i.deliveries)-1]
	gotLost := slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return !d.hasArrived() })
	for _, a := range t.attempts {
		all = append(all, a.ends...)
	}
	for _, request := range t.deliveries {
		all = append(all, request...)
	}
	gotLost = gotLost || slices.ContainsFunc(all, func(d *delivery) bool {
		return d.intents != nil && d.client == last.client && d.partition == last.partition && !d.sent.After(last.sent) && !d.hasArrived()
	})
	return slices.DeleteFunc(all, func(d *delivery) bool {
		sender := func(own *delivery) bool { return own.client == d.client } // it may have started again with another client id
		sharesTimeout := func(own *delivery) bool {
			return own.txnAttempt == d.txnAttempt && own.result == kerr.InvalidProducerEpoch.Message
		}
		related := d.intents == nil || d.partition == last.partition || gotLost ||
			d.txnAttempt != nil && d.txnAttempt.mayTimeOut && slices.ContainsFunc(i.deliveries, sharesTimeout)
		return !slices.ContainsFunc(i.deliveries, sender) || d.sent.After(last.sent) || !related
	})
}

// records returns the intents that a finding names: those at the offsets of its copies,
// or the first and the last one if none is stored.
func (t *truth) records(f *verdict.Finding) (all []*intent) {
	if f.Kind == verdict.NeverCommitted {
		return t.uncommittedRecords(f)
	}
	for _, c := range f.Copies {
		for n := range int64(f.Records) {
			if i := t.log[slot{c.Partition, c.Offset + n}]; c.Offset >= 0 && !slices.Contains(all, i) {
				all = append(all, i)
			}
		}
	}
	if len(all) > 0 {
		return all
	}
	readBack := strings.Contains(f.Text, "acknowledged and aborted") // when each batch arrived is unknown
	named := func(i *intent) bool {
		return i.label() == f.First && (readBack && slices.Contains(t.expect(i).kinds, f.Kind) || i.sentAs(&f.Copies[0]))
	}
	first := slices.IndexFunc(t.intents, func(i *intent) bool { return named(i) && len(i.stored) == 0 })
	if first < 0 {
		first = slices.IndexFunc(t.intents, named)
	}
	if first < 0 {
		return []*intent{nil}
	}
	last := slices.IndexFunc(t.intents, func(i *intent) bool { return i.label() == f.Last && !i.isEqual() })
	if last < 0 || last == first {
		return t.intents[first : first+1]
	}
	return []*intent{t.intents[first], t.intents[last]}
}

// fill adds the records that a finding counts and does not name: they were sent to the
// same partition. Best are those for which the finding is right, then distinct ones, then
// those between the first and the last one.
// Stored ones are named unless the first record has more than verdict.MaxCopies copies. Unconfirmed ones always are, but the
// verdict may take two copies for equal records.
func (t *truth) fill(f *verdict.Finding, found map[*intent][]*verdict.Finding) {
	left := f.Records
	for _, findings := range found {
		if slices.Contains(findings, f) {
			left--
		}
	}
	if left <= 0 || slices.Contains(found[nil], f) || f.Kind == verdict.Unconfirmed {
		return
	}
	stored := f.Kind != verdict.Missing && f.Kind != verdict.FalselyAcknowledged
	sentThere := func(d *delivery) bool {
		return d.hasArrived() && d.client == f.Copies[0].Client && d.partition == f.Copies[0].Partition
	}
	first := slices.IndexFunc(t.intents, func(i *intent) bool { return slices.Contains(found[i], f) })
	last := slices.IndexFunc(t.intents, func(i *intent) bool { return i.label() == f.Last })
	rank := func(i *intent) (rank int) {
		if !slices.Contains(t.expect(i).kinds, f.Kind) {
			rank = 4
		}
		if n := slices.Index(t.intents, i); n < first || n > last {
			rank++
		}
		if i.isEqual() {
			rank += 2
		}
		return rank
	}
	for _, i := range slices.SortedStableFunc(slices.Values(t.intents), func(a, b *intent) int { return rank(a) - rank(b) }) {
		free := i.isReadable() == stored && found[i] == nil
		alsoOpen := f.Kind == verdict.Missing && i.inOpenTransaction() && rank(i) == 0 && !slices.Contains(found[i], f)
		if left > 0 && (free || alsoOpen) && slices.ContainsFunc(i.deliveries, sentThere) {
			found[i] = append(found[i], f)
			left--
		}
	}
}

// sentAs reports whether a copy is a delivery of an intent. Without a sequence number it
// may be a delivery of another record of the same batch.
func (i *intent) sentAs(c *verdict.Copy) bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
		return d.connection == c.Connection && d.partition == c.Partition && d.reported.Equal(c.Time) &&
			(c.Sequence < 0 || c.Sequence == d.sequence+int32(slices.Index(d.intents, i)))
	})
}

// isDoubtful reports whether an intent had arrived at a time and may still be sent again,
// or is in an open transaction.
func (i *intent) isDoubtful(at time.Time) bool {
	if !i.open || i.spansEras || len(i.deliveries) == 0 {
		return false
	}
	history := i.history()
	last := history[len(history)-1]
	switch {
	case !last.hasArrived() || !last.arrived.Before(at):
		return false
	case i.inOpenTransaction():
		return true
	case last.txnAttempt != nil && (last.txnAttempt.aborted || last.txnAttempt.givenUp && last.rejected):
		return false
	}
	return !last.responded.IsZero() && !last.success && last.acks != 0 && at.Sub(last.responded) > lateAfter
}

// checkNow compares a verdict on the topic with the truth while clients run. It may have
// waited for a response, and need not know what arrived since it was asked for.
func (w *world) checkNow(r verdict.Report, asked time.Time) {
	w.truth.mu.Lock()
	defer w.truth.mu.Unlock()
	if !w.truth.eraBegan.Before(asked) {
		return
	}
	w.result.counts["verdicts while clients run"]++
	topic := topicOf(r, false)
	found := w.findings(&topic)
	for i, findings := range found {
		for _, f := range findings {
			switch {
			case i == nil:
			case f.Kind == verdict.FalselyAcknowledged && (w.truth.deceived(i) || i.commitSucceeded() || slices.Contains(w.truth.expect(i).kinds, f.Kind)):
			case slices.Contains([]verdict.Kind{verdict.Duplicated, verdict.ProbablyDuplicated, verdict.CommittedTwice}, f.Kind) && (len(i.stored) > 1 || i.isEqual()):
			default:
				w.problem("premature "+string(f.Kind), i, &topic, "after %v", time.Since(w.began))
			}
		}
	}
	for _, i := range w.truth.intents {
		if topic.State != verdict.ExactlyOnce || !i.isDoubtful(asked) {
			continue
		}
		if w.truth.replaced(i) {
			w.result.counts["exception: replaced while clients run"]++
		} else {
			w.problem("premature exactly once", i, &topic, "after %v", time.Since(w.began))
		}
	}
}
