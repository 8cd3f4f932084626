package sweep

import (
	"path"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// evidence is what a recording shows about a finding, mostly about one of its records.
type evidence struct {
	rec     *Recording
	base    *Baseline
	finding *compare.Finding

	sink             compare.SinkKind
	isAggregate      bool
	allowsDuplicates bool

	record int             // its index, or compare.NoInput
	input  *stage.Location // nil if no record is named
	gotBy  []int           // the lives that have got it
	commit *trace.Commit   // the first one past it, or nil
	reread bool            // it was delivered twice; without a record, any input was

	// The paths of the record with the fault and without. They are nil if a run has too many acts.
	path, usual *story.Path
	// shown is Lost or Duplicated if the paths show that as the cause of a wrong value.
	shown compare.Kind
}

// newEvidence returns the evidence about a finding. run has the acts of the recording, and may be nil.
func newEvidence(r *Recording, run *story.Run, b *Baseline, f *compare.Finding) *evidence {
	kind, name := compare.SplitSink(f.Sink)
	e := &evidence{rec: r, base: b, finding: f, sink: kind, isAggregate: b.Spec.aggregates[name] != nil, allowsDuplicates: b.allowsDuplicates(f.Sink), record: compare.NoInput}
	for _, at := range r.Fed {
		e.reread = e.reread || len(r.Trace.Inputs[at.Partition].Repeated) > 0
	}
	if i := slices.IndexFunc(f.Subjects, func(s compare.Subject) bool { return isNamed(s) && r.Fed[s.Input].Offset >= 0 }); i >= 0 {
		e.record = f.Subjects[i].Input
	}
	if run != nil && b.usual != nil && f.Kind == compare.WrongValue && !e.isOwn() {
		e.findWriter(run)
	}
	if e.record == compare.NoInput {
		return e
	}
	e.input = &r.Fed[e.record]
	in := r.Trace.Inputs[e.input.Partition]
	e.reread = in.WasRepeated(e.input.Offset)
	if commit, ok := r.Trace.CommitPast(e.input.Partition, e.input.Offset); ok {
		e.commit = &commit
	}
	for life := range r.Trace.Lives {
		if r.Trace.Lives[life].Got(e.input.Partition, e.input.Offset) {
			e.gotBy = append(e.gotBy, life)
		}
	}
	if run != nil && b.usual != nil {
		e.path, e.usual = e.follow(run, e.record)
	}
	return e
}

func (e *evidence) follow(run *story.Run, input int) (path, usual *story.Path) {
	in := func(fed []stage.Location) story.Record {
		return story.Record{Input: input, Partition: fed[input].Partition, Offset: fed[input].Offset}
	}
	return run.Follow(in(e.rec.Fed), writesTo(e.finding.Sink, e.rec.Name)), e.base.usual.Follow(in(e.base.usualFed), writesTo(e.finding.Sink, e.base.Run))
}

// writesTo returns a function that reports whether a write of a run goes to a sink.
func writesTo(sink, run string) func(*trace.Act) bool {
	kind, name := compare.SplitSink(sink)
	return func(a *trace.Act) bool {
		switch kind {
		case compare.TopicSink:
			return a.Kind == trace.Written && plainName(a.Topic, run) == name
		case compare.TableSink:
			return a.Kind == trace.Called && namesTable(a.WholeText(), name)
		case compare.CallsSink:
			return a.Kind == trace.Called && matchesCall(name, a.WholeText())
		}
		return false
	}
}

// matchesCall reports whether a request has the method of a pattern of --calls, and ends with its path.
func matchesCall(pattern, call string) bool {
	flat := strings.NewReplacer("/", "|", "[", `\[`).Replace // so that * also matches a slash
	method, route, _ := strings.Cut(strings.Join(strings.Fields(pattern), " "), " ")
	ok, _ := path.Match(strings.ToUpper(method)+" *"+flat(strings.TrimSuffix(route, "/")), strings.TrimSuffix(strings.ReplaceAll(call, "/", "|"), "|"))
	return ok
}

// maxSuspects is the number of input records among which the cause of a wrong value is looked for. Faults hit the first ones.
const maxSuspects = 200

// findWriter looks for the record whose writes to a table explain a wrong value. It tries the one that the amount suggests first, and then
// those that name the row.
func (e *evidence) findWriter(run *story.Run) {
	x, row := e.base.Spec.input.Index, e.finding.Subjects[0].Name
	var naming, others []int
	for input := range min(len(e.rec.Fed), maxSuspects) {
		switch {
		case e.rec.Fed[input].Offset < 0:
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
	for _, input := range naming {
		path, usual := e.follow(run, input)
		hasFailed := path.Find(func(s *story.Step) bool { return s.ToSink && s.Failed() }) != nil
		switch written, usually := path.Written(), usual.Written(); {
		case written > usually && usually > 0:
			e.record, e.shown = input, compare.Duplicated
			return
		case written < usually && (hasFailed || input == e.record):
			e.record, e.shown = input, compare.Lost
			return
		}
	}
}

// isOverwritten reports whether a paused instance has written the record again, over what a later record had stored. The amounts of the
// input do not explain such a value.
func (e *evidence) isOverwritten() bool {
	return e.finding.Kind == compare.WrongValue && e.path != nil && e.path.ByResumed() != nil && e.finding.Subjects[0].Input != e.record
}

// means reports whether the finding is of a kind, or is a wrong value that means the same.
func (e *evidence) means(kind compare.Kind) bool {
	if e.shown != "" {
		return e.shown == kind
	}
	return e.finding.Kind == kind || suggests(e.finding, kind)
}

// suggests reports whether the amounts of a wrong value fit a kind.
func suggests(f *compare.Finding, kind compare.Kind) bool {
	return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.Means == kind && !s.IsOwn })
}

func (e *evidence) isLoss() bool { return e.means(compare.Lost) }

func (e *evidence) isRepeat() bool { return e.means(compare.Duplicated) && !e.isLoss() }

// isGuess reports whether only the amount of a wrong value names the record.
func (e *evidence) isGuess() bool {
	return e.finding.Kind == compare.WrongValue && e.shown == "" && !e.isOwn()
}

// isOwn reports whether the finding is a wrong field in the output of a record.
func (e *evidence) isOwn() bool { return len(e.finding.Subjects) > 0 && e.finding.Subjects[0].IsOwn }

// commitsEarly reports whether a path shows a commit before the write of the record.
func (e *evidence) commitsEarly() bool { return e.path.CommitsEarly() || e.usual.CommitsEarly() }

// hasSeveralGroups reports whether more than one group reads the record. Nothing shows which of them has sent a fetch, or does the work.
func (e *evidence) hasSeveralGroups() bool {
	return e.input != nil && len(e.rec.Trace.Inputs[e.input.Partition].Groups) > 1
}

// story returns that of the record, or nil. The steps of one record cannot show a wrong order.
func (e *evidence) story() *story.Story {
	if e.path == nil || e.finding.Kind == compare.Reordered || e.hasSeveralGroups() || e.isGuess() && !e.reread && e.path.Find((*story.Step).Failed) == nil {
		return nil
	}
	harm := story.Other
	if e.isLoss() {
		harm = story.Missing
	} else if e.isRepeat() && !e.isOverwritten() {
		harm = story.Repeated
	}
	x := e.base.Spec.input.Index
	return story.Tell(x.Input(e.record).Topic+" "+label(x, e.record), "in "+sinkName(e.finding.Sink), e.usual, e.path, harm)
}
