package shortfall

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file compares a run with the snapshots, which have the rows after each early record of a run without faults.
// A row is stale if it is as in an earlier snapshot. For example, it has an old price because the update was lost.

// staleAfter returns how a run differs from the snapshot after n records, as far as no order of partitions explains that.
func staleAfter(b *baseline.Baseline, at recording.Progress, n int) []compare.Difference {
	all, _ := b.Stepwise.Compare(at.Outputs, prefix(at, n))
	return slices.DeleteFunc(all, func(d compare.Difference) bool { return mayBeOrder(b, at, n, d) })
}

// prefix describes the first n records of the run for a comparison with the snapshots.
func prefix(s recording.Progress, n int) compare.Prefix {
	return compare.Prefix{Records: n, Aimed: s.Aimed.Index()}
}

// mayBeOrder reports whether the order in which the program has read its partitions may explain a stale row after n records.
// Kafka keeps no order between partitions, so if two of them write one row, either value is right.
func mayBeOrder(b *baseline.Baseline, at recording.Progress, n int, d compare.Difference) bool {
	if d.Input == compare.NoInput { // the snapshots show only a span of records
		return b.Stepwise.IsUnordered || !isKeyed(b, d.Stale.Span)
	}
	if !b.Stepwise.IsUnordered {
		return false // each row depends on one partition
	}
	if d.Input != at.Aimed.Index() {
		return true // the record came together with others
	}
	if d.Input != n-1 {
		return true // other records came after it
	}
	for partition, in := range at.Trace.Inputs {
		if partition != at.Fed[d.Input].Partition && len(in.Repeated) > 0 {
			return true // an older record may have been delivered again after it
		}
	}
	return false
}

// isKeyed guesses whether the records of a span reach each row in a fixed order. No snapshot shows which rows each of them writes.
// So they must all have keys, or the input up to the span's end must be in one partition.
func isKeyed(b *baseline.Baseline, span compare.Span) bool {
	fed := b.Stepwise.Fed[:span.To]
	inSamePartition := func(at trace.Location) bool { return at.Partition == fed[0].Partition }
	hasKey := func(r compare.Record) bool { return r.Key != nil }
	return lists.Every(fed, inSamePartition) || lists.Every(b.Spec.Input.Records[span.From:span.To], hasKey)
}

// hasPassed reports whether no restart would repair a stale row. The program must be past the lost record, and also past the last records
// that write the row. A consumer that merges a batch may commit a record without a write, while a newer one for its row is not committed.
func hasPassed(b *baseline.Baseline, at recording.Progress, s *compare.Stale) bool {
	return isPast(b, at, s.Span) && isPast(b, at, s.Last)
}

// isPast reports whether each record of a span is committed or skipped. A commit proves nothing if another group reads without commits.
func isPast(b *baseline.Baseline, at recording.Progress, s compare.Span) bool {
	for input := s.From; input < s.To; input++ {
		isCommitted := at.IsCommitted(input) && !b.Profile.HasSilentGroup
		if !isCommitted && !at.IsSkipped(input) {
			return false
		}
	}
	return true
}

// findingsAfter compares a run with the snapshot after n records.
func findingsAfter(b *baseline.Baseline, at recording.Progress, n int, aim Aim) []compare.Finding {
	trustsAnyDeadLetter := aim.Goal != pace.PastBadRecord // the dead letter of a bad record excuses no other record
	return b.Stepwise.Findings(staleAfter(b, at, n), at.Outputs, n, trustsAnyDeadLetter)
}

// EndThatShows looks at a run after n records. If a row is damaged, it returns how many records a second run of the cell should get,
// so that no later record repairs the row. ok is false if there is no damage.
func EndThatShows(b *baseline.Baseline, at recording.Progress, n int, aim Aim) (end int, ok bool) {
	ends := map[compare.Span]int{} // for each lost record, the longest input that repairs none of its rows
	hasLoss := false
	for _, f := range findingsAfter(b, at, n, aim) {
		if f.Kind == compare.Duplicated && !b.AllowsDuplicates(f.Sink) {
			return n, true
		}
		if f.Kind != compare.Lost {
			continue
		}
		hasLoss = true
		for _, s := range f.Subjects {
			if b.Stepwise.IsUnordered {
				return n, true // only the last record can be blamed, see mayBeOrder
			}
			if hasPassed(b, at, s.Stale) {
				return n, true // the loss is final already
			}
			// The commit of a later record may still pass the lost one, so the input goes on as far as it can.
			// The earliest end counts, because a record that writes one of the rows may write them all.
			if until := s.Stale.Until; until > n {
				if earliest, isSet := ends[s.Stale.Span]; !isSet || until < earliest {
					ends[s.Stale.Span] = until
				}
			}
		}
	}
	if !hasLoss {
		return 0, false
	}
	end = n
	for _, until := range ends {
		end = max(end, until)
	}
	return end, true
}

