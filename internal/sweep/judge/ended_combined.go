package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has what differs in the combined cells of a program that ends, in which a send fails for good.

var (
	outcomeMissing     = cell.OutcomeOfKind(verdict.Missing)
	outcomeWrongCount  = cell.OutcomeOfKind(verdict.WrongCount)
	outcomeUnconfirmed = cell.OutcomeOfKind(verdict.Unconfirmed)
	outcomeProbably    = cell.OutcomeOfKind(verdict.ProbablyDuplicated)
)

// judgeSuccess judges a program that has reported a success, although its verdict has not passed. o is the worst outcome of that verdict.
func judgeSuccess(o cell.Outcome, v *verdict.Report, promise verdict.Promise) (_ cell.Outcome, breaks bool) {
	switch damage := damageDespiteSuccess(v, promise); {
	case damage == cell.ExactlyOnce:
		return o, false
	case damage != outcomeMissing || !mayHaveReplaced(v):
		return damage, true
	case slices.ContainsFunc(v.Topics, verdict.HasSurplus):
		return outcomeWrongCount, true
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
	if o != outcomeProbably || hasKind(v, verdict.CommittedTwice) {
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
	isForbidden := func(k verdict.Kind) bool { return !promise.Allows(k) }
	kinds := append(lists.Filter(unnoticedKinds, isForbidden), verdict.Missing, verdict.Skipped, verdict.NeverCommitted)
	if worst := worstOf(kinds, v); worst != cell.ExactlyOnce {
		return worst
	}
	// For example, the program stops at an unconfirmed record, or sends it again with a new time in its value.
	if slices.ContainsFunc(v.Topics, verdict.LacksRecords) || slices.ContainsFunc(v.Topics, verdict.HasSurplus) {
		return outcomeWrongCount
	}
	return worstOf([]verdict.Kind{verdict.Reordered}, v)
}

// IsLoss reports whether an outcome means only that the program has not written some records.
func IsLoss(o cell.Outcome, v *verdict.Report) bool {
	if o == outcomeWrongCount {
		return !slices.ContainsFunc(v.Topics, verdict.HasSurplus)
	}
	return o == outcomeMissing || o == cell.Lost
}

// explainCombined adds to a problem of a combined cell its other names, and the flag for a program that keeps a failed record.
func explainCombined(p *Problem, c cell.Cell, v *verdict.Report) {
	for _, name := range otherNames(p.Outcome, v) {
		p.Aliases = append(p.Aliases, Alias{Outcome: name, Allows: true})
	}
	if !IsLoss(p.Outcome, v) {
		return
	}
	allowed := p.Outcome
	if allowed == outcomeWrongCount {
		allowed = outcomeMissing // which covers both phases
	}
	if p.Advice == "" {
		p.Advice = "report the error of each send that fails"
	}
	p.Advice += fmt.Sprintf("; if the program keeps the record for its next run, and consumers drop duplicates, use --allow %s", text.ShellWord(c.Fault+"="+string(allowed)))
}

// otherNames returns the outcomes that the same mistake has after a single fault. Users have those in --allow and in earlier reports.
func otherNames(o cell.Outcome, v *verdict.Report) (names []cell.Outcome) {
	switch {
	case IsLoss(o, v):
		names = append(names, outcomeMissing)
		if hasKind(v, verdict.Unconfirmed) { // produce/after/fatal calls this run unconfirmed, whatever it lacks
			names = append(names, outcomeUnconfirmed)
		}
	case o == cell.Duplicated, o == outcomeProbably, o == outcomeWrongCount: // only a client's own retry keeps the timestamp
		names = append(names, cell.Duplicated, outcomeProbably)
	}
	return names
}

// NotGivenUp says that a client has outlasted a long outage, and how to let it give up.
func NotGivenUp(r *fault.Retrying) cell.Untried {
	remedy := "give it a delivery limit, see fencepost docs clients#delivery-limits"
	if setting := verdict.DeliveryLimit(r.Software, r.Client); setting != "" {
		remedy = "give it a delivery limit, such as " + setting
	}
	if r.HitLimit {
		remedy += "; so many retries have ended the outage early, so also raise its backoff or send fewer records"
	}
	return cell.Untried{What: "a send that the client gives up", Why: "it was still retrying when the outage ended; " + remedy}
}

// notGivenUpWithin is NotGivenUp in real time, where the time limit of a run may have shortened the outage.
func notGivenUpWithin(timeout time.Duration, r *fault.Retrying) cell.Untried {
	u := NotGivenUp(r)
	if length := cell.OutageWithin(timeout); length < cell.RealOutage {
		u.Why += fmt.Sprintf("; your --timeout ends the outage after %s", length)
	}
	return u
}
