// Package baseline learns what a program does without faults. It has no clock and no I/O.
package baseline

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Baseline is what a program does without faults. It is not changed once a cell runs.
type Baseline struct {
	HasUnnamedOutputs bool     // see hasUnnamedOutputs
	Unjudged          []string // the sinks of the background in which nothing has a word of the input
	FailingWrites     []FailingWrite
	Trivia            map[string]bool // see triviaOf
	Uncompared        []UncomparedTable
	IdleFiles         []IdleFile
	UnknownTopicLine  string // see loggedUnknownTopic
	Partitions        ChosenPartitions

	Spec    *spec.Spec
	Program spec.ProgramKind
	Survey  recording.Survey
	Run     string        // the name of the run that Survey is from
	Length  time.Duration // of that run
	// Observed is how long both runs of a service have gone on after their first input.
	Observed time.Duration
	Profile  trial.Profile
	Pace     pace.Pace
	Cost     process.Usage
	Notes    []note.Note

	WrittenDependencies []string // by their names; the writes at the start do not count

	UsualLog logs.Usual // what the runs without faults have printed

	// These are nil if outputs are not compared.
	Reference *compare.Reference
	Words     *compare.Reference // for runs whose input has other offsets
	Effective []int              // the input records with all effects
	Outputs   []string           // see Result.WithoutFaults

	effects []compare.Record // the lines of --effects in the run that Survey is from

	Stepwise *Stepwise // nil unless an output has snapshots
	Unseen   []UnseenSink
	watched  []string // the sinks that get snapshots
	replaced []string // see replacedSinks; nil unless the program waits for full batches

	App *Application // in place of those, with --requests

	Unnamed Unnamed
	IsWide  bool // see Widen

	Expiring      []string     // the tables from which the program deletes rows by their age
	Finished      compare.Run  // the final rows of each table that the program polls
	TransitTopics []string     // the topics through which records only pass
	Tail          map[int]bool // the records that may wait for a full batch at the end of the run that Survey is from

	CommitsOneShort bool // it commits the offset of its last record instead of the next one
	NeverCommits    bool // neither run has a commit

	Plain         *recording.Recording // the run that Survey is from
	First         *recording.Recording // the run in which the pace of an application was learned
	Usual         *story.Run           // the acts of the run that Survey is from, or nil
	UsualFed      []trace.Location
	Alone         *story.Run // the acts of the run that has fed the record of each kind alone, or nil
	AloneFed      []trace.Location
	AloneRun      string
	usualActs     []trace.Act
	lagOutputs    compare.Run // without faults; nil unless the input has lags
	usualInputs   map[trace.Partition]trace.Input
	actsOf        [][]string   // the calls and writes with the words of each record, see phraseOf
	kindOf        []int        // see KindOf
	leftOut       map[int]bool // the Tail of both runs
	transitTables []string
	writeCounts   map[string]writeCounts       // by sink
	groups        map[trace.Partition][]string // that commit, see commonGroups
}

// Calibrate compares two runs without faults. They may be the same for a program that ends and whose outputs are not compared.
func Calibrate(s *spec.Spec, program spec.ProgramKind, a, b *recording.Recording) (*Baseline, error) {
	if a == b {
		return calibrate(s, program, a, b)
	}
	return withUnnamed(s, a, b, func(see seeing) (*Baseline, error) { return calibrate(s, program, see(a), see(b)) })
}