// IsAhead reports whether a run has committed a record whose row is stale, and none of the first n records overwrites that row.
func IsAhead(b *baseline.Baseline, at recording.Progress, n int) bool {
	if b.Profile.Overwritten == nil || !b.Stepwise.Has(n) {
		return false
	}
	return slices.ContainsFunc(staleAfter(b, at, n), func(d compare.Difference) bool {
		lasts := func(e compare.Effect) bool { return e.Sink == d.Sink && e.Until >= n }
		return hasPassed(b, at, d.Stale) && slices.ContainsFunc(b.Stepwise.EffectsOf(d.Input), lasts)
	})
}

// CanJudge reports whether a run with a shorter input proves anything. Each row must be as in one of the snapshots.
// If rows are stale, at least one of them must be beyond repair by a restart.
func CanJudge(b *baseline.Baseline, r *recording.Recording) bool {
	at := recording.ProgressOf(r)
	if _, isKnown := b.Stepwise.Compare(r.Outputs, prefix(at, r.InputEnd)); !isKnown || r.Outputs == nil {
		return false
	}
	all := staleAfter(b, at, r.InputEnd)
	return len(all) == 0 || slices.ContainsFunc(all, func(d compare.Difference) bool { return hasPassed(b, at, d.Stale) })
}

// KeepPassed leaves out the records that a run with a shorter input has not passed. They may wait for a full batch.
func (m *Shortfall) KeepPassed() {
	for i := range m.Findings {
		f := &m.Findings[i]
		f.Subjects = slices.DeleteFunc(f.Subjects, func(s compare.Subject) bool { return !hasPassed(m.Base, m.Progress, s.Stale) })
		f.Records = len(f.Subjects)
	}
	m.Findings = slices.DeleteFunc(m.Findings, func(f compare.Finding) bool { return f.Records == 0 })
}

// withStale corrects the findings of a whole run in each sink whose damage the snapshots explain as a loss.
// The comparison by words takes a row that was not deleted for a duplicate, and an old status for a wrong value.
func withStale(b *baseline.Baseline, findings []compare.Finding, at recording.Progress, aim Aim) []compare.Finding {
	if aim.Compare != nil && aim.Goal != pace.PastBadRecord {
		return findings // the cell changes the input, so the snapshots do not apply
	}
	if slices.ContainsFunc(at.Trace.Lives, func(l trace.Life) bool { return l.Instance == trace.SecondInstance }) {
		return findings // a paused instance writes old values, which is no loss
	}
	lost := lostBySnapshots(b, findings, at)
	isFinal := func(d compare.Difference) bool { return hasPassed(b, at, d.Stale) }
	if len(lost) == 0 || !lists.Every(lost, isFinal) {
		return findings
	}
	// A record that is lost by its words stays lost, unless a dead letter has that very record.
	trustsAnyDeadLetter := aim.Goal != pace.PastBadRecord && !compare.Has(findings, compare.Lost)
	isExplained := func(f compare.Finding) bool { return hasSink(lost, f.Sink) && !hasDoubledSum(b, f) }
	others := slices.DeleteFunc(findings, isExplained)
	return append(b.Stepwise.Findings(lost, at.Outputs, len(at.Fed), trustsAnyDeadLetter), others...)
}

// lostBySnapshots returns the records that a whole run has lost according to the snapshots. findings come from the comparison by words.
func lostBySnapshots(b *baseline.Baseline, findings []compare.Finding, at recording.Progress) []compare.Difference {
	var stale []compare.Difference
	if b.Stepwise.IsUnordered {
		stale = lostAlone(b, at)
	} else {
		stale = staleAfter(b, at, len(at.Fed))
	}
	// A sum is compared only by its final value.
	lost := lists.Filter(stale, func(d compare.Difference) bool { return d.Kind == compare.Lost && !b.Stepwise.IsSum(d.Sink, d.Field) })
	for _, f := range findings {
		if f.Kind == compare.Moved || hasSink(lost, f.Sink) {
			continue
		}
		if !slices.ContainsFunc(f.Subjects, compare.IsOfOneRecord) { // as when records share an id; the snapshots may still name them
			lost = append(lost, b.Stepwise.LostIn(f.Sink, at.Outputs, prefix(at, len(at.Fed)))...)
		}
	}
	return lost
}

// lostAlone returns the stale rows of a whole run if they all belong to the record that was fed alone, and otherwise nil.
// Where rows depend on several partitions, no other record can be blamed.
func lostAlone(b *baseline.Baseline, at recording.Progress) []compare.Difference {
	all, _ := b.Stepwise.Compare(at.Outputs, prefix(at, len(at.Fed)))
	fedAtFault := at.Aimed.Index() + 1
	if slices.ContainsFunc(all, func(d compare.Difference) bool { return mayBeOrder(b, at, fedAtFault, d) }) {
		return nil
	}
	return all
}

func hasSink(all []compare.Difference, sink string) bool {
	return slices.ContainsFunc(all, func(d compare.Difference) bool { return d.Sink == sink })
}

// hasDoubledSum reports whether a finding has a sum, such as a balance, to which an amount was added twice. No lost record explains that.
func hasDoubledSum(b *baseline.Baseline, f compare.Finding) bool {
	return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool {
		return s.Means == compare.Duplicated && b.Stepwise.IsSum(f.Sink, s.Field)
	})
}
