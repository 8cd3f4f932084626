package judge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file gathers the evidence for the differences of a program whose units are records.

// A differenceGroup has the differences of one kind in one sink that have the same excuse.
type differenceGroup struct {
	compare.Finding
	excuse *excuse // nil if they break a promise
	hint   string  // names a flag that would excuse one of them, or ""
}

// groupByExcuse looks for an excuse for each difference of some findings, and for some wrong fields. run has the acts of the recording, and may be nil.
func groupByExcuse(r *recording.Recording, run *story.Run, b *baseline.Baseline, fault *Rules, findings []compare.Finding, fields []compare.Difference) (all []differenceGroup, notes []baseline.Note) {
	var differences []compare.Difference
	for i := range findings {
		differences = append(differences, findings[i].Differences()...)
	}
	differences = append(differences, fields...)
	statuses, own := statusesOf(b.Spec, differences), ownTables(r, run, b, findings)
	if compare.Has(findings, compare.Lost) { // a row that waits for its relay is not given up
		maps.DeleteFunc(statuses, func(_ int, s status) bool { return s.outcome == cell.Undecided && b.IsPolled(s.sink) })
	}
	failed := hintsForFailures(differences)
	for n, d := range differences {
		x := evidence{Difference: d, mayRepeat: b.AllowsDuplicates(d.Sink), isRecounted: d.HasGrown()}
		x.undone = cmp.Or(statuses[b.Spec.UnitOf(d)].covering(d, fault.MayGiveUp), heldIn(d.Holder))
		x.couldRepeat = x.mayRepeat && d.Kind == compare.WrongValue && (n >= cause.MaxSuspects || couldRepeat(r, run, b, d))
		e := x.excuse()
		if e == nil && d.Kind != compare.WrongValue {
			e = cmp.Or(own[d.Sink], asRetried(r, b, d, findings))
		}
		if e.needsNote(d) {
			notes = text.AppendNew(notes, e.note(d))
		}
		if e != nil && e.outcome == "" {
			continue
		}
		i := slices.IndexFunc(all, func(g differenceGroup) bool { return g.Kind == d.Kind && g.Sink == d.Sink && isSameExcuse(g.excuse, e) })
		if i < 0 {
			i, all = len(all), append(all, differenceGroup{excuse: e})
			notes = append(notes, e.undoneNotes("a record", d.Sink)...)
		}
		all[i].Add(d)
		if s := statuses[d.Input]; e == nil && d.Kind == compare.Lost && s.excuse != nil {
			all[i].hint = "if the status in its other output gives the record up, use " + s.flag
		} else if e == nil && d.Kind == compare.Lost {
			all[i].hint = cmp.Or(all[i].hint, failed[d.Input])
		}
	}
	return all, notes
}

// hintsForFailures suggests --given-up for each record that is not expected in a sink such as orders.failed.
// The name is no excuse, because the program also writes there without faults, and that may be a result of its work.
func hintsForFailures(differences []compare.Difference) map[int]string {
	hints := map[int]string{}
	for _, d := range differences {
		name := phrase.UserName(d.Sink)
		if d.Kind == compare.Unexpected && baseline.IsNamed(d.Subject) && naming.IsForFailures(name) {
			hints[d.Input] = "if the program gives the record up in " + phrase.PlaceName(d.Sink) + ", use --given-up " + text.ShellWord(name)
		}
	}
	return hints
}

// asRetried explains a record that has passed through a topic of the program only after an error, as through a retry topic. No output may be missing.
func asRetried(r *recording.Recording, b *baseline.Baseline, d compare.Difference, findings []compare.Finding) *excuse {
	isTransit := d.Kind == compare.Unexpected && baseline.IsNamed(d.Subject) && slices.Contains(b.TransitTopics, d.Sink)
	if !isTransit || !r.GotError() || compare.Has(findings, compare.Lost) {
		return nil
	}
	return &excuse{why: "the program reads that topic itself, as a retry topic, and no output is missing"}
}

func isSameExcuse(a, b *excuse) bool { return a == b || a != nil && b != nil && *a == *b }

// A status is what an output of a record has in place of a text that is the same without faults.
type status struct {
	*excuse
	isNamed bool // by the user
}

