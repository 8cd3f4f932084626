package judge

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file judges a run in which a handled record has come again. It compares the looks of that run with each other.

// changesOf returns what has changed between two looks, in the sinks that must not repeat anything.
func changesOf(r *recording.Recording, b *baseline.Baseline, before, after compare.Run) []compare.Difference {
	type change struct {
		kind                      compare.Kind
		sink, name, field, values string
	}
	keyOf := func(d compare.Difference) change { return change{d.Kind, d.Sink, d.Name, d.Field, d.Got + d.Detail} }
	differencesIn := func(look compare.Run) (all []compare.Difference) {
		for _, f := range b.Reference.Compare(look) {
			all = append(all, f.Differences()...)
		}
		return append(all, b.Reference.CompareFields(look)...)
	}
	earlier := map[change]int{}
	for _, d := range differencesIn(before) {
		earlier[keyOf(d)]++
	}
	return lists.Filter(differencesIn(after), func(d compare.Difference) bool {
		earlier[keyOf(d)]--
		switch {
		case earlier[keyOf(d)] >= 0, !b.ForbidsDuplicatesIn(d.Sink):
			return false
		case d.Kind == compare.WrongValue: // a copy rightly changes a count of deliveries, or a table of offsets
			return slices.Contains([]compare.Role{compare.Counted, compare.Loose, compare.Pointer}, d.Role) && !isOffset(d, r.Resent.Copies)
		}
		return d.Kind != compare.Duplicated || b.Reference.MayRepeatIn(d.Sink, after) // another output may say that the copy was dropped
	})
}

// isOffset reports whether a value has become the offset of a copy, or the next one.
func isOffset(d compare.Difference, copies []trace.Location) bool {
	got, err := strconv.ParseInt(d.Got, 10, 64)
	return err == nil && slices.ContainsFunc(copies, func(at trace.Location) bool { return got == at.Offset || got == at.Offset+1 })
}

// isSecondEffect reports whether a change is the work of a copy.
func isSecondEffect(d compare.Difference, b *baseline.Baseline) bool {
	if d.Kind == compare.Duplicated && d.Name == "" {
		return !b.Profile.HasWords // otherwise an output without a word may only say that a record has come, as a row for each offset does
	}
	return d.Kind == compare.Duplicated || d.Kind == compare.Unexpected || d.Kind == compare.WrongValue
}

func changedSinks(all []compare.Difference) (sinks []string) {
	for _, d := range all {
		sinks = text.AppendNew(sinks, d.Sink)
	}
	return sinks
}

// HasRepeatedAll reports whether the copies so far have changed each sink that must not repeat anything.
func HasRepeatedAll(r *recording.Recording, b *baseline.Baseline) bool {
	changed := changedSinks(changesOf(r, b, r.Resent.Before, r.Outputs))
	return lists.Every(b.Reference.Sinks(), func(s compare.Sink) bool { return !b.ForbidsDuplicatesIn(s.Name) || slices.Contains(changed, s.Name) })
}

// MayHaveFilter reports whether the program has got past the first copy, and has left some sink as it was.
func MayHaveFilter(r *recording.Recording, b *baseline.Baseline) bool {
	return whyBlockedByCopy(r) == "" && !HasRepeatedAll(r, b)
}

// whyBlockedByCopy says how the program fails at a copy, as with a unique key whose error it does not expect, or returns "".
func whyBlockedByCopy(r *recording.Recording) string {
	switch {
	case r.Resent == nil:
	case r.Ending == recording.Crashing || r.Ending == recording.Stuck:
		return fmt.Sprintf("the program exits with code %d again and again", r.ExitCode)
	case r.Failing != nil:
		return r.Failing.String()
	}
	return ""
}

// NotesOfResent says if the first copy has had an effect, or has blocked the program. Either may be on purpose.
func NotesOfResent(r *recording.Recording, b *baseline.Baseline) []note.Note {
	if why := whyBlockedByCopy(r); why != "" {
		return []note.Note{note.OfResent("blocks its partition (" + why + ")")}
	}
	if r.Resent == nil || r.Resent.AfterCopy == nil {
		return nil
	}
	effects := lists.Filter(changesOf(r, b, r.Resent.Before, r.Resent.AfterCopy), func(d compare.Difference) bool { return isSecondEffect(d, b) })
	if len(effects) == 0 {
		return nil
	}
	return []note.Note{note.OfSecondEffect(changedSinks(effects))}
}

// ProblemsOfResent returns what is wrong after the copies, or else what they leave open.
func ProblemsOfResent(r *recording.Recording, b *baseline.Baseline) []Problem {
	if why := whyBlockedByCopy(r); why != "" {
		return []Problem{{Outcome: cell.Blocked, Text: "a record that is sent again blocks its partition: " + why}}
	}
	if all := problemsAfterRestart(r, b); len(all) > 0 {
		return all
	}
	if r.Resent == nil || r.Ending != recording.Completed || len(NotesOfResent(r, b)) > 0 {
		return nil
	}
	return doubtsAboutKeys(r, b)
}

