package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// An Application is what a program does with its requests without faults. Only its other runs change once a cell runs.
type Application struct {
	requests  []httpfile.Request
	lens      *state.Lens
	usual     *Recording
	whole     *Expected
	effects   [][]string             // the sinks that each request changes, in the order of its writes
	responses map[int]*usualResponse // of the requests with a good status and an effect
	polled    []string               // the tables that a relay may take work from
	marks     []state.Marks          // of each of those tables
	promise   func(sink string) (mayDuplicate, isStrict bool)

	others expectedRuns
}

// calibrateRequests runs an application three times without faults. The first run learns when it is ready and when it is done. The other two
// must agree, and are what cells are compared with.
func (c calibrator) calibrateRequests(ctx context.Context) (*Baseline, error) {
	s, first, err := c.learn(ctx, firstRequests)
	if err != nil {
		return nil, err
	}
	s.addLateTopics(first)
	if err := checkResponses(s, first); err != nil {
		return nil, err
	}
	b := learnedFrom(s, first)
	c.at.Spec, c.at.Baseline = s, b
	x, y, err := c.playTwo(ctx, plainRequests, plainRequests)
	if err != nil {
		return nil, err
	}
	return calibrateApplication(b, x, y)
}

// learnedFrom returns what the first run of an application has shown.
func learnedFrom(s *Spec, first *Recording) *Baseline {
	return &Baseline{Spec: s, Service: true, Survey: *first.Survey, Pace: first.Survey.Pace, Load: Load{Calls: first.Survey.Calls}, first: first}
}

// addLateTopics lets a process be ready only with the topics that it has found while the first run went on.
func (s *Spec) addLateTopics(first *Recording) {
	for i, name := range s.instanceNames() {
		h := s.habits[name]
		for p := range first.Trace.Current(stage.NumberOf(i)).Positions {
			if topic := plainName(p.Topic, first.Name); slices.Contains(first.Survey.Written, topic) && !slices.Contains(h.Topics, topic) {
				s.topics = appendNew(s.topics, topic)
			}
		}
	}
}

// maxResponses is the number of responses that an error lists.
const maxResponses = 5

// checkResponses returns an error if a request gets no response without faults, or if none gets a good one.
func checkResponses(s *Spec, r *Recording) error {
	all := r.Requests.Exchanges
	if i := slices.IndexFunc(all, Exchange.lacksResponse); i >= 0 {
		return stage.WithOutput(fmt.Sprintf("even without faults %s; %s", responseText(s.requests.Requests[i], all[i]), See("it-takes-no-requests")), r.Output)
	}
	if !slices.ContainsFunc(all, func(x Exchange) bool { return isGood(x.Status) }) {
		return noRequestWorks(s, r, "without faults no request gets a status below 400")
	}
	return nil
}

func noRequestWorks(s *Spec, r *Recording, what string) error {
	lines := []string{what + "; " + See("it-takes-no-requests")}
	for i, x := range r.Requests.Exchanges {
		if i < maxResponses {
			lines = append(lines, "  "+responseText(s.requests.Requests[i], x))
		}
	}
	if strings.TrimSpace(r.Output) != "" {
		lines = append(lines, "its output")
	}
	return stage.WithOutput(strings.Join(lines, "\n"), r.Output)
}

