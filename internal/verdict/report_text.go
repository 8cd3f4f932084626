package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// linesShown is the number of findings of a kind that String prints.
const linesShown = 20

// adviceOnCommit is what to do if a client does not know whether a commit succeeded.
const adviceOnCommit = "after a commit without a response, find out whether it succeeded before you repeat the work"

// adviceOnPartitions is what to do if a client chooses another partition when it sends a record again, as kafkajs does.
const adviceOnPartitions = "give each record a key or a partition, so that a retry goes to the same partition"

// adviceOnDelay is what to do if a delayed EndTxn request ended the next transaction.
const adviceOnDelay = "use a client with transaction version 2 (KIP-890)"

func (f *problem) transactionFinding() Finding {
	x, r := f.transaction, Finding{Kind: f.kind, Records: f.records, Copies: []Copy{}, First: f.lost.first}
	if f.records > 1 {
		r.Last = f.lost.last
	}
	what := Plural(f.records, "record", "records")
	if r.First != "" {
		what = f.what(r.First, r.Last)
		if strings.Contains(what, ", ") {
			what += ","
		}
	}
	state := "which is still open"
	r.Advice = "commit or abort each transaction before the program ends, and before it times out"
	givenUp := x.givenUp || x.abortFailed() && x.skippedAfterError()
	switch {
	case givenUp:
		state, r.Advice = "which was aborted after an error, and the consumer group went past its input", "after an abort, go back to the committed offsets"
	case x.Aborted, (x.TimedOut || x.abortRejected) && x.wantsCommit:
		state, r.Advice = "whose commit failed", "write the records again in a new transaction; if the program did that with other headers or values, --identity key finds them"
	case x.TimedOut:
		state = "which timed out"
	}
	r.Text = fmt.Sprintf("%s of transaction %q, %s", what, x.ID, state)
	if len(f.input) > 0 {
		first := f.input[0]
		r.Text = fmt.Sprintf("%s of the input %s skipped, such as %s %s of topic %q: transaction %q was aborted after an error, and the consumer group went on",
			what, choose(f.records, "was", "were"), choose(first.Records, "offset", "offsets"), span(first.First, first.Records), first.Topic, x.ID)
	}
	if r.Rule = x.commit.Rule; givenUp {
		r.Rule = cmp.Or(x.failedBy, r.Rule)
	}
	for _, in := range f.ranges[:min(len(f.ranges), MaxCopies)] {
		r.Copies = append(r.Copies, Copy{
			Time: in.arrived, Client: x.commit.Client, Connection: in.connection, Partition: in.Partition, Offset: in.First,
			ProducerID: x.ProducerID(), Epoch: x.Epoch(), Sequence: -1, Response: responses[Success],
		})
	}
	return r
}

// finding writes the sentences of a finding. severalPartitions means that the texts have to name the partition.
func (f *problem) finding(severalPartitions bool) Finding {
	if f.transaction != nil {
		return f.transactionFinding()
	}
	r := Finding{Kind: f.kind, Records: f.records, Copies: []Copy{}}
	last := f.copies[len(f.copies)-1]
	r.First, r.Rule = f.copies[0].name(), f.cause()
	if f.records > 1 {
		r.Last = f.last.name()
	}
	for _, c := range shorten(f.copies) {
		r.Copies = append(r.Copies, c.copy())
	}
	what := f.what(r.First, r.Last)
	were := what + choose(f.records, " was", " were")
	switch f.kind {
	case Duplicated, CommittedTwice, ProbablyDuplicated:
		first, probably := f.repeated(), ""
		how, advice := last.again(first)
		if f.kind == ProbablyDuplicated {
			probably, advice = "probably ", advice+"; if the application writes equal records, --identity tells them apart"
		}
		why := first.outcome(first != f.copies[0])
		r.Text = fmt.Sprintf("%s %s: %ssent again %s after %s", f.whereStored(severalPartitions), what, probably, how, why)
		r.Advice = advice
	case Missing:
		why := "lost"
		r.Advice = "check the result of each send, and send again what failed"
		switch last.Response {
		case Failure:
			why = "rejected with " + wire.ErrorText(last.Code)
			if last.retriable() {
				r.Advice += "; if no send failed, the client library lost the record"
			}
		case NotRequested:
			why, r.Advice = "sent with acks=0", "use acks=all: with acks=0 a client does not learn that a record is lost"
		}
		r.Text = fmt.Sprintf("%s %s and never stored", were, why)
	case Unconfirmed, CommitUnconfirmed:
		r.Text = fmt.Sprintf("%s %s, but the client does not know: %s", f.whereStored(severalPartitions), what, last.outcome(false))
		r.Advice = "find out what is stored before the application sends it again"
		if f.kind == CommitUnconfirmed {
			r.Advice = adviceOnCommit
			if last.txn.Abandoned {
				r.Advice = adviceOnDelay
			}
		}
	case FalselyAcknowledged:
		how, advice := f.falselyAcknowledged(last, severalPartitions)
		r.Text, r.Advice = were+" acknowledged"+how, advice
	case Reordered:
		r.Text = fmt.Sprintf("%s %s, after records that the client sent later", f.whereStored(severalPartitions), what)
		if r.Advice = "turn on idempotence, or allow one request in flight"; last.ProducerID >= 0 {
			r.Advice = "wait for the result of each record before the application sends the next one"
		}
	}
	return r
}

