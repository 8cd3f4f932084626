package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file puts the problems of an application into words. It does not blame the process that the fault has hit, because another may have
// done the damage. It states the response, the fault, who else has exited, and who usually writes what is wrong.

// subject returns a request with its response.
func (end *endState) subject(request int) string {
	return end.Requests[request].String() + " " + end.rec.Requests.Exchanges[request].String()
}

// ownerOf returns the request that a difference is about. In doubt, that is the request that the fault has hit.
func (end *endState) ownerOf(d state.Difference) int {
	e := end.best.Expected
	addsRow := func(request int) bool { return d.IsMadeBy(end.Before(e, request), e.Steps[request]) }
	if addsRow(end.hit) {
		return end.hit
	}
	isLostOrDuplicated := d.Kind == compare.Lost || d.Kind == compare.Duplicated
	if !isLostOrDuplicated && slices.Contains(end.Effects[end.hit], d.Sink) {
		return end.hit // for example, it has spoiled a balance that a later request updates, too
	}
	for request := range end.Requests {
		if addsRow(request) {
			return request
		}
	}
	return end.hit
}

// inFlowOrder chooses the request to report for a list of differences, and prefers the request that the fault has hit.
// It also returns the differences of that request, in the order of its writes.
func (end *endState) inFlowOrder(all []state.Difference) (request int, own []state.Difference) {
	request = end.ownerOf(all[0])
	if slices.ContainsFunc(all, func(d state.Difference) bool { return end.ownerOf(d) == end.hit }) {
		request = end.hit
	}
	own = lists.Filter(all, func(d state.Difference) bool { return end.ownerOf(d) == request })
	return request, end.sorted(request, own)
}

// sorted sorts differences in place, in the order in which a request writes to their sinks. Other sinks come last.
func (end *endState) sorted(request int, all []state.Difference) []state.Difference {
	sinks := end.Effects[request]
	position := func(d state.Difference) int {
		if i := slices.Index(sinks, d.Sink); i >= 0 {
			return i
		}
		return len(sinks)
	}
	slices.SortStableFunc(all, func(a, b state.Difference) int { return cmp.Compare(position(a), position(b)) })
	return all
}

func sinksOf(all []state.Difference) (sinks []string) {
	for _, d := range all {
		sinks = text.AppendNew(sinks, d.Sink)
	}
	return sinks
}

// problem returns a problem that breaks its cell. Its text is the request, the response, and the clause in what, such as ", but it is not in ...".
func (end *endState) problem(o cell.Outcome, request int, d state.Difference, what string, c cause.Cause) Problem {
	r, harm := end.Requests[request], harmOf(o)
	p := Problem{
		Outcome: o, IsWrong: true, Sink: phrase.UserName(d.Sink), Records: d.Rows, Names: []string{r.String()},
		Advice: c.Advice, Mistake: c.Mistake, Process: c.Process, Reach: c.Reach, LeadsToRetry: c.Retries,
		Text:  end.subject(request) + what + ": " + end.rules.Moment,
		Cause: r.Route + " " + end.rec.Requests.Exchanges[request].String() + what,
		Key:   fmt.Sprint(r.Route, "\n", d.Sink, "\n", c.Advice),
	}
	p.SetBecause(phrase.Say(c.Text, end.context(request, d)))
	if request == end.hit {
		p.Story = end.story(request, d.Sink, harm)
	}
	if harm == story.Missing && end.rec.Requests.Restarted != nil {
		p.Evidence = fmt.Sprintf("still missing after a silence of %s, SIGTERM and a restart; %s", end.rec.Silence.Round(time.Second), errorOrWait(end.rec, end.base.Spec.Wait))
	}
	if harm == story.Missing && end.rec.Killed {
		p.AddReason("the sweep then killed " + phrase.NameOf(end.rec.Cell.Process) + ", because only its memory could have the request")
	}
	return p
}

func harmOf(o cell.Outcome) story.Harm {
	switch o {
	case cell.Lost, cell.HalfDone:
		return story.Missing
	case cell.Duplicated:
		return story.Repeated
	}
	return story.Other
}

// context names the usual writer of a sink, and the processes that have exited by themselves.
func (end *endState) context(request int, d state.Difference) string {
	var facts []string
	if w := end.writerOfRows(request, d); w.process != "" && end.base.Spec.ProcessCount() > 1 {
		facts = append(facts, "without faults "+w.process+" writes to "+phrase.PlaceName(d.Sink))
	}
	for _, a := range end.rec.Acts {
		if a.Kind == trace.Exited && a.Seconds >= end.rec.Requests.Exchanges[end.hit].Began {
			facts = text.AppendNew(facts, fmt.Sprintf("%s exited with code %d", phrase.NameOf(a.Process), a.ExitCode))
		}
	}
	return strings.Join(facts, "; ")
}

