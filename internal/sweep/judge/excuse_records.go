package judge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file gathers the evidence for the differences of a program whose units are records.

// A differenceGroup has the differences of one kind in one sink that have the same excuse.
type differenceGroup struct {
	compare.Finding
	excuse   *excuse // nil if they break a promise
	unproven string  // see Problem
	hint     string  // names a flag that would excuse one of them, or ""
}

// groupByExcuse looks for an excuse for each difference in findings and fields, and groups the differences by kind, sink and excuse.
// run has the acts of the recording, and may be nil.
func groupByExcuse(r *recording.Recording, run *story.Run, b *baseline.Baseline, fault *Rules, findings []compare.Finding, fields []compare.Difference) (groups []differenceGroup, notes []note.Note) {
	var differences []compare.Difference
	for i := range findings {
		differences = append(differences, findings[i].Differences()...)
	}
	differences = append(differences, fields...)

	statuses := statusesOf(r, run, b, differences)
	if compare.Has(findings, compare.Lost) { // a status such as PENDING in an outbox does not give a lost record up
		maps.DeleteFunc(statuses, func(_ int, s status) bool { return s.outcome == cell.Undecided && b.IsPolled(s.sink) })
	}
	ownTableExcuses, hints := ownTables(r, run, b, findings), hintsForFailures(differences)
	asLate, repeats := lateExcuses(r, b), repeatCheck{r, run, b, map[string]missingWrites{}}
	writes := writeCheck{r, run, b, map[string]baseline.WriteDiff{}}
	excuses := make([]*excuse, len(differences))
	for n, d := range differences {
		x := evidence{Difference: d, mayRepeat: b.AllowsDuplicates(d.Sink), isRecounted: d.HasGrown()}
		x.undone = cmp.Or(statuses[b.Spec.UnitOf(d)].covering(d, fault.MayGiveUp), heldIn(d.Holder))
		if x.mayRepeat && d.Kind == compare.WrongValue {
			x.couldRepeat = n >= cause.MaxSuspects || couldRepeat(r, run, b, d) // only the first differences are examined
		}
		excuses[n] = x.excuse()
		if excuses[n] == nil && d.Kind != compare.WrongValue {
			excuses[n] = cmp.Or(ownTableExcuses[d.Sink], asRetried(r, b, d, findings))
		}
		if excuses[n] == nil {
			excuses[n] = asLate(d)
		}
		if excuses[n] == nil && d.Kind == compare.WrongValue && n < cause.MaxSuspects {
			differences[n] = repeats.correct(d)
			excuses[n] = heldIn(differences[n].Holder)
		}
		if excuses[n] == nil && d.IsStatus {
			excuses[n] = writes.asFallback(d, n)
		}
		if excuses[n] == nil && d.Kind == compare.WrongValue {
			excuses[n] = writes.asCountSinceStart(d)
		}
	}
	gap := findGap(r, b.Spec, differences, excuses)
	for n, d := range differences {
		e := excuses[n]
		if e == nil && gap.explains(d, recordOf(r, b.Spec, d)) {
			if gap.excuse == nil {
				continue // the loss of the earlier record is the bug
			}
			e = gap.excuse
		}
		if e.needsNote(d) {
			notes = text.AppendNew(notes, e.note(d))
		}
		if e != nil && e.isOnlyNote() {
			continue
		}

		group := differenceGroup{excuse: e}
		if e == nil && writes.mayBeLastWriter(d, n) {
			group.unproven = onlyInChosenOrder
		}
		i := slices.IndexFunc(groups, func(g differenceGroup) bool { return g.Kind == d.Kind && g.Sink == d.Sink && g.isJudgedLike(&group) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, group)
			notes = append(notes, e.undoneNotes("a record", d.Sink)...)
		}
		groups[i].Add(d)
		if e == nil && d.Kind == compare.Lost {
			groups[i].suggestGivenUp(statuses[d.Input], hints[d.Input])
		}
	}
	return groups, notes
}

// suggestGivenUp sets the hint for a lost record. A status of the record takes precedence over the hint about a sink, which may be "".
func (g *differenceGroup) suggestGivenUp(s status, sinkHint string) {
	if s.excuse != nil && s.flag != "" {
		g.hint = "if the status in its other output gives the record up, use " + s.flag
	} else if g.hint == "" {
		g.hint = sinkHint
	}
}

