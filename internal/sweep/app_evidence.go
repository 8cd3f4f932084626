package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
)

// This file gathers the evidence for the differences of an application, whose units are requests.

// A plea is a match with the ruling on each of its differences.
type plea struct {
	match
	held    []state.Difference // that break a promise
	excused []excused
}

// An excused is the differences of one request that have one excuse.
type excused struct {
	*excuse
	request     int
	differences []state.Difference
}

// An inquiry has what is known about the differences from one expected state.
type inquiry struct {
	*hearing
	match
	owners  map[string][]int // by row
	fates   map[int]*excuse  // by request
	covered map[string]int   // how many missing rows the fates have explained, by row
}

// maxExamined is the number of differences for which an excuse is looked for. Any further one holds.
const maxExamined = 500

// plead rules on each difference from an expected state.
func (h *hearing) plead(e *Expected) plea {
	p := plea{match: h.closestOf([]*Expected{e}, h.got)}
	all := slices.DeleteFunc(slices.Concat(p.differences, h.lens.Asides(p.want, h.got)), func(d state.Difference) bool { return d.Kind == state.Repeated && h.tolerates(d) })
	q := &inquiry{hearing: h, match: p.match, owners: map[string][]int{}, fates: map[int]*excuse{}, covered: map[string]int{}}
	q.findFates(all[:min(len(all), maxExamined)])
	for n, d := range all {
		x, request := exhibit{Difference: d.Difference}, h.hit
		if x.mayRepeat, _ = h.promise(d.Sink); n < maxExamined {
			request = q.complete(&x, d)
		}
		why := x.excuse()
		if why == nil {
			p.held = append(p.held, d)
			continue
		}
		i := slices.IndexFunc(p.excused, func(g excused) bool { return g.request == request && *g.excuse == *why })
		if i < 0 {
			i, p.excused = len(p.excused), append(p.excused, excused{excuse: why, request: request})
		}
		p.excused[i].differences = append(p.excused[i].differences, d)
	}
	return p
}

// complete adds the evidence to an exhibit, and returns the request that it is about.
func (q *inquiry) complete(x *exhibit, d state.Difference) (request int) {
	if d.Kind == state.Repeated {
		return q.hit
	}
	if d.Kind == compare.WrongValue {
		w := q.writesOf(q.ownersOf(d), d.Sink)
		x.couldRepeat, x.Means = w.more || !w.areKnown, q.meaningOf(d)
		x.isRecounted = d.HasGrown() && (isTopic(d.Sink) || slices.Contains(q.polled, d.Sink) || w.areComplete() && !w.more)
	}
	request, fate := q.fateBehind(d)
	if fate != nil && fate.outcome != Undecided {
		x.undone = fate
		return request
	}
	if x.undone = cmp.Or(q.asHealed(d), fate, q.asUntried(), q.asOvertaken(d)); x.undone != fate {
		request = q.hit
	}
	return request
}

// ownersOf returns the requests that write the row of a difference without faults, or else the one with the fault.
func (q *inquiry) ownersOf(d state.Difference) []int {
	row, steps := d.Row(), q.expected.Steps
	if d.Kind == compare.Unexpected { // it may be that of a request which the state leaves out
		steps = q.whole.Steps
	}
	if _, ok := q.owners[row]; !ok {
		q.owners[row] = q.lens.Owners(steps, &d)
	}
	if len(q.owners[row]) == 0 {
		return []int{q.hit}
	}
	return q.owners[row]
}

