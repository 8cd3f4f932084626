package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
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

func judgeRequests(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	decision.Compared = true
	if r.Ending == recording.Abandoned {
		decision.Outcome, decision.Note = cell.NotReached, r.Detail
		return
	}
	if r.Ending != recording.Completed {
		decision.Problems = problemsOfEnding(decision, r, b, rules, &classified{})
		return
	}
	a := b.App.Through(len(r.Requests.Exchanges))
	end := &endState{Application: a, rec: r, base: b, rules: rules, faulty: story.NewRun(r.Acts, &r.Trace), got: a.Lens.View(r.Outputs)}
	end.allowed = a.Known(r.Requests.Exchanges)
	end.hit = slices.IndexFunc(a.Requests, func(request httpfile.Request) bool { return request.String() == r.Cell.Request })
	if r.Requests.Restarted != nil {
		end.restarted = a.Lens.View(r.Requests.Restarted)
	}
	if len(end.allowed) == 0 {
		decision.Problems = []Problem{end.excusedProblem(excused{excuse: untriedStates, request: end.hit})}
		return
	}
	end.best = end.bestAssessment(end.allowed)
	decision.Problems, decision.SideSinks = end.problems(), (&stateDiff{endState: end, Match: end.best.Match}).sideSinks(nil)
	decision.Notes = slices.Concat(decision.Notes, end.notes(), a.ResponseNotes(r.Requests.Exchanges))
}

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
		return len(slices.DeleteFunc(slices.Clone(p.excused), func(g excused) bool { return g.outcome != cell.Undecided }))
	}
	return slices.MinFunc(assessments, func(a, b assessment) int {
		return cmp.Or(breakingRows(a)-breakingRows(b), undecided(a)-undecided(b), a.Wrong-b.Wrong)
	})
}

func (end *endState) closestOf(all []*baseline.Expected, got state.View) baseline.Match {
	return end.Closest(all, len(end.Requests)-1, got)
}

// wrong returns the differences of some kinds that break a promise, one for each kind and sink.
func (end *endState) wrong(a assessment, kinds ...compare.Kind) []state.Difference {
	return state.Merge(slices.DeleteFunc(slices.Clone(a.breaking), func(d state.Difference) bool { return !slices.Contains(kinds, d.Kind) }))
}

func (end *endState) problems() []Problem {
	all := end.broken()
	for _, g := range end.best.excused {
		switch merged := state.Merge(g.differences); {
		case g.outcome == "", g.outcome == cell.Undecided && end.second() > 0 && len(end.best.breaking) > 0: // the finding explains it
		case g.excuse == allowedRepeat:
			p := end.duplicated(merged)
			if merged[0].Kind == compare.WrongValue {
				p = end.wrongValue(merged)
			}
			p.Breaks = false
			all = append(all, p)
		default:
			all = append(all, end.excusedProblem(g))
		}
	}
	return all
}

// broken returns the problems that break the cell.
func (end *endState) broken() (all []Problem) {
	if len(end.best.breaking) == 0 {
		return nil
	}
	if p := end.halfDone(); p != nil {
		return []Problem{*p}
	}
	if end.second() > 0 {
		return []Problem{end.overlapProblem()}
	}
	if lost := end.wrong(end.best, compare.Lost); len(lost) > 0 {
		all = append(all, end.lost(lost))
	}
	if again := end.wrong(end.best, compare.Duplicated, state.Repeated); len(again) > 0 {
		all = append(all, end.duplicated(again))
	}
	if unexpected := end.wrong(end.best, compare.Unexpected); len(unexpected) > 0 && all == nil {
		all = append(all, end.unexpected(unexpected))
	}
	if all == nil { // otherwise a wrong value follows from those
		all = append(all, end.wrongValue(end.wrong(end.best, compare.WrongValue)))
	}
	return all
}

