package baseline

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file holds a run to the snapshots.

// staleAfter returns how a run differs from the snapshot after n records, as far as no order of partitions explains that.
func (b *Baseline) staleAfter(at Progress, n int) []compare.Difference {
	all, _ := b.Stepwise.Compare(at.Outputs, at.prefix(n))
	return slices.DeleteFunc(all, func(d compare.Difference) bool { return b.mayBeOrder(at, n, d) })
}

func (s Progress) prefix(n int) compare.Prefix { return compare.Prefix{Records: n, Aimed: s.Aimed - 1} }

func (b *Baseline) mayBeOrder(at Progress, n int, d compare.Difference) bool {
	if d.Input == compare.NoInput {
		return b.Stepwise.isUnordered || !b.isKeyed(d.Stale.Span)
	}
	if !b.Stepwise.isUnordered {
		return false
	}
	if d.Input != at.Aimed-1 || at.Aimed != n { // it did not come alone, or not last
		return true
	}
	for partition, in := range at.Trace.Inputs {
		if partition != at.Fed[d.Input].Partition && len(in.Repeated) > 0 { // an older record may have come again after it
			return true
		}
	}
	return false
}

// isKeyed reports whether some records have keys, or the input up to them is in one partition. No snapshot shows which rows each of them writes.
func (b *Baseline) isKeyed(span compare.Span) bool {
	fed := b.Stepwise.Fed[:span.To]
	isElsewhere := func(at stage.Location) bool { return at.Partition != fed[0].Partition }
	lacksKey := func(r compare.Record) bool { return r.Key == nil }
	return !slices.ContainsFunc(fed, isElsewhere) || !slices.ContainsFunc(b.Spec.Input.Records[span.From:span.To], lacksKey)
}

// hasPassed reports whether no restart would bring the records of a difference again. A consumer that merges a batch may commit a
// record without a write, as long as a newer one for its row is not committed.
func (b *Baseline) hasPassed(at Progress, s *compare.Stale) bool {
	return b.isPast(at, s.Span) && b.isPast(at, s.Last)
}

func (b *Baseline) isPast(at Progress, s compare.Span) bool {
	for input := s.From; input < s.To; input++ {
		isCommitted := at.IsCommitted(input) && !b.HasSilentGroup
		if !isCommitted && !at.IsSkipped(input) {
			return false
		}
	}
	return true
}

// findingsAfter compares a run with the snapshot after n records. A bad record may have a dead letter, which excuses no other.
func (b *Baseline) findingsAfter(at Progress, n int, aim Aim) []compare.Finding {
	return b.Stepwise.Findings(b.staleAfter(at, n), at.Outputs, n, aim.Goal != pace.PastBadRecord)
}

// EndThatShows returns after how many records the input has to end, so that the damage shows which a run has after n. ok is false without damage.
func (b *Baseline) EndThatShows(at Progress, n int, aim Aim) (end int, ok bool) {
	ends := map[compare.Span]int{} // a record that writes one row of a lost one may write them all
	for _, f := range b.findingsAfter(at, n, aim) {
		if f.Kind == compare.Duplicated && !b.AllowsDuplicates(f.Sink) {
			return n, true
		}
		if f.Kind != compare.Lost {
			continue
		}
		ok = true
		for _, s := range f.Subjects {
			if b.Stepwise.isUnordered || b.hasPassed(at, s.Stale) {
				return n, true
			}
			if until := s.Stale.Until; until > n { // the commit of a later record may still pass it
				ends[s.Stale.Span] = min(until, cmp.Or(ends[s.Stale.Span], until))
			}
		}
	}
	if !ok {
		return 0, false
	}
	return slices.Max(slices.AppendSeq([]int{n}, maps.Values(ends))), true
}

// IsAhead reports whether a run has committed a record whose row is stale, and none of the first n records overwrites that row.
func (b *Baseline) IsAhead(at Progress, n int) bool {
	if b.Profile.Overwritten == nil || !b.Stepwise.Has(n) {
		return false
	}
	return slices.ContainsFunc(b.staleAfter(at, n), func(d compare.Difference) bool {
		lasts := func(e compare.Effect) bool { return e.Sink == d.Sink && e.Until >= n }
		return b.hasPassed(at, d.Stale) && slices.ContainsFunc(b.Stepwise.EffectsOf(d.Input), lasts)
	})
}