// findFates finds the requests whose work the application has left undone on purpose, or may have.
func (q *inquiry) findFates(all []state.Difference) {
	set := func(request int, e *excuse) {
		if old := q.fates[request]; e != nil && q.expected.Statuses[request] != 0 && (old == nil || old.outcome == Undecided && e.outcome != Undecided) {
			q.fates[request] = e
		}
	}
	var lacking []int
	for _, d := range all {
		if d.Kind == compare.Duplicated || d.Kind == state.Repeated {
			continue
		}
		status := q.statusIn(d)
		for _, request := range q.ownersOf(d) {
			set(request, status)
			lacking = appendNew(lacking, request)
		}
	}
	holderOf := q.holders(all)
	for _, request := range lacking {
		set(request, heldIn(holderOf(request)))
		hasNothing := len(slices.DeleteFunc(slices.Clone(q.effects[request]), func(sink string) bool { return slices.Contains(sinksOf(all), sink) })) == 0
		if doubt := q.doubtAbout(request, q.rec.Requests.Exchanges[request]); doubt != "" && hasNothing { // a part of the work is wrong either way
			set(request, &excuse{outcome: Undecided, why: doubt, advice: "if that response reports a failure, let it have an error status; if not, the work is lost"})
		}
	}
}

// statusesIn returns the values of a row that differs which may be a status.
func (a *Application) statusesIn(d state.Difference, want state.View) []compare.Subject {
	switch d.Kind {
	case compare.WrongValue:
		return []compare.Subject{d.Subject}
	case compare.Unexpected:
		return a.lens.Novelties(&d, want)
	}
	return nil
}

// isFailure reports whether the user or a word calls a status a failure. A word does not count if the request also writes it without faults:
// to write CANCELLED is the job of a request that cancels an order.
func (b *Baseline) isFailure(request int, s compare.Subject) bool {
	words := failureWords(s.Got)
	if !compare.IsStatus(s.Field, s.Got) || words == nil {
		return b.Spec.namesStatus(s.Got)
	}
	for _, value := range b.App.lens.Written(b.App.whole.Steps, request) {
		if compare.IsStatus("", value) {
			words = slices.DeleteFunc(words, func(word string) bool { return slices.Contains(failureWords(value), word) })
		}
	}
	return len(words) > 0 || b.Spec.namesStatus(s.Got)
}

// hasGivenUp reports whether a state has a status that says so, and waiting does not help.
func (b *Baseline) hasGivenUp(request int, m match) bool {
	return slices.ContainsFunc(m.differences[:min(len(m.differences), maxExamined)], func(d state.Difference) bool {
		return slices.ContainsFunc(b.App.statusesIn(d, m.want), func(s compare.Subject) bool { return b.isFailure(request, s) })
	})
}

// statusIn returns the excuse for a row that has got a status which it never has without faults, or nil. A status without a known word needs the
// write that has set it, because a row may also have stayed as it was.
func (q *inquiry) statusIn(d state.Difference) (found *excuse) {
	owners := q.ownersOf(d)
	wasThere := slices.ContainsFunc(owners, func(request int) bool { return d.Role != compare.Unset && d.IsRightIn(q.before(q.expected, request)) })
	if wasThere || d.Role == compare.Bookkeeping || d.Role == compare.Echo {
		return nil
	}
	for _, s := range q.statusesIn(d, q.want) {
		request := owners[max(0, slices.Index(owners, q.hit))]
		isData := s.Role == compare.Unset || q.base.Spec.requests.Mentions(cmp.Or(s.Want, s.Got))
		switch {
		case q.base.isFailure(request, s):
			return withStatus(d.Sink, s, true)
		case !mayBeStatus(s) || s.Got == state.IsSet || isData || found != nil:
		case isTopic(d.Sink) || q.writesOf(owners, d.Sink).areComplete():
			found = withStatus(d.Sink, s, false)
		}
	}
	return found
}

// strays returns the sinks outside the usual flow that have more than they should. One that is named for failures may be in use without faults.
func (q *inquiry) strays(all []state.Difference) (sinks []string) {
	isNamed := func(sink string) bool {
		return state.IsForFailures(sink) || slices.Contains(q.base.Spec.GivenUp, userName(sink))
	}
	for _, sink := range q.lens.Strays(q.want, q.got) {
		isUsed := slices.Contains(q.base.Survey.WrittenTables, sink) || slices.Contains(q.base.first.Survey.WrittenTables, sink) || isTopic(sink) && q.want.Count(sink) > 0
		if !isEffects(sink) && (isNamed(sink) || !isUsed) {
			sinks = append(sinks, sink)
		}
	}
	for _, d := range all {
		if d.Kind == compare.Unexpected && isNamed(d.Sink) && !slices.Contains(q.effects[q.hit], d.Sink) {
			sinks = appendNew(sinks, d.Sink)
		}
	}
	return sinks
}