// story returns the steps of a request beside its steps without faults, or nil if a trace is incomplete.
func (end *endState) story(request int, sink string, harm story.Harm) *story.Story {
	if end.faulty == nil || end.base.Usual == nil {
		return nil
	}
	x := end.Usual.Requests.Exchanges[request]
	usual := end.base.Usual.Between(x.Began, x.Ended, recording.WritesTo(sink, end.Usual.Name), nil)

	exchanges := end.rec.Requests.Exchanges
	began, ended := exchanges[request].Began, exchanges[request].Ended
	if next := request + 1; next == end.second() { // the two overlap, and the sweep has waited for the work of both after the second
		ended = exchanges[next].Ended
	}
	faulty := end.faulty.Between(began, ended, recording.WritesTo(sink, end.rec.Name), usual)
	if end.overlaps() {
		faulty.SetAsideMeanwhile()
	}
	return story.Tell(end.Requests[request].String(), phrase.OutputIn(sink), usual, faulty, harm)
}

// lost returns the problem for missing rows. The advice is about the first write that the request lacks.
func (end *endState) lost(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	first := own[0]
	damage := lists.Filter(end.best.Differences, func(d state.Difference) bool { return d.Kind != state.Repeated })
	cure := end.cureForMissing(request, first.Sink, end.writerOfRows(request, first), end.intactSinks(request, damage))
	p := end.problem(cell.Lost, request, first, ", but it "+end.lackText(request, own), cure)
	if values := end.wrong(end.best, compare.WrongValue); len(values) > 0 {
		p.SetBecause(phrase.Say(end.valueText(values[0])).With(p.Reasons...))
	}
	return p
}

// intactSinks returns the sinks that a request writes to, and that have none of the differences.
func (end *endState) intactSinks(request int, differences []state.Difference) []string {
	damaged := sinksOf(differences)
	return lists.Filter(end.Effects[request], func(sink string) bool { return !slices.Contains(damaged, sink) })
}

// isPartial reports whether a sink has some of the rows that a request adds.
func (end *endState) isPartial(request int, d state.Difference) bool {
	return d.Kind == compare.Lost && d.Rows < end.added(request, d.Sink)
}

// added returns how many rows a request adds to a sink without faults.
func (end *endState) added(request int, sink string) int {
	return end.Whole.Steps[request].Count(sink) - end.Before(end.Whole, request).Count(sink)
}

// lackText says where the rows of a request are missing, as in: is not in topic "orders".
func (end *endState) lackText(request int, lost []state.Difference) string {
	return end.lackTextWith("is not in ", request, lost)
}

// lackTextWith is lackText with other words before the sinks that have none of the rows.
func (end *endState) lackTextWith(notIn string, request int, lost []state.Difference) string {
	var parts, absent []string
	for _, d := range lost {
		if end.isPartial(request, d) {
			parts = append(parts, fmt.Sprintf("lacks %d of its %d in %s", d.Rows, end.added(request, d.Sink), phrase.PlaceName(d.Sink)))
		} else {
			absent = append(absent, d.Sink)
		}
	}
	if absent != nil {
		parts = slices.Insert(parts, 0, notIn+text.JoinOr(phrase.PlaceNames(absent)))
	}
	return strings.Join(parts[:min(len(parts), phrase.MaxListed)], ", and ")
}

// describeHalf returns the problem of a request that is half done, from the effects that it has and those that it lacks.
func (end *endState) describeHalf(request int, has, lacks []state.Difference) Problem {
	lacks = end.sorted(request, lacks)
	present := sinksOf(end.sorted(request, has))
	problemAt := func(d state.Difference, what string) Problem {
		cure := end.cureForMissing(request, d.Sink, end.writerOfRows(request, d), present)
		return end.problem(cell.HalfDone, request, d, what, cure)
	}
	isIn := ". It is in " + phrase.PlaceList(present)
	missing := lists.Filter(lacks, isLost)
	if len(missing) == 0 { // only an update is missing
		return problemAt(lacks[0], isIn+", but "+end.valueText(lacks[0]))
	}
	isPartlyInSink := slices.ContainsFunc(missing, func(d state.Difference) bool { return slices.Contains(present, d.Sink) })
	if isPartlyInSink {
		return problemAt(missing[0], ". It has some of its effects, but "+end.lackText(request, missing))
	}
	return problemAt(missing[0], isIn+", and "+end.lackTextWith("not in ", request, missing))
}

