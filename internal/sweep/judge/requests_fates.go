package judge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the requests that an application has given up or moved, and the differences that follow from that.
// The fate of a request is the excuse for its undone work, such as its dead letter.

// findFates fills diff.fates with the requests that the application has left undone on purpose, or may have.
// The signs are a status such as FAILED, a dead letter, and a response with an extra field such as errors.
func (diff *stateDiff) findFates(all []state.Difference) {
	var affected []int // the requests with a difference
	for _, d := range all {
		if d.Kind == compare.Duplicated || d.Kind == state.Repeated {
			continue
		}
		status := diff.statusIn(d)
		for _, request := range diff.ownersOf(d) {
			diff.setFate(request, status)
			affected = text.AppendNew(affected, request)
		}
	}
	holderOf := diff.holders(all)
	for _, request := range affected {
		diff.setFate(request, heldIn(holderOf(request)))
		if len(diff.intactSinks(request, all)) > 0 {
			continue // a request that is partly done is wrong, whatever its response means
		}
		if doubt := diff.DoubtAbout(request, diff.rec.Requests.Exchanges[request]); doubt != "" {
			diff.setFate(request, &excuse{outcome: cell.Undecided, why: doubt, advice: "if that response reports a failure, let it have an error status; if not, the work is lost"})
		}
	}
}

// setFate records why a request is undone. fate may be nil. The first fate stays, unless it is undecided and the new one is certain.
func (diff *stateDiff) setFate(request int, fate *excuse) {
	if fate == nil {
		return
	}
	if leavesOut(diff.Expected, request) {
		return // no work is expected of the request
	}
	isCertain := func(e *excuse) bool { return e.outcome != cell.Undecided }
	if old := diff.fates[request]; old == nil || isCertain(fate) && !isCertain(old) {
		diff.fates[request] = fate
	}
}

// statusIn returns the excuse for a row that has got a status which it never has without faults, or nil.
// A known failure such as FAILED takes precedence over another word such as VOID.
func (diff *stateDiff) statusIn(d state.Difference) *excuse {
	owners := diff.ownersOf(d)
	if d.Role == compare.Bookkeeping || d.Role == compare.Echo {
		return nil // the field has another meaning, such as the last error
	}
	wasSoBefore := func(request int) bool { return d.IsRightIn(diff.Before(diff.Expected, request)) }
	if d.Role != compare.Unset && slices.ContainsFunc(owners, wasSoBefore) {
		return nil // the request has not changed the row
	}
	if diff.isOfLeftOut(d) {
		return nil
	}
	request := owners[0]
	if slices.Contains(owners, diff.hit) {
		request = diff.hit
	}
	candidates := shortfall.StatusCandidates(diff.Application, d, diff.Want)
	for _, s := range candidates {
		if shortfall.IsFailure(diff.base, request, s) {
			return withStatus(d.Sink, s, true)
		}
	}
	for _, s := range candidates {
		if diff.mayBeUnknownStatus(s) && diff.wasStatusWritten(owners, d.Sink) {
			return withStatus(d.Sink, s, false)
		}
	}
	return nil
}

// mayBeUnknownStatus reports whether a value without a word for a failure may still be a status, and not data.
func (diff *stateDiff) mayBeUnknownStatus(s compare.Subject) bool {
	if !mayBeStatus(s) || s.Got == state.IsSet {
		return false
	}
	if s.Role == compare.Unset {
		return false // a status has a value without faults, too
	}
	isFromRequest := diff.base.Spec.RequestFile.Mentions(cmp.Or(s.Want, s.Got)) // such as a customer's name
	return !isFromRequest
}

// wasStatusWritten reports whether the requests have written an unusual status on purpose. A row that only stays PENDING records no failure.
func (diff *stateDiff) wasStatusWritten(requests []int, sink string) bool {
	if diff.overlaps() && !diff.compareWrites(requests, sink).unusual && diff.sendsBeforeCommit() {
		return false // a consumer may have made its usual write before the row was committed
	}
	return phrase.IsTopic(sink) || diff.compareWrites(requests, sink).areComplete()
}

// sideSinks returns the sinks that may have got dead letters: they have extra rows, and are unused without faults or are meant for failures.
func (diff *stateDiff) sideSinks(all []state.Difference) (sinks []string) {
	for _, sink := range diff.Comparer.SideSinks(diff.Want, diff.got) {
		if phrase.IsEffects(sink) {
			continue
		}
		if diff.isForFailures(sink) || !diff.isUsedWithoutFaults(sink) {
			sinks = append(sinks, sink)
		}
	}
	// A sink such as orders.failed is compared if other requests write to it without faults. Its extra rows are then among the differences.
	for _, d := range all {
		if d.Kind == compare.Unexpected && diff.isForFailures(d.Sink) && !slices.Contains(diff.Effects[diff.hit], d.Sink) {
			sinks = text.AppendNew(sinks, d.Sink)
		}
	}
	return sinks
}

// isForFailures reports whether a sink has a name such as orders.failed, or is named in --given-up.
func (diff *stateDiff) isForFailures(sink string) bool {
	name := phrase.UserName(sink)
	return naming.IsForFailures(name) || slices.Contains(diff.base.Spec.GivenUp, name)
}

func (diff *stateDiff) isUsedWithoutFaults(sink string) bool {
	if phrase.IsTopic(sink) && diff.Want.Count(sink) > 0 {
		return true
	}
	return slices.Contains(diff.base.Survey.WrittenTables, sink) || slices.Contains(diff.base.First.Survey.WrittenTables, sink)
}