func calibrate(s *spec.Spec, program spec.ProgramKind, a, b *recording.Recording) (*Baseline, error) {
	x, y := a.Survey.Pace, b.Survey.Pace
	base := &Baseline{
		Spec: s.LabelledBy(a.Outputs), Program: program, Survey: *a.Survey, Run: a.Name, Length: time.Duration(a.Seconds * float64(time.Second)), Cost: a.Survey.Usage,
		Profile: profileOf(s, program, a), Notes: append(note.WithoutFaults(program, a, b), note.OfRegistry(s)...),
		Pace: pace.Pace{
			Startup: max(x.Startup, y.Startup), Silence: max(x.Silence, y.Silence), CommitLag: max(a.Trace.CommitLag, b.Trace.CommitLag),
			Commits: a.Survey.Settled && b.Survey.Settled && len(a.Trace.Commits) > 0, Behind: max(x.Behind, y.Behind),
			Stubborn: x.Stubborn || y.Stubborn, Spins: x.Spins && y.Spins, NeedsRecord: x.NeedsRecord || y.NeedsRecord,
		},
	}
	for _, address := range b.Survey.OtherServers {
		base.Survey.OtherServers = text.AppendNew(slices.Clip(base.Survey.OtherServers), address)
	}
	base.Plain = a
	base.Usual, base.UsualFed = story.NewRun(a.Acts, &a.Trace), a.Fed
	base.usualInputs, base.effects = a.Trace.Inputs, a.Outputs[compare.Effects]
	base.UsualLog.Add(a.Log, b.Log)
	base.UnknownTopicLine = loggedUnknownTopic(a, b)
	base.CommitsOneShort = endsOneShort(a) && endsOneShort(b)
	base.NeverCommits = len(a.Trace.Commits)+len(b.Trace.Commits) == 0
	base.groups, base.Profile.HasSilentGroup = commonGroups(a, b)
	base.findChosenTopics(a, b)
	if a == b {
		return base, nil
	}
	if program.KeepsRunning() {
		base.findWaiting(a, b)
		base.findExpiring(a)
		base.findWrites(a, b)
		base.Notes = append(base.Notes, base.describeBackground(a)...)
		base.HasUnnamedOutputs = hasUnnamedOutputs(s, a) || hasUnnamedOutputs(s, b)
	}
	if err := base.setReference(a, b); err != nil && base.Compares() { // otherwise the verdict decides alone
		return nil, err
	}
	base.findUnorderedFields(a, b)
	if program == spec.Service {
		base.Uncompared, base.IdleFiles = base.uncomparedTables(a), base.idleFiles(a, b)
		base.findWriteCounts(b)
		base.Observed = min(a.SinceFirstInput(a.LastStop()), b.SinceFirstInput(b.LastStop()))
	}
	return base, nil
}

// findWaiting learns from the two runs without faults where a record may wait without being lost.
func (b *Baseline) findWaiting(x, y *recording.Recording) {
	// In a topic or table through which records only pass.
	b.TransitTopics = transitTopics(x, y)
	b.transitTables = transitTables(x, y)

	// In the last batch, which the input does not fill.
	b.Tail = b.TailOf(recording.ProgressOf(x))
	b.leftOut = make(map[int]bool)
	maps.Copy(b.leftOut, b.Tail)
	maps.Copy(b.leftOut, b.TailOf(recording.ProgressOf(y)))

	// In a table that the program polls in either run, such as an outbox.
	for i := range min(len(b.Profile.Calls), len(y.Survey.Calls)) {
		b.Profile.Calls[i].Idle = slices.Concat(b.Profile.Calls[i].Idle, y.Survey.Calls[i].Idle)
	}
	b.keepFinished(PolledTables(&recording.Survey{Tables: x.Survey.Tables, Calls: b.Profile.Calls}), x.Outputs)
}

// Compares reports whether the comparison decides about records instead of the verdict.
func (b *Baseline) Compares() bool { return b.Program.KeepsRunning() || b.Spec.Compares() }

// AllowsDuplicates reports whether the promise of a sink is at least once.
func (b *Baseline) AllowsDuplicates(sink string) bool {
	if allowed, ok := b.Spec.Duplicates[phrase.UserName(sink)]; ok {
		return allowed
	}
	return b.Survey.Criteria.Expect == verdict.PromiseAtLeastOnce
}

// ForbidsDuplicatesIn reports whether a sink is compared, and must have the work of an event only once. A copy may rightly become a dead letter.
func (b *Baseline) ForbidsDuplicatesIn(sink string) bool {
	isCompared := slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool { return s.Name == sink && s.Method != compare.NotAtAll })
	return isCompared && !b.AllowsDuplicates(sink) && !b.Reference.MayTakeDeadLetters(sink)
}