// falselyAcknowledged says why records are not stored although the client got a success for their last copy.
func (f *problem) falselyAcknowledged(last *recordCopy, severalPartitions bool) (how, advice string) {
	switch {
	case last.abortedEarly:
		return " and aborted: a delayed EndTxn request ended the next transaction too early", adviceOnDelay
	case last.Offset < 0 && last.Rule == "":
		return ", and never stored", "find out what responds in place of the broker: it returned a success without an offset"
	case last.Offset < 0:
		return ", and never stored", "nothing: the fault rule returned a success that no broker returns"
	}
	at := choose(f.records, "offset ", "offsets ") + span(last.acknowledgedOffset(), f.records)
	if last.RetryOfAborted {
		return fmt.Sprintf(" as %s, which %s to an aborted transaction: the client used a sequence number again after the abort", at, choose(f.records, "belongs", "belong")),
			"use a client and a cluster with transaction version 2 (KIP-890), or create a new producer after an abort"
	}
	advice = "wait for each send before the next one, and create a new producer after an error: this client uses a sequence number twice"
	if severalPartitions && !last.hasKey() {
		advice += "; also " + adviceOnPartitions
	}
	return fmt.Sprintf(" as %s, where %s stored under the same sequence number", at, choose(f.records, "another record is", "other records are")), advice
}

// shorten returns at most MaxCopies copies, the stored ones first of all.
func shorten(copies []*recordCopy) []*recordCopy {
	all := slices.Clone(copies)
	for i := len(all) - 1; i >= 0 && len(all) > MaxCopies; i-- {
		if all[i].offset() < 0 {
			all = slices.Delete(all, i, i+1)
		}
	}
	return all[:min(len(all), MaxCopies)]
}

// what names the records.
func (f *problem) what(first, last string) string {
	switch {
	case f.records == 1:
		return cmp.Or(first, "a record without key and value")
	case first == "" || last == "" || first == last:
		return Plural(f.records, "record", "records")
	}
	return fmt.Sprintf("%d records, %s to %s", f.records, first, last)
}

// whereStored lists the offsets of all copies: "offsets 41 and 57 hold".
func (f *problem) whereStored(severalPartitions bool) string {
	var copies []Copy
	for _, c := range stored(f.copies) {
		copies = append(copies, c.copy())
	}
	slices.SortStableFunc(copies, compareCopies)
	more := max(0, len(copies)-MaxCopies)
	copies = copies[:len(copies)-more]
	for _, c := range f.copies {
		more += int(c.leftOut)
	}
	return offsetsHold(copies, f.records, more, severalPartitions)
}

func compareCopies(a, b Copy) int {
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
}

// offsetsHold returns text such as "offsets 41 to 43 and 57 to 59 hold" for a row of records. copies are those of
// the first record. more copies are only counted.
func offsetsHold(copies []Copy, records, more int, severalPartitions bool) string {
	var places []string
	for _, c := range copies {
		place := span(c.Offset, records)
		if severalPartitions {
			place += fmt.Sprintf(" (partition %d)", c.Partition)
		}
		places = append(places, place)
	}
	if more > 0 {
		places = append(places, fmt.Sprintf("%d more", more))
	}
	last := len(places) - 1
	if last == 0 {
		return choose(records, "offset "+places[0]+" holds", "offsets "+places[0]+" hold")
	}
	return fmt.Sprintf("offsets %s and %s hold", strings.Join(places[:last], ", "), places[last])
}

// span is the offsets of records in a row: 41, or 41 to 43.
func span(first int64, records int) string {
	return choose(records, fmt.Sprint(first), fmt.Sprintf("%d to %d", first, first+int64(records)-1))
}

