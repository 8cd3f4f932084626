package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// Evidence is what a recording shows about a finding, mostly about one of its records.
type Evidence struct {
	Rec     *recording.Recording
	Base    *baseline.Baseline
	Finding *compare.Finding
	moment  string // of the cell, in words

	sink             compare.SinkKind
	IsAggregate      bool
	AllowsDuplicates bool

	record   int             // its index, or compare.NoInput
	siblings []int           // all records with its id, if it shares that
	Input    *stage.Location // nil if no record is named
	GotBy    []int           // the lives that have got it
	Commit   *trace.Commit   // the first one past it, or nil
	Reread   bool            // it was delivered twice; without a record, any input was

	// The paths of the record with the fault and without. They are nil if a run has too many acts.
	Path, Usual *story.Path
	// Shown is Lost or Duplicated if the paths show that as the cause of a wrong value. It is WrongValue if the record was written as usual after a failure.
	Shown compare.Kind
	// IsRetriedLate says that the retry of the record has overwritten the newer records that the finding names.
	IsRetriedLate bool
}

// NewEvidence returns the evidence about a finding. run has the acts of the recording, and may be nil.
func NewEvidence(r *recording.Recording, run *story.Run, b *baseline.Baseline, f *compare.Finding) *Evidence {
	kind, name := compare.SplitSink(f.Sink)
	e := &Evidence{Rec: r, Base: b, Finding: f, sink: kind, IsAggregate: b.Spec.Aggregates[name] != nil, AllowsDuplicates: b.AllowsDuplicates(f.Sink), record: compare.NoInput}
	for _, at := range r.Fed {
		e.Reread = e.Reread || len(r.Trace.Inputs[at.Partition].Repeated) > 0
	}
	if i := slices.IndexFunc(f.Subjects, func(s compare.Subject) bool { return baseline.IsNamed(s) && r.Fed[s.Input].Offset >= 0 }); i >= 0 {
		e.record = f.Subjects[i].Input
	}
	e.findLateRetry()
	unnamed := *e
	if e.record == compare.NoInput && r.Aimed > 0 {
		e.findSibling(r.Aimed - 1)
	}
	if run != nil && b.Usual != nil && f.Kind == compare.WrongValue && !e.isOwn() {
		e.findWriter(run)
	}
	if e.record == compare.NoInput {
		return e
	}
	e.Input = &r.Fed[e.record]
	in := r.Trace.Inputs[e.Input.Partition]
	e.Reread = in.WasRepeated(e.Input.Offset)
	if commit, ok := r.Trace.CommitPast(e.Input.Partition, e.Input.Offset); ok {
		e.Commit = &commit
	}
	for life := range r.Trace.Lives {
		if r.Trace.Lives[life].Got(e.Input.Partition, e.Input.Offset) {
			e.GotBy = append(e.GotBy, life)
		}
	}
	if run != nil && b.Usual != nil {
		e.Path, e.Usual = e.follow(run, e.record)
	}
	if len(f.Subjects) == 0 && e.siblings != nil && !e.explainsCount() {
		return &unnamed
	}
	return e
}

// explainsCount reports whether the path of the record shows why there are fewer or more outputs.
func (e *Evidence) explainsCount() bool {
	if e.Path == nil || e.Finding.Kind == compare.Duplicated {
		return e.Reread
	}
	return !e.Reread && e.Path.Find((*story.Step).Failed) != nil
}

// Record returns the index of the input record that the evidence is about, or compare.NoInput. An amount alone does not name one.
func (e *Evidence) Record() int {
	if e.isGuess() {
		return compare.NoInput
	}
	return e.record
}

// findSibling takes the record that the fault was aimed at, if the finding names an id that it shares with others, or could only count it.
func (e *Evidence) findSibling(aimed int) {
	x := e.Base.Spec.Input.Index
	subjects := e.Finding.Subjects
	if len(subjects) == 0 && !x.HasOwnWord(aimed) {
		subjects = []compare.Subject{{Name: x.Name(aimed), Shared: true}}
	}
	i := slices.IndexFunc(subjects, func(s compare.Subject) bool { return s.Shared && x.Mentions(aimed, s.Name) })
	if i < 0 || e.Finding.Kind == compare.WrongValue || e.IsAggregate {
		return
	}
	e.record = aimed
	for input := subjects[i].Input; input < x.Len() && len(e.siblings) < MaxSuspects; input++ {
		if x.Mentions(input, subjects[i].Name) {
			e.siblings = append(e.siblings, input)
		}
	}
}

func (e *Evidence) follow(run *story.Run, input int) (path, usual *story.Path) {
	in := func(fed []stage.Location) story.Record {
		at := func(i int) story.Record {
			return story.Record{Input: i, Partition: fed[i].Partition, Offset: fed[i].Offset}
		}
		record := at(input)
		for _, sibling := range e.siblings {
			record.Siblings = append(record.Siblings, at(sibling))
		}
		return record
	}
	b := e.Base
	if e.goesBySnapshots(input) {
		faulty, plain := in(e.Rec.Fed), in(b.Stepwise.Fed)
		faulty.CameAlone, plain.CameAlone = input == e.Rec.Aimed-1, true
		return run.Follow(faulty, recording.WritesTo(e.Finding.Sink, e.Rec.Name)), b.Stepwise.Acts.Follow(plain, recording.WritesTo(e.Finding.Sink, b.Stepwise.Name))
	}
	path = run.Follow(in(e.Rec.Fed), recording.WritesTo(e.Finding.Sink, e.Rec.Name))
	if (e.siblings != nil || e.Rec.Cell.Kind != "") && b.Alone != nil && slices.Contains(b.Probed(), input) {
		return path, b.Alone.Follow(in(b.AloneFed), recording.WritesTo(e.Finding.Sink, b.AloneRun))
	}
	return path, b.Usual.Follow(in(b.UsualFed), recording.WritesTo(e.Finding.Sink, b.Run))
}