// Polls returns the shapes of the calls that the program makes without input, by dependency.
func (b *Baseline) Polls() map[string][]string {
	all := make(map[string][]string)
	for _, c := range b.Profile.Calls {
		all[c.Dependency] = ShapesOf(c.Idle)
	}
	return all
}

// rules returns how outputs are compared, from the user's flags and a run without faults.
func (b *Baseline) rules(a *recording.Recording) compare.Rules {
	rules := compare.Rules{
		Input: b.Spec.Input.Index, Early: a.Survey.Early, Tables: a.Survey.Tables, TransitTables: b.transitTables, LeftOut: b.leftOut,
		GivenUp: b.Spec.GivenUp, Clock: compare.Clock{Began: float64(a.Began), IsInput: compare.DatesOf(b.Spec.Input.Index)},
		Ignores: func(name string) bool { return verdict.Ignores(b.Survey.Criteria.Ignore, name) },
		Last:    func(sink string) compare.Part { return b.Spec.Aggregates[phrase.UserName(sink)] },
		Identity: func(sink string) compare.Part {
			if id, ok := b.Survey.Criteria.Identity.For(phrase.UserName(sink)); ok {
				return spec.PartOf(id)
			}
			return nil
		},
	}
	rules.Partition = func(input int) int32 { return a.Fed[input].Partition.Partition }
	rules.Ordered = b.Survey.Ordered && b.Program.KeepsRunning()
	if in := b.Spec.Input; in.Order != nil && b.Program.KeepsRunning() {
		rules.FileOf = in.FileOf
	}
	return rules
}

// setReference compares the outputs of the two runs without faults, and sets Reference, Words and the fields that follow from them.
func (b *Baseline) setReference(x, y *recording.Recording) error {
	rules := b.rules(x)
	reference, err := compare.NewReference(rules, x.Outputs, y.Outputs)
	if d, ok := errors.AsType[*compare.Disagreement](err); ok {
		return DisagreementError{varyingSink{withEvidence(b.disagreement(d, x, y), x, y), d.Sink}, splitsGroups(b.Spec.Input, x)}
	}
	if err := b.checkSinks(reference.Sinks(), x); err != nil {
		return err
	}
	if err := b.checkEffectsAreNew(reference.Sinks(), x); err != nil {
		return err
	}
	b.Reference, b.Effective = reference, reference.Effective()
	firstHit := b.Spec.Input.FirstHit()
	if b.Pace.NeedsRecord {
		firstHit = max(firstHit, 1)
	}
	if i, _ := slices.BinarySearch(b.Effective, firstHit); i < len(b.Effective) {
		b.Effective = b.Effective[i:]
	}
	b.Outputs, b.Trivia = b.describeOutputs(x), triviaOf(x)
	b.describeResent()
	b.Notes = append(b.Notes, twiceNotes(reference.Sinks())...)
	if len(b.Effective) > 0 {
		b.Profile.Leading = b.Effective[0]
	}
	b.Profile.HasTotals = hasMethod(reference, compare.ByLast) || hasMethod(reference, compare.ByCount)
	b.Profile.ForbidsDuplicates = slices.ContainsFunc(reference.Sinks(), func(s compare.Sink) bool { return b.ForbidsDuplicatesIn(s.Name) })
	b.Profile.LeavesBatch = len(b.leftOut) > 0 && len(x.Trace.Commits) > 0
	b.describeOrder()

	// A cell that adds a record changes the offsets of the input, so it needs a second reference that goes only by words.
	rules.OnlyWords, rules.Ordered = true, false
	if words, err := compare.NewReference(rules, x.Outputs, y.Outputs); err == nil {
		b.Words, b.Profile.HasWords = words, hasMethod(words, compare.ByWords)
	}
	return nil
}