func responseText(r httpfile.Request, x Exchange) string {
	if x.IsPartial {
		return fmt.Sprintf("%s got no whole response: %s", r, x.Detail)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s %s: %s", r, x, x.Detail), ": ")
}

// calibrateApplication compares two runs without faults. learned is what the first run has shown.
func calibrateApplication(learned *Baseline, x, y *Recording) (*Baseline, error) {
	s, first := learned.Spec, learned.first
	b := &Baseline{
		Spec: s, Service: true, Survey: *x.Survey, Run: x.Name, Length: time.Duration(x.Seconds * float64(time.Second)), Cost: x.Survey.Usage,
		Load: loadOf(s, true, x), Pace: learned.Pace, Notes: notesOf(true, x, first), first: first, usual: story.NewRun(x.Acts, &x.Trace),
	}
	b.Load.Calls, b.Survey.Strangers = first.Survey.Calls, slices.DeleteFunc(first.Survey.Strangers, func(a string) bool { return strings.Contains(a, "{port") })
	if err := errors.Join(checkResponses(s, x), checkStatuses(s, x, y)); err != nil {
		return nil, err
	}
	rules := b.rules(x)
	rules.Clock.IsInput = s.requests.Mentions
	lens, err := state.NewLens(state.Runs{
		Early: x.Survey.Early, Steps: x.Requests.changes(), Other: y.Outputs, Witness: first.Outputs, Last: rules.Last, Ignores: rules.Ignores, Clock: rules.Clock,
	})
	if d, ok := errors.AsType[*compare.Disagreement](err); ok {
		return nil, applicationDisagreement(d)
	}
	a := &Application{requests: s.requests.Requests, lens: lens, usual: x, promise: b.promiseOf, others: expectedRuns{runs: map[string]*expectedRun{}}}
	a.whole, a.polled, b.App = a.newExpected(x), polledTables(first.Survey), a
	for _, table := range a.polled {
		a.marks = append(a.marks, state.FindMarks(table, a.whole.Steps))
	}
	a.findEffects()
	a.learnResponses(x, y, first)
	if err := b.checkSinks(lens.Sinks(), x); err != nil {
		return nil, err
	}
	b.Load.Requests = a.loads(b)
	if b.Load.Requests == nil {
		return nil, noRequestWorks(s, x, "without faults no request has both a status below 400 and an effect")
	}
	b.Outputs, b.Notes = a.describe(b.Load.Requests), slices.Concat(b.Notes, a.notesOf(s), a.noEffectNotes())
	return b, nil
}

const sharedState = "if runs share state, give each its own with --dependency, {dir} and --setup"

func checkStatuses(s *Spec, x, y *Recording) error {
	help := []string{
		"if the request names a row by its id, take that from a response, as in {{order.response.body.$.id}}: the two runs have different ids",
		sharedState, "if the request needs the work of an earlier one, use --wait", See("two-runs-disagree"),
	}
	for i, a := range x.Requests.Exchanges {
		if b := y.Requests.Exchanges[i]; a.Status != b.Status {
			return fmt.Errorf("two runs without faults disagree: %s, and in the other run it %s\n%s", responseText(s.requests.Requests[i], a), b, stage.Indent(
				strings.Join(help, "\n")))
		}
	}
	return nil
}

func applicationDisagreement(d *compare.Disagreement) error {
	help := []string{sharedState, "if effects come late, use --wait"}
	if kind, name := compare.SplitSink(d.Sink); kind == compare.TopicSink || kind == compare.TableSink {
		help = append(help, "if it depends on time or chance, use "+ignoreFlag(name))
	}
	return fmt.Errorf("two runs without faults disagree about %s: %s\n%s", placeName(d.Sink), d.Detail, stage.Indent(strings.Join(append(help, See("two-runs-disagree")), "\n")))
}

// promiseOf reports whether a sink may have the effect of a request twice, and whether it must not even have one record twice.
func (b *Baseline) promiseOf(sink string) (mayDuplicate, isStrict bool) {
	allowed, isNamed := b.Spec.duplicates[userName(sink)]
	return b.allowsDuplicates(sink), isNamed && !allowed
}

// tolerates reports whether the promises of the application allow a difference.
func (a *Application) tolerates(d state.Difference) bool {
	mayDuplicate, isStrict := a.promise(d.Sink)
	switch d.Kind {
	case state.Repeated:
		return !isStrict
	case compare.Duplicated:
		return mayDuplicate
	}
	return false
}

// polledTables returns the tables that the program's polls name.
func polledTables(s *Survey) (sinks []string) {
	for _, sink := range slices.Sorted(maps.Keys(s.Tables)) {
		isNamed := func(c dependency.Call) bool { return namesTable(c.WholeText(), userName(sink)) }
		if slices.ContainsFunc(s.Calls, func(c Calls) bool { return slices.ContainsFunc(c.Idle, isNamed) }) {
			sinks = append(sinks, sink)
		}
	}
	return sinks
}

// actsOf returns the acts that began while the application was at work on a request.
func actsOf(r *Recording, request int) []trace.Act {
	x := r.Requests.Exchanges[request]
	return slices.DeleteFunc(slices.Clone(r.Acts), func(a trace.Act) bool { return a.Seconds < x.Began || a.Seconds >= x.Ended })
}

func (a *Application) findEffects() {
	for i := range a.requests {
		acts, sinks := actsOf(a.usual, i), a.lens.Changed(a.before(a.whole, i), a.whole.Steps[i])
		position := func(sink string) uint { return uint(firstWrite(acts, sink, a.usual.Name)) } // those without a write come last
		slices.SortStableFunc(sinks, func(x, y string) int { return cmp.Compare(position(x), position(y)) })
		a.effects = append(a.effects, sinks)
	}
}

// before returns the state of a run before a request.
func (a *Application) before(e *Expected, request int) state.View {
	if request == 0 {
		return a.lens.Early()
	}
	return e.Steps[request-1]
}

// firstWrite returns the index of the first act that writes to a sink, or -1.
func firstWrite(acts []trace.Act, sink, run string) int {
	isSink := writesTo(sink, run)
	return slices.IndexFunc(acts, func(a trace.Act) bool { return a.Writes && isSink(&a) })
}

// describe says what the requests with faults do without them, and names those that fail.
func (a *Application) describe(loads []RequestLoad) (phrases []string) {
	for _, l := range loads {
		phrases = append(phrases, fmt.Sprintf("%s gets %d, and is in %s", l.Label, a.whole.Statuses[l.Index], placeList(a.effects[l.Index])))
	}
	failing := 0
	for i, x := range a.usual.Requests.Exchanges {
		if isGood(x.Status) {
			continue
		}
		failing++
		if failing <= maxResponses {
			phrases = append(phrases, responseText(a.requests[i], x))
		}
	}
	if more := failing - maxResponses; more > 0 {
		phrases = append(phrases, text.Plural(more, "more request fails", "more requests fail"))
	}
	return phrases
}

// placeName names a sink with its kind.
func placeName(sink string) string {
	switch kind, name := compare.SplitSink(sink); kind {
	case compare.TopicSink:
		return "topic " + quote(name)
	case compare.CallsSink:
		return "the calls " + quote(name)
	}
	return sinkName(sink)
}

func placeList(sinks []string) string { return text.JoinAnd(placeNames(sinks)) }

func placeNames(sinks []string) (names []string) {
	for _, sink := range sinks[:min(len(sinks), maxListed)] {
		names = append(names, placeName(sink))
	}
	if more := len(sinks) - maxListed; more > 0 {
		names = append(names, fmt.Sprint(more, " more"))
	}
	return names
}
