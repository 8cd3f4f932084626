package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file judges the cell of an application. It has no clock and no I/O.

// An endState has what is known about the state in which a cell has ended.
type endState struct {
	*baseline.Application
	rec       *recording.Recording
	base      *baseline.Baseline
	rules     *Rules
	faulty    *story.Run           // of rec; may be nil
	allowed   []*baseline.Expected // the states so far that the responses allow
	hit       int                  // the request that the fault is at
	got       state.View
	restarted state.View // see RequestRun.Restarted; may be nil
	best      assessment
}

// judgeRequests judges a cell of an application. Its tables and topics must end in a state that its HTTP responses allow:
// a confirmed request has all its effects, and a failed request has all or none.
func judgeRequests(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	decision.Compared = true
	if r.Ending == recording.Abandoned {
		decision.Outcome, decision.Note = cell.NotReached, r.Detail
		return
	}
	if rules.Judge != nil {
		decision.Problems = rules.Judge(r, b)
		return
	}
	if r.Ending != recording.Completed {
		decision.Problems = problemsOfEnding(decision, r, b, rules, &classified{})
		return
	}
	end := newEndState(r, b, rules)
	if len(end.allowed) == 0 {
		decision.Problems = []Problem{end.excusedProblem(excused{excuse: untriedStates, request: end.hit})}
		return
	}
	if b.IsWide {
		decision.Problems = end.unnamedProblems(b.Spec)
	} else {
		end.best = end.bestAssessment(end.allowed)
		decision.Problems = end.problems()
	}
	diff := &stateDiff{endState: end, Match: end.best.Match}
	decision.SideSinks = diff.sideSinks(nil)
	decision.Notes = slices.Concat(decision.Notes, end.notes(), note.OfResponses(end.Requests, r.Requests.Exchanges))
}

func newEndState(r *recording.Recording, b *baseline.Baseline, rules *Rules) *endState {
	app := b.App.Through(len(r.Requests.Exchanges)) // the run may have sent only the first requests
	end := &endState{
		Application: app, rec: r, base: b, rules: rules,
		faulty:  story.NewRun(r.Acts, &r.Trace),
		got:     app.Comparer.View(r.Outputs),
		allowed: app.Known(r.Requests.Exchanges),
		hit:     slices.IndexFunc(app.Requests, func(request httpfile.Request) bool { return request.String() == r.Cell.Request }),
	}
	if r.Requests.Restarted != nil {
		end.restarted = app.Comparer.View(r.Requests.Restarted)
	}
	return end
}

// statusLeftOut is the status that an expected state has for a request which its run has not sent.
const statusLeftOut = 0

// leavesOut reports whether an expected state comes from a run without the request.
func leavesOut(e *baseline.Expected, request int) bool { return e.Statuses[request] == statusLeftOut }

func isLost(d state.Difference) bool { return d.Kind == compare.Lost }

// bestAssessment returns the assessment against the expected state that leaves least unexplained.
func (end *endState) bestAssessment(all []*baseline.Expected) assessment {
	if m := end.closestOf(all, end.got); m.IsRight() {
		return end.assess(m.Expected)
	}
	var assessments []assessment
	for _, e := range all {
		assessments = append(assessments, end.assess(e))
	}
	if assessments == nil {
		return assessment{}
	}
	breakingRows := func(p assessment) (rows int) {
		for _, d := range state.Merge(p.breaking) {
			rows += d.Rows
		}
		return rows
	}
	undecided := func(p assessment) int {
		return lists.Count(p.excused, func(g excused) bool { return g.outcome == cell.Undecided })
	}
	return slices.MinFunc(assessments, func(a, b assessment) int {
		return cmp.Or(breakingRows(a)-breakingRows(b), undecided(a)-undecided(b), a.Wrong-b.Wrong)
	})
}

// closestOf compares got with each expected state after the last request, and returns the closest match.
func (end *endState) closestOf(all []*baseline.Expected, got state.View) shortfall.Match {
	return shortfall.Closest(end.Application, all, len(end.Requests)-1, got)
}

// wrong returns the differences of the given kinds that have no excuse, merged into one for each kind and sink.
func (end *endState) wrong(a assessment, kinds ...compare.Kind) []state.Difference {
	return state.Merge(lists.Filter(a.breaking, func(d state.Difference) bool { return slices.Contains(kinds, d.Kind) }))
}

// problems returns the problems that break the cell, and then those with an excuse.
func (end *endState) problems() []Problem {
	all := append(end.broken(), end.avoidableRepeats()...)
	for _, g := range end.best.excused {
		if g.isOnlyNote() {
			continue
		}
		if g.outcome == cell.Undecided && end.overlaps() && len(end.best.breaking) > 0 {
			continue // the problem of the two overlapping requests explains this difference, too
		}
		if g.excuse != allowedRepeat {
			all = append(all, end.excusedProblem(g))
			continue
		}
		merged := state.Merge(g.differences)
		p := end.duplicated(merged)
		if merged[0].Kind == compare.WrongValue {
			p = end.wrongValue(merged)
		}
		p.IsWrong = false
		all = append(all, p)
	}
	return all
}