// duplicated returns the problem for rows or records that are there more than once.
func (end *endState) duplicated(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	return end.problem(cell.Duplicated, request, own[0], ", and it is more than once in "+phrase.PlaceList(sinksOf(own)), end.cureForRepeat(request, own[0]))
}

// unexpected returns the problem for rows that no run without faults has. If a write has run twice, the advice is that for a duplicate.
func (end *endState) unexpected(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	var c cause.Cause
	if end.wasRepeated(request, own[0].Sink) {
		c = end.cureForRepeat(request, own[0])
	}
	var offer IgnoreOffer
	if c.Advice == "" {
		c.Advice, offer = offerIgnore("", "if that may differ", phrase.UserName(own[0].Sink))
	}
	p := end.problem(cell.Unexpected, request, own[0], ", and "+unexpectedText(own[0]), c)
	p.Offer = offer
	return p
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
	if lost := lists.Filter(all, isLost); len(lost) > 0 {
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

// wrongValue returns the problem for wrong fields. The advice depends on whether a write was repeated or left out.
func (end *endState) wrongValue(all []state.Difference) Problem {
	request, own := end.inFlowOrder(all)
	d := own[0]
	isAmount := isWrongAmount(d.Subject)
	missingWrite, w := end.firstMissing(request)
	var c cause.Cause
	var offer IgnoreOffer
	switch {
	case end.wasRepeated(request, d.Sink), end.wasRepeatedLater(request, d.Sink):
		c = end.cureForRepeat(request, d)
	case missingWrite != "":
		c = end.cureForMissing(request, d.Sink, w, end.intactSinks(request, all))
		c.Text = cmp.Or(c.Text, phrase.NameOf(w.process)+" has left out "+phrase.Quote(missingWrite))
	case d.Role == compare.Listed: // --ignore would hide a bug
	case phrase.IsTable(d.Sink) && !isAmount && !end.isOwnWord(d.Want): // for an amount or a word of the input, the flag would hide a bug
		c.Advice, offer = offerIgnore("", "if that column may differ", compare.FieldName(d.Sink, d.Field))
	case phrase.IsEffects(d.Sink) && isAmount:
		c.Advice = "probably a counter was changed twice, or not at all: change it in one atomic step with a mark that the event is handled"
	}
	p := end.problem(cell.WrongValue, request, d, ", but "+end.valueText(d), c)
	p.Aliases, p.Offer = aliasesOfReference(d.Subject), offer
	if isAmount {
		p.Direction = phrase.Direction(d.Excess > 0)
	}
	return p
}

// isOwnWord reports whether the user has written a word in --effects or in a request.
func (end *endState) isOwnWord(word string) bool {
	s := end.base.Spec
	return strings.Contains(s.Effects, word) || s.RequestFile.Mentions(word)
}

// listText describes an array that lacks or repeats an id.
func listText(d state.Difference) string {
	id, often := phrase.Quote(d.Name), "more often"
	if text.IsToken(d.Name) || phrase.IsSecretValue(compare.Subject{Field: d.Field}) {
		id = "an id"
	}
	if d.Means == compare.Lost {
		often = "less often"
	}
	return fmt.Sprintf("%s in %s lists %s %s than without faults", d.Field, phrase.PlaceName(d.Sink), id, often)
}

// valueText describes a wrong value. It omits the values if they may be secret, such as a token.
func (end *endState) valueText(d state.Difference) string {
	if d.Role == compare.Listed {
		return listText(d)
	}
	isSecret := phrase.IsSecretValue(d.Subject)
	if phrase.IsEffects(d.Sink) {
		isUsersWord := func(value string) bool { return value == "" || end.isOwnWord(value) }
		if isSecret && isUsersWord(d.Got) && isUsersWord(d.Want) {
			isSecret = false
		}
		if i := slices.IndexFunc(d.Beside, end.isOwnWord); i >= 0 { // a line of --effects has no names of fields
			d.Field += " of the line with " + phrase.Quote(d.Beside[i])
		}
	}
	if isSecret {
		return fmt.Sprintf("%s in %s is not as without faults", d.Field, phrase.PlaceName(d.Sink))
	}
	show := func(value string) string {
		if value == state.IsSet {
			return value
		}
		return phrase.ShownValue(d.Subject, value)
	}
	return fmt.Sprintf("%s in %s is %s, and %s without faults", d.Field, phrase.PlaceName(d.Sink), show(d.Got), show(d.Want))
}
