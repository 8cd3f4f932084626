package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
)

// maxMerged is the number of records with a finding that a report describes. It counts all of them.
const maxMerged = 20_000

// A problem is a row of records with the same wrong result. Its method finding describes it for people.
type problem struct {
	kind        Kind
	copies      []*recordCopy // of the first record
	last        *recordCopy   // the last copy of the last record
	records     int
	transaction *Transaction // for NeverCommitted
	lost        lostRecords  // of the transaction in this topic
	ranges      []Range      // of the transaction in this topic
	input       []Range      // that its consumer group went past, if it has no records
}

// Report returns the verdict on the topics that q names. Topics without batches are left out, unless a number of
// records is expected. inFlight has the records of each topic that the broker is handling. Report calls pause now
// and then, so that the caller can unlock the tracker for a moment; it may be nil.
func (t *Tracker) Report(q Query, now time.Time, inFlight map[string]int, pause func()) Report {
	at := moment{now: now, retryTimeout: t.retryTimeout, final: q.Final, pause: pause, asked: q.Asked}
	t.expire(now)
	expected := maps.Clone(t.expected)
	maps.Copy(expected, q.Records)
	q.Records = expected
	topics := slices.AppendSeq(slices.Clone(t.deleted), maps.Values(t.topics))
	for name := range q.Records {
		if t.topics[name] == nil {
			topics = append(topics, &Tracked{Name: name})
		}
	}
	r := Report{Seed: t.seed, Topics: []Topic{}, final: q.Final, wasReset: t.wasReset}
	for _, topic := range topics {
		if q.Topics == nil && Ignores(q.Ignore, topic.Name) {
			r.Ignored = append(r.Ignored, topic.Name)
		} else if q.Topics == nil || slices.Contains(q.Topics, topic.Name) {
			r.Topics = append(r.Topics, t.report(topic, q, at, inFlight[topic.Name]))
		}
	}
	slices.SortStableFunc(r.Topics, func(a, b Topic) int { return cmp.Compare(a.Name, b.Name) })
	r.Ignored = slices.Compact(slices.Sorted(slices.Values(r.Ignored)))
	if t.forgotten > 0 {
		r.Limits = append(r.Limits, Plural(t.forgotten, "stored record was", "stored records were")+" forgotten early: a copy that arrives very late is not recognized")
	}
	r.Summarize()
	return r
}

func (t *Tracker) report(topic *Tracked, q Query, at moment, inFlight int) Topic {
	r := Topic{
		Name: topic.Name, Deleted: topic.deleted, Seed: t.seed, State: ExactlyOnce, Counts: topic.Counts, severalPartitions: topic.severalPartitions,
		Totals: make(map[Kind]int), Findings: []Finding{}, Doubts: []Doubt{}, doubts: make(map[string]*doubt), promise: q.Expect, final: q.Final,
	}
	all := topic.judge(&r, at)
	for _, f := range t.uncommitted(topic, &r) {
		if !at.final {
			r.Pending += f.records
			continue
		}
		r.Totals[NeverCommitted] += f.records
		all = append(all, f)
	}
	if q.Ordered {
		for i := range topic.reordered {
			c := &topic.reordered[i]
			all = append(all, &problem{kind: Reordered, copies: []*recordCopy{c}, last: c, records: 1})
			r.Totals[Reordered]++
		}
	} else {
		r.note(len(topic.reordered), "record is", "records are", "after records that the client sent later: a retry changed the order (--ordered makes this a finding)")
	}
	for _, f := range merge(all) {
		if len(r.Findings) < MaxFindings {
			r.Findings = append(r.Findings, f.finding(r.severalPartitions))
		}
	}
	lost := topic.checkTruncated(&r)
	topic.checkCount(q.Records, lost, &r, at)
	if topic.complete > 0 && topic.complete == topic.Counts.Records {
		r.accept("doubtful after a fault, but the topic has exactly the same records as without faults",
			Duplicated, ProbablyDuplicated, CommittedTwice, Missing, NeverCommitted, FalselyAcknowledged)
	}
	r.replaced += topic.replaced
	r.note(r.replaced, "record failed", "records failed", "first, and an equal one is stored: sent again, or another record? --records tells whether one is missing")
	r.note(r.givenUp, "record was aborted", "records were aborted", "after an error, and no equal ones were committed later: --records tells whether any are missing")
	r.note(topic.sameInput, "record was", "records were", "written in transactions that did not advance a consumer group: was the same input processed twice?")
	if client := t.readAborted(topic.Name); client != "" {
		r.Notes = append(r.Notes, fmt.Sprintf("consumer %q may have read aborted records: it needs isolation.level=read_committed", client))
	}
	r.note(topic.late, "response came", "responses came",
		fmt.Sprintf("late, up to %s: a client that gave up waiting does not know that its records are stored", topic.slowest.Round(time.Millisecond)))
	if topic.skipped > 0 {
		r.undecided = true
		r.Limits = append(r.Limits, fmt.Sprintf("%s in doubt beyond the first %d could not be judged", Plural(topic.skipped, "record", "records"), MaxRecords))
	}
	if i := slices.IndexFunc(topic.unreadable, (*Transaction).NeedsRecords); i >= 0 {
		r.undecided = true
		r.Limits = append(r.Limits, fmt.Sprintf("transaction %q could not be judged, because its records cannot be read any more: keep the records until the verdict", topic.unreadable[i].ID))
	}
	if !topic.deleted {
		r.Pending += inFlight
	}
	r.summarize()
	return r
}

