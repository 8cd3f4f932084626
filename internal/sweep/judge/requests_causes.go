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
func (end *endState) subject(request int) string {
	return end.Requests[request].String() + " " + end.rec.Requests.Exchanges[request].String()
}

// ownerOf returns the request that a difference is about. If several have such rows, that is the one with the fault.
func (end *endState) ownerOf(d state.Difference) int {
	e := end.best.Expected
	isOwner := func(i int) bool { return d.IsMadeBy(end.Before(e, i), e.Steps[i]) }
	if isOwner(end.hit) || d.Kind != compare.Lost && d.Kind != compare.Duplicated && slices.Contains(end.Effects[end.hit], d.Sink) {
		return end.hit
	}
	for i := range end.Requests {
		if isOwner(i) {
			return i
		}
	}
	return end.hit
}

// inFlowOrder returns the request that some differences are about, and those of them that it has, in the order of its writes.
func (end *endState) inFlowOrder(all []state.Difference) (request int, own []state.Difference) {
	request = end.ownerOf(all[0])
	if slices.ContainsFunc(all, func(d state.Difference) bool { return end.ownerOf(d) == end.hit }) {
		request = end.hit
	}
	own = slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool { return end.ownerOf(d) != request })
	return request, end.sorted(request, own)
}

func (end *endState) sorted(request int, all []state.Difference) []state.Difference {
	position := func(d state.Difference) uint { return uint(slices.Index(end.Effects[request], d.Sink)) }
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
func (end *endState) problem(o cell.Outcome, request int, d state.Difference, what string, c cause.Cause) Problem {
	r, harm := end.Requests[request], map[cell.Outcome]story.Harm{cell.Lost: story.Missing, cell.HalfDone: story.Missing, cell.Duplicated: story.Repeated}[o]
	p := Problem{
		Outcome: o, Breaks: true, Sink: phrase.UserName(d.Sink), Records: d.Rows, Names: []string{r.String()}, Advice: c.Advice,
		Mistake: c.Mistake, Process: c.Process, Reach: c.Reach,
		Text:  end.subject(request) + what + ": " + end.rules.Moment,
		Cause: r.Route + " " + end.rec.Requests.Exchanges[request].String() + what, Because: phrase.JoinClauses(c.Text, end.context(request, d)),
		Key: fmt.Sprint(r.Route, "\n", d.Sink, "\n", c.Advice),
	}
	if request == end.hit {
		p.Story = end.story(request, d.Sink, harm)
	}
	if harm == story.Missing && end.rec.Requests.Restarted != nil {
		p.Evidence = fmt.Sprintf("still missing after a silence of %s, SIGTERM and a restart; %s", end.rec.Silence.Round(time.Second), errorOrWait(end.rec))
	}
	if harm == story.Missing && end.rec.Killed {
		p.Because = phrase.JoinClauses(p.Because, "the sweep then killed "+phrase.NameOf(end.rec.Cell.Process)+", because only its memory could have the request")
	}
	return p
}

// context names the usual writer of a sink, and the processes that have exited by themselves.
func (end *endState) context(request int, d state.Difference) string {
	var facts []string
	if w := end.writerOfRows(request, d); w.process != "" && end.base.Spec.ProcessCount() > 1 {
		facts = append(facts, "without faults "+w.process+" writes to "+phrase.PlaceName(d.Sink))
	}
	for _, a := range end.rec.Acts {
		if a.Kind == trace.Exited && a.Seconds >= end.rec.Requests.Exchanges[end.hit].Began {
			facts = text.AppendNew(facts, strings.Replace(a.Text, "the program exits", phrase.NameOf(a.Process)+" exited", 1))
		}
	}
	return strings.Join(facts, "; ")
}

func (end *endState) story(request int, sink string, harm story.Harm) *story.Story {
	if end.faulty == nil || end.base.Usual == nil {
		return nil
	}
	x, y := end.Usual.Requests.Exchanges[request], end.rec.Requests.Exchanges[request]
	usual := end.base.Usual.Between(x.Began, x.Ended, recording.WritesTo(sink, end.Usual.Name), nil)
	if end.second() == request+1 { // the sweep has waited for the work of both after the second
		y.Ended = end.rec.Requests.Exchanges[end.second()].Ended
	}
	faulty := end.faulty.Between(y.Began, y.Ended, recording.WritesTo(sink, end.rec.Name), usual)
	if end.second() > 0 {
		faulty.SetAsideMeanwhile()
	}
	return story.Tell(end.Requests[request].String(), phrase.OutputIn(sink), usual, faulty, harm)
}

func (end *endState) lost(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	has := slices.DeleteFunc(slices.Clone(end.Effects[request]), func(sink string) bool {
		return slices.ContainsFunc(end.best.Differences, func(d state.Difference) bool { return d.Sink == sink && d.Kind != state.Repeated })
	})
	p := end.problem(cell.Lost, request, own[0], ", but it "+end.lackText(request, own), end.cureForMissing(request, own[0].Sink, end.writerOfRows(request, own[0]), has))
	if values := end.wrong(end.best, compare.WrongValue); len(values) > 0 {
		p.Because = strings.TrimSuffix(end.valueText(values[0])+"; "+p.Because, "; ")
	}
	return p
}

// isPartial reports whether a sink has some of the rows that a request adds.
func (end *endState) isPartial(request int, d state.Difference) bool {
	return d.Kind == compare.Lost && d.Rows < end.added(request, d.Sink)
}

func (end *endState) added(request int, sink string) int {
	return end.Whole.Steps[request].Count(sink) - end.Before(end.Whole, request).Count(sink)
}

// lackText says where the rows of a request are missing, as in: is not in topic "orders".
func (end *endState) lackText(request int, lost []state.Difference) string {
	var parts, absent []string
	for _, d := range lost {
		if end.isPartial(request, d) {
			parts = append(parts, fmt.Sprintf("lacks %d of its %d in %s", d.Rows, end.added(request, d.Sink), phrase.PlaceName(d.Sink)))
		} else {
			absent = append(absent, d.Sink)
		}
	}
	if absent != nil {
		parts = slices.Insert(parts, 0, "is not in "+text.JoinOr(phrase.PlaceNames(absent)))
	}
	return strings.Join(parts[:min(len(parts), phrase.MaxListed)], ", and ")
}

func (end *endState) describeHalf(request int, has, lacks []state.Difference) Problem {
	lacks = end.sorted(request, lacks)
	missing := slices.DeleteFunc(slices.Clone(lacks), func(d state.Difference) bool { return d.Kind != compare.Lost })
	present := sinksOf(end.sorted(request, has))
	what := ". It is in " + phrase.PlaceList(present)
	if len(missing) == 0 {
		return end.problem(cell.HalfDone, request, lacks[0], what+", but "+end.valueText(lacks[0]), end.cureForMissing(request, lacks[0].Sink, end.writerOfRows(request, lacks[0]), present))
	}
	lack := end.lackText(request, missing)
	what += ", and " + strings.TrimPrefix(lack, "is ")
	if slices.ContainsFunc(missing, func(d state.Difference) bool { return slices.Contains(present, d.Sink) }) {
		what = ". It has some of its effects, but " + lack
	}
	return end.problem(cell.HalfDone, request, missing[0], what, end.cureForMissing(request, missing[0].Sink, end.writerOfRows(request, missing[0]), present))
}

func (end *endState) duplicated(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	return end.problem(cell.Duplicated, request, own[0], ", and it is more than once in "+phrase.PlaceList(sinksOf(own)), end.cureForRepeat(request, own[0]))
}

func (end *endState) unexpected(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	var c cause.Cause
	if end.wasRepeated(request, own[0].Sink) {
		c = end.cureForRepeat(request, own[0])
	}
	c.Advice = cmp.Or(c.Advice, "if that may differ, use "+phrase.IgnoreFlag(phrase.UserName(own[0].Sink)))
	return end.problem(cell.Unexpected, request, own[0], ", and "+unexpectedText(own[0]), c)
}

// wasRepeated reports whether the run has more writes to a sink than one without faults.
func (end *endState) wasRepeated(request int, sink string) bool {
	return end.compareWrites([]int{request}, sink).more
}

// wasRepeatedLater is wasRepeated for a retry that has come during a later request.
func (end *endState) wasRepeatedLater(request int, sink string) bool {
	var later []int
	for i := request; i < len(end.Requests); i++ {
		later = append(later, i)
	}
	w := end.compareWrites(later, sink)
	return w.more && !w.fewer
}

// differenceText says how the state differs for a request.
func (end *endState) differenceText(request int, all []state.Difference) string {
	var parts []string
	if lost := slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool { return d.Kind != compare.Lost }); len(lost) > 0 {
		parts = append(parts, "it "+end.lackText(request, end.sorted(request, lost)))
	}
	for _, d := range all {
		switch d.Kind {
		case compare.WrongValue:
			parts = append(parts, end.valueText(d))
		case compare.Unexpected:
			parts = append(parts, unexpectedText(d))
		}
	}
	return strings.Join(parts[:min(len(parts), phrase.MaxListed)], "; ")
}

