package overview

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

func choose(e *journal.Event, one, many string) string {
	if e.Records == 1 {
		return one
	}
	return many
}

func span(first, last int64) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d–%d", first, last)
}

func sequenceRange(e *journal.Event) string {
	return span(int64(e.FirstSequence), int64(e.LastSequence))
}

func sequencesOf(e *journal.Event) string {
	return choose(e, "sequence number ", "sequence numbers ") + sequenceRange(e)
}

func offsetsOf(e *journal.Event) string {
	return choose(e, "offset ", "offsets ") + span(e.Result.BaseOffset, e.Result.BaseOffset+int64(e.Records)-1)
}

func hasArrived(e *journal.Event) bool {
	return e.Result.Outcome != journal.NotReceived && e.Result.Outcome != lostBehind
}

// newAttempt says what the producer and the broker do in an attempt, and why.
func newAttempt(e *journal.Event, earlier batch, f fate) Attempt {
	a := Attempt{Arrived: hasArrived(e), Result: resultOf(e, earlier, f), Handling: handlingOf(e, earlier, f), Response: responseOf(e), Rules: e.Rules}
	switch {
	case a.Arrived && slices.ContainsFunc(earlier, hasArrived):
		a.Way = "delivered again"
	case a.Arrived:
		a.Way = "delivered"
	case e.Result.Outcome == lostBehind:
		a.Way = "lost behind an earlier request"
	case e.Response.Status == journal.Returned:
		a.Way = "stopped by the fault rule"
	default:
		a.Way = "lost on the way"
	}
	if !a.Arrived && e.Response.Lost() {
		a.Response = nil
	}
	if len(earlier) == 0 {
		a.Action, a.Numbers = "The producer sends "+text.Plural(e.Records, "record")+".", idempotenceOf(e)
		if isRecalled(e) {
			a.Action = "The producer sends a batch with this record."
		}
		return a
	}
	before := earlier[len(earlier)-1]
	a.Why, a.LaterMS = causeOf(before), max(0, e.Time.Sub(before.Time).Milliseconds())
	a.Action, a.Numbers = resendingOf(e, before)
	return a
}

func idempotenceOf(e *journal.Event) string {
	if isIdempotent(e) {
		return "Idempotence is on: " + choose(e, "it has", "they have") + " the " + sequencesOf(e) + "."
	}
	return "Idempotence is off: " + choose(e, "it has no sequence number.", "they have no sequence numbers.")
}

// causeOf says what the producer has learned from an attempt, and so why it sends the records again.
func causeOf(e *journal.Event) string {
	switch {
	case e.Response.Lost():
		return "No response came. The producer cannot know whether " + choose(e, "the record is", "the records are") + " stored."
	case e.Response.Status == journal.NotRequested:
		return "The producer waits for no response."
	case e.Response.Code != 0:
		return "The response was an error: " + e.Response.Error + "."
	}
	return "The response came, perhaps after the producer had given up."
}

// resendingOf says how the records of an attempt are sent again, and which sequence numbers they then have.
func resendingOf(e, before *journal.Event) (action, numbers string) {
	them := choose(before, "it", "them")
	same, other := "So it sends "+them+" again.", "The producer sends "+them+" again, in another batch."
	switch {
	case !isIdempotent(e) && (isRecalled(e) || isRecalled(before) || e.CRC == before.CRC):
		return same, ""
	case !isIdempotent(e):
		return other, idempotenceOf(e)
	case e.ProducerID != before.ProducerID:
		return other, fmt.Sprintf("The sender is a new producer, %d, which begins at sequence number 0.", e.ProducerID)
	case e.Epoch != before.Epoch:
		return other, fmt.Sprintf("The producer has a new epoch, %d, which begins at sequence number 0.", e.Epoch)
	case e.FirstSequence != before.FirstSequence:
		return other, "The batch has the " + sequencesOf(e) + "."
	}
	return same, "The " + choose(e, "sequence number is", "sequence numbers are") + " the same."
}