// note adds a note that begins with a number, unless that is 0.
func (t *Topic) note(n int, one, many, text string) {
	if n > 0 {
		t.Notes = append(t.Notes, Plural(n, one, many)+" "+text)
	}
}

// judge judges all records in doubt, and counts them in r. It returns the problems.
func (t *Tracked) judge(r *Topic, at moment) (all []*problem) {
	n := 0
	for _, g := range t.groups {
		if n++; n%1000 == 0 && at.pause != nil {
			at.pause()
		}
		if g.incomplete {
			r.undecided = true
			continue
		}
		if g.copies[len(g.copies)-1].isGivenUp() {
			r.givenUp++
		}
		for _, x := range g.intents() {
			later := !at.asked.IsZero() && x.copies[0].Arrived.After(at.asked)
			state := x.judge(at)
			r.extra += state.extra
			if state.kind != ProbablyDuplicated {
				r.certainExtra += state.extra
			}
			if later && !state.kind.duplicates() {
				continue // the verdict was asked for before
			}
			if state.pending {
				r.Pending++
			}
			if x.probable && state.retention < judgeLater {
				r.replaced++
			}
			if txn := x.last().txn; state.kind == Missing && txn != nil && (txn.wentBack() || txn.WantsAbort()) {
				continue // the program writes it again, maybe with another value, or has given it up
			}
			if c := x.last(); state.kind == CommitUnconfirmed && t.deleted && (c.txn.commit.Response == Success || c.txn.confirmedByOffsets) {
				continue // the client got the response to its retry after the topic was deleted
			}
			if state.kind == Missing && t.storedLater(&g, x.last()) {
				r.replaced++
				continue
			}
			if state.kind == "" || state.kind == Missing && t.skipped > 0 { // the copy that is stored may have been left out
				r.addDoubt(&x)
				continue
			}
			r.onlyCopies = r.onlyCopies || state.kind == ProbablyDuplicated && g.stored <= state.extra+1
			r.Totals[state.kind]++
			all = append(all, &problem{kind: state.kind, copies: x.copies, last: x.last(), records: 1})
			if len(all) == 2*maxMerged {
				slices.SortFunc(all, compareProblems)
				all = all[:maxMerged]
			}
		}
	}
	if r.undecided {
		r.Limits = append(r.Limits, fmt.Sprintf("more than %d equal records in doubt cannot be distinguished: use --identity", MaxEqual))
	}
	return all
}