// CanJudge reports whether the snapshots explain each row of a run with a shorter input, and the program is past some of its damage, if there is any.
func (b *Baseline) CanJudge(r *recording.Recording) bool {
	at := ProgressOf(r)
	if _, isKnown := b.Stepwise.Compare(r.Outputs, at.prefix(r.InputEnd)); !isKnown || r.Outputs == nil {
		return false
	}
	all := b.staleAfter(at, r.InputEnd)
	return len(all) == 0 || slices.ContainsFunc(all, func(d compare.Difference) bool { return b.hasPassed(at, d.Stale) })
}

// KeepPassed leaves out the records that a run with a shorter input has not passed. They may wait for a full batch.
func (m *Shortfall) KeepPassed() {
	for i := range m.Findings {
		f := &m.Findings[i]
		f.Subjects = slices.DeleteFunc(f.Subjects, func(s compare.Subject) bool { return !m.Base.hasPassed(m.Progress, s.Stale) })
		f.Records = len(f.Subjects)
	}
	m.Findings = slices.DeleteFunc(m.Findings, func(f compare.Finding) bool { return f.Records == 0 })
}

// withStale replaces the findings of a whole run in each sink whose damage the snapshots explain. Words take a row that was not deleted
// for a duplicate, and an old status for a wrong value.
func (b *Baseline) withStale(findings []compare.Finding, at Progress, aim Aim) []compare.Finding {
	if aim.Compare != nil && aim.Goal != pace.PastBadRecord { // the cell changes the input
		return findings
	}
	if slices.ContainsFunc(at.Trace.Lives, func(l trace.Life) bool { return l.Instance == trace.SecondInstance }) { // a paused one writes old values
		return findings
	}
	n := len(at.Fed)
	var stale []compare.Difference
	if !b.Stepwise.isUnordered {
		stale = b.staleAfter(at, n)
	} else {
		stale = b.lostAlone(at)
	}
	stale = slices.DeleteFunc(stale, func(d compare.Difference) bool { return d.Kind != compare.Lost || b.Stepwise.IsSum(d.Sink, d.Field) })
	for _, f := range findings {
		if f.Kind != compare.Moved && !slices.ContainsFunc(f.Subjects, IsNamed) && !hasSink(stale, f.Sink) {
			stale = append(stale, b.Stepwise.LostIn(f.Sink, at.Outputs, at.prefix(n))...)
		}
	}
	if len(stale) == 0 || slices.ContainsFunc(stale, func(d compare.Difference) bool { return !b.hasPassed(at, d.Stale) }) {
		return findings
	}
	// What the words call lost stays so, unless a dead letter has that very record.
	trustsAny := aim.Goal != pace.PastBadRecord && !compare.Has(findings, compare.Lost)
	others := slices.DeleteFunc(findings, func(f compare.Finding) bool { return hasSink(stale, f.Sink) && !b.hasDoubledSum(f) })
	return append(b.Stepwise.Findings(stale, at.Outputs, n, trustsAny), others...)
}

// lostAlone returns the differences of a whole run if they are all those of the record that came alone.
func (b *Baseline) lostAlone(at Progress) []compare.Difference {
	all, _ := b.Stepwise.Compare(at.Outputs, at.prefix(len(at.Fed)))
	if slices.ContainsFunc(all, func(d compare.Difference) bool { return b.mayBeOrder(at, at.Aimed, d) }) {
		return nil
	}
	return all
}

func hasSink(all []compare.Difference, sink string) bool {
	return slices.ContainsFunc(all, func(d compare.Difference) bool { return d.Sink == sink })
}

// hasDoubledSum reports whether a finding has damage that no lost record explains.
func (b *Baseline) hasDoubledSum(f compare.Finding) bool {
	return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool {
		return s.Means == compare.Duplicated && b.Stepwise.IsSum(f.Sink, s.Field)
	})
}