var results = map[journal.Outcome]Statement{
	journal.Accepted:    {good, "stored"},
	journal.Duplicate:   {retry, "recognized"},
	journal.NotReceived: {warn, "not stored"},
	journal.Processed:   {plain, "handled"},
	journal.Unknown:     {warn, "unknown"},
	journal.OutOfOrder:  {warn, "out of order"},
	journal.Fenced:      {warn, "fenced"},
	journal.Rejected:    {warn, "rejected"},
	notVisible:          {warn, "not committed"},
	lostBehind:          {warn, "not stored"},
}

// isStoredAgain reports whether an attempt has added a copy that the verdict calls a duplicate.
func isStoredAgain(e *journal.Event, earlier batch, f fate) bool {
	_, isDuplicate := f.duplicate()
	return isDuplicate && isAccepted(e) && slices.ContainsFunc(earlier, isAccepted)
}

// resultOf says in a word or two what the broker has done.
func resultOf(e *journal.Event, earlier batch, f fate) Statement {
	if isStoredAgain(e, earlier, f) {
		m, _ := f.duplicate()
		return Statement{f.lookOf(m.Remark), "stored again"}
	}
	if isAccepted(e) && f.transaction != readback.NoTxn && f.transaction != readback.TxnCommitted {
		return Statement{plain, "stored"}
	}
	return results[e.Result.Outcome]
}

// handlingOf says in sentences what the broker has done.
func handlingOf(e *journal.Event, earlier batch, f fate) string {
	records := choose(e, "the record", "the records")
	if isStoredAgain(e, earlier, f) {
		why := "Without sequence numbers, the broker cannot recognize " + records + "."
		if isIdempotent(e) {
			why = "The broker has no batch with these numbers of this producer."
		}
		return why + " It appends " + records + " at " + offsetsOf(e) + "."
	}
	switch e.Result.Outcome {
	case journal.Accepted:
		return "The broker appends " + records + " at " + offsetsOf(e) + "."
	case journal.Duplicate:
		return "The broker has the " + sequencesOf(e) + " of this producer already. It appends nothing, and returns the offset from the first time."
	case journal.NotReceived:
		return "The broker did not see " + records + "."
	case lostBehind:
		return "The broker did not see " + records + ". The producer had pipelined this request behind another one, and the connection was closed before its turn."
	case journal.Unknown:
		return "The cluster did not respond. Nobody knows whether it has stored " + records + "."
	case journal.OutOfOrder:
		return "The sequence numbers do not continue after the newest batch: " + e.Result.Reason + "."
	case journal.Fenced:
		return "The producer has a newer epoch already: " + e.Result.Reason + "."
	case notVisible:
		return "The log has no committed copy from this attempt."
	}
	return e.Result.Reason + "."
}

func responseOf(e *journal.Event) *Response {
	switch {
	case e.Response.Status == journal.Closed:
		return &Response{"lost", "response lost: the connection was closed"}
	case e.Response.Status == journal.Dropped:
		return &Response{"lost", "response dropped"}
	case e.Response.Status == journal.NotRequested:
		return &Response{"none", "no response requested (acks=0)"}
	case e.Response.Error == "DUPLICATE_SEQUENCE_NUMBER":
		return &Response{"error", "error DUPLICATE_SEQUENCE_NUMBER, which clients take for a success"}
	case e.Response.Code != 0:
		return &Response{"error", "error " + e.Response.Error}
	case isStored(e):
		return &Response{"success", "acknowledged: " + offsetsOf(e)}
	}
	return &Response{"success", "acknowledged"}
}

func shortResponse(e *journal.Event) string {
	switch {
	case e.Response.Status == journal.Closed:
		return "✗ response lost"
	case e.Response.Status == journal.Dropped:
		return "✗ response dropped"
	case e.Response.Status == journal.NotRequested:
		return "no response"
	case e.Response.Code != 0:
		return "✗ " + e.Response.Error
	case e.Kind == journal.KindBatch:
		return "✓ acknowledged"
	}
	return "returned"
}
