package sweep

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file says what has become of the records that an output lacks. Next and Judge both go by it.

// A fate is what a run shows about a missing record.
type fate uint8

const (
	gone      fate = iota // it is committed, and nothing holds it
	skipped               // it is not committed, but the last process began after it
	stored                // it is gone or skipped, but a table or the effects have it, from where the program may go on
	unproven              // it is committed, but a group that never commits reads it, too
	inPassage             // it may wait in a table or topic through which records only pass
	inBatch               // it is among the last records, and may wait for a full batch
	open                  // it is not committed, or has no name
)

// A standing is how far a program has come in a run.
type standing struct {
	run     string
	fed     []stage.Location
	trace   *trace.State
	outputs compare.Run
}

func (s standing) isCommitted(input int) bool {
	at := s.fed[input]
	return at.Offset >= 0 && s.trace.Inputs[at.Partition].Committed > at.Offset
}

func (s standing) isSettled() bool {
	for input := range s.fed {
		if !s.isCommitted(input) && !s.isSkipped(input) {
			return false
		}
	}
	return true
}

// isSkipped reports whether the last process that has read the partition of a record began after that record.
func (s standing) isSkipped(input int) bool {
	at := s.fed[input]
	for _, l := range slices.Backward(s.trace.Lives) {
		if position, ok := l.Positions[at.Partition]; ok {
			return at.Offset >= 0 && position.First > at.Offset
		}
	}
	return false
}

// ownTopics returns the topics that the program both writes and reads, and for each whether it has left a record uncommitted there.
func (s standing) ownTopics() (isBehind map[string]bool) {
	isBehind = make(map[string]bool)
	for p, end := range s.trace.Written {
		if name := plainName(p.Topic, s.run); s.trace.Reads(p) {
			isBehind[name] = isBehind[name] || s.trace.Inputs[p].Committed < end
		}
	}
	return isBehind
}

// unnamed returns the input records that no output names.
func (s standing) unnamed(x *compare.Index) map[int]bool {
	none := make(map[int]bool)
	for _, subject := range x.Trace(s.outputs).None {
		none[subject.Input] = true
	}
	return none
}

// withoutOutput is unnamed without the topics of which no record is named, such as the table of a join. It also counts the named records.
func (s standing) withoutOutput(x *compare.Index) (inputs []int, named int) {
	none, isTraced := s.unnamed(x), make(map[string]bool)
	for i := range x.Len() {
		isTraced[x.Input(i).Topic] = isTraced[x.Input(i).Topic] || !none[i]
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(none)), func(i int) bool { return !isTraced[x.Input(i).Topic] }), x.Len() - len(none)
}

// batchTail returns the records that may wait for a full batch: the last ones of their partitions, without an output and without a commit.
// If they are more than those with an output, it returns none, because no batch is larger than all that the program has written.
func (s standing) batchTail(x *compare.Index) map[int]bool {
	none, named := s.withoutOutput(x)
	tail, isPast := make(map[int]bool), make(map[trace.Partition]bool)
	for input, at := range slices.Backward(s.fed) {
		_, isMissing := slices.BinarySearch(none, input)
		if isPast[at.Partition] || !isMissing || s.isCommitted(input) || s.isSkipped(input) {
			isPast[at.Partition] = true
		} else {
			tail[input] = true
		}
	}
	if len(tail) > named {
		return nil
	}
	return tail
}

// A shortfall is the differences of a run from the runs without faults, with what it takes to tell the fates of missing records.
type shortfall struct {
	standing
	base     *Baseline
	findings []compare.Finding

	behindIn string       // a topic of Baseline.Passages in which records wait, or ""
	tail     map[int]bool // see batchTail
}

