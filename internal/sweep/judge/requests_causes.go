package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file puts the problems of an application into words. It does not blame the process that the fault has hit, because another may have
// done the damage. It states the response, the fault, who else has exited, and who usually writes what is wrong.

// subject returns a request with its response.
func (h *hearing) subject(request int) string {
	return h.Requests[request].String() + " " + h.rec.Requests.Exchanges[request].String()
}

// ownerOf returns the request that a difference is about. If several have such rows, that is the one with the fault.
func (h *hearing) ownerOf(d state.Difference) int {
	e := h.best.Expected
	isOwner := func(i int) bool { return d.IsMadeBy(h.Before(e, i), e.Steps[i]) }
	if isOwner(h.hit) || d.Kind != compare.Lost && d.Kind != compare.Duplicated && slices.Contains(h.Effects[h.hit], d.Sink) {
		return h.hit
	}
	for i := range h.Requests {
		if isOwner(i) {
			return i
		}
	}
	return h.hit
}

// inFlowOrder returns the request that some differences are about, and those of them that it has, in the order of its writes.
func (h *hearing) inFlowOrder(all []state.Difference) (request int, own []state.Difference) {
	request = h.ownerOf(all[0])
	if slices.ContainsFunc(all, func(d state.Difference) bool { return h.ownerOf(d) == h.hit }) {
		request = h.hit
	}
	own = slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool { return h.ownerOf(d) != request })
	return request, h.sorted(request, own)
}

func (h *hearing) sorted(request int, all []state.Difference) []state.Difference {
	position := func(d state.Difference) uint { return uint(slices.Index(h.Effects[request], d.Sink)) }
	slices.SortStableFunc(all, func(a, b state.Difference) int { return cmp.Compare(position(a), position(b)) })
	return all
}

func sinksOf(all []state.Difference) (sinks []string) {
	for _, d := range all {
		sinks = text.AppendNew(sinks, d.Sink)
	}
	return sinks
}

// problem returns a problem that breaks its cell. what follows the request and its response.
func (h *hearing) problem(o cell.Outcome, request int, d state.Difference, what string, c cause.Cause) Problem {
	r, harm := h.Requests[request], map[cell.Outcome]story.Harm{cell.Lost: story.Missing, cell.HalfDone: story.Missing, cell.Duplicated: story.Repeated}[o]
	p := Problem{
		Outcome: o, Breaks: true, Sink: phrase.UserName(d.Sink), Records: d.Rows, Names: []string{r.String()}, Advice: c.Advice,
		Mistake: c.Mistake, Process: c.Process, Reach: c.Reach,
		Text:  h.subject(request) + what + ": " + h.rules.Moment,
		Cause: r.Route + " " + h.rec.Requests.Exchanges[request].String() + what, Because: phrase.JoinClauses(c.Text, h.context(request, d)),
		Key: fmt.Sprint(r.Route, "\n", d.Sink, "\n", c.Advice),
	}
	if request == h.hit {
		p.Story = h.story(request, d.Sink, harm)
	}
	if harm == story.Missing && h.rec.Requests.Restarted != nil {
		p.Evidence = fmt.Sprintf("still missing after a silence of %s, SIGTERM and a restart; %s", h.rec.Silence.Round(time.Second), errorOrWait(h.rec))
	}
	if harm == story.Missing && h.rec.Killed {
		p.Because = phrase.JoinClauses(p.Because, "the sweep then killed "+phrase.NameOf(h.rec.Cell.Process)+", because only its memory could have the request")
	}
	return p
}

// context names the usual writer of a sink, and the processes that have exited by themselves.
func (h *hearing) context(request int, d state.Difference) string {
	var facts []string
	if w := h.writerOfRows(request, d); w.process != "" && h.base.Spec.ProcessCount() > 1 {
		facts = append(facts, "without faults "+w.process+" writes to "+phrase.PlaceName(d.Sink))
	}
	for _, a := range h.rec.Acts {
		if a.Kind == trace.Exited && a.Seconds >= h.rec.Requests.Exchanges[h.hit].Began {
			facts = text.AppendNew(facts, strings.Replace(a.Text, "the program exits", phrase.NameOf(a.Process)+" exited", 1))
		}
	}
	return strings.Join(facts, "; ")
}

