package cause

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// Evidence is what a recording shows about a finding, mostly about one of its records.
type Evidence struct {
	Rec     *recording.Recording
	Base    *baseline.Baseline
	Finding *compare.Finding
	run     *story.Run         // may be nil
	moment  string             // of the cell, in words
	cached  *Cause             // see keptCache
	writes  baseline.WriteDiff // of the sink

	sink             compare.SinkKind
	IsAggregate      bool
	AllowsDuplicates bool

	record   int             // its index, or compare.NoInput
	siblings []int           // all records with its id, if it shares that
	Input    *trace.Location // nil if no record is named
	GotBy    []int           // the lives that have got it
	Commit   *trace.Commit   // the first one past it, or nil
	Reread   bool            // it was delivered twice; without a record, any input was

	// The paths of the record with the fault and without. They are nil if a run has too many acts.
	Path, Usual *story.Path
	// Shown is Lost or Duplicated if the paths show that as the cause of a wrong value. It is WrongValue if the record was written wrongly after a failure.
	Shown compare.Kind
	// IsRetriedLate says that the retry of the record has overwritten the newer records that the finding names.
	IsRetriedLate bool
	// IsReplayed says that old records were written again after a restart, see findReplayedWriter.
	IsReplayed bool
	// IsWrittenLate says that an instance has written the wrong value after its pause, and no single amount explains it.
	IsWrittenLate bool
}

// NewEvidence chooses one input record of a finding, and gathers what has happened to it. run has the acts of the recording, and may be nil.
func NewEvidence(r *recording.Recording, run *story.Run, b *baseline.Baseline, f *compare.Finding) *Evidence {
	return gather(r, run, b, f, b.CompareWrites(r, run, f.Sink), false)
}

// EvidenceForExcuse is NewEvidence without the counts of the writes. They choose the record to blame, but do not prove a loss:
// a consumer that is stuck, and never commits, lacks writes, too.
func EvidenceForExcuse(r *recording.Recording, run *story.Run, b *baseline.Baseline, f *compare.Finding) *Evidence {
	return gather(r, run, b, f, baseline.WriteDiff{}, true)
}

func gather(r *recording.Recording, run *story.Run, b *baseline.Baseline, f *compare.Finding, writes baseline.WriteDiff, isForExcuse bool) *Evidence {
	e := newEvidence(r, b, f)
	e.Reread = slices.ContainsFunc(r.Fed, func(at trace.Location) bool { return len(r.Trace.Inputs[at.Partition].Repeated) > 0 })
	e.writes = writes
	e.run, e.cached = run, e.keptCache(run)
	if e.cached != nil {
		e.record = compare.NoInput // an amount may fit the record that the cache lacks, but that record has been written
		return e
	}
	e.findLateRetry()
	beforeGuess := *e

	// The finding may not name its record: events of one order share their id, and a balance has none.
	if aimed := e.Rec.Aimed.Index(); e.Rec.Aimed.IsSet() && e.record == compare.NoInput {
		e.findSibling(aimed)
	}
	if f.Kind == compare.Lost && e.record == compare.NoInput && len(f.Subjects) > 0 {
		e.findSkippedSibling()
	}
	hasActs := run != nil && b.Usual != nil
	if hasActs && f.Kind == compare.WrongValue && !e.isOwn() {
		if !isForExcuse { // where duplicates are allowed, a repeat must not excuse a loss beside it
			e.findReplayedWriter(run)
		}
		if !e.IsReplayed {
			e.findWriter(run)
		}
	}
	if e.record == compare.NoInput {
		return e
	}

	e.findDeliveriesAndCommit()
	if hasActs {
		e.Path, e.Usual = e.follow(run, e.record)
	}
	isGuessedFromCount := len(f.Subjects) == 0 && e.siblings != nil
	if isGuessedFromCount && !e.explainsCount() {
		return &beforeGuess
	}
	isHandledAsUsual := e.Path != nil && !e.Reread && e.Path.Written() <= e.Usual.Written() && !e.Path.Has((*story.Step).IsFailedRequest)
	if f.Kind == compare.Duplicated && e.siblings != nil && isHandledAsUsual { // the duplicate is of another record with that id
		return &beforeGuess
	}
	e.IsWrittenLate = e.isWrittenLate()
	if e.Shown == compare.Duplicated {
		e.findRepeatInRow(run)
	}
	return e
}