// covering returns the excuse for a difference of the record, or nil. A status excuses more than the fields beside it only
// if the user has named it, or if the fault may make a correct program give up.
func (s status) covering(d compare.Difference, mayGiveUp bool) *excuse {
	if s.excuse == nil || d.Means == compare.Duplicated {
		return nil
	}
	isBesideStatus := d.IsOwn && d.Sink == s.sink
	if s.isNamed || mayGiveUp || isBesideStatus {
		return s.excuse
	}
	return nil
}

// statusesOf returns the records whose outputs report something else than without faults, as an event about a failure does.
func statusesOf(spec *spec.Spec, differences []compare.Difference) map[int]status {
	all, lacksField := map[int]status{}, map[int]bool{}
	for _, d := range differences {
		lacksField[d.Input] = lacksField[d.Input] || d.IsOwn && d.Got == ""
	}
	for _, d := range differences {
		unit, isStatus := spec.UnitOf(d), mayBeStatus(d.Subject)
		isFailure := isStatus && len(naming.FailureWords(d.Got)) > 0
		switch {
		case d.Kind != compare.WrongValue || unit == compare.NoInput || all[unit].isNamed:
		case spec.NamesStatus(d.Got):
			all[unit] = status{withStatus(d.Sink, d.Subject, true), true}
		case !mayReportFailure(d):
		case isFailure:
			all[unit] = status{excuse: withStatus(d.Sink, d.Subject, true)}
		case all[unit].excuse != nil:
		case isStatus && d.Role == compare.Loose:
			all[unit] = status{excuse: withStatus(d.Sink, d.Subject, false)}
		case lacksField[unit]:
			all[unit] = status{excuse: &excuse{
				outcome: cell.Undecided, sink: d.Sink, why: "the output has other fields than without faults, as a report of a failure would",
				advice: "if the program gives a record up with such an output, name a status in it with --given-up",
			}}
		}
	}
	return all
}

// mayReportFailure reports whether a wrong value may say that its record has failed. A missing value and a wrong amount do not.
func mayReportFailure(d compare.Difference) bool {
	hasOtherMeaning := d.Role == compare.Counted || d.Role == compare.Bookkeeping || d.Role == compare.Echo
	return d.IsOwn && !hasOtherMeaning && d.Got != "" && d.Excess == 0
}

// couldRepeat reports whether a repeat may explain a wrong value. After an error, a program may repeat all writes of its handler.
func couldRepeat(r *recording.Recording, run *story.Run, b *baseline.Baseline, d compare.Difference) bool {
	var f compare.Finding
	f.Add(d)
	e := cause.NewEvidence(r, run, b, &f)
	areWritesSeen := run != nil && b.Usual != nil && !b.PollsWriteTo(d.Sink)
	if areWritesSeen && e.Shown == compare.Lost && d.Means == "" && e.Path.Written() == 0 {
		return false
	}
	isAsUsual := areWritesSeen && isWrittenAsUsual(r, run, b, d.Sink)
	if isAsUsual && e.Path != nil && e.Usual.Written() > 0 {
		return e.Path.Written() > e.Usual.Written()
	}
	mayHaveReadAgain := e.Reread || r.Restarts > 0 || len(r.Trace.Lives) > 1
	mayHaveRetried := r.GotError() && !isAsUsual
	return mayHaveReadAgain || mayHaveRetried
}

// isWrittenAsUsual reports whether the acts show that a sink has got no more writes than without faults.
func isWrittenAsUsual(r *recording.Recording, run *story.Run, b *baseline.Baseline, sink string) bool {
	usual := b.Usual.Between(0, b.Length.Seconds()+1, recording.WritesTo(sink, b.Run), nil).Written()
	return usual > 0 && run.Between(0, r.Seconds+1, recording.WritesTo(sink, r.Name), nil).Written() <= usual
}

// unjudgedNotes names the amounts that differ in a run and that its cell does not judge, because other records than usual have had their effect.
func unjudgedNotes(r *recording.Recording, b *baseline.Baseline, judged []compare.Finding) (notes []baseline.Note) {
	why := &excuse{why: "records may wait for a full batch, or this cell changes the input"}
	for _, f := range b.Reference.Compare(r.Outputs) {
		isJudged := func(other compare.Finding) bool { return other.Kind == f.Kind && other.Sink == f.Sink }
		if f.Kind == compare.WrongValue && !slices.ContainsFunc(judged, isJudged) {
			notes = append(notes, why.note(f.Differences()[0]))
		}
	}
	return notes
}
