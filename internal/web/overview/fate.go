package overview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// A fate is what the verdict and the log say about the records of a batch.
type fate struct {
	topic       *verdict.Topic // nil if it is not judged
	marks       []verdict.Mark // the worst first
	isOnce      bool           // a stored record without a mark is stored once
	transaction readback.TxnState
}

func (s *batches) fateOf(b batch) fate {
	f := fate{topic: s.Topic(b[0]), marks: s.Marks(b...)}
	f.isOnce = f.topic != nil && verdict.IsFullyMarked(f.topic)
	if copies := copiesOf(b); len(copies) > 0 {
		f.transaction = s.Transaction(copies[len(copies)-1])
	}
	return f
}

func (f *fate) lookOf(r verdict.Remark) Look {
	switch {
	case r == verdict.Remark{}:
		return waiting
	case verdict.ResultOf(f.topic, r) == verdict.ResultFailed:
		return bad
	}
	return warn
}

// duplicate returns the worst mark that says that records are stored more than once.
func (f *fate) duplicate() (m verdict.Mark, ok bool) {
	i := slices.IndexFunc(f.marks, func(m verdict.Mark) bool { return m.Copies > 1 })
	if i < 0 {
		return m, false
	}
	return f.marks[i], true
}

// remark names the worst mark. It returns nil if there is none.
func (f *fate) remark() *Statement {
	if len(f.marks) == 0 {
		return nil
	}
	worst, word := f.marks[0].Remark, "pending"
	if worst.Finding != "" {
		word = strings.ReplaceAll(string(worst.Finding), "_", " ")
	} else if worst.Doubt != "" {
		word = "doubt"
	}
	return &Statement{f.lookOf(worst), word}
}

// conclusion says what became of the records of some attempts.
func (f *fate) conclusion(b batch) Statement {
	rejection := rejectionOf(b)
	if len(f.marks) == 0 {
		return f.unmarked(b, rejection)
	}
	look := f.lookOf(f.marks[0].Remark)
	sentences := []string{signs[look]}
	for _, m := range f.marks {
		if m.Doubt != "" && f.marks[0].Finding != "" {
			continue // a finding says more
		}
		sentences = append(sentences, f.sentence(m, b))
	}
	copies := copiesOf(b)
	if _, ok := f.duplicate(); ok && len(copies) > 1 {
		sentences = append(sentences, whyNotRecognized(copies[len(copies)-1]))
	}
	return Statement{look, strings.TrimSpace(strings.Join(append(sentences, rejection), " "))}
}

// unmarked is the conclusion about records of which the verdict says nothing.
func (f *fate) unmarked(b batch, rejection string) Statement {
	isKnown := slices.ContainsFunc(b, func(e *journal.Event) bool { return e.Response.Confirmed() })
	switch {
	case rejection != "":
		return Statement{plain, rejection}
	case slices.ContainsFunc(b, func(e *journal.Event) bool { return e.Result.Outcome == journal.Unknown }):
		return Statement{waiting, "Nobody knows whether this batch is stored."}
	case len(copiesOf(b)) == 0:
		return Statement{plain, "This batch is not stored. " + f.silence()}
	case f.transaction == readback.TxnAborted:
		return Statement{plain, "The transaction was aborted, so consumers with read_committed skip this batch."}
	case f.transaction == readback.TxnOpen:
		return Statement{waiting, "The transaction is open, so consumers with read_committed wait for its end."}
	case !f.isOnce || !isKnown:
		return Statement{plain, "This batch is stored. " + f.silence()}
	}
	verb := "stored"
	if f.transaction == readback.TxnCommitted {
		verb = "committed"
	}
	sentence := fmt.Sprintf("%s %s is %s once, and the producer knows it.", signs[good], choose(b[0], "The record", "Each record"), verb)
	if slices.ContainsFunc(b, func(e *journal.Event) bool { return e.Result.Outcome == journal.Duplicate }) {
		sentence += " Because of the sequence numbers, the broker knew that the second delivery was a retry."
	}
	return Statement{good, sentence}
}

func (f *fate) silence() string {
	if f.topic == nil {
		return "Its topic is not judged."
	}
	return "The verdict has no finding about its records."
}

// sentence describes one mark.
func (f *fate) sentence(m verdict.Mark, b batch) string {
	if m.Doubt != "" {
		sentence := fmt.Sprintf("A doubt: %d %s", m.Records, verdict.DoubtText(m))
		if strings.HasSuffix(sentence, "?") {
			return sentence
		}
		return sentence + "."
	}
	subject := subjectOf(m.Records, b)
	switch {
	case m.Finding == verdict.Duplicated && m.Copies == 2:
		return subject + " stored twice."
	case m.Finding == verdict.Duplicated && m.Copies > 2:
		return fmt.Sprintf("%s stored %d times.", subject, m.Copies)
	case m.Finding != "":
		return subject + " " + problemWords[m.Finding] + "."
	case f.transaction == readback.TxnOpen:
		return subject + " pending, because the transaction is open."
	}
	return subject + " pending, because the producer may still retry."
}

// subjectOf names some of the records of the largest attempt, with a verb.
func subjectOf(records int, b batch) string {
	all := 0
	for _, e := range b {
		all = max(all, int(e.Records))
	}
	switch {
	case all == 1:
		return "The record is"
	case records >= all:
		return "Each record is"
	case records == 1:
		return fmt.Sprintf("1 of %d records is", all)
	}
	return fmt.Sprintf("%d of %d records are", records, all)
}

func whyNotRecognized(e *journal.Event) string {
	if isIdempotent(e) {
		return "The broker recognizes a retry only if it has the same producer id, epoch and sequence numbers."
	}
	return "An idempotent producer numbers its records, so the broker would have recognized a retry."
}

// rejectionOf explains a batch that has failed the sequence check. It is empty for other batches.
func rejectionOf(b batch) string {
	last := b[len(b)-1]
	switch {
	case len(copiesOf(b)) > 0:
	case last.Result.Outcome == journal.Fenced:
		return fmt.Sprintf("This batch is not stored, and no retry can change that: the broker rejects every batch of the old epoch %d.", last.Epoch)
	case last.Result.Outcome == journal.OutOfOrder:
		return "The broker did not store this batch. The producer can send the " + choose(last, "record", "records") + " again after the missing ones, or in a new epoch."
	}
	return ""
}