// findRepeatInRow chooses a repeated record that names the first wrong row, if the chosen one does not. A repeated poll damages several rows.
func (e *Evidence) findRepeatInRow(run *story.Run) {
	index, row := e.Base.Spec.Input.Index, e.Finding.Subjects[0]
	word := cmp.Or(row.RowWord, row.Name)
	if index.Mentions(e.record, word) {
		return
	}
	for input := range min(len(e.Rec.Fed), MaxSuspects) {
		if !wasFed(e.Rec.Fed[input]) || !index.Mentions(input, word) {
			continue
		}
		if path, usual := e.follow(run, input); e.isWrittenMoreOften(path, usual) {
			e.record, e.Path, e.Usual = input, path, usual
			e.findDeliveriesAndCommit()
			return
		}
	}
}

func (e *Evidence) isWrittenMoreOften(path, usual *story.Path) bool {
	if e.writes.HasNoExtra() && !path.RepeatsOwnWrite() {
		return false // for example, the record has inserted the account, because an earlier record is lost
	}
	return path.Written() > usual.Written() && usual.Written() > 0
}

func newEvidence(r *recording.Recording, b *baseline.Baseline, f *compare.Finding) *Evidence {
	kind, name := compare.SplitSink(f.Sink)
	return &Evidence{
		Rec: r, Base: b, Finding: f, sink: kind, record: firstFedRecord(r, f),
		IsAggregate: b.Spec.Aggregates[name] != nil, AllowsDuplicates: b.AllowsDuplicates(f.Sink),
	}
}

// firstFedRecord returns the first input record that a finding names and that the run was fed, or compare.NoInput.
func firstFedRecord(r *recording.Recording, f *compare.Finding) int {
	for _, s := range f.Subjects {
		if compare.IsOfOneRecord(s) && wasFed(r.Fed[s.Input]) {
			return s.Input
		}
	}
	return compare.NoInput
}

// wasFed reports whether the sweep has written an input record to its topic. Until then, the record has a negative offset.
func wasFed(at trace.Location) bool { return at.Offset >= 0 }

func (e *Evidence) isAimedAt(input int) bool {
	return e.Rec.Aimed.IsSet() && e.Rec.Aimed.Index() == input
}

// findDeliveriesAndCommit fills in what the broker has seen of the chosen record.
func (e *Evidence) findDeliveriesAndCommit() {
	e.Input, e.Commit, e.GotBy = &e.Rec.Fed[e.record], nil, nil
	t, partition, offset := &e.Rec.Trace, e.Input.Partition, e.Input.Offset
	in := t.Inputs[partition]
	e.Reread = in.WasRepeated(offset)
	if commit, ok := t.CommitPast(partition, offset); ok {
		e.Commit = &commit
	}
	for life := range t.Lives {
		if t.Lives[life].Got(partition, offset) {
			e.GotBy = append(e.GotBy, life)
		}
	}
}

// explainsCount reports whether the chosen record can explain a wrong number of outputs.
// Too many outputs need a second delivery. Too few need a step that has failed, and no second delivery.
// If the steps are unknown, a second delivery decides in both cases.
func (e *Evidence) explainsCount() bool {
	if e.Path == nil || e.Finding.Kind == compare.Duplicated {
		return e.Reread
	}
	return !e.Reread && e.Path.Find((*story.Step).Failed) != nil
}

// Record returns the index of the input record that the evidence is about. It returns compare.NoInput if the record is unknown or only guessed.
func (e *Evidence) Record() int {
	if e.isGuess() {
		return compare.NoInput
	}
	return e.record
}

// findSibling chooses a record such as the one that the fault was aimed at, if the finding is about an id that this record shares with others.
// For example, order o-1 has three events, and one output with o-1 is missing. The three events become e.siblings.
func (e *Evidence) findSibling(aimed int) {
	if e.Finding.Kind == compare.WrongValue || e.IsAggregate {
		return
	}
	index, subjects := e.Base.Spec.Input.Index, e.Finding.Subjects
	if len(subjects) == 0 && !index.HasOwnWord(aimed) { // the outputs could only be counted, so assume the record's id
		subjects = []compare.Subject{{Name: index.Name(aimed), Shared: true}}
	}
	i := slices.IndexFunc(subjects, func(s compare.Subject) bool { return s.Shared && index.Mentions(aimed, s.Name) })
	if i < 0 {
		return
	}
	e.record = aimed
	id, first := subjects[i].Name, subjects[i].Input
	for input := first; input < index.Len() && len(e.siblings) < MaxSuspects; input++ {
		if index.Mentions(input, id) {
			e.siblings = append(e.siblings, input)
		}
	}
}

