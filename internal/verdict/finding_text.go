package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
)

const (
	// adviceOnCommit is what to do if a client does not know whether a commit succeeded.
	adviceOnCommit = "after a commit without a response, retry the commit itself, or find out whether it succeeded before you repeat the work"
	// AdviceOnResend has the choices of a program that sends a record again. No error of a client proves that the record is not stored,
	// because the response to an earlier attempt may be lost.
	AdviceOnResend = "leave retries to the client, and return its error; or send again with an id by which consumers drop duplicates, " +
		"and use --expect at-least-once; or use a transaction, and abort it before you send again"
	// adviceOnPartitions is what to do if a client chooses another partition when it sends a record again, as kafkajs does.
	adviceOnPartitions = "give each record a key or a partition, so that a retry goes to the same partition"
	// adviceOnWork is what to do about records with the same identity that no fault explains.
	adviceOnWork = "look for a program that does its work twice, or that was started twice"
	// adviceOnDelay is what to do if a delayed EndTxn request ended the next transaction.
	adviceOnDelay = "use a client with transaction version 2 (KIP-890)"
	// adviceOnMetadata is what to do if a client forgets a partition that Metadata briefly lacks.
	adviceOnMetadata = "upgrade the client library: it has to keep its sequence numbers while Metadata lacks a topic, as librdkafka does since 1.9.0"
	// adviceOnElection is what to do if an unclean election lost records.
	adviceOnElection = "set unclean.leader.election.enable=false, or use acks=all with min.insync.replicas=2"
)

// finding writes the sentences of a finding. severalPartitions means that the texts have to name the partition.
func (p *problem) finding(severalPartitions bool) Finding {
	first, last := &p.copies[0], &p.copies[len(p.copies)-1]
	f := Finding{Kind: p.kind, Records: p.records, Guess: p.guess, First: first.send.Name(), Copies: p.listCopies(), Rule: p.cause()}
	if p.records > 1 {
		f.Last = p.last.Name()
	}
	what := p.what(f.First, f.Last)
	were := what + choose(p.records, " was", " were")
	switch p.kind {
	case Duplicated, CommittedTwice, ProbablyDuplicated:
		f.Text, f.Advice = p.duplicated(IdempotenceAdvice)
		if _, inGo := p.duplicated(idempotenceAdviceInGo); inGo != f.Advice {
			f.AdviceInGo = inGo
		}
		f.Text = fmt.Sprintf("%s %s: %s", p.whereStored(severalPartitions), what, f.Text)
	case Missing:
		f.Text, f.Advice = last.missing()
		f.Text = fmt.Sprintf("%s %s and never stored", were, f.Text)
	case NeverCommitted:
		if strings.Contains(what, ", ") {
			what += ","
		}
		f.Text, f.Advice = p.neverCommitted()
		f.Text = fmt.Sprintf("%s of transaction %q, %s", what, p.txn.ID, f.Text)
	case Unconfirmed, CommitUnconfirmed:
		f.Advice = "check the result of each send, and return its error; a send that has failed may still be stored"
		if stored := p.stored()[0]; stored.committedByMistake() {
			last, f.Advice = stored, adviceOnDelay
		} else if p.kind == CommitUnconfirmed {
			f.Advice = adviceOnCommit
		}
		f.Text = fmt.Sprintf("%s %s, but the client does not know: %s", p.whereStored(severalPartitions), what, last.outcome())
	case FalselyAcknowledged:
		f.Text, f.Advice = p.falselyAcknowledged(last, severalPartitions)
		f.Text = were + " acknowledged" + f.Text
	case Reordered:
		f.Text = fmt.Sprintf("%s %s, after records that the client sent later", p.whereStored(severalPartitions), what)
		if f.Advice = "turn on idempotence, or allow one request in flight"; last.ID >= 0 {
			f.Advice = "wait for the result of each record before the application sends the next one"
		}
	}
	return f
}

func (p *problem) duplicated(onIdempotence adviser) (text, advice string) {
	first, last := &p.copies[p.repeated()], &p.copies[len(p.copies)-1]
	how, advice := last.again(first, onIdempotence)
	text = fmt.Sprintf("sent again %s after %s", how, first.outcome())
	switch {
	case first.send.Reason == check.ReasonReplay:
		text, advice = "written again after a consumer group read its input again", "commit the offsets in one transaction with the output, or make the output safe to repeat"
	case p.unprovoked():
		text, advice = "sent again after it was acknowledged", adviceOnWork
	}
	if p.kind == ProbablyDuplicated || p.guess {
		return "probably " + text, advice + "; if the application writes equal records, --identity tells them apart"
	}
	return text, advice
}

