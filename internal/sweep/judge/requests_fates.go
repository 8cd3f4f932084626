package judge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the requests that an application has given up or moved, and the differences that follow from that.

// findFates finds the requests whose work the application has left undone on purpose, or may have.
func (diff *stateDiff) findFates(all []state.Difference) {
	set := func(request int, e *excuse) {
		if e == nil || diff.Expected.Statuses[request] == 0 { // a request that is left out lacks nothing
			return
		}
		if old := diff.fates[request]; old == nil || old.outcome == cell.Undecided && e.outcome != cell.Undecided {
			diff.fates[request] = e
		}
	}
	var lacking []int
	for _, d := range all {
		if d.Kind == compare.Duplicated || d.Kind == state.Repeated {
			continue
		}
		status := diff.statusIn(d)
		for _, request := range diff.ownersOf(d) {
			set(request, status)
			lacking = text.AppendNew(lacking, request)
		}
	}
	holderOf := diff.holders(all)
	for _, request := range lacking {
		set(request, heldIn(holderOf(request)))
		hasNothing := !slices.ContainsFunc(diff.Effects[request], func(sink string) bool { return !slices.Contains(sinksOf(all), sink) })
		if doubt := diff.DoubtAbout(request, diff.rec.Requests.Exchanges[request]); doubt != "" && hasNothing { // a part of the work is wrong either way
			set(request, &excuse{outcome: cell.Undecided, why: doubt, advice: "if that response reports a failure, let it have an error status; if not, the work is lost"})
		}
	}
}

// statusIn returns the excuse for a row that has got a status which it never has without faults, or nil. A status without a known word needs the
// write that has set it, because a row may also have stayed as it was.
func (diff *stateDiff) statusIn(d state.Difference) (found *excuse) {
	owners := diff.ownersOf(d)
	wasThere := slices.ContainsFunc(owners, func(request int) bool {
		return d.Role != compare.Unset && d.IsRightIn(diff.Before(diff.Expected, request))
	})
	if wasThere || diff.isOfLeftOut(d) || d.Role == compare.Bookkeeping || d.Role == compare.Echo {
		return nil
	}
	for _, s := range diff.StatusCandidates(d, diff.Want) {
		request := owners[max(0, slices.Index(owners, diff.hit))]
		isData := s.Role == compare.Unset || diff.base.Spec.RequestFile.Mentions(cmp.Or(s.Want, s.Got))
		switch {
		case diff.base.IsFailure(request, s):
			return withStatus(d.Sink, s, true)
		case !mayBeStatus(s) || s.Got == state.IsSet || isData || found != nil:
		case diff.second() > 0 && !diff.compareWrites(owners, d.Sink).unusual && diff.sendsBeforeCommit(): // the usual write may have come before the row
		case phrase.IsTopic(d.Sink) || diff.compareWrites(owners, d.Sink).areComplete():
			found = withStatus(d.Sink, s, false)
		}
	}
	return found
}

// sideSinks returns the sinks outside the usual flow that have more than they should. A sink with a name for failures may be in use without faults.
func (diff *stateDiff) sideSinks(all []state.Difference) (sinks []string) {
	isNamed := func(sink string) bool {
		return naming.IsForFailures(phrase.UserName(sink)) || slices.Contains(diff.base.Spec.GivenUp, phrase.UserName(sink))
	}
	for _, sink := range diff.Lens.SideSinks(diff.Want, diff.got) {
		isUsed := slices.Contains(diff.base.Survey.WrittenTables, sink) || slices.Contains(diff.base.First.Survey.WrittenTables, sink) || phrase.IsTopic(sink) && diff.Want.Count(sink) > 0
		if !phrase.IsEffects(sink) && (isNamed(sink) || !isUsed) {
			sinks = append(sinks, sink)
		}
	}
	for _, d := range all {
		if d.Kind == compare.Unexpected && isNamed(d.Sink) && !slices.Contains(diff.Effects[diff.hit], d.Sink) {
			sinks = text.AppendNew(sinks, d.Sink)
		}
	}
	return sinks
}