// follow returns the steps of an input record in the run with the fault, and in the run without faults that shows them best.
func (e *Evidence) follow(run *story.Run, input int) (path, usual *story.Path) {
	b := e.Base
	sinkIn := func(runName string) func(*trace.Act) bool { return recording.WritesTo(e.Finding.Sink, runName) }
	record := e.locate(input, e.Rec.Fed, e.Rec.Name)
	if e.goesBySnapshots(input) {
		record.CameAlone = e.isAimedAt(input)
		usualRecord := e.locate(input, b.Stepwise.Fed, b.Stepwise.Name)
		usualRecord.CameAlone = true
		return run.Follow(record, sinkIn(e.Rec.Name)), b.Stepwise.Acts.Follow(usualRecord, sinkIn(b.Stepwise.Name))
	}
	path = run.Follow(record, sinkIn(e.Rec.Name))

	// If the record shares its id, or the cell is for one kind of record, prefer the run that was fed the record alone.
	prefersAlone := e.siblings != nil || e.Rec.Cell.Kind != ""
	if prefersAlone && b.Alone != nil && slices.Contains(b.Probed(), input) {
		return path, b.Alone.Follow(e.locate(input, b.AloneFed, b.AloneRun), sinkIn(b.AloneRun))
	}
	return path, b.Usual.Follow(e.locate(input, b.UsualFed, b.Run), sinkIn(b.Run))
}

// locate returns an input record and its siblings with the partitions and offsets that they have in one run.
func (e *Evidence) locate(input int, fed []trace.Location, runName string) story.Record {
	at := func(i int) story.Record {
		return story.Record{Input: i, Partition: fed[i].Partition, Offset: fed[i].Offset, Run: runName}
	}
	record := at(input)
	for _, sibling := range e.siblings {
		record.Siblings = append(record.Siblings, at(sibling))
	}
	return record
}

// IsOverwritten reports whether an instance has written the record after its pause, over the value of a later record.
func (e *Evidence) IsOverwritten() bool { return e.IsWrittenLate && !e.IsAppliedAgain() }

// IsAppliedAgain reports whether an amount was added or subtracted twice.
func (e *Evidence) IsAppliedAgain() bool {
	if e.Finding.Kind != compare.WrongValue {
		return false
	}
	s := e.Finding.Subjects[0]
	if e.Base.Spec.Input.Index.HasWord(s.Got) {
		return false // a stale write stores the amount of its own record
	}
	// A deposit can be repeated in a balance that falls. But a stale write also leaves a stock too high, as if orders were lost.
	return s.Overshoots || s.Excess > 0 && s.Means != compare.Lost
}

func (e *Evidence) isWrittenLate() bool {
	if e.Finding.Kind != compare.WrongValue || e.Path.ByResumed() == nil {
		return false
	}
	fitsAmount := e.Finding.Subjects[0].Input == e.record // then the instance has added to a sum again, which is a duplicate
	return !fitsAmount
}

// isShownByWrites reports whether the writes of the record explain a wrong value. e.Shown then says how.
func (e *Evidence) isShownByWrites() bool { return e.Shown != "" }

// means reports whether the finding amounts to a kind. For example, a balance that lacks one payment is a wrong value that means Lost.
func (e *Evidence) means(kind compare.Kind) bool {
	if e.isShownByWrites() {
		return e.Shown == kind
	}
	return e.Finding.Kind == kind || suggests(e.Finding, kind)
}

// suggests reports whether a sum is off by the amounts of input records, as if those were lost or duplicated. kind says which of the two.
func suggests(f *compare.Finding, kind compare.Kind) bool {
	return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means == kind && !s.IsOwn })
}

// IsInTopic reports whether the finding is about a topic.
func (e *Evidence) IsInTopic() bool { return e.sink == compare.TopicSink }

// IsLoss reports whether the work of a record is missing. Work that a late retry has overwritten was done, so it does not count.
func (e *Evidence) IsLoss() bool { return e.means(compare.Lost) && !e.IsRetriedLate }