// holders returns a function that says which sink outside the usual flow has a request.
func (q *inquiry) holders(all []state.Difference) func(request int) compare.Holder {
	sinks, mayBeAny := compare.Run{}, compare.Run{}
	for _, sink := range q.strays(all) {
		sinks[sink] = q.rec.Outputs[sink]
		if isTopic(sink) || state.IsForFailures(sink) {
			mayBeAny[sink] = sinks[sink]
		}
	}
	if len(sinks) == 0 {
		return func(int) compare.Holder { return compare.Holder{} }
	}
	messages, givenUp := compare.NewIndex(q.lens.Messages(q.expected.Steps, q.rec.Outputs)), q.base.Spec.GivenUp
	strays := compare.NewStrays(messages, sinks, givenUp)
	strays.SharesIDs = true
	return func(request int) compare.Holder {
		if h := strays.Holder(request); h.Has > compare.HasNothing || request != q.hit {
			return h
		}
		if h := strays.Any(); h.Has >= compare.HasMark { // the id of the request may be in no output
			return h
		}
		return compare.NewStrays(messages, mayBeAny, givenUp).Any()
	}
}

// fated returns the requests with a fate, beginning with that of the fault, because several may have equal rows.
func (q *inquiry) fated() []int {
	return slices.SortedFunc(maps.Keys(q.fates), func(a, b int) int { return cmp.Compare(uint(a-q.hit), uint(b-q.hit)) })
}

// fateBehind returns the request whose fate explains a difference, and that fate. It is nil if there is none.
func (q *inquiry) fateBehind(d state.Difference) (request int, _ *excuse) {
	var doubtful *excuse
	for _, i := range q.fated() {
		fate, owners := q.fates[i], q.ownersOf(d)
		isOwner := slices.Contains(owners, i)
		switch {
		case d.Kind == compare.Lost && q.covered[d.Row()] < q.rowsNeeding(i, d):
			q.covered[d.Row()]++
			return i, fate
		case d.Kind == compare.Lost, d.Kind == compare.Duplicated:
		case slices.ContainsFunc(q.statesWithout(i), d.IsRightIn), d.Sink == fate.sink && d.Kind == compare.Unexpected && fate.outcome == Moved:
			return i, fate
		case !isOwner || q.meaningOf(d) == compare.Duplicated || fate.outcome != GivenUp && q.isWrittenAgain(d):
		case d.Excess == 0 || len(owners) == 1:
			return i, fate
		default:
			request, doubtful = i, &excuse{
				outcome: Undecided, sink: fate.sink, why: fate.why + ", while other requests add to the same amount", isTrace: fate.isTrace,
				advice: cmp.Or(fate.advice, "check that the amount lacks only what was given up or moved"),
			}
		}
	}
	return request, doubtful
}

// isWrittenAgain reports whether a row that is not expected may be a duplicate with another number: its statement has run again, and it has no status.
func (q *inquiry) isWrittenAgain(d state.Difference) bool {
	return d.Kind == compare.Unexpected && q.writesOf(q.ownersOf(d), d.Sink).more && !slices.ContainsFunc(q.statusesIn(d, q.want), mayBeStatus)
}

// rowsNeeding returns how many rows like a missing one there would not be without the requests with a fate, up to one of them.
func (q *inquiry) rowsNeeding(upTo int, d state.Difference) (n int) {
	all := q.fated()
	for _, request := range all[:slices.Index(all, upTo)+1] {
		own := d.Growth(q.before(q.expected, request), q.expected.Steps[request])
		for _, without := range q.statesWithout(request) {
			own = max(own, min(1, d.Growth(without, q.want)))
		}
		n += own
	}
	return n
}

// statesWithout returns the end of the run that leaves a request out, and otherwise only what depends on it. There may be none.
func (a *Application) statesWithout(request int) []state.View {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	run := a.others.runs[fmt.Sprint([]int{request})]
	if run == nil || run.expected == nil {
		return nil
	}
	return run.expected.Steps[len(run.expected.Steps)-1:]
}

