package journal

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// rule returns the fault rules that fired on a delivery as one text.
func (e *Event) rule() string { return strings.Join(e.Rules, "; ") }

// String returns the event in one line: the client, the batch, the result, the response and the fault
// rules.
func (e Event) String() string {
	line := fmt.Sprintf("#%d %s/%d %s; %s", e.Number, e.Client, e.Connection, e.what(), e.ResponseText())
	if len(e.Rules) > 0 {
		line += " (" + e.rule() + ")"
	}
	return line
}

// what returns the batch or the API, and the result.
func (e *Event) what() string {
	if e.Kind == KindRequest {
		return e.API + ": " + e.ResultText()
	}
	at := wire.TopicPartition{Topic: e.Topic, Partition: e.Partition}
	subject := text.Plural(e.Records, "record", "records") + " without producer"
	if e.ProducerID >= 0 {
		subject = fmt.Sprintf("producer %d epoch %d sequence %d", e.ProducerID, e.Epoch, e.FirstSequence)
		if e.Records > 1 {
			subject = fmt.Sprintf("producer %d epoch %d sequences %d to %d", e.ProducerID, e.Epoch, e.FirstSequence, e.LastSequence)
		}
	}
	if e.Attempt > 1 {
		subject += fmt.Sprintf(" attempt %d", e.Attempt)
	}
	return fmt.Sprintf("%s %s: %s", at, subject, e.ResultText())
}

// ResultText is what the broker did, in words.
func (e *Event) ResultText() string {
	switch d := &e.Result; d.Outcome {
	case NotReceived:
		if e.Response.Status == Returned {
			return "rejected before the broker"
		}
		return "lost before the broker"
	case Unknown:
		return "no response from the cluster"
	case Accepted:
		return fmt.Sprintf("accepted at offset %d", d.BaseOffset)
	case Duplicate:
		return fmt.Sprintf("duplicate of base offset %d", d.BaseOffset)
	case Processed:
		return "processed"
	case OutOfOrder, Fenced:
		return d.Reason
	default:
		return "rejected: " + d.Reason
	}
}

// ResponseText is the response that the client got, in words.
func (e *Event) ResponseText() string {
	switch e.Response.Status {
	case Closed:
		return "connection closed"
	case Dropped:
		return "response dropped"
	case NotRequested:
		return "no response requested"
	}
	if e.Response.Code == 0 && (e.Result.Outcome.Stored() || e.Kind == KindRequest) {
		return "acknowledged"
	}
	return "error " + e.Response.Error
}