// holders returns a function that says which sink outside the usual flow has a request.
func (diff *stateDiff) holders(all []state.Difference) func(request int) compare.Holder {
	sinks, mayBeAny := compare.Run{}, compare.Run{}
	for _, sink := range diff.sideSinks(all) {
		sinks[sink] = diff.rec.Outputs[sink]
		if phrase.IsTopic(sink) || naming.IsForFailures(phrase.UserName(sink)) {
			mayBeAny[sink] = sinks[sink]
		}
	}
	if len(sinks) == 0 {
		return func(int) compare.Holder { return compare.Holder{} }
	}
	messages, givenUp := compare.NewIndex(diff.Lens.Messages(diff.Expected.Steps, diff.rec.Outputs)), diff.base.Spec.GivenUp
	sideOutputs := compare.NewSideOutputs(messages, sinks, givenUp)
	sideOutputs.SharesIDs = true
	return func(request int) compare.Holder {
		if h := sideOutputs.Holder(request); h.Has > compare.HasNothing || request != diff.hit {
			return h
		}
		if h := sideOutputs.Any(); h.Has >= compare.HasMark { // the id of the request may be in no output
			return h
		}
		return compare.NewSideOutputs(messages, mayBeAny, givenUp).Any()
	}
}

// fated returns the requests with a fate, beginning with that of the fault, because several may have equal rows.
func (diff *stateDiff) fated() []int {
	return slices.SortedFunc(maps.Keys(diff.fates), func(a, b int) int { return cmp.Compare(uint(a-diff.hit), uint(b-diff.hit)) })
}

// fateBehind returns the request whose fate explains a difference, and that fate. It is nil if there is none.
func (diff *stateDiff) fateBehind(d state.Difference) (request int, _ *excuse) {
	var doubtful *excuse
	for _, i := range diff.fated() {
		fate, owners := diff.fates[i], diff.ownersOf(d)
		isOwner := slices.Contains(owners, i)
		switch {
		case d.Kind == compare.Lost && diff.covered[d.Row()] < diff.rowsNeeding(i, d):
			diff.covered[d.Row()]++
			return i, fate
		case d.Kind == compare.Lost, d.Kind == compare.Duplicated:
		case slices.ContainsFunc(diff.StatesWithout(i), d.IsRightIn), d.Sink == fate.sink && d.Kind == compare.Unexpected && fate.outcome == cell.Moved:
			return i, fate
		case !isOwner || diff.meaningOf(d) == compare.Duplicated || fate.outcome != cell.GivenUp && diff.isWrittenAgain(d):
		case d.Excess == 0 || len(owners) == 1:
			return i, fate
		default:
			request, doubtful = i, &excuse{
				outcome: cell.Undecided, sink: fate.sink, why: fate.why + ", while other requests add to the same amount", mayBeOnlyLogged: fate.mayBeOnlyLogged,
				advice: cmp.Or(fate.advice, "check that the amount lacks only what was given up or moved"),
			}
		}
	}
	return request, doubtful
}

// isWrittenAgain reports whether a row that is not expected may be a duplicate with another number: its statement has run again, and it has no status.
func (diff *stateDiff) isWrittenAgain(d state.Difference) bool {
	return d.Kind == compare.Unexpected && diff.compareWrites(diff.ownersOf(d), d.Sink).more && !slices.ContainsFunc(diff.StatusCandidates(d, diff.Want), mayBeStatus)
}

// rowsNeeding returns how many rows like a missing one there would not be without the requests with a fate, up to one of them.
func (diff *stateDiff) rowsNeeding(upTo int, d state.Difference) (n int) {
	all := diff.fated()
	for _, request := range all[:slices.Index(all, upTo)+1] {
		own := d.Growth(diff.Before(diff.Expected, request), diff.Expected.Steps[request])
		for _, without := range diff.StatesWithout(request) {
			own = max(own, min(1, d.Growth(without, diff.Want)))
		}
		n += own
	}
	return n
}
