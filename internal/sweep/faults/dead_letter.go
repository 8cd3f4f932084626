package faults

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// deadLetterFault feeds two bad records. The first shows where dead letters go, and the write of the second fails.
var deadLetterFault = &Fault{
	Name: cell.DeadLetter, Class: cell.ClassFailure, Moment: "the write of a dead letter failed", Tried: "a dead letter that fails",
	Lenient: always, Script: playDeadLetter, Judge: judgeDeadLetter, Follows: hasNewDeadLetters,
	Aim: shortfall.Aim{Goal: pace.PastBadRecord, Compare: func(*baseline.Baseline, compare.Run) []compare.Finding { return nil }},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if bad, why := garbageFault.Cells(profile); bad == nil {
			return nil, why
		}
		return trial.Scripted("input", cell.Before, cell.DeadLetter), nil
	},
}

// A marker is a text by which an unreadable value is found in an output. It is a whole number of base64's groups of three bytes.
type marker string

const firstMarker, secondMarker marker = "fencepost-bad-value-1", "fencepost-bad-value-2"

// value returns an unreadable value that ends with the marker. Spaces align the marker to three bytes, so that it can be found in base64.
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
	return lists.Filter(slices.Sorted(maps.Keys(outputs)), func(sink string) bool { return slices.ContainsFunc(outputs[sink], m.isIn) })
}

// hasNewDeadLetters reports whether an unreadable record has added to a sink that may take dead letters.
func hasNewDeadLetters(r *recording.Recording, b *baseline.Baseline) bool {
	return r.Cell.Fault == cell.Garbage && slices.ContainsFunc(slices.Collect(maps.Keys(r.Outputs)), func(sink string) bool {
		return b.Reference.MayTakeDeadLetters(sink) && len(r.Outputs[sink]) > b.Reference.Usual(sink)
	})
}

func playDeadLetter(p *play.Player) {
	s := p.Stage
	like := p.Base.Profile.Leading // the input record that the bad records resemble
	p.Begin()
	p.OpenFileOf(like)

	// The first bad record shows where the program writes its dead letters, and with which call or Produce.
	marks := s.Marks()
	probe := s.Input.FeedExtra(play.BadRecord(p.Spec, like, firstMarker.value()), like, "", cell.BadRecords[cell.Garbage])
	s.Input.Feed(max(like+1, p.Spec.Input.Thirds(1)))
	p.AwaitCommit(probe, p.Base.Pace.StallTime(p.Spec.Timers, true))
	p.AwaitGoal(pace.Rested)
	s.Outputs.Poll()
	sinks := firstMarker.sinksIn(s.Outputs.Look())
	i := slices.IndexFunc(sinks, p.Base.Reference.MayTakeDeadLetters)
	if i < 0 {
		p.Abandon("no topic or table outside the usual flow has the value of a bad record")
		return
	}
	write, ok := play.FirstWriteTo(sinks[i], p.WritesSince(marks))
	if !ok {
		p.Abandon("no statement names " + phrase.SinkName(sinks[i]))
		return
	}

	// That write fails for the second bad record. A correct program does not commit the record without its dead letter.
	p.Trap = p.FailAt(write)
	at := s.Input.FeedExtra(play.BadRecord(p.Spec, like, secondMarker.value()), like, cell.DeadLetter, cell.BadRecords[cell.Garbage])
	p.Rec.DeadLetter = &recording.DeadLetter{Location: at, Sink: sinks[i]}
	s.Input.FeedRest()
	p.AwaitTrap(pace.PastTrap)
	p.AwaitCommit(at, p.Base.Pace.CommitTime())
	p.Finish()
}

// judgeDeadLetter decides only about the record whose write has failed. The cell garbage decides about the others.
func judgeDeadLetter(r *recording.Recording, b *baseline.Baseline) []judge.Problem {
	d := r.DeadLetter
	if !r.Reached || r.Outputs == nil || r.Hidden {
		return nil // the write has not failed, or the outputs are not known
	}
	if len(secondMarker.sinksIn(r.Outputs)) > 0 {
		return nil // the dead letter was stored after all
	}
	const subject = "a record that cannot be read: "
	isCommitted := r.Trace.Inputs[d.Partition].Committed > d.Offset
	switch {
	case !isCommitted && r.Ending == recording.Completed && !r.Trace.UsesGroup():
		return []judge.Problem{{
			Outcome: cell.Undecided, Sink: phrase.UserName(d.Sink), Text: subject + phrase.MissingIn(d.Sink) + " after that write had failed, and no commit shows whether it comes again",
			Advice: "retry the write of a dead letter, unless each start reads the input from its beginning",
		}}
	case !isCommitted && r.Ending == recording.Completed:
		return nil // the next start reads the record again
	case !isCommitted:
		return []judge.Problem{{
			Outcome: cell.Blocked, Text: subject + "not committed after the write of its dead letter had failed once",
			Advice: "if the producer fails every send after such an error, exit or create a new one. The program may also only wait longer than the sweep, so no --forbid applies",
		}}
	case b.Profile.HasSilentGroup:
		return []judge.Problem{{Outcome: cell.Undecided, Sink: phrase.UserName(d.Sink), Text: subject + phrase.MissingIn(d.Sink) + ", " + judge.SilentGroup.Why, Advice: judge.SilentGroup.Advice}}
	}
	why := phrase.MissingIn(d.Sink) + ", and committed after the write of its dead letter had failed"
	return []judge.Problem{{
		Outcome: cell.Lost, IsWrong: true, Sink: phrase.UserName(d.Sink), Records: 1, Text: subject + why, Cause: why, Mistake: cause.DropsDeadLetter,
		Advice: cause.DeadLetterAdvice(r, d.Sink),
	}}
}