func newShortfall(s standing, b *Baseline, f *Fault) *shortfall {
	m := &shortfall{standing: s, base: b, findings: f.differences(b, s.outputs)}
	if len(m.findings) == 0 {
		return m
	}
	isBehind := s.ownTopics()
	if i := slices.IndexFunc(b.Passages, func(topic string) bool { return isBehind[topic] }); i >= 0 {
		m.behindIn = b.Passages[i]
	}
	if len(s.trace.Commits) > 0 || len(b.Tail) > 0 { // otherwise nothing shows that the program waits for more
		m.tail = s.batchTail(b.Spec.input.Index)
	}
	if len(b.Tail) > 0 && !maps.Equal(m.tail, b.Tail) { // other records wait than without faults, so sums and counts differ, too
		m.findings = namedOnly(m.findings)
	}
	return m
}

// namedOnly keeps the differences in the outputs of named records.
func namedOnly(findings []compare.Finding) (named []compare.Finding) {
	for _, f := range findings {
		f.Subjects = slices.DeleteFunc(f.Subjects, func(s compare.Subject) bool { return !isNamed(s) })
		if f.Records = len(f.Subjects); f.Records > 0 && f.Kind != compare.WrongValue {
			named = append(named, f)
		}
	}
	return named
}

func isNamed(s compare.Subject) bool { return s.Input != compare.NoInput && !s.Shared }

// mayHeal reports whether more work of the program can make a finding go away.
func (m *shortfall) mayHeal(f compare.Finding) bool {
	switch f.Kind {
	case compare.Unexpected:
		return len(m.base.Spec.aggregates) > 0
	case compare.WrongValue:
		return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means != compare.Duplicated })
	}
	return f.Kind == compare.Lost || f.Kind == compare.Waiting
}

// fatesOf returns the fate of each subject of a finding that may heal, and then that of each record without a name.
func (m *shortfall) fatesOf(f compare.Finding) []fate {
	records := max(f.Records, len(f.Subjects))
	switch {
	case f.Kind == compare.Waiting || m.behindIn != "":
		return slices.Repeat([]fate{inPassage}, records)
	case f.Kind != compare.Lost:
		return slices.Repeat([]fate{open}, records)
	}
	fates, holders := slices.Repeat([]fate{m.fateOfUnnamed()}, records), m.base.Reference.Stored(m.outputs, f.Sink)
	for i, s := range f.Subjects {
		if isNamed(s) {
			fates[i] = m.fateOf(s.Input, holders[s.Input] != "")
		}
	}
	return fates
}

func (m *shortfall) fateOfUnnamed() fate {
	for input := range m.fed {
		if m.fateOf(input, false) != gone {
			return open
		}
	}
	if len(m.fed) == 0 {
		return open
	}
	return gone
}

func (m *shortfall) fateOf(input int, isStored bool) fate {
	isCommitted := m.isCommitted(input)
	switch {
	case m.tail[input]:
		return inBatch
	case !isCommitted && !m.isSkipped(input):
		return open
	case isCommitted && m.base.HasSilentGroup:
		return unproven
	case isStored:
		return stored
	case !isCommitted:
		return skipped
	}
	return gone
}

// outlook says whether the outputs may still change for the better.
func (m *shortfall) outlook() pace.Outputs {
	var fates []fate
	for _, f := range m.findings {
		if m.mayHeal(f) {
			fates = append(fates, m.fatesOf(f)...)
		}
	}
	isTail := func(f fate) bool { return f == inBatch && len(m.base.Tail) > 0 }
	hadTail := slices.ContainsFunc(fates, isTail)
	switch fates = slices.DeleteFunc(fates, isTail); {
	case len(fates) == 0 && hadTail:
		return pace.Batched
	case len(fates) == 0:
		return pace.Whole
	case slices.Contains(fates, inPassage) || slices.Contains(fates, unproven):
		return pace.Underway
	case slices.Max(fates) > stored || slices.Contains(fates, skipped):
		return pace.Some
	case slices.Contains(fates, stored):
		return pace.Stored
	}
	return pace.Gone
}