func hasMethod(r *compare.Reference, m compare.Method) bool {
	return slices.ContainsFunc(r.Sinks(), func(s compare.Sink) bool { return s.Method == m })
}

// checkSinks returns an error if nothing is compared, or if a flag names an output that the program does not have.
func (b *Baseline) checkSinks(sinks []compare.Sink, r *recording.Recording) error {
	if !slices.ContainsFunc(sinks, func(s compare.Sink) bool { return s.Method != compare.NotAtAll }) {
		return SharedStateError{NoEffectError{b.noEffect(r)}}
	}
	sinks = slices.Clip(sinks)
	for _, sink := range slices.Sorted(maps.Keys(r.Unnamed.Outputs)) {
		sinks = append(sinks, compare.Sink{Name: sink})
	}
	var names []string
	for _, s := range sinks {
		names = append(names, phrase.SinkName(s.Name))
	}
	for flag, named := range map[string][]string{"--last": b.Spec.AggregateNames(), "--expect": slices.Sorted(maps.Keys(b.Spec.Duplicates))} {
		for _, name := range named {
			if !slices.ContainsFunc(sinks, func(s compare.Sink) bool { return phrase.UserName(s.Name) == name }) {
				return fmt.Errorf("%s %s: the program writes nothing there; it writes %s", flag, name, strings.Join(names, ", "))
			}
		}
	}
	for _, pattern := range b.Spec.Calls {
		if len(r.Outputs[compare.CallsSink.Named(pattern)]) == 0 {
			return phrase.WithOutput(fmt.Sprintf("--calls %q: without faults the server has accepted no such request", pattern), r.Output)
		}
	}
	if b.Spec.Effects != "" && len(r.Outputs[compare.Effects]) == 0 {
		return SharedStateError{phrase.WithOutput("--effects prints nothing after a run without faults; does it look where the program writes? "+phrase.See("no-effect"), r.Output)}
	}
	return nil
}

// A NoEffectError says that no output can be compared.
type NoEffectError struct{ error }

// A DisagreementError says that the two runs without faults have different outputs.
type DisagreementError struct {
	error
	SplitsGroups bool // records without a key that share an id were in different partitions
}

func (e DisagreementError) Unwrap() error { return e.error }

// disagreement returns the error for two runs without faults that differ in a sink, with the flags that may help.
func (b *Baseline) disagreement(d *compare.Disagreement, x, y *recording.Recording) error {
	for _, r := range []*recording.Recording{x, y} {
		if r.SharedKey != nil && d.Sink == compare.CallsSink.Named(r.SharedKey.Pattern) {
			return fmt.Errorf("two runs without faults disagree, because %s", note.OfSharedKey(r)[0].Text)
		}
	}
	if dropped := b.droppedInOneRun(x, y); len(dropped) > 0 {
		var offer string
		if phrase.IsTopic(d.Sink) {
			offer = "if it sends only the latest record of each key, use --last " + d.Sink + "; "
		}
		return fmt.Errorf("two runs without faults disagree about %s: %s: committed in both, but with an output in only one. The program either loses records "+
			"without any fault, or chooses them by time, by chance, or by their order within a batch; %s%s", phrase.SinkName(d.Sink), b.inputsText(dropped), offer, phrase.See("two-runs-disagree"))
	}
	kind, name := compare.SplitSink(d.Sink)
	help := []string{"if runs share state, give each its own with {dir}, {port} and --setup, or use --parallel 1"}
	switch _, isAggregate := b.Spec.Aggregates[name]; {
	case kind == compare.TableSink:
		help = []string{"if a column depends on the order of the input or on chance, use --ignore " + name + ".COLUMN"}
	case isAggregate:
		help = append(help, "if its values have times or ids, name the field to compare: --last "+name+"=FIELD")
	case kind != compare.CallsSink:
		help = append(help, "if it holds updates of an aggregate, use --last "+name)
	}
	if kind == compare.TopicSink || kind == compare.TableSink {
		help = append(help, "if it is no output, use --ignore "+name)
	}
	if b.Profile.Upstream {
		help = append(help, "in a real cluster, make FENCEPOST_RUN a part of the names of topics and groups")
	}
	help = append(help, dependsOnBatch)
	detail := d.Detail
	for _, runs := range [][2]*recording.Recording{{x, y}, {y, x}} {
		run, other := runs[0], runs[1]
		topic, isWritten := run.Trace.Topics[naming.InRun(name, run.Name)]
		if kind == compare.TopicSink && isWritten && len(other.Outputs[d.Sink]) == 0 {
			detail = fmt.Sprintf("only one run has it, from the client %s; is that a part of the program?", phrase.Quote(topic.Client))
		}
	}
	return fmt.Errorf("two runs without faults disagree about %s: %s\n%s", phrase.SinkName(d.Sink), detail, phrase.Indent(strings.Join(append(help, phrase.See("two-runs-disagree")), "\n")))
}

