// Package shortfall says how a run falls short of the baseline, and whether more work of the program can still make up for that.
// A run asks it whether to wait, and the judge what is lost. It has no clock and no I/O.
package shortfall

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file says what has become of the records that an output lacks. Next and Judge both go by it.

// A Fate is what a run shows about a missing record. A record that is gone or skipped is lost however the run has ended. Stored and
// Unproven records are lost only if it has come to its end, and a record that may still wait leaves the cell undecided.
type Fate uint8

const (
	gone      Fate = iota // it is committed, and nothing holds it
	skipped               // it is not committed, but the last process began after it
	Stored                // it is gone or skipped, but a table or the effects have it, from where the program may go on
	Unproven              // it is committed, but a group that never commits reads it, too
	InTransit             // it may wait in a table or topic through which records only pass
	InBatch               // it is among the last records, and may wait for a full batch
	open                  // it is not committed, or has no name
)

// IsGone reports whether the program has passed a record, and nothing holds the record any more.
func (f Fate) IsGone() bool { return f == gone || f == skipped }

// IsUncommitted reports whether the program has not passed a record, so that a restart would read it again.
func (f Fate) IsUncommitted() bool { return f == InBatch || f == open }

// ignoresCommit reports whether a restarted process reads a record again although its group had committed the record.
// For example, a program stores its offset together with its rows and seeks to it at each start, while its client still commits.
func ignoresCommit(s recording.Progress, input int) bool {
	at := s.Fed[input]
	for n, life := range slices.Backward(s.Trace.Lives) {
		position, readsPartition := life.Positions[at.Partition]
		if !readsPartition {
			continue
		}
		if position.First > at.Offset {
			return false // the last reader began after the record
		}
		commit, isCommitted := s.Trace.CommitPast(at.Partition, at.Offset)
		if !isCommitted {
			return false
		}
		// The commit must come from an earlier life of the same instance.
		return commit.Life < n && s.Trace.Lives[commit.Life].Instance == life.Instance
	}
	return false
}

// An Aim says when a run is over, and what its outputs are held to.
type Aim struct {
	Goal         pace.Goal
	EndsAtCommit bool // the outputs cannot show that the run is over
	// Compare returns the differences that count. If it is nil, all do.
	Compare func(*baseline.Baseline, compare.Run) []compare.Finding
}

// A Shortfall is the differences of a run from the runs without faults, with what it takes to tell the fates of missing records.
type Shortfall struct {
	recording.Progress
	Base     *baseline.Baseline
	Findings []compare.Finding

	// IsBlocked says that records behind a bad one are not handled, which Findings need not show.
	IsBlocked bool
	// mayBeAtWork says that work is missing behind a bad record, and that the commits may be those of another group.
	mayBeAtWork bool

	BehindIn string       // a topic of Baseline.TransitTopics, or RetryTopic, in which records wait, or ""
	tail     map[int]bool // see Baseline.TailOf
	ahead    map[int]bool // see stillAhead
}

// New compares the outputs of a run with the baseline, and finds where the missing records may still wait.
func New(s recording.Progress, b *baseline.Baseline, aim Aim) *Shortfall {
	transitTopics := b.TransitTopics
	if s.RetryTopic != "" {
		transitTopics = append(slices.Clip(transitTopics), s.RetryTopic)
		s.Outputs = maps.Clone(s.Outputs)
		delete(s.Outputs, s.RetryTopic)
	}
	m := &Shortfall{Progress: s, Base: b}
	hasShorterInput := s.InputEnd > 0
	switch {
	case hasShorterInput:
		m.Fed = s.Fed[:s.InputEnd]
		m.Findings = findingsAfter(b, s, s.InputEnd, aim)
	case aim.Compare != nil:
		m.Findings = aim.Compare(b, s.Outputs)
	default:
		m.Findings = b.Reference.Compare(s.Outputs)
	}
	if !hasShorterInput && b.Stepwise != nil {
		m.Findings = withStale(b, m.Findings, s, aim)
	}
	if aim.Goal == pace.PastBadRecord && !hasShorterInput {
		m.IsBlocked = m.hasUnhandled()
		m.mayBeAtWork = b.Profile.HasSilentGroup && len(m.MissingWork()) > 0
	}
	if len(m.Findings) == 0 {
		return m
	}
	m.ahead = m.stillAhead()
	isBehind := s.OwnTopics()
	if i := slices.IndexFunc(transitTopics, func(topic string) bool { return isBehind[topic] }); i >= 0 {
		m.BehindIn = transitTopics[i]
	}
	if hasShorterInput {
		return m // KeepPassed removes the records that may wait for a full batch
	}
	if len(s.Trace.Commits) > 0 || len(b.Tail) > 0 { // otherwise nothing shows that the program waits for more
		m.tail = b.TailOf(s)
	}
	if len(b.Tail) > 0 && !maps.Equal(m.tail, b.Tail) { // other records wait than without faults
		m.Findings = m.apartFromTail()
	}
	return m
}