// storedLater reports whether an equal record was stored after c had failed. It may be the same one.
func (t *Tracked) storedLater(g *group, c *recordCopy) bool {
	failed, _ := c.resendWindow()
	if failed.IsZero() {
		return false // with acks=0, the client does not send it again
	}
	return t.lastStored[g.content].After(failed) || slices.ContainsFunc(g.copies, func(o recordCopy) bool {
		return o.offset() >= 0 && o.Arrived.After(failed) && o.sameApplication(c.batch) && (o.txn == nil || o.txn.Ended && !o.txn.Aborted)
	})
}

// uncommitted finds the records of transactions that were not committed.
func (t *Tracker) uncommitted(topic *Tracked, r *Topic) (all []*problem) {
	if topic.deleted {
		return slices.DeleteFunc(slices.Clone(topic.uncommitted), func(f *problem) bool {
			x := f.transaction
			return (x.Ended || x.WantsAbort()) && !x.abortedByMistake() // its client has ended it since
		})
	}
	for _, x := range t.Uncommitted() {
		n := 0
		var ranges []Range
		for _, r := range x.Ranges {
			if r.Topic == topic.Name {
				n, ranges = n+r.Records, append(ranges, r)
			}
		}
		if !x.Aborted {
			r.open += n
		}
		lost := lostRecords{number: n}
		if x.lost != nil {
			lost = x.lost[topic.Name]
		}
		var input []Range
		if x.output == topic.Name {
			input = x.lostInput()
		}
		for _, in := range input {
			lost.number += in.Records
		}
		if len(input) > 0 && x.hasAssumedInput() {
			lost.number = min(lost.number, max(1, x.estimate))
		}
		switch {
		case lost.number == 0:
		case !x.mayBeLost(), x.TimedOut && !x.wantsCommit && len(x.offsets) == 0 && t.takenOver.After(x.began) && topic.hasInput: // the input will be read again
			r.givenUp += lost.number
		default:
			all = append(all, &problem{kind: NeverCommitted, records: lost.number, transaction: x, lost: lost, ranges: ranges, input: input})
		}
	}
	return reduceEstimates(all)
}

// checkCount compares the number of committed records with the expected one. r.extra of them are copies of other records, and lost are
// not in the log any more. The number may match with these copies or without them, because an application may write equal records on purpose.
func (t *Tracked) checkCount(expected map[string]uint64, lost int, r *Topic, at moment) {
	want, ok := expected[t.Name]
	if !ok || t.deleted {
		return
	}
	r.Expected = &want
	have := t.Counts.Records - t.Counts.Aborted
	have -= min(have, uint64(r.open+lost)) // other programs may have lost records, too
	r.committed = have
	switch {
	case have == want:
		r.acceptEqual()
	case have-min(have, uint64(r.extra)) == want:
	case have < want && !at.final:
		r.Pending += int(want - have)
	default:
		differ := int(max(want, have) - min(want, have))
		r.Totals[WrongCount] = differ
		advice := "look for a send that was not awaited: call flush() or close the producer before the program ends; or for records that the program gave up after an error"
		if have > want {
			advice = "look for records that the application writes twice, or for another program that writes to the topic"
		}
		text := fmt.Sprintf("%s expected, and %d stored", Plural(want, "record was", "records were"), have)
		if r.extra > 0 {
			text += fmt.Sprintf(", of which %s", Plural(r.extra, "is a copy", "are copies"))
		}
		r.Findings = append(r.Findings, Finding{Kind: WrongCount, Records: differ, Copies: []Copy{}, Advice: advice, Text: text})
	}
}

// acceptEqual turns records that are probably duplicated into a note, because the topic has the expected number of records. That proves
// nothing if others may be missing, or if one of them occurs nowhere else: it may stand for a record that was never sent.
func (t *Topic) acceptEqual() {
	if t.onlyCopies || t.givenUp+t.Totals[Missing]+t.Totals[FalselyAcknowledged]+t.Totals[NeverCommitted] > 0 {
		return
	}
	t.accept("equal to others that a fault affected, but the topic has the expected number of records", ProbablyDuplicated)
}