// noEffect returns the error for a program that has no output to compare, with the most likely reason.
func (b *Baseline) noEffect(r *recording.Recording) error {
	hint := "if it writes to a database or a file, let --effects print one line for each effect, or name its database with --dependency"
	switch {
	case len(b.Survey.Skipped) > 0:
		hint = "it writes only to " + strings.Join(b.Survey.Skipped, ", ") + ", which is not compared; " + hint
	case b.Spec.Effects != "":
		hint = "does --effects look where the program writes?"
	case len(b.Spec.DependencySpecs) > 0:
		hint = "does it take its server from the variable of --dependency? Only the tables of a copied database and the HTTP calls with the id of a record are read; for others, use --effects"
	}
	if len(b.Survey.ExpiringKeys) > 0 {
		hint = "keys of Redis with a time to live are not compared; " + hint
	}
	if len(b.Survey.OtherServers) > 0 {
		hint += "; it connects to " + strings.Join(b.Survey.OtherServers, ", ")
	}
	return phrase.WithOutput("without faults the program has no effect that can be compared; "+hint+"; "+phrase.See("no-effect"), r.Output)
}

// WorkloadIn returns the workload without faults, but with the names that the topics have in a run.
func (b *Baseline) WorkloadIn(run string) ended.Workload {
	w := b.Profile.Workload
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, n := range b.Profile.Workload.Records {
		name := strings.ReplaceAll(topic, b.Run, run)
		w.Records[name], w.Contents[name] = n, b.Profile.Contents[topic]
	}
	return w
}

// MayVary reports whether the user has not given the number of records in an output.
func (b *Baseline) MayVary(name string) bool {
	return !slices.ContainsFunc(b.Survey.Counted, func(topic string) bool { return naming.PlainName(topic, b.Run) == name })
}

// Timeout returns the time limit of a run.
func (b *Baseline) Timeout() time.Duration {
	switch s := b.Spec; {
	case s.Timeout > 0:
		return s.Timeout + 2*s.Wait
	case b.Program.KeepsRunning():
		return pace.DefaultServiceTimeout + 4*(b.Pace.Silence+b.Pace.Startup+s.Wait)
	}
	return pace.DefaultTimeout
}

func ShapesOf(calls []dependency.Call) (shapes []string) {
	for _, c := range calls {
		shapes = text.AppendNew(shapes, c.Shape)
	}
	return shapes
}

func CountOutputs(outputs compare.Run) (n int) {
	for _, records := range outputs {
		n += len(records)
	}
	return n
}

// PollsWriteTo reports whether a poll writes to a sink. A write on a timer may be taken for a poll, and the acts of a cell omit polls.
func (b *Baseline) PollsWriteTo(sink string) bool {
	isSink := recording.WritesTo(sink, b.Run)
	return slices.ContainsFunc(b.Profile.Calls, func(c trial.Calls) bool {
		return slices.ContainsFunc(c.Idle, func(poll dependency.Call) bool {
			return poll.Writes && isSink(&trace.Act{Event: trace.Event{Kind: trace.Called, Text: poll.WholeText()}, SQL: poll.SQL})
		})
	})
}
