package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file judges a run in which records have overtaken related ones. Only the final state counts, because a correct program may take
// another way there.

// lagAdvice names both fixes for a reader whose result depends on the order of two partitions.
const lagAdvice = "put related events into one topic with the id of their entity as the key, or store an early record and apply it when the other has come; " +
	"if the one can never overtake the other, as a reply cannot, this is no concern; see fencepost docs program#events-that-depend-on-each-other"

// Lag returns at most one problem, because all have the same cause.
func Lag(r *recording.Recording, b *baseline.Baseline) []Problem {
	lag := b.Profile.LagOf(r.Cell)
	if r.Outputs == nil {
		return nil
	}
	var p Problem
	if hasStalled(r, b, lag) {
		p = stalledByLag(r, b, lag)
	} else if findings := HarmOfLag(b, r.Outputs); len(findings) > 0 {
		proven := slices.IndexFunc(findings, func(f compare.Finding) bool { return !mayBeHarmless(b, &f, r.Outputs) })
		p = harmedByLag(r, b, lag, &findings[max(0, proven)])
		if proven < 0 {
			p.Unproven = "the table may keep a history, such as the last event of each row, and its status is not known to be wrong"
		}
	} else {
		return nil
	}
	p.IsWrong, p.Mistake, p.Advice = true, cause.NeedsOrder, lagAdvice
	return []Problem{p}
}

// mayBeHarmless reports whether wrong values may only show the way that a row has taken, in a table that also looks like a history.
// For example, the status is SENT as without faults, but last_event names the late payment.
func mayBeHarmless(b *baseline.Baseline, f *compare.Finding, outputs compare.Run) bool {
	return f.Kind == compare.WrongValue && isHistory(b, f.Sink) && !b.Reference.HasWrongStatus(f.Sink, outputs[f.Sink])
}

// hasStalled reports whether the program has not come to its end. The run also counts as stuck if outputs are missing and some input is
// not committed, such as the table or the open window of a join.
func hasStalled(r *recording.Recording, b *baseline.Baseline, lag *trial.InputLag) bool {
	if r.Ending != recording.Stuck {
		return r.Ending != recording.Completed
	}
	if keepsExiting(r) {
		return true
	}
	if !b.Pace.Commits || hasWrittenSince(r, r.FedAt[lag.Pairs[0].Late]) {
		return false
	}
	return slices.ContainsFunc(lag.Pairs, func(p trial.Overtaking) bool { return !recording.ProgressOf(r).IsCommitted(p.Early) })
}

func hasWrittenSince(r *recording.Recording, seconds float64) bool {
	return slices.ContainsFunc(r.Acts, func(a trace.Act) bool {
		isWrite := a.Writes && a.Txn != trace.Commits
		return a.Seconds >= seconds && isWrite && story.HasEffect(&a)
	})
}

func keepsExiting(r *recording.Recording) bool { return r.Restarts > 0 && r.ExitCode != 0 }

// HarmOfLag returns the differences that count after a lag: missing work first, and then a wrong final state.
func HarmOfLag(b *baseline.Baseline, outputs compare.Run) (harm []compare.Finding) {
	all := b.Reference.Compare(outputs)
	for _, d := range b.Reference.CompareFields(outputs) {
		all = append(all, compare.Finding{})
		all[len(all)-1].Add(d)
	}
	for _, kind := range []compare.Kind{compare.Lost, compare.Moved, compare.WrongValue, compare.Unexpected} {
		for _, f := range all {
			counted := compare.Finding{}
			for _, d := range f.Differences() {
				if d.Kind == kind && countsAfterLag(b, d, outputs) {
					counted.Add(d)
				}
			}
			if counted.Records > 0 {
				harm = append(harm, counted)
			}
		}
	}
	return harm
}

func countsAfterLag(b *baseline.Baseline, d compare.Difference, outputs compare.Run) bool {
	if d.Name == "" && d.Field == "" {
		return false // only the number of outputs differs, as it may with other batches
	}
	switch d.Kind {
	case compare.Moved:
		return true
	case compare.Lost:
		return !isHistory(b, d.Sink) || !isShorterHistory(b, d, outputs)
	case compare.Unexpected: // such as a row that comes back after its deletion; a table of early records is empty without faults
		return phrase.IsTable(d.Sink) && !isHistory(b, d.Sink) && sinkNamed(b, d.Sink).Records > 0
	}
	if isHistory(b, d.Sink) && !slices.Contains(b.Profile.SharedRows, d.Sink) {
		return false // such as the balance after each payment
	}
	if d.IsVersion {
		return false // the program has come to the right status in fewer steps
	}
	switch d.Role {
	case compare.Bookkeeping, compare.Unset, compare.Unordered:
		return false
	case compare.Loose: // the order may rightly decide a number, but not a status
		return !strings.ContainsAny(d.Want, "0123456789")
	}
	return true
}

func sinkNamed(b *baseline.Baseline, name string) (s compare.Sink) {
	sinks := b.Reference.Sinks()
	if i := slices.IndexFunc(sinks, func(s compare.Sink) bool { return s.Name == name }); i >= 0 {
		s = sinks[i]
	}
	return s
}

func isHistory(b *baseline.Baseline, sink string) bool {
	if sinkNamed(b, sink).Method == compare.ByLast {
		return false // only the last value of each key is compared
	}
	return slices.ContainsFunc(b.Profile.InputLags, func(l trial.InputLag) bool { return slices.Contains(l.History, sink) })
}