// accept replaces the findings of some kinds by a note.
func (t *Topic) accept(note string, kinds ...Kind) {
	n := 0
	for _, k := range kinds {
		n += t.Totals[k]
		delete(t.Totals, k)
	}
	t.note(n, "record is", "records are", note)
	t.Findings = slices.DeleteFunc(t.Findings, func(f Finding) bool { return slices.Contains(kinds, f.Kind) })
}

// Truncated records that acknowledged records are not in the log any more, from one offset up to another.
func (t *Tracked) Truncated(partition int32, first, end int64) {
	t.truncated = slices.DeleteFunc(t.truncated, func(r Range) bool { // ranges that overlap become one
		overlaps := r.Partition == partition && r.First < end && first <= r.Last
		if overlaps {
			first, end = min(first, r.First), max(end, r.Last+1)
		}
		return overlaps
	})
	t.truncated = append(t.truncated, Range{Partition: partition, First: first, Last: end - 1, Records: int(end - first)})
}

// checkTruncated adds findings for the records that a new leader did not have. It returns their number.
func (t *Tracked) checkTruncated(r *Topic) (records int) {
	for _, lost := range t.truncated {
		n := lost.Records
		records += n
		r.Totals[FalselyAcknowledged] += n
		r.Findings = append(r.Findings, Finding{
			Kind: FalselyAcknowledged, Records: n, Copies: []Copy{},
			Text: fmt.Sprintf("%s acknowledged and lost later: a new leader of partition %d did not have %s %s",
				Plural(n, "record was", "records were"), lost.Partition, choose(n, "offset", "offsets"), span(lost.First, n)),
			Advice: "use acks=all, and min.insync.replicas=2 for the topic",
		})
	}
	return records
}

// merge sorts findings, and joins findings of the same kind about adjacent records.
func merge(all []*problem) (merged []*problem) {
	slices.SortFunc(all, compareProblems)
	for _, f := range all {
		if n := len(merged); n > 0 && merged[n-1].continuedBy(f) {
			merged[n-1].records += f.records
			merged[n-1].last = f.last
			continue
		}
		merged = append(merged, f)
	}
	return merged
}

// compareProblems sorts the worst kind first, then by offset.
func compareProblems(f, o *problem) int {
	if f.kind != o.kind {
		return slices.Index(Kinds, f.kind) - slices.Index(Kinds, o.kind)
	}
	if f.transaction != nil {
		return strings.Compare(f.transaction.ID, o.transaction.ID)
	}
	a, b := f.copies[0], o.copies[0]
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.acknowledgedOffset(), b.acknowledgedOffset()),
		a.Arrived.Compare(b.Arrived), cmp.Compare(a.sequence(), b.sequence()))
}

// continuedBy reports whether o follows f: the same happened to the next records.
func (f *problem) continuedBy(o *problem) bool {
	if f.kind != o.kind || f.transaction != nil || len(f.copies) != len(o.copies) {
		return false
	}
	for i, c := range f.copies {
		next := o.copies[i]
		if c.Partition != next.Partition || c.Connection != next.Connection && c.Client != next.Client || c.cause() != next.cause() ||
			c.replaced != next.replaced ||
			c.Response != next.Response || c.Code != next.Code || c.ProducerID != next.ProducerID || c.Epoch != next.Epoch {
			return false
		}
		if offset := c.acknowledgedOffset(); offset >= 0 && offset+int64(f.records) != next.acknowledgedOffset() || offset < 0 && next.acknowledgedOffset() >= 0 {
			return false
		}
		if c.ProducerID >= 0 && producer.LastSequence(c.sequence(), int32(f.records)+1) != next.sequence() {
			return false
		}
	}
	return true
}

// stored returns the copies that are stored, each offset once: a retry that the broker
// recognized has the offset of the first copy.
func stored(copies []*recordCopy) (all []*recordCopy) {
	for _, c := range copies {
		same := func(o *recordCopy) bool { return o.offset() == c.offset() && o.Partition == c.Partition }
		if c.offset() >= 0 && !slices.ContainsFunc(all, same) {
			all = append(all, c)
		}
	}
	return all
}