// Plural returns a number and its noun.
func Plural[N int | int32 | uint64](n N, one, many string) string {
	return fmt.Sprintf("%d %s", n, choose(n, one, many))
}

func choose[N int | int32 | uint64](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// again says how the client sent c, a copy of first, and how to avoid a duplicate.
func (c *recordCopy) again(first *recordCopy) (how, advice string) {
	switch {
	case c.txn != nil && first.txn != nil && c.txn != first.txn:
		return "in a new transaction", adviceOnCommit
	case c.ProducerID < 0:
		how, advice = "without idempotence", "turn on idempotence (enable.idempotence=true)"
		if c.timestamp != first.timestamp {
			advice += ", and leave retries to the producer"
		}
	case c.ProducerID != first.ProducerID:
		how, advice = "with a new producer id", "keep the producer while a send is in doubt, or use a transactional id"
	case c.Epoch != first.Epoch:
		how = "with a new epoch"
	default:
		how = "with a new sequence number"
	}
	switch {
	case (first.Response == Failure || first.OthersFailed) && !first.retriable():
		advice = ""
	case c.Partition != first.Partition && !c.hasKey() && c.ProducerID == first.ProducerID:
		how = "to another partition"
		if advice = "leave retries to the producer, and " + adviceOnPartitions; c.ProducerID < 0 {
			advice = "turn on idempotence, " + advice
		}
	}
	return how, cmp.Or(advice, "send a record again only if the error says that it was not stored")
}

// outcome says what the client learned about a stored record, and so why it sent the record again. retried means that this was not
// the first attempt.
func (b *batch) outcome(retried bool) string {
	d, response := b.decisive(), "its response"
	commit := d != &b.Delivery
	if commit {
		response = "the response to the commit"
	}
	switch {
	case commit && b.txn.Abandoned:
		return "a delayed EndTxn request committed them, although the client wanted to abort them"
	case d.Response == Failure && commit:
		return "the commit was reported as failed"
	case d.Response == Failure:
		return "it got the error " + wire.ErrorText(d.Code)
	case commit && d.Response == Success && d.Late() && d.Responded.Sub(d.Arrived) < Patience:
		return response + " came when the client gave up"
	case b.maybeUnread:
		return response + " may have been lost"
	case d.Response == Success && (d.Late() || d.Responded.Sub(d.Arrived) >= impatience):
		return fmt.Sprintf("%s took %s", response, d.Responded.Sub(d.Arrived).Round(time.Millisecond))
	case d.Response == Success && !retried && (b.repeatedWithOthers || b.OthersFailed):
		return "another record failed"
	case d.Response == Success:
		return "an earlier attempt had failed"
	}
	return response + " was lost"
}

// cause returns the fault rule that caused the finding. For a duplicate it is the first rule that made
// the client send the record again. For other findings it is the last rule that fired on the record.
func (f *problem) cause() (rule string) {
	if !f.kind.duplicates() {
		stored := ""
		for _, c := range f.copies {
			if rule = cmp.Or(c.cause(), rule); f.kind == Unconfirmed && c.offset() >= 0 {
				stored = cmp.Or(c.cause(), stored)
			}
		}
		return cmp.Or(stored, rule)
	}
	repeated := slices.Index(f.copies, f.repeated())
	for _, c := range f.copies[repeated : len(f.copies)-1] {
		rule = cmp.Or(rule, c.cause())
	}
	return cmp.Or(rule, f.copies[repeated].OthersRule, f.copies[0].cause(), f.copies[len(f.copies)-1].earlierRule)
}

// repeated returns the copy after which the client wrote a duplicated record again: the first stored copy, or in a
// transaction its last retry.
func (f *problem) repeated() *recordCopy {
	first := stored(f.copies)[0]
	for _, c := range f.copies {
		if c.txn != nil && c.txn == first.txn && c.offset() == first.offset() {
			first = c
		}
	}
	return first
}

func (b *batch) cause() string { return cmp.Or(b.decisive().Rule, b.Rule, b.earlierRule) }

func (c *recordCopy) copy() Copy {
	r := Copy{
		Time: c.Arrived, Client: c.Client, Connection: c.Connection, Partition: c.Partition, Offset: c.offset(),
		ProducerID: c.ProducerID, Epoch: c.Epoch, Sequence: -1, Response: responses[c.Response], Rule: c.Rule,
	}
	if c.ProducerID >= 0 {
		r.Sequence = c.sequence()
	}
	if c.Response == Failure {
		r.Response = wire.ErrorText(c.Code)
	}
	return r
}

// responses has the text for each Response but Failure.
var responses = [...]string{Success: "success", Closed: "connection_closed", Dropped: "dropped", NotRequested: "not_requested"}

// String is the verdict on each topic, and what it does not cover.
func (r Report) String() string {
	var b strings.Builder
	for i := range r.Topics {
		b.WriteString(r.Topics[i].String())
	}
	if len(r.Ignored) > 0 {
		fmt.Fprintf(&b, "not judged: %s\n", strings.Join(r.Ignored, ", "))
	} else if len(r.Topics) == 0 && r.wasReset {
		b.WriteString("no batch was produced since the last reset\n")
	} else if len(r.Topics) == 0 {
		b.WriteString("no batch was produced\n")
	}
	if c := r.Cluster; c != (ClusterCounts{}) {
		fmt.Fprintf(&b, "brokers: %s, %s\n", Plural(c.Crashes, "crash", "crashes"), Plural(c.LeadersMoved, "leader moved", "leaders moved"))
	}
	for _, l := range r.Limits {
		fmt.Fprintf(&b, "limit: %s\n", l)
	}
	return b.String()
}

// String is one line for a topic without findings. Otherwise each finding has a line,
// and its cause and what to do follow below.
func (t Topic) String() string {
	var b strings.Builder
	name := t.Name
	if t.Deleted {
		name += " (deleted)"
	}
	text := "is exactly once: " + t.Counts.summary()
	switch {
	case t.State == AtLeastOnce:
		text = "is at least once: " + t.Counts.summary()
	case t.State == NotExactlyOnce && t.promise == PromiseAtLeastOnce:
		text = fmt.Sprintf("is not at least once (seed %d)", t.Seed)
	case t.State == NotExactlyOnce:
		text = fmt.Sprintf("is not exactly once (seed %d)", t.Seed)
	case t.State == Pending && t.Pending == 0:
		text = "is pending: not everything could be judged"
	case t.State == Pending:
		text = "is pending: a client may still send " + Plural(t.Pending, "record", "records")
	case t.Counts.Batches == 0:
		text = "has no records"
	case t.Counts.Records == t.Counts.Aborted:
		text = "has no committed records: " + t.Counts.summary()
	}
	fmt.Fprintf(&b, "%s %s\n", name, text)
	for _, kind := range Kinds {
		t.write(&b, kind)
	}
	for _, n := range t.Notes {
		fmt.Fprintf(&b, "  note  %s\n", n)
	}
	if n := t.Counts.Unknown; n > 0 {
		fmt.Fprintf(&b, "  limit  the cluster did not respond to %s, and its log could not be read\n", Plural(n, "batch", "batches"))
	}
	for _, l := range t.Limits {
		fmt.Fprintf(&b, "  limit  %s\n", l)
	}
	return b.String()
}

// write writes the first findings of a kind. If findings in a row have the same cause or advice, it writes that once,
// after the last one.
func (t *Topic) write(b *strings.Builder, kind Kind) {
	var all []Finding
	for _, f := range t.Findings {
		if f.Kind == kind {
			all = append(all, f)
		}
	}
	shown := all[:min(len(all), linesShown)]
	for i, f := range shown {
		fmt.Fprintf(b, "  %s  %s\n", strings.ReplaceAll(string(kind), "_", " "), f.Text)
		last := i+1 == len(shown)
		if more := len(all) - len(shown); last && more > 0 {
			fmt.Fprintf(b, "    and %d more, %s in all\n", more, Plural(t.Totals[kind], "record", "records"))
		}
		if f.Rule != "" && (last || shown[i+1].Rule != f.Rule) {
			fmt.Fprintf(b, "    caused by %q\n", f.Rule)
		}
		if last || shown[i+1].Advice != f.Advice {
			fmt.Fprintf(b, "    to do: %s\n", f.Advice)
		}
	}
}

func (c *Counts) summary() string {
	parts := []string{fmt.Sprintf("%s in %s", Plural(c.Records, "record", "records"), Plural(c.Batches, "batch", "batches"))}
	add := func(n uint64, one, many string) {
		if n > 0 {
			parts = append(parts, Plural(n, one, many))
		}
	}
	add(c.Aborted, "record aborted", "records aborted")
	add(c.ResponsesLost, "response lost", "responses lost")
	add(c.FalseErrors, "response replaced by an error", "responses replaced by an error")
	add(c.Duplicates, "retry recognized", "retries recognized")
	add(c.NotRequested, "batch sent with acks=0", "batches sent with acks=0")
	return strings.Join(parts, ", ")
}