func unexpectedText(d state.Difference) string {
	return fmt.Sprintf("%s has %s that no run without faults has", phrase.PlaceName(d.Sink), text.Plural(d.Rows, "row"))
}

func (end *endState) wrongValue(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	d := own[0]
	missing, w := end.firstMissing(request)
	var c cause.Cause
	switch {
	case end.wasRepeated(request, d.Sink), end.wasRepeatedLater(request, d.Sink):
		c = end.cureForRepeat(request, d)
	case missing != "":
		c = end.cureForMissing(request, d.Sink, w, slices.DeleteFunc(slices.Clone(end.Effects[request]), func(sink string) bool { return slices.Contains(sinksOf(all), sink) }))
		c.Text = cmp.Or(c.Text, phrase.NameOf(w.process)+" has left out "+phrase.Quote(missing))
	case phrase.IsTable(d.Sink) && d.Excess == 0 && !end.isOwnWord(d.Want): // otherwise the input decides the value
		c.Advice = "if that column may differ, use " + phrase.IgnoreFlag(compare.FieldName(d.Sink, d.Field))
	case phrase.IsEffects(d.Sink) && d.Excess != 0:
		c.Advice = "probably a counter was changed twice, or not at all: change it in one atomic step with a mark that the event is handled"
	}
	p := end.problem(cell.WrongValue, request, d, ", but "+end.valueText(d), c)
	if d.Excess != 0 {
		p.Direction = phrase.Direction(d.Excess > 0)
	}
	return p
}