// stillAhead returns the missing records that are committed, but that the program is going to read again because it stores its own offsets.
func (m *Shortfall) stillAhead() map[int]bool {
	missingIn, ahead := make(map[int][]string), make(map[int]bool)
	for _, f := range m.Findings {
		for _, s := range f.Subjects {
			if f.Kind == compare.Lost && compare.IsOfOneRecord(s) {
				missingIn[s.Input] = append(missingIn[s.Input], f.Sink)
			}
		}
	}
	for input := range missingIn {
		if ignoresCommit(m.Progress, input) {
			ahead[input] = true
		}
	}
	if len(ahead) == 0 {
		return nil
	}
	// Any output of a record shows that the program has passed the record, and the earlier records of its partition.
	usual, isPassed := m.Base.SinksByRecord(), make(map[trace.Partition]bool)
	for input, at := range slices.Backward(m.Fed) {
		hasOutput := slices.ContainsFunc(usual[input], func(sink string) bool { return !slices.Contains(missingIn[input], sink) })
		isPassed[at.Partition] = isPassed[at.Partition] || hasOutput
		if isPassed[at.Partition] {
			delete(ahead, input)
		}
	}
	return ahead
}

// IsSettled reports whether every input record is committed or skipped, and no missing record is going to be read again in spite of its commit.
func (m *Shortfall) IsSettled() bool { return len(m.ahead) == 0 && m.Progress.IsSettled() }

// MayHeal reports whether more work of the program can make a finding go away.
func (m *Shortfall) MayHeal(f compare.Finding) bool {
	if slices.Contains(m.Base.Profile.Overwritten, f.Sink) && !f.IsStale() && f.Kind != compare.Moved { // a record that is still to come may delete a surplus row
		return true
	}
	switch f.Kind {
	case compare.Unexpected:
		return len(m.Base.Spec.Aggregates) > 0 // with --last, a later output may replace this one
	case compare.WrongValue: // more work does not undo an amount that was added twice
		return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means != compare.Duplicated })
	}
	return f.Kind == compare.Lost || f.Kind == compare.Waiting
}

// FatesOf returns the fate of each record of a finding that may heal. The first fates are those of f.Subjects.
// The rest are for the records that the finding only counts.
func (m *Shortfall) FatesOf(f compare.Finding) []Fate {
	records := max(f.Records, len(f.Subjects))
	switch {
	case f.Kind == compare.Waiting || m.BehindIn != "":
		return slices.Repeat([]Fate{InTransit}, records)
	case f.Kind == compare.WrongValue && m.Base.Profile.HasSilentGroup && slices.ContainsFunc(f.Differences(), isMissingWork):
		return slices.Repeat([]Fate{Unproven}, records) // the commits may be those of a group that only counts the records
	case f.Kind != compare.Lost:
		return slices.Repeat([]Fate{open}, records)
	}
	fates := slices.Repeat([]Fate{m.fateOfUnnamed()}, records)
	holders := m.Base.Reference.Stored(m.Outputs, f.Sink)
	for i, s := range f.Subjects {
		if compare.IsOfOneRecord(s) {
			isStored := holders[s.Input] != ""
			fates[i] = m.fateOf(s.Input, isStored)
		}
	}
	return fates
}

// fateOfUnnamed returns the fate of a missing output that may belong to any input record. It is gone only if each record would be.
func (m *Shortfall) fateOfUnnamed() Fate {
	for input := range m.Fed {
		if m.fateOf(input, false) != gone {
			return open
		}
	}
	if len(m.Fed) == 0 {
		return open
	}
	return gone
}

// fateOf returns the fate of an input record that lacks an output. isStored says that a table or the effects still have the record.
func (m *Shortfall) fateOf(input int, isStored bool) Fate {
	isCommitted := m.IsCommitted(input) && !m.ahead[input]
	switch {
	case m.tail[input]:
		return InBatch
	case !isCommitted && !m.IsSkipped(input):
		return open
	case isCommitted && m.Base.Profile.HasSilentGroup:
		return Unproven
	case isStored:
		return Stored
	case !isCommitted:
		return skipped
	}
	return gone
}

// Outlook says whether the outputs may still change for the better.
func (m *Shortfall) Outlook() pace.Outputs {
	var fates []Fate
	for _, f := range m.Findings {
		if m.MayHeal(f) {
			fates = append(fates, m.FatesOf(f)...)
		}
	}
	// A program that leaves its last batch unwritten without faults is not going to write it now.
	isTail := func(f Fate) bool { return f == InBatch && len(m.Base.Tail) > 0 }
	hadTail := slices.ContainsFunc(fates, isTail)
	fates = slices.DeleteFunc(fates, isTail)
	if m.IsBlocked {
		fates = append(fates, open)
	}
	switch {
	case len(fates) == 0 && hadTail:
		return pace.Batched
	case len(fates) == 0 && m.mayBeAtWork:
		return pace.Doubtful
	case len(fates) == 0:
		return pace.Whole
	case slices.Contains(fates, InTransit) || slices.Contains(fates, Unproven):
		return pace.Underway
	case slices.ContainsFunc(fates, Fate.IsUncommitted) || slices.Contains(fates, skipped):
		return pace.Some
	case slices.Contains(fates, Stored):
		return pace.Stored
	}
	return pace.Gone
}