// excusedProblem says what differs for a request, and why that breaks nothing.
func (end *endState) excusedProblem(g excused) Problem {
	p := Problem{
		Outcome: g.outcome, Breaks: g.outcome == cell.Stalled && end.base.Survey.Criteria.Strict, Sink: phrase.UserName(g.sink), Advice: g.advice, MayBeOnlyLogged: g.mayBeOnlyLogged,
		Text: end.subject(g.request) + ", and " + g.why, Key: string(g.outcome) + g.advice,
	}
	if len(g.differences) > 0 {
		p.Text += ": " + end.differenceText(g.request, state.Merge(g.differences))
	}
	if end.second() == 0 {
		return p
	}
	if g.outcome == cell.Stalled { // no error has come
		p.Advice = end.cureForOverlap(end.sorted(g.request, state.Merge(g.differences))[0]).Advice
	}
	return end.withSecond(p)
}

// halfDone returns the problem of a request without a good response that has some of its effects and lacks others, or nil.
func (end *endState) halfDone() *Problem {
	all := end.allowed
	_, failed := end.Choices(end.rec.Requests.Exchanges)
	for _, i := range failed {
		with := end.bestAssessment(slices.DeleteFunc(slices.Clone(all), func(e *baseline.Expected) bool { return e.Statuses[i] == 0 }))
		without := end.bestAssessment(slices.DeleteFunc(slices.Clone(all), func(e *baseline.Expected) bool { return e.Statuses[i] != 0 }))
		lacks := slices.DeleteFunc(end.wrong(with, compare.Lost, compare.WrongValue), func(d state.Difference) bool { return !slices.Contains(end.Effects[i], d.Sink) })
		has := end.wrong(without, compare.Unexpected, compare.Duplicated, compare.WrongValue)
		has = slices.DeleteFunc(has, func(d state.Difference) bool { return d.Kind == compare.WrongValue && !d.IsRightIn(with.Want) }) // another request may cause it
		if len(lacks) > 0 && len(has) > 0 {
			return new(end.describeHalf(i, has, lacks))
		}
	}
	return nil
}

// notes returns what the user should know about a cell, although it may be on purpose.
func (end *endState) notes() (all []baseline.Note) {
	for _, d := range state.Merge(end.best.Differences) {
		if d.Kind == state.Repeated && end.Tolerates(d) {
			all = append(all, baseline.Note{Name: baseline.NoteRepeated, Text: fmt.Sprintf("after a fault, %s gets a record again, so its readers have to drop repeats: %s", phrase.PlaceName(d.Sink), end.whyRepeated())})
		}
	}
	sideSinks := end.Lens.SideSinks(end.best.Want, end.got)
	for _, g := range end.best.excused {
		sideSinks = slices.DeleteFunc(sideSinks, func(sink string) bool { return sink == g.sink })
		all = append(all, g.undoneNotes(end.Requests[g.request].Route, sinksOf(g.differences)...)...)
		for _, d := range g.differences {
			if g.needsNote(d.Difference) {
				all = text.AppendNew(all, g.note(d.Difference))
			}
		}
	}
	for _, sink := range sideSinks {
		if !slices.Contains(end.base.Survey.WrittenTables, sink) {
			all = append(all, baseline.SideSinkNote(sink))
		}
	}
	exchanges := end.rec.Requests.Exchanges
	hasFailed := func(i int) bool {
		x := exchanges[i]
		isFailure := x.Status == 0 || x.Status >= 500 || x.Denial != ""
		return x.Sends > 0 && isFailure && recording.IsGood(end.Whole.Statuses[i])
	}
	if last := len(exchanges) - 1; last > end.hit && last != end.second() && hasFailed(last) {
		all = append(all, baseline.Note{Name: baseline.NoteStillFailing, Text: fmt.Sprintf("%s still fails some time after %s", end.Requests[last], end.rules.Class)})
	}
	return all
}

func (end *endState) whyRepeated() string {
	if end.rec.Cell.Fault == cell.Disconnect {
		return "a producer without idempotence resends it if the response is lost"
	}
	return "the program had sent it, but had not yet marked it as sent"
}