// MaxSuspects is the number of input records among which the cause of a wrong value is looked for. Faults hit the first ones.
const MaxSuspects = 200

// findWriter looks for the record whose writes to a table explain a wrong value. It tries the one that the amount suggests first, and then
// those that name the row.
func (e *Evidence) findWriter(run *story.Run) {
	if e.lacksAimedWrite(run) {
		e.record, e.Shown = e.Rec.Aimed-1, compare.Lost
		return
	}
	x, row := e.Base.Spec.Input.Index, e.Finding.Subjects[0].Name
	var naming, others []int
	for input := range min(len(e.Rec.Fed), MaxSuspects) {
		switch {
		case e.Rec.Fed[input].Offset < 0:
		case input == e.record:
			naming = slices.Insert(naming, 0, input)
		case x.Mentions(input, row):
			naming = append(naming, input)
		default:
			others = append(others, input)
		}
	}
	if len(naming) == 0 || len(naming) == 1 && naming[0] == e.record && !x.Mentions(e.record, row) {
		naming = append(naming, others...)
	}
	if aimed := e.Rec.Aimed - 1; slices.Contains(naming, aimed) && isWrittenAfterFailure(e.follow(run, aimed)) { // a key may have dropped the repeats of others
		e.record, e.Shown = aimed, compare.WrongValue
		return
	}
	for _, input := range naming {
		path, usual := e.follow(run, input)
		hasFailed := path.Find(func(s *story.Step) bool { return s.ToSink && s.Failed() }) != nil
		switch written, usually := path.Written(), usual.Written(); {
		case written > usually && usually > 0:
			e.record, e.Shown = input, compare.Duplicated
			return
		case written < usually && (hasFailed || input == e.record):
			e.record, e.Shown = input, compare.Lost
			return
		}
	}
	for _, input := range naming {
		if isWrittenAfterFailure(e.follow(run, input)) {
			e.record, e.Shown = input, compare.WrongValue
			return
		}
	}
}

// isWrittenAfterFailure reports whether a record is written as often as without faults, by a process that has had a failure since it got the record.
func isWrittenAfterFailure(path, usual *story.Path) bool {
	write := path.Find(func(s *story.Step) bool { return s.ToSink && s.Took })
	if write == nil || path.Written() != usual.Written() {
		return false
	}
	fetch := path.Find(func(s *story.Step) bool { return s.Role == story.Delivery && s.Life == write.Life })
	return fetch != nil && path.Find(func(s *story.Step) bool {
		return s.Failed() && s.Writes == s.ToSink && s.Life == write.Life && fetch.Ended <= s.Seconds && s.Ended <= write.Seconds
	}) != nil
}

// IsOverwritten reports whether a paused instance has written the record again, over what a later record had stored. The amounts of the
// input do not explain such a value.
func (e *Evidence) IsOverwritten() bool {
	return e.Finding.Kind == compare.WrongValue && e.Path != nil && e.Path.ByResumed() != nil && e.Finding.Subjects[0].Input != e.record
}

// means reports whether the finding is of a kind, or is a wrong value that means the same.
func (e *Evidence) means(kind compare.Kind) bool {
	if e.Shown != "" {
		return e.Shown == kind
	}
	return e.Finding.Kind == kind || suggests(e.Finding, kind)
}

// suggests reports whether the amounts of a wrong value fit a kind.
func suggests(f *compare.Finding, kind compare.Kind) bool {
	return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means == kind && !s.IsOwn })
}

// IsInTopic reports whether the finding is about a topic.
func (e *Evidence) IsInTopic() bool { return e.sink == compare.TopicSink }

func (e *Evidence) IsLoss() bool { return e.means(compare.Lost) && !e.IsRetriedLate }

func (e *Evidence) IsRepeat() bool { return e.means(compare.Duplicated) && !e.IsLoss() }

// isGuess reports whether only the amount of a wrong value names the record.
func (e *Evidence) isGuess() bool {
	return e.Finding.Kind == compare.WrongValue && e.Shown == "" && !e.isOwn()
}

// isOwn reports whether the finding is a wrong field in the output of a record.
func (e *Evidence) isOwn() bool { return len(e.Finding.Subjects) > 0 && e.Finding.Subjects[0].IsOwn }

// CommitsEarly reports whether a path shows a commit before the write of the record.
func (e *Evidence) CommitsEarly() bool { return e.Path.CommitsEarly() || e.Usual.CommitsEarly() }

// hasSeveralGroups reports whether more than one group reads the record. Nothing shows which of them has sent a fetch, or does the work.
func (e *Evidence) hasSeveralGroups() bool {
	return e.Input != nil && len(e.Rec.Trace.Inputs[e.Input.Partition].Groups) > 1
}

// Story returns that of the record, or nil. The steps of one record cannot show a wrong order.
func (e *Evidence) Story() *story.Story {
	if e.Path == nil || e.Finding.Kind == compare.Reordered || e.hasSeveralGroups() || e.isGuess() && !e.Reread && e.Path.Find((*story.Step).Failed) == nil {
		return nil
	}
	harm := story.Other
	if e.IsLoss() {
		harm = story.Missing
	} else if e.IsRepeat() && !e.IsOverwritten() {
		harm = story.Repeated
	}
	x := e.Base.Spec.Input.Index
	return story.Tell(x.Input(e.record).Topic+" "+phrase.Label(x, e.record), phrase.OutputIn(e.Finding.Sink), e.Usual, e.Path, harm)
}