// isShorterHistory reports whether a missing output is only a step that the program has skipped, as it may from NEW straight to SHIPPED.
func isShorterHistory(b *baseline.Baseline, d compare.Difference, outputs compare.Run) bool {
	hasFinalState := slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool {
		return !isHistory(b, s.Name) && (s.Method == compare.ByLast || len(s.Values)+len(s.Fields) > 0)
	})
	if !hasFinalState {
		return false // nothing else would show a dropped record
	}
	for i := range b.Profile.InputLags {
		if pair, ok := pairOf(b, &b.Profile.InputLags[i], d); ok {
			return baseline.OutputsOf(b.Spec.Input.Index, pair, outputs[d.Sink]) > 0
		}
	}
	return true
}

// pairOf returns the records that a difference is about. If it names none, it returns the first pair, and false.
func pairOf(b *baseline.Baseline, lag *trial.InputLag, d compare.Difference) (_ trial.Overtaking, isNamed bool) {
	record := b.Spec.UnitOf(d)
	for _, isOf := range []func(trial.Overtaking) bool{
		func(p trial.Overtaking) bool { return p.Early == record },
		func(p trial.Overtaking) bool { return p.ID != "" && (p.ID == d.Name || p.ID == d.RowWord) },
		func(p trial.Overtaking) bool { return p.Late == record },
	} {
		if i := slices.IndexFunc(lag.Pairs, isOf); i >= 0 {
			return lag.Pairs[i], true
		}
	}
	return lag.Pairs[0], false
}

// overtaking returns a clause such as: payments "p-51" came before orders "o-01".
func overtaking(b *baseline.Baseline, p trial.Overtaking) string {
	x := b.Spec.Input.Index
	name := func(record int) string { return x.Input(record).Topic + " " + phrase.Label(x, record) }
	return name(p.Early) + " came before " + name(p.Late)
}

func harmedByLag(r *recording.Recording, b *baseline.Baseline, lag *trial.InputLag, f *compare.Finding) Problem {
	d, run := f.Differences()[0], story.NewRun(r.Acts, &r.Trace)
	pair, isNamed := pairOf(b, lag, d)
	e := cause.NewEvidence(r, run, b, f)
	p := Problem{Outcome: cell.Outcome(f.Kind), Sink: phrase.UserName(f.Sink), Records: countPairs(b, lag, f), Names: NamesOf(f), Cause: overtaking(b, pair)}
	switch f.Kind {
	case compare.Lost:
		p.Text = text.Plural(p.Records, "record is", "records are") + " not in " + phrase.PlaceName(f.Sink)
	case compare.Moved:
		p.Text = text.Plural(p.Records, "record is", "records are") + " only in " + phrase.PlaceName(f.Holder.Sink)
	case compare.Unexpected:
		p.Text = phrase.PlaceName(f.Sink) + " has a row for " + phrase.Quote(d.Name) + ", and none without faults"
	default:
		p.Text = cause.WrongValues(e)
		if isNamed && mayBeStatus(d.Subject) && d.Want != "" {
			p.SetBecause(phrase.Clauses{}.With(phrase.Clause{Text: courseOfStatus(r, pair, d)}))
		}
	}
	if isNamed {
		p.Text = p.Cause + ", and " + p.Text
	} else {
		p.Text += "; for example, " + p.Cause
	}
	early := compare.Finding{Kind: compare.Lost, Sink: f.Sink, Records: 1, Subjects: []compare.Subject{{Name: b.Spec.Input.Index.Name(pair.Early), Input: pair.Early}}}
	if isNamed && f.Kind == compare.Lost {
		p.Story = cause.NewEvidence(r, run, b, &early).Story()
	}
	return p
}

// countPairs returns the number of records in a finding. It counts a payment and the id of its order as one.
func countPairs(b *baseline.Baseline, lag *trial.InputLag, f *compare.Finding) (n int) {
	seen := map[trial.Overtaking]bool{}
	for _, d := range f.Differences() {
		pair, isNamed := pairOf(b, lag, d)
		if !isNamed || !seen[pair] {
			n++
		}
		seen[pair] = seen[pair] || isNamed
	}
	return n
}

// courseOfStatus says how a status has come to be wrong, by whether the early record has changed a row.
func courseOfStatus(r *recording.Recording, pair trial.Overtaking, d compare.Difference) string {
	isWrite := recording.WritesTo(d.Sink, r.Name)
	writes := lists.Filter(r.Acts, func(a trace.Act) bool {
		isBeforeLate := r.FedAt[pair.Early] <= a.Seconds && a.Seconds < r.FedAt[pair.Late]
		return isBeforeLate && a.Writes && isWrite(&a)
	})
	if slices.ContainsFunc(writes, func(a trace.Act) bool { return a.Rows == nil }) {
		return "" // the dependency does not say how many rows have changed
	}
	if slices.ContainsFunc(writes, func(a trace.Act) bool { return a.Applied && *a.Rows > 0 }) {
		return fmt.Sprintf("the late record has set %s back to %s", phrase.Quote(d.Want), phrase.Quote(d.Got))
	}
	return "the early record has changed no row, so the status stays " + phrase.Quote(d.Got)
}

func stalledByLag(r *recording.Recording, b *baseline.Baseline, lag *trial.InputLag) Problem {
	at := recording.ProgressOf(r)
	i := slices.IndexFunc(lag.Pairs, func(p trial.Overtaking) bool { return !at.IsCommitted(p.Early) })
	pair := lag.Pairs[max(0, i)]
	p := Problem{Outcome: cell.Stalled, Cause: overtaking(b, pair)}
	switch {
	case keepsExiting(r):
		p.Text = fmt.Sprintf("the program exits with code %d again and again, also after the late record has come", r.ExitCode)
	case i >= 0 && !at.IsCommitted(pair.Late):
		p.Text = "the program has committed neither: it seems to wait in its poll loop for a record that only this loop can read"
	default:
		p.Text = "the program has not come to the end of its input"
	}
	p.Text = p.Cause + ", and " + p.Text
	return p
}