// isOwnWord reports whether the user has written a word in --effects or in a request.
func (end *endState) isOwnWord(word string) bool {
	s := end.base.Spec
	return strings.Contains(s.Effects, word) || s.RequestFile.Mentions(word)
}

// valueText describes a wrong value. It leaves out those of a field such as a token.
func (end *endState) valueText(d state.Difference) string {
	show := func(value string) string {
		if value == state.IsSet {
			return value
		}
		return phrase.ShownValue(d.Subject, value)
	}
	isOwn := func(value string) bool { return value == "" || end.isOwnWord(value) }
	isSecret := phrase.IsSecretValue(d.Subject) && !(phrase.IsEffects(d.Sink) && isOwn(d.Got) && isOwn(d.Want))
	if i := slices.IndexFunc(d.Beside, end.isOwnWord); i >= 0 && phrase.IsEffects(d.Sink) { // a line has no names of fields
		d.Field += " of the line with " + phrase.Quote(d.Beside[i])
	}
	if isSecret {
		return fmt.Sprintf("%s in %s is not as without faults", d.Field, phrase.PlaceName(d.Sink))
	}
	return fmt.Sprintf("%s in %s is %s, and %s without faults", d.Field, phrase.PlaceName(d.Sink), show(d.Got), show(d.Want))
}