// doubtsAboutKeys finds the sinks that have stored a copy under another key. That is wrong in a ledger, and right in an archive of deliveries.
func doubtsAboutKeys(r *recording.Recording, b *baseline.Baseline) (all []Problem) {
	for _, sink := range b.Reference.Sinks() {
		if !b.ForbidsDuplicatesIn(sink.Name) {
			continue
		}
		key := b.Reference.KeyOfRepeat(sink.Name, r.Outputs)
		if key == "" {
			continue
		}
		all = append(all, Problem{
			Outcome: cell.Undecided, Sink: phrase.UserName(sink.Name),
			Text: fmt.Sprintf("an event that is sent again is in %s again, with another value of %s; the sweep cannot tell a duplicate from a log of deliveries",
				phrase.SinkName(sink.Name), compare.FieldName(sink.Name, key)),
			Advice: fmt.Sprintf("if %s must have each event once, make its key from the event and not from the offset; if it logs each delivery, change nothing", phrase.SinkName(sink.Name)),
		})
	}
	return all
}

// problemsAfterRestart finds the sinks that a copy leaves alone before a restart, and changes after it.
func problemsAfterRestart(r *recording.Recording, b *baseline.Baseline) (all []Problem) {
	if r.Resent == nil || r.Resent.AfterRestart == nil || r.Outputs == nil || r.Ending != recording.Completed {
		return nil
	}
	later := lists.Filter(changesOf(r, b, r.Resent.AfterCopy, r.Outputs), func(d compare.Difference) bool { return isSecondEffect(d, b) })
	if len(later) > 0 && slices.ContainsFunc(r.Fed, wasRepeatedIn(r)) {
		return []Problem{{
			Outcome: cell.Undecided, Sink: phrase.UserName(later[0].Sink), Advice: "commit the offset after the last record that is done, or make its work idempotent",
			Text: phrase.SinkName(later[0].Sink) + " has changed after the restart, but the program has also read its input again",
		}}
	}
	repeats := repeatsAfterRestart(r, b)
	for _, sink := range changedSinks(repeats) {
		d := repeats[slices.IndexFunc(repeats, func(d compare.Difference) bool { return d.Sink == sink })]
		index, why := b.Spec.Input.Index, cause.FilterInMemory(sink)
		record := &compare.Finding{Records: 1, Subjects: []compare.Subject{{Name: index.Name(r.Resent.Record), Input: r.Resent.Record}}}
		p := Problem{
			Outcome: cell.Duplicated, IsWrong: true, Sink: phrase.UserName(sink), Records: 1, Names: NamesOf(record), Record: lists.At(r.Resent.Record),
			Text: phrase.RecordsText(index, record) + ": " + why.Text, Cause: why.Text, Advice: why.Advice, Mistake: why.Mistake, Process: r.Cell.Process,
		}
		if writers := b.WritersOf(sink); len(writers) > 0 && !slices.Contains(writers, p.Process) && !b.IsWrittenWithoutReading(sink) {
			p.Process = writers[0]
		}
		if d.Kind == compare.WrongValue && !phrase.IsSecretValue(d.Subject) {
			p.Evidence = fmt.Sprintf("%s is %s, and %s without faults", compare.FieldName(sink, d.Field), phrase.ShownValue(d.Subject, d.Got), phrase.ShownValue(d.Subject, d.Want))
		}
		all = append(all, p)
	}
	return all
}

// repeatsAfterRestart returns the second effects that only the restarted process has had.
func repeatsAfterRestart(r *recording.Recording, b *baseline.Baseline) (all []compare.Difference) {
	looks := r.Resent
	unfiltered := changedSinks(changesOf(r, b, looks.Before, looks.AfterCopy))
	if len(looks.Copies) > 1 {
		atStart := changedSinks(changesOf(r, b, looks.AfterCopy, looks.AfterRestart))
		all = lists.Filter(changesOf(r, b, looks.AfterRestart, r.Outputs), func(d compare.Difference) bool {
			isHigher := d.Kind == compare.Duplicated || d.Means == compare.Duplicated || d.Excess > 0 // a total that begins at 0 again is another mistake
			return isHigher && isSecondEffect(d, b) && !slices.Contains(atStart, d.Sink)
		})
	} else { // the new process has read the first copy again. No look separates that from its start, so only a change counts that fits the record
		all = lists.Filter(changesOf(r, b, looks.AfterCopy, r.Outputs), func(d compare.Difference) bool {
			return d.Input == looks.Record && (d.Kind == compare.Duplicated || d.Means == compare.Duplicated)
		})
	}
	return lists.Filter(all, func(d compare.Difference) bool { return !slices.Contains(unfiltered, d.Sink) })
}

// wasRepeatedIn returns a function that reports whether a run has delivered a record twice.
func wasRepeatedIn(r *recording.Recording) func(trace.Location) bool {
	return func(at trace.Location) bool { return new(r.Trace.Inputs[at.Partition]).WasRepeated(at.Offset) }
}