// IsRepeat reports whether work was done twice. A finding that also shows a loss counts as a loss.
func (e *Evidence) IsRepeat() bool { return e.means(compare.Duplicated) && !e.IsLoss() }

// isGuess reports whether nothing but an amount links a wrong value to a record, as when a balance is off by 437 and one payment has 437.
func (e *Evidence) isGuess() bool {
	return e.Finding.Kind == compare.WrongValue && !e.isShownByWrites() && !e.isOwn()
}

// isOwn reports whether the finding is a wrong field in the output of a record.
func (e *Evidence) isOwn() bool { return len(e.Finding.Subjects) > 0 && e.Finding.Subjects[0].IsOwn }

// CommitsEarly reports whether a path shows a commit before the write of the record.
func (e *Evidence) CommitsEarly() bool {
	if e.Path.CommitsEarly() {
		return true
	}
	if !e.Usual.CommitsEarly() {
		return false
	}
	// In a pool, another worker's commit passes a record by chance. That does not explain why a failed write was given up.
	isPoolsFailure := e.callFailedBeforeCommit() && e.isUsuallyOvertaken()
	return !isPoolsFailure
}

// isUsuallyOvertaken reports whether a later record of the partition is written before the record's commit, without faults.
func (e *Evidence) isUsuallyOvertaken() bool {
	return slices.ContainsFunc(e.Usual.WrittenBeforeCommit(), func(input int) bool {
		return input > e.record && e.Rec.Fed[input].Partition == e.Rec.Fed[e.record].Partition
	})
}

// hasSeveralGroups reports whether more than one group reads the record. Nothing shows which of them has sent a fetch, or does the work.
func (e *Evidence) hasSeveralGroups() bool {
	return e.Input != nil && len(e.Rec.Trace.Inputs[e.Input.Partition].Groups) > 1
}

// isReadAgain reports whether one group has got the record twice, or any record if none is chosen.
// Reread does not show that if several groups read the input, because each of them gets each record.
func (e *Evidence) isReadAgain() bool {
	if !e.Reread {
		return false
	}
	if e.Input != nil {
		return e.isReadAgainAt(*e.Input)
	}
	return slices.ContainsFunc(e.Rec.Fed[:min(len(e.Rec.Fed), MaxSuspects)], e.isReadAgainAt)
}

func (e *Evidence) isReadAgainAt(at trace.Location) bool {
	in := e.Rec.Trace.Inputs[at.Partition]
	if len(in.Groups) <= 1 {
		return in.WasRepeated(at.Offset)
	}
	fetches := e.fetchesOf(at)
	isOfAnotherProcess := func(a trace.Act) bool { return a.Life != fetches[0].Life && a.Process == fetches[0].Process }
	return len(fetches) > len(in.Groups) || slices.ContainsFunc(fetches, isOfAnotherProcess)
}

// fetchesOf returns the fetches that have delivered a record.
func (e *Evidence) fetchesOf(at trace.Location) []trace.Act {
	return lists.Filter(e.Rec.Acts, func(a trace.Act) bool {
		got := a.Ranges[at.Partition]
		return got.First <= at.Offset && at.Offset < got.End
	})
}

// Story returns the steps of the record beside its steps without faults, or nil if they would explain nothing.
func (e *Evidence) Story() *story.Story {
	if e.Path == nil {
		return nil
	}
	if e.Finding.Kind == compare.Reordered {
		return nil // the steps of one record cannot show a wrong order
	}
	if e.hasSeveralGroups() {
		return nil // the path mixes the fetches of the groups
	}
	isDisturbed := e.Reread || e.Path.Has((*story.Step).Failed)
	if e.isGuess() && !isDisturbed {
		return nil // the record's amount may fit by chance
	}
	harm := story.Other
	if e.IsLoss() {
		harm = story.Missing
	} else if e.IsRepeat() && !e.IsOverwritten() {
		harm = story.Repeated
	}
	return story.Tell(e.recordLabel(), phrase.OutputIn(e.Finding.Sink), e.Usual, e.Path, harm)
}

// recordLabel names the chosen record and its topic for a report.
func (e *Evidence) recordLabel() string {
	index := e.Base.Spec.Input.Index
	return index.Input(e.record).Topic + " " + phrase.Label(index, e.record)
}