// broken returns the problems that break the cell.
func (end *endState) broken() []Problem {
	if len(end.best.breaking) == 0 {
		return nil
	}
	if p := end.halfDone(); p != nil {
		return []Problem{*p}
	}
	if end.overlaps() {
		return []Problem{end.overlapProblem()}
	}
	return end.damage()
}

// damage returns a problem for each kind of the differences without an excuse. There must be some.
func (end *endState) damage() (all []Problem) {
	if lost := end.wrong(end.best, compare.Lost); len(lost) > 0 {
		all = append(all, end.lost(lost))
	}
	if again := end.wrong(end.best, compare.Duplicated, state.Repeated); len(again) > 0 {
		all = append(all, end.duplicated(again))
	}
	if unexpected := end.wrong(end.best, compare.Unexpected); len(unexpected) > 0 && all == nil {
		all = append(all, end.unexpected(unexpected))
	}
	if all == nil { // beside a missing or an extra row, a wrong value is only a consequence
		all = append(all, end.wrongValue(end.wrong(end.best, compare.WrongValue)))
	}
	return all
}

// excusedProblem says what differs for a request, and why that breaks nothing.
func (end *endState) excusedProblem(g excused) Problem {
	p := Problem{
		Outcome: g.outcome, Sink: phrase.UserName(g.sink), Advice: g.advice, Offer: g.offer, MayBeOnlyLogged: g.mayBeOnlyLogged,
		Text: end.subject(g.request) + ", and " + g.why, Key: string(g.outcome) + g.advice,
	}
	p.IsWrong = g.outcome == cell.Stalled && end.base.Survey.Criteria.Strict // --strict does not excuse a stall
	if len(g.differences) > 0 {
		p.Text += ": " + end.differenceText(g.request, state.Merge(g.differences))
	}
	if !end.overlaps() {
		return p
	}
	if g.outcome == cell.Stalled { // the usual advice is about an error, but this cell only lets two requests overlap
		first := end.sorted(g.request, state.Merge(g.differences))[0]
		p.ReplaceAdvice(end.cureForOverlap(first).Advice)
	}
	return end.withSecond(p)
}

// halfDone returns the problem of a failed request that has some of its effects and lacks others, or nil.
// For example, POST /orders gets status 500, and the order is in its table but not in the topic.
func (end *endState) halfDone() *Problem {
	_, failed := end.Choices(end.rec.Requests.Exchanges)
	for _, request := range failed {
		ifDone := end.bestAssessment(lists.Filter(end.allowed, func(e *baseline.Expected) bool { return !leavesOut(e, request) }))
		ifLeftOut := end.bestAssessment(lists.Filter(end.allowed, func(e *baseline.Expected) bool { return leavesOut(e, request) }))

		lacks := lists.Filter(end.wrong(ifDone, compare.Lost, compare.WrongValue), func(d state.Difference) bool {
			return slices.Contains(end.Effects[request], d.Sink)
		})
		has := lists.Filter(end.wrong(ifLeftOut, compare.Unexpected, compare.Duplicated, compare.WrongValue), func(d state.Difference) bool {
			// A value that is wrong in both states may come from another request.
			return d.Kind != compare.WrongValue || d.IsRightIn(ifDone.Want)
		})
		if len(lacks) > 0 && len(has) > 0 {
			return new(end.describeHalf(request, has, lacks))
		}
	}
	return nil
}

// notes returns what the user should know about a cell, although it may be on purpose.
func (end *endState) notes() (all []note.Note) {
	all = end.notesOfRepeats()
	for _, g := range end.best.excused {
		all = append(all, g.undoneNotes(end.Requests[g.request].Route, sinksOf(g.differences)...)...)
		for _, d := range g.differences {
			if g.needsNote(d.Difference) {
				all = text.AppendNew(all, g.note(d.Difference))
			}
		}
	}
	for _, sink := range end.Comparer.SideSinks(end.best.Want, end.got) {
		isNamedByExcuse := slices.ContainsFunc(end.best.excused, func(g excused) bool { return g.sink == sink })
		isWrittenWithoutFaults := slices.Contains(end.base.Survey.WrittenTables, sink) // such as an outbox, where a further row is no news
		if !isNamedByExcuse && !isWrittenWithoutFaults {
			all = append(all, note.OfSideSink(sink))
		}
	}
	if last := len(end.rec.Requests.Exchanges) - 1; end.failsAfterFault(last) {
		all = append(all, note.Note{Name: note.StillFailing, Text: fmt.Sprintf("%s still fails some time after %s", end.Requests[last], end.rules.Class)})
	}
	return all
}

// failsAfterFault reports whether a request has failed although it came after the fault, and succeeds without faults.
func (end *endState) failsAfterFault(request int) bool {
	if request <= end.hit || request == end.second() {
		return false
	}
	x := end.rec.Requests.Exchanges[request]
	if x.Sends == 0 {
		return false
	}
	hasNoResponse := x.Status == 0
	isDenied := x.Denial != "" // such as status 200 with "ok": false
	hasFailed := hasNoResponse || x.Status >= 500 || isDenied
	return hasFailed && recording.IsGood(end.Whole.Statuses[request])
}
