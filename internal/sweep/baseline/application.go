package baseline

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// An Application is what a program does with its requests without faults. Only its other runs change once a cell runs.
type Application struct {
	Requests  []httpfile.Request
	Comparer  *state.Comparer
	Usual     *recording.Recording
	Whole     *Expected
	Effects   [][]string             // the sinks that each request changes, in the order of its writes
	responses map[int]*usualResponse // of the requests with a good status and an effect
	Polled    []string               // the tables that a relay may take work from
	Marks     []state.Marks          // of each of those tables
	Promise   func(sink string) (mayDuplicate, isStrict bool)

	plainRuns []*recording.Recording // with all requests; Usual comes first
	others    *expectedRuns

	wide    *Application // the same with the unnamed outputs, or nil
	varying []string     // see Unnamed
}

// LearnedFrom returns what the first run of an application has shown.
func LearnedFrom(s *spec.Spec, first *recording.Recording) *Baseline {
	s = new(*s)
	s.Habits, s.Topics = first.Survey.Habits, slices.Clone(s.Topics)
	addLateTopics(s, first)
	return &Baseline{Spec: s, Program: spec.Application, Survey: *first.Survey, Pace: first.Survey.Pace, Profile: trial.Profile{Calls: first.Survey.Calls}, First: first}
}

// Confirms reports whether the end of the first run has shown nothing that changes how later runs wait.
// guess is the baseline that was learned before that run had ended.
func (b *Baseline) Confirms(guess *Baseline) bool {
	if !b.Pace.WaitsAsLongAs(guess.Pace, b.Spec.Timers) {
		return false
	}
	if !isSameSet(b.Spec.Topics, guess.Spec.Topics) || !maps.EqualFunc(b.Polls(), guess.Polls(), isSameSet) {
		return false
	}
	lastChange := func(r *recording.Recording) state.Change {
		return r.Requests.Exchanges[len(r.Requests.Exchanges)-1].Change
	}
	return reflect.DeepEqual(lastChange(b.First), lastChange(guess.First))
}

func isSameSet(x, y []string) bool {
	distinct := func(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }
	return slices.Equal(distinct(x), distinct(y))
}

// addLateTopics adds to s.Topics, which each later run creates, the topics that the program writes and that a process began to read only
// after its start. For example, a worker finds its topic only when the first request has created it.
func addLateTopics(s *spec.Spec, first *recording.Recording) {
	for i, name := range s.InstanceNames() {
		h := s.Habits[name]
		for p := range first.Trace.Current(trace.InstanceOf(i)).Positions {
			if topic := naming.PlainName(p.Topic, first.Name); slices.Contains(first.Survey.Written, topic) && !slices.Contains(h.Topics, topic) {
				s.Topics = text.AppendNew(s.Topics, topic)
			}
		}
	}
}

// maxResponses is the number of responses that an error lists.
const maxResponses = 5

// CheckResponses returns an error if a request gets no response without faults, or if none gets a good one.
func CheckResponses(s *spec.Spec, r *recording.Recording) error {
	all := r.Requests.Exchanges
	if i := slices.IndexFunc(all, recording.Exchange.LacksResponse); i >= 0 {
		return phrase.WithOutput(fmt.Sprintf("even without faults %s; %s", responseText(s.RequestFile.Requests[i], all[i]), phrase.See("it-takes-no-requests")), r.Output)
	}
	if !slices.ContainsFunc(all, func(x recording.Exchange) bool { return recording.IsGood(x.Status) }) {
		return noRequestWorks(s, r, "without faults no request gets a status below 400")
	}
	return nil
}

func noRequestWorks(s *spec.Spec, r *recording.Recording, what string) error {
	lines := []string{what + "; " + phrase.See("it-takes-no-requests")}
	for i, x := range r.Requests.Exchanges {
		if i < maxResponses {
			lines = append(lines, "  "+responseText(s.RequestFile.Requests[i], x))
		}
	}
	if strings.TrimSpace(r.Output) != "" {
		lines = append(lines, "its output")
	}
	return phrase.WithOutput(strings.Join(lines, "\n"), r.Output)
}

