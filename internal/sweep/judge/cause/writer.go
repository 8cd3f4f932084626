package cause

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
)

// This file looks for the record to blame for a wrong value.

// MaxSuspects is the number of input records among which the cause of a wrong value is looked for. Faults hit the first ones.
const MaxSuspects = 200

// findWriter looks for the record whose writes explain a wrong value, and sets e.record and e.Shown.
// For example, a balance is too high, and the UPDATE for one payment has run twice.
func (e *Evidence) findWriter(run *story.Run) {
	aimed, isAimed := e.Rec.Aimed.Index(), e.Rec.Aimed.IsSet()
	if isAimed && e.lacksAimedWrite(run, aimed) {
		e.record, e.Shown = aimed, compare.Lost
		return
	}
	suspects := e.suspects()
	if skipped, ok := e.skippedWriter(suspects); ok {
		e.record, e.Shown = skipped, compare.Lost
		return
	}
	// Try this before counting writes, because a key may have made the repeats of other records harmless.
	if isAimed && slices.Contains(suspects, aimed) && e.isWrittenWrongly(run, aimed) {
		e.record, e.Shown = aimed, compare.WrongValue
		return
	}
	for _, input := range suspects {
		path, usual := e.follow(run, input)
		if e.isWrittenMoreOften(path, usual) {
			e.record, e.Shown = input, compare.Duplicated
			return
		}
		// A path may lack a write only because the write has no id, so a loss needs a second sign.
		fitsAmount := input == e.record
		if path.Written() < usual.Written() && (fitsAmount || path.Has((*story.Step).FailedAtSink)) {
			e.record, e.Shown = input, compare.Lost
			return
		}
	}
	if isAimed && e.lacksFailedWrite(aimed) {
		e.record, e.Shown = aimed, compare.Lost
		return
	}
	for _, input := range suspects {
		if e.isWrittenWrongly(run, input) {
			e.record, e.Shown = input, compare.WrongValue
			return
		}
	}
}

// findReplayedWriter sets e.IsReplayed if a wrong amount comes from old records that a program without commits has written again after a restart.
// A record that it had skipped is then written, too. For example, a bank without a group books all transfers again at each start.
func (e *Evidence) findReplayedWriter(run *story.Run) {
	if e.Rec.Restarts == 0 || len(e.Rec.Trace.Commits) > 0 {
		return
	}
	if !e.Rec.Trace.HasReadAgain() || e.writes.Missing > 0 {
		return // it may have stored a position past a record
	}
	if e.Finding.Subjects[0].Excess == 0 {
		return // the value is no amount
	}
	isWrittenAgain := func(input int) bool {
		at := e.Rec.Fed[input]
		in := e.Rec.Trace.Inputs[at.Partition]
		return in.WasRepeated(at.Offset) && e.isWrittenMoreOften(e.follow(run, input))
	}
	suspects := e.suspects()
	if i := slices.IndexFunc(suspects, isWrittenAgain); i >= 0 {
		e.record = suspects[i]
	} else if e.writes.Extra > 0 { // no write names its record
		e.record = compare.NoInput
	} else {
		return
	}
	e.Shown, e.IsReplayed = compare.Duplicated, true
}

// suspects returns the input records that may have caused a wrong value. The record whose amount fits the difference comes first.
// The records that name the row follow, such as all payments to the account. If no record names the row, all others follow.
func (e *Evidence) suspects() []int {
	index, row := e.Base.Spec.Input.Index, e.Finding.Subjects[0].Name
	var likely, others []int
	isRowNamed := false
	for input := range min(len(e.Rec.Fed), MaxSuspects) {
		if !wasFed(e.Rec.Fed[input]) {
			continue
		}
		namesRow := index.Mentions(input, row) || index.Mentions(input, row[strings.LastIndexByte(row, ':')+1:]) // as in the key account:ana
		isRowNamed = isRowNamed || namesRow
		switch {
		case input == e.record:
			likely = slices.Insert(likely, 0, input)
		case namesRow:
			likely = append(likely, input)
		default:
			others = append(others, input)
		}
	}
	if isRowNamed {
		return likely
	}
	return append(likely, others...)
}

// isWrittenWrongly reports whether a record is written after a failure, and the number of its writes does not explain the wrong value.
func (e *Evidence) isWrittenWrongly(run *story.Run, input int) bool {
	path, usual := e.follow(run, input)
	if path.Written() > usual.Written() && e.writes.HasNoExtra() && !path.RepeatsOwnWrite() {
		return failsBeforeWrite(path) // the further writes are those of other records
	}
	if repeats := path.Written() - usual.Written(); repeats > 0 && usual.Written() == 1 {
		return e.Finding.Subjects[0].RulesOutRepeats(input, repeats) && failsBeforeWrite(path)
	}
	return isWrittenAfterFailure(path, usual)
}

// isWrittenAfterFailure reports whether a record is written as often as without faults, but after a failure.
func isWrittenAfterFailure(path, usual *story.Path) bool {
	return failsBeforeWrite(path) && path.Written() == usual.Written()
}

// failsBeforeWrite reports whether a step has failed between the fetch of a record and its first write.
// For example, the lookup of a price fails, and the program writes a default.
func failsBeforeWrite(path *story.Path) bool {
	write := path.Find((*story.Step).ChangedSink)
	if write == nil {
		return false
	}
	fetch := path.Find(func(s *story.Step) bool { return s.Role == story.Delivery && s.Life == write.Life })
	if fetch == nil {
		return false
	}
	return path.Has(func(s *story.Step) bool {
		if s.Writes && !s.ToSink {
			return false // a failed write elsewhere, such as to an audit table, supplies no value for this output
		}
		isBetween := s != write && s.Life == write.Life && fetch.Ended <= s.Seconds && s.Ended <= write.Seconds
		return s.Failed() && isBetween
	})
}