// unprovoked reports whether only their identity shows that records are duplicates: nothing went wrong with the first one.
func (p *problem) unprovoked() bool {
	first := &p.copies[p.repeated()]
	d := first.decisive()
	acknowledged := d.Response == facts.Success && !check.Late(d) && !first.committedByMistake()
	return first.send.Identified && acknowledged && first.send.Reason != check.ReasonReplay && p.cause() == ""
}

func (a *attempt) missing() (why, advice string) {
	advice = "check the result of each send, and return its error; leave retries to the client"
	switch a.Response {
	case facts.Failure:
		if a.Retriable() {
			advice += "; if no send failed, the client library lost the record"
		}
		return "rejected with " + wire.ErrorText(a.Code), advice
	case facts.NotRequested:
		return "sent with acks=0", "use acks=all: with acks=0 a client does not learn that a record is lost"
	}
	return "lost", advice
}

func (p *problem) neverCommitted() (state, advice string) {
	advice = "commit or abort each transaction before the program ends, and before it times out"
	open := slices.ContainsFunc(p.copies, func(a attempt) bool { return a.Fate == facts.Undecided })
	switch {
	case p.guess:
		return "which was aborted after an error, and the consumer group probably went past its input", "after an abort, go back to the committed offsets"
	case p.txn.State != check.Open && p.txn.State != check.CommitFailed && !open:
		return "which was aborted after an error, and the consumer group went on", "after an abort, go back to the committed offsets"
	case p.txn.State == check.CommitFailed:
		return "whose commit failed", "write the records again in a new transaction; if the program did that with other headers or values, --identity key finds them"
	case open:
		return "which is still open", advice
	case p.txn.AbortedByHand:
		return "which was aborted by hand", "write the records again in a new transaction"
	}
	return "which timed out", advice
}

// falselyAcknowledged says why records are not stored although the client got a success for their last copy.
func (p *problem) falselyAcknowledged(last *attempt, severalPartitions bool) (how, advice string) {
	at := choose(p.records, "offset ", "offsets ") + span(last.returnedOffset(), p.records)
	switch {
	case last.Loss == facts.Unreplicated:
		return " with acks=1, and lost: the leader crashed before a follower had the batch", "use acks=all"
	case last.Loss == facts.Truncated:
		return fmt.Sprintf(", and lost in an unclean election: the new leader of partition %d was behind", last.Number), adviceOnElection
	case last.Loss == facts.MarkerTruncated && last.There:
		return ", and the commit too, but an unclean election lost the commit marker for " + at, adviceOnElection
	case last.Offset < 0 && last.Rule == "":
		return ", and never stored", "find out what responds in place of the broker: it returned a success without an offset"
	case last.Offset < 0:
		return ", and never stored", "nothing: the test has injected a success that no broker returns"
	case last.Fate == facts.Aborted && last.send.First().Recognized:
		return fmt.Sprintf(" as %s, which %s to an aborted transaction: the client used a sequence number again after the abort", at, choose(p.records, "belongs", "belong")),
			"use a client and a cluster with transaction version 2 (KIP-890), or create a new producer after an abort"
	case last.There && last.Fate == facts.Aborted && p.txn.Delayed != nil:
		return " and aborted: a delayed EndTxn request ended the next transaction too early", adviceOnDelay
	case last.There:
		return ", and the commit too, but the log has no commit marker for " + at, "find out what responds in place of the broker"
	}
	how = fmt.Sprintf(" as %s, where %s stored under the same sequence number", at, choose(p.records, "another record is", "other records are"))
	if e := last.AfterMetadata(); e != nil {
		return how + ": the client began its sequence numbers again after " + describeMetadata(e), adviceOnMetadata
	}
	advice = "wait for each send before the next one, and create a new producer after an error: this client uses a sequence number twice"
	if severalPartitions && last.send.Key == 0 {
		advice += "; also " + adviceOnPartitions
	}
	return how, advice
}

