package overview

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// notVisible is the outcome of a recalled attempt without an offset. A finding does not say whether it was stored and aborted.
const notVisible journal.Outcome = "not_visible"

// lostBehind is the outcome of a recalled attempt that the broker never read, because its connection ended at an earlier request.
const lostBehind journal.Outcome = "lost_behind"

// isRecalled reports whether an event was made from a finding's copy. It has only that record, and names no broker.
func isRecalled(e *journal.Event) bool { return e.Number == 0 }

// pictureOfFinding draws the attempts to write the first record of a finding. It returns nil if the finding lists none.
func (s *batches) pictureOfFinding(t *verdict.Topic, finding *verdict.Finding) *Picture {
	if len(finding.Copies) == 0 {
		return nil
	}
	var attempts batch
	for _, c := range finding.Copies {
		at := slices.IndexFunc(s.inTopic[t], func(e *journal.Event) bool { return isEventOf(e, &c) && !slices.Contains(attempts, e) })
		if at >= 0 {
			attempts = append(attempts, s.inTopic[t][at])
			continue
		}
		e := recall(t.Name, &c, attempts)
		switch {
		case e.Result.Outcome != notVisible:
		case s.isBehindLost(e):
			e.Result.Outcome = lostBehind
		case s.hasEventsSince(t, c.Time):
			e.Result.Outcome = journal.NotReceived // for example, the broker crashed before it read the request
		}
		attempts = append(attempts, e)
	}
	f := fateOfFinding(t, finding, attempts)
	p := s.picture(attempts, f)
	if finding.Copies[0].Time.IsZero() { // only the log shows the copies, so nothing is known of their requests
		p.Attempts, p.Conclusion.Text = []Attempt{}, signs[p.Conclusion.Look]+" "+finding.Text
	}
	switch first := attempts[0]; {
	case finding.Records <= int(first.Records):
	case isRecalled(first):
		p.Caption = fmt.Sprintf("This is the first of these %d records.", finding.Records)
	default:
		p.Caption = fmt.Sprintf("This is the batch of the first of these %d records.", finding.Records)
	}
	return p
}

// isBehindLost reports whether a request got no response, like an earlier one on its connection.
func (s *batches) isBehindLost(e *journal.Event) bool {
	at, isKnown := s.lostAt[e.Connection]
	return isKnown && e.Response.Lost() && !e.Time.Before(at)
}

// hasEventsSince reports whether no event of a topic has been forgotten since a time. A request without an event was then never handled.
func (s *batches) hasEventsSince(t *verdict.Topic, since time.Time) bool {
	return slices.ContainsFunc(s.inTopic[t], func(e *journal.Event) bool { return e.Time.Before(since) })
}

// fateOfFinding has only the marks of the finding's kind, because the batches may have other records, too.
func fateOfFinding(t *verdict.Topic, finding *verdict.Finding, attempts batch) fate {
	f := fate{topic: t}
	f.marks = slices.DeleteFunc(journal.MarksOn(t, attempts...), func(m verdict.Mark) bool { return m.Finding != finding.Kind })
	if len(f.marks) == 0 { // a recalled attempt that stored nothing
		f.marks = []verdict.Mark{{Remark: verdict.Remark{Finding: finding.Kind}, Records: 1}}
	}
	return f
}

// isEventOf reports whether an event may be the delivery of a copy.
func isEventOf(e *journal.Event, c *verdict.Copy) bool {
	if e.Connection != c.Connection || e.Partition != c.Partition || e.Time.Before(c.Time) {
		return false
	}
	if e.ProducerID != c.ProducerID || e.Epoch != c.Epoch || responseName(e) != c.Response {
		return false
	}
	if c.Offset >= 0 {
		return hasStored(e, c)
	}
	if !isIdempotent(e) {
		return !isStored(e)
	}
	return e.FirstSequence <= c.Sequence && c.Sequence <= e.LastSequence
}

// hasStored reports whether the offsets of an event include that of a copy.
func hasStored(e *journal.Event, c *verdict.Copy) bool {
	if !isStored(e) || e.Partition != c.Partition {
		return false
	}
	return e.Result.BaseOffset <= c.Offset && c.Offset < e.Result.BaseOffset+int64(e.Records)
}

// responseName returns the response of an event as verdict.Copy has it.
func responseName(e *journal.Event) string {
	switch {
	case e.Response.Status != journal.Returned:
		return string(e.Response.Status)
	case e.Response.Code == 0, e.Response.Error == "DUPLICATE_SEQUENCE_NUMBER":
		return "success"
	}
	return e.Response.Error
}

// recall makes an event from a copy whose own event is no longer stored.
func recall(topic string, c *verdict.Copy, earlier batch) *journal.Event {
	e := &journal.Event{
		Time: c.Time, Kind: journal.KindBatch, Connection: c.Connection, Client: c.Client, Topic: topic, Partition: c.Partition,
		ProducerID: c.ProducerID, Epoch: c.Epoch, FirstSequence: c.Sequence, LastSequence: c.Sequence, Records: 1,
		Result: journal.Result{Outcome: journal.Accepted, BaseOffset: c.Offset}, Response: journal.ClientResponse{Status: journal.Returned},
	}
	if c.Rule != "" {
		e.Rules = []string{c.Rule}
	}
	switch status := journal.ResponseStatus(c.Response); status {
	case journal.Closed, journal.Dropped, journal.NotRequested:
		e.Response.Status = status
	case "success":
	default:
		e.Response.Code, e.Response.Error = -1, c.Response
	}
	if c.Offset < 0 {
		e.Result.Outcome = notVisible
	} else if slices.ContainsFunc(earlier, func(o *journal.Event) bool { return hasStored(o, c) }) {
		e.Result.Outcome = journal.Duplicate
	}
	return e
}
