package sweep

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A baseline is a run without faults that has ended.
type baseline struct {
	*run
	load    serviceLoad
	skipped []string // topics that the program wrote and that are not judged
	seconds float64
}

// calibrate runs the program without faults. It returns an error if the program fails then, because it would fail in every cell.
func (s *sweep) calibrate(ctx context.Context) error {
	var a, b baseline
	if s.serves {
		a, b = s.twoBaselines(ctx)
		ends := func(x baseline) bool { return x.err == errEnded }
		s.serves = !ends(a) && !ends(b)
	}
	switch {
	case !s.serves && s.Managed():
		a, b = s.twoBaselines(ctx)
	case !s.serves:
		a = s.baseline(ctx, true)
		if b = a; a.err == nil && !a.Criteria().Identity.Empty() {
			b = s.baseline(ctx, false)
		}
	}
	if err := s.baselineError(a, b); err != nil {
		return err
	}
	s.load, s.criteria = a.load, a.Criteria()
	s.cost = a.usage
	s.pace = pace{max(a.own.startup, b.own.startup), max(a.own.silence, b.own.silence), a.stubborn || b.stubborn}
	s.result.Seed, s.result.Workload, s.result.Service, s.result.BaselineSeconds = a.broker.Seed(), a.load.Workload, s.serves, a.seconds
	s.result.RunName, s.result.Attached = a.name, a.Attached()
	s.result.AtLeastOnce, s.result.InputTopics = s.criteria.Expect == verdict.PromiseAtLeastOnce, s.inputTopics()
	if a.run == b.run {
		return nil
	}
	err := s.setReference(a, b)
	if err != nil && !s.decides() { // the verdict decides alone
		return nil
	}
	return err
}

// decides reports whether the comparison decides about records instead of the verdict.
func (s *sweep) decides() bool {
	return s.serves || s.input.Len() > 0 || s.Effects != "" || len(s.Last) > 0
}

// twoBaselines runs the program twice: the first gets its input in waves, the second at once. They run at the same time if
// cells will, because that shows a shared directory or port.
func (s *sweep) twoBaselines(ctx context.Context) (a, b baseline) {
	if s.Parallel == 1 {
		if a = s.baseline(ctx, true); a.err != nil {
			return a, a
		}
		return a, s.baseline(ctx, false)
	}
	var wg sync.WaitGroup
	wg.Go(func() { b = s.baseline(ctx, false) })
	a = s.baseline(ctx, true)
	wg.Wait()
	return a, b
}

func (s *sweep) baselineError(a, b baseline) error {
	switch {
	case a.err == nil && b.err == nil:
		return nil
	case a.ctx.Err() != nil && errors.Is(a.err, context.Canceled):
		return a.err
	case a.err != nil && b.err != nil:
		return a.err
	}
	return fmt.Errorf("%w\nonly one of two runs failed: if they share a port or a directory, use {port} and {dir}, or --parallel 1", errors.Join(a.err, b.err))
}

// baseline runs the program without faults. Its err is errEnded if it was run as a service and has ended by itself.
func (s *sweep) baseline(ctx context.Context, inWaves bool) (b baseline) {
	began := time.Now()
	r := s.newRun(ctx, Cell{}, s.Start)
	defer r.close()
	if b.run = r; r.err != nil {
		return b
	}
	r.env = append(r.env, "FENCEPOST_CELL=none")
	if s.serves {
		r.begin()
		if inWaves {
			r.feedWaves(3)
		}
		r.feedRest()
		r.finishAlone()
		r.err = r.explain()
		r.checkCounts()
	} else {
		r.runToEnd()
		r.checkEnded()
	}
	if r.err == nil {
		b.load, b.skipped = r.measureLoad()
	}
	b.seconds = time.Since(began).Seconds()
	return b
}

// checkCounts fails a service without faults if a topic does not have the number of records that the user expects. The
// comparison then holds each cell to that number.
func (r *run) checkCounts() {
	if r.err != nil {
		return
	}
	v, err := r.broker.Verdict(r.ctx, verdict.Query{Final: true})
	r.fail(err)
	for _, t := range v.Topics {
		if t.Totals[verdict.WrongCount] > 0 && !t.State.Passed() {
			r.fail(fmt.Errorf("even without faults the number of records is wrong:\n%s", strings.TrimSuffix(t.String(), "\n")))
		}
	}
}