func (h *hearing) story(request int, sink string, harm story.Harm) *story.Story {
	if h.faulty == nil || h.base.Usual == nil {
		return nil
	}
	x, y := h.Usual.Requests.Exchanges[request], h.rec.Requests.Exchanges[request]
	usual := h.base.Usual.Between(x.Began, x.Ended, recording.WritesTo(sink, h.Usual.Name), nil)
	if h.second() == request+1 { // the sweep has waited for the work of both after the second
		y.Ended = h.rec.Requests.Exchanges[h.second()].Ended
	}
	faulty := h.faulty.Between(y.Began, y.Ended, recording.WritesTo(sink, h.rec.Name), usual)
	if h.second() > 0 {
		faulty.SetAsideMeanwhile()
	}
	return story.Tell(h.Requests[request].String(), "in "+phrase.PlaceName(sink), usual, faulty, harm)
}

func (h *hearing) lost(all []state.Difference) Problem {
	request, own := h.inFlowOrder(all)
	has := slices.DeleteFunc(slices.Clone(h.Effects[request]), func(sink string) bool {
		return slices.ContainsFunc(h.best.Differences, func(d state.Difference) bool { return d.Sink == sink && d.Kind != state.Repeated })
	})
	p := h.problem(cell.Lost, request, own[0], ", but it "+h.lackText(request, own), h.cureForMissing(request, own[0].Sink, h.writerOfRows(request, own[0]), has))
	if values := h.wrong(h.best, compare.WrongValue); len(values) > 0 {
		p.Because = strings.TrimSuffix(h.valueText(values[0])+"; "+p.Because, "; ")
	}
	return p
}

// isPartial reports whether a sink has some of the rows that a request adds.
func (h *hearing) isPartial(request int, d state.Difference) bool {
	return d.Kind == compare.Lost && d.Rows < h.added(request, d.Sink)
}

func (h *hearing) added(request int, sink string) int {
	return h.Whole.Steps[request].Count(sink) - h.Before(h.Whole, request).Count(sink)
}

// lackText says where the rows of a request are missing, as in: is not in topic "orders".
func (h *hearing) lackText(request int, lost []state.Difference) string {
	var parts, absent []string
	for _, d := range lost {
		if h.isPartial(request, d) {
			parts = append(parts, fmt.Sprintf("lacks %d of its %d in %s", d.Rows, h.added(request, d.Sink), phrase.PlaceName(d.Sink)))
		} else {
			absent = append(absent, d.Sink)
		}
	}
	if absent != nil {
		parts = slices.Insert(parts, 0, "is not in "+text.JoinOr(phrase.PlaceNames(absent)))
	}
	return strings.Join(parts[:min(len(parts), phrase.MaxListed)], ", and ")
}

func (h *hearing) describeHalf(request int, has, lacks []state.Difference) Problem {
	lacks = h.sorted(request, lacks)
	missing := slices.DeleteFunc(slices.Clone(lacks), func(d state.Difference) bool { return d.Kind != compare.Lost })
	present := sinksOf(h.sorted(request, has))
	what := ". It is in " + phrase.PlaceList(present)
	if len(missing) == 0 {
		return h.problem(cell.HalfDone, request, lacks[0], what+", but "+h.valueText(lacks[0]), h.cureForMissing(request, lacks[0].Sink, h.writerOfRows(request, lacks[0]), present))
	}
	lack := h.lackText(request, missing)
	what += ", and " + strings.TrimPrefix(lack, "is ")
	if slices.ContainsFunc(missing, func(d state.Difference) bool { return slices.Contains(present, d.Sink) }) {
		what = ". It has some of its effects, but " + lack
	}
	return h.problem(cell.HalfDone, request, missing[0], what, h.cureForMissing(request, missing[0].Sink, h.writerOfRows(request, missing[0]), present))
}

func (h *hearing) duplicated(all []state.Difference) Problem {
	request, own := h.inFlowOrder(all)
	return h.problem(cell.Duplicated, request, own[0], ", and it is more than once in "+phrase.PlaceList(sinksOf(own)), h.cureForRepeat(request, own[0]))
}