// hintsForFailures suggests --given-up for each record that is not expected in a sink such as orders.failed.
// The name is no excuse, because the program also writes there without faults, and that may be a result of its work.
func hintsForFailures(differences []compare.Difference) map[int]string {
	hints := map[int]string{}
	for _, d := range differences {
		name := phrase.UserName(d.Sink)
		if d.Kind == compare.Unexpected && compare.IsOfOneRecord(d.Subject) && naming.IsForFailures(name) {
			hints[d.Input] = "if the program gives the record up in " + phrase.PlaceName(d.Sink) + ", use --given-up " + text.ShellWord(name)
		}
	}
	return hints
}

// asRetried excuses an extra record in a topic that the program both writes and reads, such as a retry topic.
func asRetried(r *recording.Recording, b *baseline.Baseline, d compare.Difference, findings []compare.Finding) *excuse {
	isExtraRecord := d.Kind == compare.Unexpected && compare.IsOfOneRecord(d.Subject)
	if !isExtraRecord || !slices.Contains(b.TransitTopics, d.Sink) {
		return nil
	}
	if !r.GotError() {
		return nil // there was no reason for a retry
	}
	if compare.Has(findings, compare.Lost) {
		return nil // the retry may not have done the work
	}
	return &excuse{why: "the program reads that topic itself, as a retry topic, and no output is missing"}
}

func (g *differenceGroup) isJudgedLike(other *differenceGroup) bool {
	return isSameExcuse(g.excuse, other.excuse) && g.unproven == other.unproven
}

func isSameExcuse(a, b *excuse) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// couldRepeat reports whether repeated work may explain a wrong value, such as a balance that is too high.
func couldRepeat(r *recording.Recording, run *story.Run, b *baseline.Baseline, d compare.Difference) bool {
	e := evidenceAbout(r, run, b, d)
	mayHaveReadAgain := e.Reread || r.Restarts > 0 || len(r.Trace.Lives) > 1
	mayHaveRetried := r.GotError() // after an error, a program may repeat all writes of its handler

	areWritesSeen := run != nil && b.Usual != nil && !b.PollsWriteTo(d.Sink) // the trace omits writes on a timer
	if !areWritesSeen {
		return mayHaveReadAgain || mayHaveRetried
	}
	fitsAmounts := d.Means != ""
	if !fitsAmounts && e.Shown == compare.Lost && e.Path.Written() == 0 {
		return false // a record that was never written explains the value
	}
	if e.Shown == compare.WrongValue && e.Path.Written() > e.Usual.Written() {
		return false // the record was written again, but the amount is not what that gives
	}
	if !isWrittenAsUsual(r, run, b, d.Sink) {
		return mayHaveReadAgain || mayHaveRetried
	}
	// The sink has no extra write in total. If the record's own writes are known, they decide.
	if e.Path != nil && e.Usual.Written() > 0 {
		return e.Path.Written() > e.Usual.Written()
	}
	return mayHaveReadAgain
}

// evidenceAbout returns what the recording shows about a single difference.
func evidenceAbout(r *recording.Recording, run *story.Run, b *baseline.Baseline, d compare.Difference) *cause.Evidence {
	var f compare.Finding
	f.Add(d)
	return cause.EvidenceForExcuse(r, run, b, &f)
}

// isWrittenAsUsual reports whether the acts show that a sink has got no more writes than without faults.
func isWrittenAsUsual(r *recording.Recording, run *story.Run, b *baseline.Baseline, sink string) bool {
	countWrites := func(run *story.Run, name string, seconds float64) int {
		afterEnd := seconds + 1
		return run.Between(0, afterEnd, recording.WritesTo(sink, name), nil).Written()
	}
	usual := countWrites(b.Usual, b.Run, b.Length.Seconds())
	if usual == 0 {
		return false // the acts do not show the writes to this sink
	}
	return countWrites(run, r.Name, r.Seconds) <= usual
}

// unjudgedNotes returns a note for each sink with a wrong amount that the cell does not judge.
// For example, a cell with a bad record changes the input, so a balance may rightly differ. Without the note, it could lack records unseen.
func unjudgedNotes(r *recording.Recording, b *baseline.Baseline, judged []compare.Finding) (notes []note.Note) {
	why := &excuse{why: "that fault changes the input"}
	if len(b.Tail) > 0 {
		why.why = "records may wait for a full batch"
	}
	for _, f := range b.Reference.Compare(r.Outputs) {
		isJudged := func(other compare.Finding) bool { return other.Kind == f.Kind && other.Sink == f.Sink }
		if f.Kind == compare.WrongValue && !slices.ContainsFunc(judged, isJudged) && !b.Reference.HasOnlyShifted(f.Sink, r.Outputs) {
			notes = append(notes, why.note(f.Differences()[0]))
		}
	}
	return notes
}