// measureLoad returns what the program has done, and the topics that it wrote and that are not judged.
func (r *run) measureLoad() (l serviceLoad, skipped []string) {
	state := r.Trace.State()
	l = serviceLoad{
		Workload: r.broker.Workload(), txnCommits: state.Requests[kmsg.TxnOffsetCommit].Arrived, inputs: r.inputTopics(),
		acknowledges: state.Requests[kmsg.ShareAcknowledge].Arrived, records: r.input.Len(), hasGroup: len(state.Members) > 0, disturbs: r.Disturb != "",
	}
	produces := 0
	for _, name := range slices.Sorted(maps.Keys(state.Topics)) {
		switch topic := state.Topics[name]; {
		case topic.Starts == nil:
		case r.judges(name):
			l.outputs, produces = append(l.outputs, r.plainName(name)), max(produces, topic.Produces)
		default:
			skipped = append(skipped, r.plainName(name))
		}
	}
	if r.serves {
		l.Produces = produces
	}
	return l, skipped
}

// setReference compares the two runs without faults.
func (s *sweep) setReference(a, b baseline) error {
	rules := compare.Rules{
		Input: s.input, Early: a.early,
		Last: func(sink string) compare.Part { return s.aggregates[userName(sink)] },
		Identity: func(sink string) compare.Part {
			if id, ok := s.criteria.Identity.For(userName(sink)); ok {
				return partOf(id)
			}
			return nil
		},
	}
	reference, err := compare.NewReference(rules, a.outputs, b.outputs)
	if d, ok := errors.AsType[*compare.Disagreement](err); ok {
		return s.disagreement(d, a, b)
	}
	sinks := reference.Sinks()
	if !slices.ContainsFunc(sinks, func(s compare.Sink) bool { return s.Method != compare.NotAtAll }) {
		return a.noEffect()
	}
	for _, name := range slices.Sorted(maps.Keys(s.aggregates)) {
		if !slices.ContainsFunc(sinks, func(s compare.Sink) bool { return userName(s.Name) == name }) {
			return fmt.Errorf("--last %s: the program writes nothing there; it writes %s", name, sinkNames(sinks))
		}
	}
	if s.Effects != "" && len(a.effects) == 0 {
		return a.withOutput("--effects prints nothing after a run without faults; does it look where the program writes?")
	}
	if effective := reference.Effective(); len(effective) > 0 {
		s.prelude, s.aborted = effective[0], effective[len(effective)/2]
	}
	s.reference = reference
	s.result.Compared, s.result.NotCompared = sinks, a.skipped
	return nil
}

func sinkNames(sinks []compare.Sink) string {
	var names []string
	for _, s := range sinks {
		names = append(names, sinkName(s.Name))
	}
	return strings.Join(names, ", ")
}

func (s *sweep) disagreement(d *compare.Disagreement, a, b baseline) error {
	help := []string{"if runs share state, give each its own with {dir}, {port} and --setup, or use --parallel 1"}
	if _, isAggregate := s.aggregates[userName(d.Sink)]; isAggregate {
		help = append(help, "if its values have times or ids, name the field to compare: --last "+userName(d.Sink)+"=FIELD")
	} else {
		help = append(help, "if it holds updates of an aggregate, use --last "+userName(d.Sink))
	}
	if d.Sink != compare.Effects {
		help = append(help, "if it is no output, use --ignore "+d.Sink)
	}
	if a.Upstream || b.Upstream {
		help = append(help, "in a real cluster, make FENCEPOST_RUN a part of the names of topics and groups")
	}
	return fmt.Errorf("two runs without faults disagree about %s: %s\n%s", sinkName(d.Sink), d.Detail, indent(strings.Join(help, "\n")))
}

func (b baseline) noEffect() error {
	hint := "if it writes to a database or a file, let --effects print one line for each effect"
	switch {
	case len(b.skipped) > 0:
		hint = "it writes only to " + strings.Join(b.skipped, ", ") + ", which is not compared; " + hint
	case b.Effects != "":
		hint = "does --effects look where the program writes?"
	}
	return b.withOutput("without faults the program has no effect that can be compared; %s", hint)
}