func responseText(r httpfile.Request, x recording.Exchange) string {
	if x.IsPartial {
		return fmt.Sprintf("%s got no whole response: %s", r, x.Detail)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s %s: %s", r, x, x.Detail), ": ")
}

// CalibrateApplication compares two runs without faults. learned is what the first run has shown.
func CalibrateApplication(learned *Baseline, x, y *recording.Recording) (*Baseline, error) {
	return withUnnamed(learned.Spec, x, y, func(see seeing) (*Baseline, error) {
		return calibrateApplication(learned, see(learned.First), see(x), see(y))
	})
}

func calibrateApplication(learned *Baseline, first, x, y *recording.Recording) (*Baseline, error) {
	s := learned.Spec
	b := &Baseline{
		Spec: s, Program: spec.Application, Survey: *x.Survey, Run: x.Name, Length: time.Duration(x.Seconds * float64(time.Second)), Cost: x.Survey.Usage,
		Profile: profileOf(s, spec.Application, x), Pace: learned.Pace, Notes: note.WithoutFaults(spec.Application, x, first), Plain: x, First: first, Usual: story.NewRun(x.Acts, &x.Trace),
	}
	b.Profile.Calls, b.effects = first.Survey.Calls, x.Outputs[compare.Effects]
	b.UsualLog.Add(first.Log, x.Log, y.Log)
	b.UnknownTopicLine = loggedUnknownTopic(x, y)
	b.Survey.OtherServers = slices.DeleteFunc(first.Survey.OtherServers, func(a string) bool { return strings.Contains(a, "{port") })
	if err := errors.Join(CheckResponses(s, x), checkStatuses(s, x, y)); err != nil {
		return nil, err
	}
	rules := b.rules(x)
	rules.Clock.IsInput = s.RequestFile.Mentions
	comparer, err := state.NewComparer(state.Runs{
		Early: x.Survey.Early, Steps: x.Requests.Changes(), Other: y.Outputs, Witness: first.Outputs, Last: rules.Last, Ignores: rules.Ignores, Clock: rules.Clock,
		Tables: rules.Tables, Requests: s.RequestsAsInput(),
	})
	if d, ok := errors.AsType[*compare.Disagreement](err); ok {
		return nil, DisagreementError{error: varyingSink{withEvidence(applicationDisagreement(d), x, y), d.Sink}}
	}
	a := &Application{Requests: s.RequestFile.Requests, Comparer: comparer, Usual: x, Promise: b.PromiseOf, others: &expectedRuns{runs: map[string]*Expected{}}}
	a.plainRuns, a.Whole = []*recording.Recording{x, y, first}, a.newExpected(x)
	a.Polled = PolledTables(first.Survey)
	b.App = a
	for _, table := range a.Polled {
		a.Marks = append(a.Marks, state.FindMarks(table, a.Whole.Steps))
	}
	b.keepFinished(a.Polled, x.Outputs)
	b.findExpiring(x)
	a.findEffects()
	a.learnResponses(x, y, first)
	if err := b.checkSinks(comparer.Sinks(), x); err != nil {
		return nil, err
	}
	b.Profile.MaxOperations = cmp.Or(s.MaxKinds, trial.MaxOperations)
	b.Profile.Writes = b.commonWrites(x, y)
	b.Profile.Requests, b.Profile.LeftOut = a.profiles(b, b.withBranches(a.operations(b.Profile.Calls, x, y)))
	if b.Profile.Requests == nil {
		return nil, noRequestWorks(s, x, "without faults no request has both a status below 400 and an effect")
	}
	b.findSwaps()
	b.Outputs, b.Trivia = a.describe(b.Profile.Requests), triviaOf(x)
	b.findChosenTopics(x, y)
	b.findUnorderedFields(x, y)
	b.Notes = append(b.Notes, note.OfRequests(s, x)...)
	b.findWrites(x, y)
	b.Notes = slices.Concat(b.Notes, a.noEffectNotes(), b.describeBackground(x), b.noRecordNotes())
	return b, nil
}

const sharedState = "if runs share state, give each its own with --dependency, {dir} and --setup"

// checkStatuses returns an error if a request gets different statuses in the two runs without faults.
func checkStatuses(s *spec.Spec, x, y *recording.Recording) error {
	help := []string{
		"if the request names a row by its id, take that from a response, as in {{order.response.body.$.id}}: the two runs have different ids",
		sharedState, "if the request needs the work of an earlier one, use --wait", phrase.See("two-runs-disagree"),
	}
	for i, a := range x.Requests.Exchanges {
		if b := y.Requests.Exchanges[i]; a.Status != b.Status {
			err := fmt.Errorf("two runs without faults disagree: %s, and in the other run it %s\n%s", responseText(s.RequestFile.Requests[i], a), b, phrase.Indent(
				strings.Join(help, "\n")))
			return DisagreementError{error: withEvidence(err, x, y)}
		}
	}
	return nil
}

func applicationDisagreement(d *compare.Disagreement) error {
	help := []string{sharedState, "if effects come late, use --wait", dependsOnBatch}
	if kind, name := compare.SplitSink(d.Sink); kind == compare.TopicSink || kind == compare.TableSink {
		help = append(help, "if it depends on time or chance, use "+phrase.IgnoreFlag(name))
	}
	return fmt.Errorf("two runs without faults disagree about %s: %s\n%s", phrase.PlaceName(d.Sink), d.Detail, phrase.Indent(strings.Join(append(help, phrase.See("two-runs-disagree")), "\n")))
}

// PromiseOf returns what --expect says about a sink. With mayDuplicate, the sink may have the effect of a request twice.
// isStrict is set by --expect TOPIC=exactly-once, which forbids even a second record with the same key and value.
func (b *Baseline) PromiseOf(sink string) (mayDuplicate, isStrict bool) {
	allowed, isNamed := b.Spec.Duplicates[phrase.UserName(sink)]
	return b.AllowsDuplicates(sink), isNamed && !allowed
}

// Tolerates reports whether the promises of the application allow a difference.
func (a *Application) Tolerates(d state.Difference) bool {
	mayDuplicate, isStrict := a.Promise(d.Sink)
	switch d.Kind {
	case state.Repeated:
		return !isStrict // even a correct relay sends a record again if it dies before it marks the row as sent
	case compare.Duplicated:
		return mayDuplicate
	}
	return false
}

// PolledTables returns the tables that the program's polls name.
func PolledTables(s *recording.Survey) (sinks []string) {
	for _, sink := range slices.Sorted(maps.Keys(s.Tables)) {
		isNamed := func(c dependency.Call) bool { return c.Access().Uses(phrase.UserName(sink)) }
		if slices.ContainsFunc(s.Calls, func(c trial.Calls) bool { return slices.ContainsFunc(c.Idle, isNamed) }) {
			sinks = append(sinks, sink)
		}
	}
	return sinks
}

// findEffects sets Effects: the sinks that each request changes, in the order of its writes.
func (a *Application) findEffects() {
	for i := range a.Requests {
		acts := recording.ActsOf(a.Usual, i)
		position := func(sink string) int {
			if at := IndexOfWrite(acts, sink, a.Usual.Name); at >= 0 {
				return at
			}
			return len(acts) // no act shows the write, so the sink comes last
		}
		sinks := a.Comparer.Changed(a.Before(a.Whole, i), a.Whole.Steps[i])
		slices.SortStableFunc(sinks, func(x, y string) int { return cmp.Compare(position(x), position(y)) })
		a.Effects = append(a.Effects, sinks)
	}
}

// Before returns the state of a run before a request.
func (a *Application) Before(e *Expected, request int) state.View {
	if request == 0 {
		return a.Comparer.Early()
	}
	return e.Steps[request-1]
}

// IndexOfWrite returns the index of the first act that writes to a sink, or -1.
func IndexOfWrite(acts []trace.Act, sink, run string) int {
	isSink := recording.WritesTo(sink, run)
	return slices.IndexFunc(acts, func(a trace.Act) bool { return a.Writes && isSink(&a) })
}

// describe returns phrases about the run without faults: the status and the effects of each profile's request, and then the failed requests.
func (a *Application) describe(profiles []trial.RequestProfile) (phrases []string) {
	for _, request := range profiles {
		if request.IsBranch {
			continue
		}
		phrases = append(phrases, fmt.Sprintf("%s gets %d, and is in %s", request.Label, a.Whole.Statuses[request.Index], phrase.PlaceList(a.Effects[request.Index])))
	}
	failing := 0
	for i, x := range a.Usual.Requests.Exchanges {
		if recording.IsGood(x.Status) {
			continue
		}
		failing++
		if failing <= maxResponses {
			phrases = append(phrases, responseText(a.Requests[i], x))
		}
	}
	if more := failing - maxResponses; more > 0 {
		phrases = append(phrases, text.Plural(more, "more request fails", "more requests fail"))
	}
	return phrases
}

// WritesNoRecord reports whether Kafka gets nothing from an application.
func (b *Baseline) WritesNoRecord() bool {
	return b.Program == spec.Application && len(b.Survey.Written)+len(b.Survey.Skipped) == 0
}

func (b *Baseline) noRecordNotes() []note.Note {
	if !b.WritesNoRecord() {
		return nil
	}
	return []note.Note{{Name: note.NoRecord, Text: "without faults no process writes a record to Kafka: do the requests cause events, and does the relay send them?"}}
}
