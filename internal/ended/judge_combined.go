package ended

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has what differs in the cells in which a send may fail for good: the combined ones, and metadata.

// judgeSuccess judges a program that has reported a success, although its verdict has not passed. o is the worst outcome of that verdict.
func judgeSuccess(o cell.Outcome, v *verdict.Report, promise verdict.Promise) (_ cell.Outcome, breaks bool) {
	switch damage := damageDespiteSuccess(v, promise); {
	case damage == cell.ExactlyOnce:
		return o, false
	case damage != cell.Missing || !mayHaveReplaced(v):
		return damage, true
	case slices.ContainsFunc(v.Topics, verdict.HasSurplus):
		return cell.WrongCount, true
	}
	return cell.Undecided, false
}

// mayHaveReplaced reports whether the program may have stored another record for each that is missing.
func mayHaveReplaced(v *verdict.Report) bool {
	if slices.ContainsFunc(v.Topics, isUncounted) {
		return len(v.Topics) > 1 // no topic is counted if one is new, such as a topic of dead letters
	}
	// For example, a second attempt has a header with its number.
	return !slices.ContainsFunc(v.Topics, verdict.LacksRecords)
}

// mayOnlyLookRepeated reports whether the only damage is equal records that need not be copies.
// For example, the send of a heartbeat fails although it is stored, and the next heartbeat looks like its repeat.
func mayOnlyLookRepeated(o cell.Outcome, v *verdict.Report) bool {
	if o != cell.ProbablyDuplicated || HasKind(v, verdict.CommittedTwice) {
		return false
	}
	if slices.ContainsFunc(v.Topics, isUncounted) {
		return false // only the number of records can rule a copy out
	}
	return !slices.ContainsFunc(v.Topics, verdict.HasSurplus)
}

func isUncounted(t verdict.Topic) bool { return t.Expected == nil }

// damageDespiteSuccess returns what is wrong with the records of a program that has reported a success, or ExactlyOnce. A duplicate comes before
// a loss, because users allow the loss if their program keeps the record.
func damageDespiteSuccess(v *verdict.Report, promise verdict.Promise) cell.Outcome {
	kinds := slices.Concat(unnoticedKinds, []verdict.Kind{verdict.Missing, verdict.Skipped, verdict.NeverCommitted})
	if worst := worstForbidden(kinds, v, promise); worst != cell.ExactlyOnce {
		return worst
	}
	// For example, the program stops at an unconfirmed record, or sends it again with a new time in its value.
	if slices.ContainsFunc(v.Topics, verdict.LacksRecords) || slices.ContainsFunc(v.Topics, verdict.HasSurplus) {
		return cell.WrongCount
	}
	return worstOf([]verdict.Kind{verdict.Reordered}, v)
}

// surplusCopies returns the outcome for a topic with a duplicate and more records than without faults. ok is false if there is none.
func surplusCopies(v *verdict.Report) (o cell.Outcome, ok bool) {
	for _, t := range v.Topics {
		for _, kind := range []verdict.Kind{verdict.Duplicated, verdict.ProbablyDuplicated, verdict.CommittedTwice} {
			if t.Totals[kind] > 0 && verdict.HasTooMany(t) {
				return cell.OutcomeOfKind(kind), true
			}
		}
	}
	return "", false
}

// IsLoss reports whether an outcome means only that the program has not written some records.
func IsLoss(o cell.Outcome, v *verdict.Report) bool {
	if o == cell.WrongCount {
		return !slices.ContainsFunc(v.Topics, verdict.HasSurplus)
	}
	return o == cell.Missing || o == cell.Lost
}