// holders returns a function that finds the sink with the dead letter of a request.
func (diff *stateDiff) holders(all []state.Difference) func(request int) compare.Holder {
	sinks := compare.Run{}
	likelySinks := compare.Run{} // in these, any new record may be a dead letter
	for _, sink := range diff.sideSinks(all) {
		sinks[sink] = diff.rec.Outputs[sink]
		if phrase.IsTopic(sink) || naming.IsForFailures(phrase.UserName(sink)) {
			likelySinks[sink] = sinks[sink]
		}
	}
	if len(sinks) == 0 {
		return func(int) compare.Holder { return compare.Holder{} }
	}
	messages := compare.NewIndex(diff.Comparer.Messages(diff.Expected.Steps, diff.rec.Outputs)) // what the dead letter of each request would contain
	givenUp := diff.base.Spec.GivenUp
	sideOutputs := compare.NewSideOutputs(messages, sinks, givenUp)
	sideOutputs.SharesIDs = true
	return func(request int) compare.Holder {
		if h := sideOutputs.Holder(request); h.Has != compare.HasNothing || request != diff.hit {
			return h
		}
		// The request's id may be in no output. Since the fault has hit this request, a dead letter without its id counts, too.
		if h := sideOutputs.Any(); h.Has >= compare.HasMark {
			return h
		}
		return compare.NewSideOutputs(messages, likelySinks, givenUp).Any()
	}
}

// fated returns the requests that are given up or moved, or may be. Several may have equal rows, so the likeliest come first:
// the request that the fault has hit, then the later ones, and then the earlier ones.
func (diff *stateDiff) fated() []int {
	requests := slices.Sorted(maps.Keys(diff.fates))
	fromHit, _ := slices.BinarySearch(requests, diff.hit)
	return slices.Concat(requests[fromHit:], requests[:fromHit])
}

// fateBehind returns the request that explains a difference by being given up or moved, and its excuse. The excuse is nil if no request does.
func (diff *stateDiff) fateBehind(d state.Difference) (request int, _ *excuse) {
	var doubtful *excuse
	for _, i := range diff.fated() {
		fate, owners := diff.fates[i], diff.ownersOf(d)
		if d.Kind == compare.Duplicated {
			continue // undone work explains no duplicate
		}
		if d.Kind == compare.Lost {
			if diff.covered[d.Row()] >= diff.rowsNeeding(i, d) {
				continue // one dead letter must not excuse the equal rows of two requests
			}
			diff.covered[d.Row()]++
			return i, fate
		}

		// What remains is a wrong value or an extra row.
		isAsWithoutRequest := slices.ContainsFunc(diff.StatesWithout(i), d.IsRightIn)
		isDeadLetter := fate.outcome == cell.Moved && d.Kind == compare.Unexpected && d.Sink == fate.sink
		if isAsWithoutRequest || isDeadLetter {
			return i, fate
		}
		if !slices.Contains(owners, i) || diff.looksRepeated(d, fate) {
			continue
		}
		isSharedAmount := isWrongAmount(d.Subject) && len(owners) > 1 // such as a balance, which may lack other payments, too
		if !isSharedAmount {
			return i, fate
		}
		request = i
		doubtful = &excuse{
			outcome: cell.Undecided, sink: fate.sink, why: fate.why + ", while other requests add to the same amount", mayBeOnlyLogged: fate.mayBeOnlyLogged,
			advice: cmp.Or(fate.advice, "check that the amount lacks only what was given up or moved"), offer: fate.offer,
		}
	}
	return request, doubtful
}

// looksRepeated reports whether a wrong value or an extra row looks like work that was done twice, which a request's fate must not excuse.
func (diff *stateDiff) looksRepeated(d state.Difference, fate *excuse) bool {
	if diff.meaningOf(d) == compare.Duplicated {
		return true
	}
	if fate.outcome == cell.GivenUp {
		return false // an extra row may be a part of giving up, such as a refund
	}
	return diff.isWrittenAgain(d)
}

// isWrittenAgain reports whether an unexpected row may be a duplicate that differs in a number, such as a second invoice with the next number.
func (diff *stateDiff) isWrittenAgain(d state.Difference) bool {
	if d.Kind != compare.Unexpected {
		return false
	}
	if !diff.compareWrites(diff.ownersOf(d), d.Sink).more {
		return false // no statement has run more often than without faults
	}
	hasNewStatus := slices.ContainsFunc(shortfall.StatusCandidates(diff.Application, d, diff.Want), mayBeStatus)
	return !hasNewStatus
}

// rowsNeeding returns how many rows like that of d may be missing because requests are given up or moved.
// It counts the requests in the order of fated, through the request upTo.
func (diff *stateDiff) rowsNeeding(upTo int, d state.Difference) (n int) {
	isMissingIn := func(without state.View) bool { return d.Growth(without, diff.Want) > 0 }
	for _, request := range diff.fated() {
		added := d.Growth(diff.Before(diff.Expected, request), diff.Expected.Steps[request])
		if added > 0 {
			n += added
		} else if slices.ContainsFunc(diff.StatesWithout(request), isMissingIn) {
			n++ // another request adds the row, but depends on this one, as a payment does on its order
		}
		if request == upTo {
			break
		}
	}
	return n
}