// meaningOf returns Duplicated if a wrong amount has that of the request with the fault more than once, and Lost if it lacks it.
func (q *inquiry) meaningOf(d state.Difference) compare.Kind {
	if d.Excess == 0 {
		return ""
	}
	for _, without := range q.statesWithout(q.hit) {
		if d.IsRightIn(without) {
			return compare.Lost
		}
		amount, _ := strconv.ParseFloat(d.Want, 64)
		for _, other := range q.lens.Compare(without, q.want) {
			if before, err := strconv.ParseFloat(other.Want, 64); err == nil && other.Field == d.Field && other.IsAsWanted(&d) {
				amount -= before
			}
		}
		if d.IsMultiple(amount) {
			return compare.Duplicated
		}
	}
	return ""
}

// writes says how the statements that have changed a sink compare with those without faults.
type writes struct {
	areKnown    bool
	more, fewer bool // of some statement
	unusual     bool // one has changed the sink that never does without faults
}

// areComplete reports whether the application has made all its usual writes, or another one.
func (w writes) areComplete() bool { return w.areKnown && (!w.fewer || w.unusual) }

func (h *hearing) writesOf(requests []int, sink string) (w writes) {
	count := func(r *Recording, run *story.Run) map[string]int {
		n := map[string]int{}
		for _, i := range requests {
			x := r.Requests.Exchanges[i]
			for _, s := range run.Between(x.Began, x.Ended, writesTo(sink, r.Name), nil).Steps {
				if s.ToSink && s.Took {
					n[s.WholeText()]++
				}
			}
		}
		return n
	}
	if h.faulty == nil || h.base.usual == nil {
		return w
	}
	usual, got := count(h.usual, h.base.usual), count(h.rec, h.faulty)
	for statement, n := range usual {
		w.areKnown, w.more, w.fewer = true, w.more || got[statement] > n, w.fewer || got[statement] < n
		delete(got, statement)
	}
	w.unusual = len(got) > 0
	return w
}

// asHealed explains what the restart at the end has corrected, if nothing is missing then. What that has repeated does not count, because it is a second fault.
func (q *inquiry) asHealed(d state.Difference) *excuse {
	if q.restarted == nil {
		return nil
	}
	isLost := func(d state.Difference) bool { return d.Kind == compare.Lost }
	after := q.closestOf([]*Expected{q.expected}, q.restarted)
	remains := func(other state.Difference) bool { return other.Kind == d.Kind && other.Row() == d.Row() }
	isDone := after.isRight() || slices.ContainsFunc(q.differences, isLost) && !slices.ContainsFunc(after.differences, isLost)
	if !q.closestOf(q.rec.Requests.Expected, q.restarted).isRight() && (!isDone || slices.ContainsFunc(after.differences, remains)) {
		return nil
	}
	return &excuse{
		outcome: Stalled, why: "its work was done only after a restart, which followed a silence of " + q.rec.Silence.Round(time.Second).String(),
		advice: "let a process exit after an error from which it does not recover, or fail its health check; if it retries later, use --wait",
	}
}

var untriedStates = &excuse{
	outcome: Undecided, why: "so many requests have failed that not all states were tried which they allow", advice: "find out why the later requests fail, or send fewer",
}

func (q *inquiry) asUntried() *excuse {
	if q.rec.Requests.IsUndecided {
		return untriedStates
	}
	return nil
}

// asOvertaken explains a wrong value by the order of the work, if only values differ.
func (q *inquiry) asOvertaken(d state.Difference) *excuse {
	isRow := func(other state.Difference) bool { return other.Kind != compare.WrongValue && !q.tolerates(other) }
	if !q.rec.Requests.Overtaken || d.Role == compare.Unset || q.meaningOf(d) == compare.Duplicated || slices.ContainsFunc(q.differences, isRow) {
		return nil
	}
	return &excuse{outcome: Undecided, why: "its effects came after those of later requests", advice: "if the application only takes longer to recover, use --wait"}
}