func describeMetadata(e *facts.MetadataError) string {
	if e.Code == 0 {
		return "a Metadata response lacked the topic"
	}
	return "a Metadata response had " + wire.ErrorText(e.Code) + " for the topic"
}

// what names the records.
func (p *problem) what(first, last string) string {
	switch {
	case p.records == 1:
		return cmp.Or(first, "a record without key and value")
	case first == "" || last == "" || first == last:
		return text.Plural(p.records, "record", "records")
	}
	return fmt.Sprintf("%d records, %s to %s", p.records, first, last)
}

// whereStored lists the offsets of all copies: "offsets 41 and 57 hold".
func (p *problem) whereStored(severalPartitions bool) string {
	var copies []Copy
	for _, c := range p.stored() {
		copies = append(copies, Copy{Partition: c.Number, Offset: c.returnedOffset()})
	}
	slices.SortStableFunc(copies, compareCopies)
	more := max(0, len(copies)-MaxCopies)
	return offsetsHold(copies[:len(copies)-more], p.records, more, severalPartitions)
}

// again says how the client sent a, a copy of first, and how to avoid a duplicate.
func (a *attempt) again(first *attempt, onIdempotence adviser) (how, advice string) {
	switch {
	case first.committedByMistake():
		return "in a new transaction", adviceOnDelay
	case a.send.Txn != nil && first.send.Txn != nil && a.send.Txn != first.send.Txn:
		return "in a new transaction", adviceOnCommit
	case a.ID >= 0 && a.Producer == first.Producer && a.Number == first.Number && a.Sequence() == first.Sequence():
		return "after the broker had forgotten the producer", "keep producer.id.expiration.ms of the brokers longer than the time in which the producer retries"
	case a.ID < 0:
		how, advice = "without idempotence", onIdempotence(a.Software, a.Client, a.WeakAcks)
		if a.send.Time != first.send.Time {
			advice += ", and leave retries to the producer"
		}
	case a.ID != first.ID:
		how = "with a new producer id"
		if first.send.Outcome.Response != facts.Failure { // after an error, the old producer would not recognize the record either
			advice = "keep the producer while a send is in doubt, or use a transactional id"
		}
	case a.Epoch != first.Epoch:
		how = "with a new epoch"
	default:
		how = "with a new sequence number"
	}
	switch {
	case first.Response == facts.Failure && !first.Retriable():
		advice = ""
	case a.Number != first.Number && a.send.Key == 0 && a.ID == first.ID:
		how = "to another partition"
		if advice = "leave retries to the producer, and " + adviceOnPartitions; a.ID < 0 {
			advice = "turn on idempotence, " + advice
		}
	}
	return how, cmp.Or(advice, AdviceOnResend)
}

// committedByMistake reports whether the copy is committed although its client never asked for that.
func (a *attempt) committedByMistake() bool {
	x := a.send.Txn
	return a.stored() && x != nil && x.Commit == nil
}

// outcome says what the client learned about a stored record, and so why it sent the record again.
func (a *attempt) outcome() string {
	d, response := a.decisive(), "its response"
	commit := d != &a.Exchange
	if commit {
		response = "the response to the commit"
	}
	switch {
	case a.committedByMistake():
		return mistake(a.send.Txn)
	case d.Response == facts.Failure && commit:
		return "the commit was reported as failed"
	case d.Response == facts.Failure:
		return "it got the error " + wire.ErrorText(d.Code)
	case d.Response == facts.NotRequested:
		return "it was sent with acks=0"
	case d.Response != facts.Success:
		return response + " was lost"
	case check.Late(d):
		return fmt.Sprintf("%s took %s", response, d.Took().Round(time.Millisecond))
	case a.send.Reason == check.ReasonWaited:
		return "it had waited for long in its client"
	case a.send.Reason == check.ReasonReset:
		return response + " may have been lost"
	case a.send.Reason == check.ReasonBehind:
		return "another record failed"
	}
	return "an earlier attempt had failed"
}

// mistake says how a transaction was committed that its client never asked to commit.
func mistake(x *check.Transaction) string {
	const delayed = "a delayed commit of the transaction before ended this one"
	switch {
	case x.Abort == nil:
		return delayed
	case x.Abort.Response == facts.Failure:
		return delayed + ", and its abort then failed with " + wire.ErrorText(x.Abort.Code)
	}
	return delayed + ", although the client wanted to abort it"
}