func (h *hearing) unexpected(all []state.Difference) Problem {
	request, own := h.inFlowOrder(all)
	var c cause.Cause
	if h.wasRepeated(request, own[0].Sink) {
		c = h.cureForRepeat(request, own[0])
	}
	c.Advice = cmp.Or(c.Advice, "if that may differ, use "+phrase.IgnoreFlag(phrase.UserName(own[0].Sink)))
	return h.problem(cell.Unexpected, request, own[0], ", and "+strangeText(own[0]), c)
}

// wasRepeated reports whether the run has more writes to a sink than one without faults.
func (h *hearing) wasRepeated(request int, sink string) bool {
	return h.writesOf([]int{request}, sink).more
}

// wasRepeatedLater is wasRepeated for a retry that has come during a later request.
func (h *hearing) wasRepeatedLater(request int, sink string) bool {
	var later []int
	for i := request; i < len(h.Requests); i++ {
		later = append(later, i)
	}
	w := h.writesOf(later, sink)
	return w.more && !w.fewer
}

// differenceText says how the state differs for a request.
func (h *hearing) differenceText(request int, all []state.Difference) string {
	var parts []string
	if lost := slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool { return d.Kind != compare.Lost }); len(lost) > 0 {
		parts = append(parts, "it "+h.lackText(request, h.sorted(request, lost)))
	}
	for _, d := range all {
		switch d.Kind {
		case compare.WrongValue:
			parts = append(parts, h.valueText(d))
		case compare.Unexpected:
			parts = append(parts, strangeText(d))
		}
	}
	return strings.Join(parts[:min(len(parts), phrase.MaxListed)], "; ")
}

func strangeText(d state.Difference) string {
	return fmt.Sprintf("%s has %s that no run without faults has", phrase.PlaceName(d.Sink), text.Plural(d.Rows, "row"))
}

func (h *hearing) wrongValue(all []state.Difference) Problem {
	request, own := h.inFlowOrder(all)
	d := own[0]
	missing, w := h.firstMissing(request)
	var c cause.Cause
	switch {
	case h.wasRepeated(request, d.Sink), h.wasRepeatedLater(request, d.Sink):
		c = h.cureForRepeat(request, d)
	case missing != "":
		c = h.cureForMissing(request, d.Sink, w, slices.DeleteFunc(slices.Clone(h.Effects[request]), func(sink string) bool { return slices.Contains(sinksOf(all), sink) }))
		c.Text = cmp.Or(c.Text, phrase.NameOf(w.process)+" has left out "+phrase.Quote(missing))
	case phrase.IsTable(d.Sink) && d.Excess == 0 && !h.isOwnWord(d.Want): // otherwise the input decides the value
		c.Advice = "if that column may differ, use " + phrase.IgnoreFlag(compare.FieldName(d.Sink, d.Field))
	case phrase.IsEffects(d.Sink) && d.Excess != 0:
		c.Advice = "probably a counter was changed twice, or not at all: change it in one atomic step with a mark that the event is handled"
	}
	p := h.problem(cell.WrongValue, request, d, ", but "+h.valueText(d), c)
	if d.Excess != 0 {
		p.Direction = phrase.Direction(d.Excess > 0)
	}
	return p
}

// isOwnWord reports whether the user has written a word in --effects or in a request.
func (h *hearing) isOwnWord(word string) bool {
	s := h.base.Spec
	return strings.Contains(s.Effects, word) || s.RequestFile.Mentions(word)
}

// valueText describes a wrong value. It leaves out those of a field such as a token.
func (h *hearing) valueText(d state.Difference) string {
	show := func(value string) string {
		if value == state.IsSet {
			return value
		}
		return phrase.ShownValue(d.Subject, value)
	}
	isOwn := func(value string) bool { return value == "" || h.isOwnWord(value) }
	isSecret := phrase.IsSecretValue(d.Subject) && !(phrase.IsEffects(d.Sink) && isOwn(d.Got) && isOwn(d.Want))
	if i := slices.IndexFunc(d.Beside, h.isOwnWord); i >= 0 && phrase.IsEffects(d.Sink) { // a line has no names of fields
		d.Field += " of the line with " + phrase.Quote(d.Beside[i])
	}
	if isSecret {
		return fmt.Sprintf("%s in %s is not as without faults", d.Field, phrase.PlaceName(d.Sink))
	}
	return fmt.Sprintf("%s in %s is %s, and %s without faults", d.Field, phrase.PlaceName(d.Sink), show(d.Got), show(d.Want))
}
