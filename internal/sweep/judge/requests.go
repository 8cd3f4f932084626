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

// A hearing has what is known about the state in which a cell has ended.
type hearing struct {
	*baseline.Application
	rec       *recording.Recording
	base      *baseline.Baseline
	rules     *Rules
	faulty    *story.Run           // of rec; may be nil
	allowed   []*baseline.Expected // the states so far that the responses allow
	hit       int                  // the request that the fault is at
	got       state.View
	restarted state.View // see RequestRun.Restarted; may be nil
	best      plea
}

func judgeRequests(c *Ruling, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	c.Compared = true
	if r.Ending == recording.Abandoned {
		c.Outcome, c.Note = cell.NotReached, r.Detail
		return
	}
	if r.Ending != recording.Completed {
		c.Problems = problemsOfEnding(c, r, b, rules, &sorting{})
		return
	}
	a := b.App
	h := &hearing{Application: a, rec: r, base: b, rules: rules, faulty: story.NewRun(r.Acts, &r.Trace), got: a.Lens.View(r.Outputs)}
	h.allowed = a.Known(r.Requests.Exchanges)
	h.hit = slices.IndexFunc(a.Requests, func(request httpfile.Request) bool { return request.String() == r.Cell.Request })
	if r.Requests.Restarted != nil {
		h.restarted = a.Lens.View(r.Requests.Restarted)
	}
	if len(h.allowed) == 0 {
		c.Problems = []Problem{h.excusedProblem(excused{excuse: untriedStates, request: h.hit})}
		return
	}
	h.best = h.bestPlea(h.allowed)
	c.Problems, c.Strays = h.problems(), (&inquiry{hearing: h, Match: h.best.Match}).strays(nil)
	c.Notes = slices.Concat(c.Notes, h.notes(), a.ResponseNotes(r.Requests.Exchanges))
}

// bestPlea returns the ruling for the state that leaves least unexplained.
func (h *hearing) bestPlea(all []*baseline.Expected) plea {
	if m := h.closestOf(all, h.got); m.IsRight() {
		return h.plead(m.Expected)
	}
	var pleas []plea
	for _, e := range all {
		pleas = append(pleas, h.plead(e))
	}
	if pleas == nil {
		return plea{}
	}
	held := func(p plea) (rows int) {
		for _, d := range state.Merge(p.held) {
			rows += d.Rows
		}
		return rows
	}
	undecided := func(p plea) int {
		return len(slices.DeleteFunc(slices.Clone(p.excused), func(g excused) bool { return g.outcome != cell.Undecided }))
	}
	return slices.MinFunc(pleas, func(a, b plea) int { return cmp.Or(held(a)-held(b), undecided(a)-undecided(b), a.Wrong-b.Wrong) })
}

func (h *hearing) closestOf(all []*baseline.Expected, got state.View) baseline.Match {
	return h.Closest(all, len(h.Requests)-1, got)
}

// wrong returns the differences of some kinds that break a promise, one for each kind and sink.
func (h *hearing) wrong(p plea, kinds ...compare.Kind) []state.Difference {
	return state.Merge(slices.DeleteFunc(slices.Clone(p.held), func(d state.Difference) bool { return !slices.Contains(kinds, d.Kind) }))
}

func (h *hearing) problems() []Problem {
	all := h.broken()
	for _, g := range h.best.excused {
		switch merged := state.Merge(g.differences); {
		case g.outcome == "", g.outcome == cell.Undecided && h.second() > 0 && len(h.best.held) > 0: // the finding explains it
		case g.excuse == allowedRepeat:
			p := h.duplicated(merged)
			if merged[0].Kind == compare.WrongValue {
				p = h.wrongValue(merged)
			}
			p.Breaks = false
			all = append(all, p)
		default:
			all = append(all, h.excusedProblem(g))
		}
	}
	return all
}

// broken returns the problems that break the cell.
func (h *hearing) broken() (all []Problem) {
	if len(h.best.held) == 0 {
		return nil
	}
	if p := h.halfDone(); p != nil {
		return []Problem{*p}
	}
	if h.second() > 0 {
		return []Problem{h.overlapProblem()}
	}
	if lost := h.wrong(h.best, compare.Lost); len(lost) > 0 {
		all = append(all, h.lost(lost))
	}
	if again := h.wrong(h.best, compare.Duplicated, state.Repeated); len(again) > 0 {
		all = append(all, h.duplicated(again))
	}
	if strange := h.wrong(h.best, compare.Unexpected); len(strange) > 0 && all == nil {
		all = append(all, h.unexpected(strange))
	}
	if all == nil { // otherwise a wrong value follows from those
		all = append(all, h.wrongValue(h.wrong(h.best, compare.WrongValue)))
	}
	return all
}

