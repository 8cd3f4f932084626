package sweep

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
)

const faultDeadLetter = "dead-letter"

// deadLetterFault feeds two bad records. The first shows where dead letters go, and the write of the second fails.
var deadLetterFault = &Fault{
	Name: faultDeadLetter, Trouble: troubleFailure, Moment: "the write of a dead letter failed", Tried: "a dead letter that fails",
	Goal: pace.PastBadRecord, Gentle: always, Script: playDeadLetter, Judge: judgeDeadLetter, Follows: hasNewDeadLetters,
	Compare: func(*Baseline, compare.Run) []compare.Finding { return nil },
	Cells: func(l *Load) ([]Trial, []Untried) {
		if bad, _ := garbageFault.Cells(l); bad == nil {
			return nil, nil
		}
		return scripted("input", before, faultDeadLetter), nil
	},
}

// A marker is a text by which an unreadable value is found in an output. It is a whole number of base64's groups of three bytes.
type marker string

const firstMarker, secondMarker marker = "fencepost-bad-value-1", "fencepost-bad-value-2"

func (m marker) value() []byte {
	return slices.Concat(garbage, bytes.Repeat([]byte(" "), 3-len(garbage)%3), []byte(m))
}

// isIn reports whether an output has the marker, also in hex or base64.
func (m marker) isIn(r compare.Record) bool {
	forms := []string{string(m), hex.EncodeToString([]byte(m)), base64.StdEncoding.EncodeToString([]byte(m))}
	return slices.ContainsFunc(forms, func(form string) bool {
		has := func(data []byte) bool { return bytes.Contains(data, []byte(form)) }
		return has(r.Value) || slices.ContainsFunc(r.Headers, func(h readback.Header) bool { return has(h.Value) })
	})
}

// sinksIn returns the sinks that have the marker.
func (m marker) sinksIn(outputs compare.Run) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(outputs)), func(sink string) bool { return !slices.ContainsFunc(outputs[sink], m.isIn) })
}

// hasNewDeadLetters reports whether an unreadable record has added to a sink that may take dead letters.
func hasNewDeadLetters(r *Recording, b *Baseline) bool {
	return r.Cell.Fault == faultGarbage && slices.ContainsFunc(slices.Collect(maps.Keys(r.Outputs)), func(sink string) bool {
		return b.Reference.MayTakeDeadLetters(sink) && len(r.Outputs[sink]) > b.Reference.Usual(sink)
	})
}

func playDeadLetter(p *player) {
	s, like := p.stage, p.base.Load.Prelude
	p.begin()
	marks := s.Marks()
	probe := s.Input.FeedExtra(p.spec.badRecord(like, firstMarker.value()), like, "", badRecords[faultGarbage])
	s.Input.Feed(max(like+1, p.spec.input.Thirds(1)))
	p.awaitCommit(probe, p.base.Pace.StallTime(p.spec.Timers, true))
	p.awaitGoal(pace.Rested)
	s.Outputs.Poll()
	sinks := firstMarker.sinksIn(s.Outputs.Look())
	i := slices.IndexFunc(sinks, p.base.Reference.MayTakeDeadLetters)
	if i < 0 {
		p.abandon("no topic or table outside the usual flow has the value of a bad record")
		return
	}
	write, ok := firstWriteTo(sinks[i], p.writesSince(marks))
	if !ok {
		p.abandon("no statement names " + sinkName(sinks[i]))
		return
	}
	p.trap = p.failAt(write)
	at := s.Input.FeedExtra(p.spec.badRecord(like, secondMarker.value()), like, faultDeadLetter, badRecords[faultGarbage])
	p.rec.DeadLetter = &DeadLetter{Location: at, Sink: sinks[i]}
	s.Input.FeedRest()
	p.awaitTrap(pace.PastTrap)
	p.awaitCommit(at, p.base.Pace.CommitTime())
	p.finish()
}

// judgeDeadLetter decides only about the record whose write has failed. The cell garbage decides about the others.
func judgeDeadLetter(r *Recording, b *Baseline) []Problem {
	d := r.DeadLetter
	if !r.Reached || r.Outputs == nil || r.Hidden || len(secondMarker.sinksIn(r.Outputs)) > 0 {
		return nil
	}
	const subject = "a record that cannot be read: "
	isCommitted := r.Trace.Inputs[d.Partition].Committed > d.Offset
	switch {
	case !isCommitted && r.Ending == Completed:
		return nil
	case !isCommitted:
		return []Problem{{Outcome: Blocked, Text: subject + "not committed after the write of its dead letter had failed"}}
	case b.HasSilentGroup:
		return []Problem{{Outcome: Undecided, Sink: userName(d.Sink), Text: subject + missingIn(d.Sink) + ", " + silentGroup.why, Advice: silentGroup.advice}}
	}
	cause := missingIn(d.Sink) + ", and committed after the write of its dead letter had failed"
	return []Problem{{
		Outcome: Lost, Breaks: true, Sink: userName(d.Sink), Records: 1, Text: subject + cause, Cause: cause,
		Advice: "wait for the result of the dead letter's write; if it fails, retry it or exit, and do not commit past the record",
	}}
}