// excusedProblem says what differs for a request, and why that breaks nothing.
func (h *hearing) excusedProblem(g excused) Problem {
	p := Problem{
		Outcome: g.outcome, Breaks: g.outcome == cell.Stalled && h.base.Survey.Criteria.Strict, Sink: phrase.UserName(g.sink), Advice: g.advice, IsTrace: g.isTrace,
		Text: h.subject(g.request) + ", and " + g.why, Key: string(g.outcome) + g.advice,
	}
	if len(g.differences) > 0 {
		p.Text += ": " + h.differenceText(g.request, state.Merge(g.differences))
	}
	if h.second() == 0 {
		return p
	}
	if g.outcome == cell.Stalled { // no error has come
		p.Advice = h.cureForOverlap(h.sorted(g.request, state.Merge(g.differences))[0]).Advice
	}
	return h.withSecond(p)
}

// halfDone returns the problem of a request without a good response that has some of its effects and lacks others, or nil.
func (h *hearing) halfDone() *Problem {
	all := h.allowed
	_, failed := h.Choices(h.rec.Requests.Exchanges)
	for _, i := range failed {
		with := h.bestPlea(slices.DeleteFunc(slices.Clone(all), func(e *baseline.Expected) bool { return e.Statuses[i] == 0 }))
		without := h.bestPlea(slices.DeleteFunc(slices.Clone(all), func(e *baseline.Expected) bool { return e.Statuses[i] != 0 }))
		lacks := slices.DeleteFunc(h.wrong(with, compare.Lost, compare.WrongValue), func(d state.Difference) bool { return !slices.Contains(h.Effects[i], d.Sink) })
		has := h.wrong(without, compare.Unexpected, compare.Duplicated, compare.WrongValue)
		has = slices.DeleteFunc(has, func(d state.Difference) bool { return d.Kind == compare.WrongValue && !d.IsRightIn(with.Want) }) // another request may cause it
		if len(lacks) > 0 && len(has) > 0 {
			return new(h.describeHalf(i, has, lacks))
		}
	}
	return nil
}

// notes returns what the user should know about a cell, although it may be on purpose.
func (h *hearing) notes() (all []baseline.Note) {
	for _, d := range state.Merge(h.best.Differences) {
		if d.Kind == state.Repeated && h.Tolerates(d) {
			all = append(all, baseline.Note{Name: baseline.NoteRepeated, Text: fmt.Sprintf("after a fault, %s gets a record again, so its readers have to drop repeats: %s", phrase.PlaceName(d.Sink), h.whyRepeated())})
		}
	}
	strays := h.Lens.Strays(h.best.Want, h.got)
	for _, g := range h.best.excused {
		strays = slices.DeleteFunc(strays, func(sink string) bool { return sink == g.sink })
		all = append(all, g.undoneNotes(h.Requests[g.request].Route, sinksOf(g.differences)...)...)
		for _, d := range g.differences {
			if g.needsNote(d.Difference) {
				all = text.AppendNew(all, g.note(d.Difference))
			}
		}
	}
	for _, sink := range strays {
		if !slices.Contains(h.base.Survey.WrittenTables, sink) {
			all = append(all, baseline.StrayNote(sink))
		}
	}
	exchanges := h.rec.Requests.Exchanges
	hasFailed := func(i int) bool {
		return exchanges[i].Sends > 0 && (exchanges[i].Status == 0 || exchanges[i].Status >= 500 || exchanges[i].Denial != "") && recording.IsGood(h.Whole.Statuses[i])
	}
	if last := len(exchanges) - 1; last > h.hit && last != h.second() && hasFailed(last) {
		all = append(all, baseline.Note{Name: baseline.NoteStillFailing, Text: fmt.Sprintf("%s still fails some time after %s", h.Requests[last], h.rules.Trouble)})
	}
	return all
}

func (h *hearing) whyRepeated() string {
	if h.rec.Cell.Fault == cell.Disconnect {
		return "a producer without idempotence resends it if the response is lost"
	}
	return "the program had sent it, but had not yet marked it as sent"
}
