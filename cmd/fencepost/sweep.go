package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/spf13/cobra"
	"golang.org/x/term"
)

type sweepFlags struct {
	commonFlags
	parallel int
	timeout  time.Duration
	delay    time.Duration
	only     []string
	allow    []string
	output   string
}

func newSweep() *cobra.Command {
	var f sweepFlags
	cmd := &cobra.Command{
		Use:   "sweep [flags] -- PROGRAM ARG...",
		Short: "Run a program once for each kind of fault, and list the faults that break it",
		Long: `Run a program once for each kind of fault, and list the faults that break it.

Sweep first runs the program without faults and counts its requests. Then it runs
the program again for each cell, which is a combination of

  when        before, after the broker handles the request
  fault       disconnect, drop, retriable (error), fatal (error), delay
  request     first, middle, last, each (the first attempt of each batch)

for Produce and for InitProducerId. Each run has its own broker. The program finds
it in KAFKA_BOOTSTRAP_SERVERS, and the name of the cell in FENCEPOST_CELL. In front
of a real cluster, where all runs have the same topics and groups, FENCEPOST_RUN
should be a part of their names. It is different in each run.

A cell counts as broken if a record was not written exactly once, if a topic has a different
number of records than without faults, or if the program fails or does not end. A
program may fail after a fatal error.`,
		Example: `  fencepost sweep -- python3 producer.py
  fencepost sweep --only 'produce/after/*/*' --parallel 4 -- ./my-producer
  fencepost sweep --allow 'drop=hung' --output junit -- node producer.js > sweep.xml`,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.ArgsLenAtDash() != 0 || len(args) == 0 {
				return errors.New("missing program after --, as in: fencepost sweep -- ./my-producer")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return f.sweep(cmd, args) },
	}
	f.register(cmd)
	return cmd
}

// defaultSweepSeed is fixed, so that two sweeps give the same result.
const defaultSweepSeed = 42

func (f *sweepFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArrayVar(&f.only, "only", nil, "run only the cells that match `PATTERN`, such as 'produce/after/*/*' or disconnect; repeatable")
	flags.StringArrayVar(&f.allow, "allow", nil, "allow cells to break, as `PATTERN[=OUTCOME]`, such as 'produce/*/fatal/*=missing'; repeatable")
	flags.IntVar(&f.parallel, "parallel", runtime.GOMAXPROCS(0), "number of runs at a time")
	flags.DurationVar(&f.timeout, "timeout", time.Minute, "kill the program after this time")
	flags.DurationVar(&f.delay, "delay", fencepost.DefaultSweepDelay, "length of the fault delay; it must be longer than the request timeout of the program")
	flags.StringVar(&f.output, "output", outputText, "print `text|json|junit`")
	flags.StringVar(&f.expect, "expect", expectExactlyOnce, "expect `exactly-once|at-least-once`; at least once, duplicates do not break a cell")
	f.commonFlags.register(flags, defaultSweepSeed, "seed of all random choices")
}

// sweep runs the program without faults, then once for each cell, and prints the result.
func (f *sweepFlags) sweep(cmd *cobra.Command, args []string) error {
	allowed, err := parseAllowances(f.allow)
	if err != nil {
		return err
	}
	for _, p := range f.only {
		if err := checkPattern("--only", p); err != nil {
			return err
		}
	}
	if err := checkChoice("--output", f.output, outputText, outputJSON, outputJUnit); err != nil {
		return err
	}
	if err := checkChoice("--expect", f.expect, expectExactlyOnce, expectAtLeastOnce); err != nil {
		return err
	}
	if f.delay <= 0 || f.parallel < 1 {
		return errors.New("invalid --delay or --parallel: want more than 0")
	}
	s := sweeper{
		flags: f, args: args, allowed: allowed, ctx: cmd.Context(), changed: cmd.Flags().Changed,
		progress: progress{w: cmd.ErrOrStderr(), visible: isTerminal(cmd.ErrOrStderr())},
	}
	if err := s.runWithoutFaults(); cmd.Context().Err() != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "fencepost: interrupted before the first cell")
		return exitCode(exitFailed)
	} else if err != nil {
		return err
	}
	result := s.runAll()
	if result.planned == 0 {
		return fmt.Errorf("no cell to run: the program sends %d Produce and %d InitProducerId requests", s.workload.Produces, s.workload.Inits)
	}
	if err := result.write(cmd.OutOrStdout(), f.output); err != nil {
		return err
	}
	interrupted := cmd.Context().Err() != nil
	if interrupted {
		fmt.Fprintf(cmd.ErrOrStderr(), "fencepost: interrupted after %d of %d cells\n", len(result.Cells), result.planned)
	}
	if result.Broken > 0 || interrupted {
		return exitCode(exitFailed)
	}
	return nil
}

// A sweeper runs the program for each cell.
type sweeper struct {
	flags    *sweepFlags
	args     []string
	allowed  []allowance
	ctx      context.Context
	changed  func(flag string) bool
	progress progress
	seed     uint64             // of every broker
	workload fencepost.Workload // without faults
	run      string             // the name of the run without faults
}

// options returns the options of a broker. The first one comes before the fault rules of a scenario.
func (s *sweeper) options(first fencepost.Option) []fencepost.Option {
	o := []fencepost.Option{first, fencepost.Listen(anyPort), fencepost.Seed(defaultSweepSeed)}
	return append(o, s.flags.commonFlags.options(s.changed)...)
}

// runWithoutFaults runs the program without faults and sets seed and workload. It returns an error if
// the program fails, because then it would fail in every cell.
func (s *sweeper) runWithoutFaults() error {
	s.progress.show("without faults, to count the requests")
	b, err := fencepost.Run(s.options(fencepost.CountWorkload())...)
	if err != nil {
		return err
	}
	defer b.Close()
	s.run = newRunName()
	r, err := s.runProgram(b, "none", s.run)
	if err != nil {
		return err
	}
	s.progress.clear()
	if err := b.UpstreamError(); err != nil && b.Workload().Produces == 0 {
		return err
	}
	v, err := s.flags.verdict(s.ctx, b)
	switch {
	case err != nil:
		return err
	case r.hung:
		return fmt.Errorf("even without faults the program did not end within %s:\n%s", s.flags.timeout, r.output)
	case r.code != exitOK:
		return fmt.Errorf("even without faults the program ended with exit code %d:\n%s", r.code, r.output)
	case !v.State.Passed():
		return fmt.Errorf("even without faults not every record is written exactly once:\n%s", strings.TrimSuffix(v.String(), "\n"))
	}
	s.seed, s.workload = b.Seed(), b.Workload()
	if s.workload.Produces == 0 {
		return fmt.Errorf("the program produced nothing; does it read KAFKA_BOOTSTRAP_SERVERS? It was %s\n%s", b.Addr(), r.output)
	}
	return nil
}

// runAll runs all cells and returns the results in their order.
func (s *sweeper) runAll() sweepResult {
	cells := fencepost.SweepCells(s.workload, s.flags.delay)
	if only := s.flags.only; len(only) > 0 {
		cells = slices.DeleteFunc(cells, func(c fencepost.Cell) bool { return !slices.ContainsFunc(only, c.Matches) })
	}
	results := make([]cellResult, len(cells))
	running := make(chan struct{}, max(s.flags.parallel, 1))
	var wg sync.WaitGroup
	var finished atomic.Int64
	for i, c := range cells {
		running <- struct{}{}
		if s.ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			r := s.runCell(c)
			if s.ctx.Err() == nil { // otherwise the program was killed
				results[i] = r
			}
			s.progress.show(fmt.Sprintf("%d of %d cells, the last %s", finished.Add(1), len(cells), c.Name()))
			<-running
		})
	}
	wg.Wait()
	s.progress.clear()
	r := sweepResult{Command: s.args, Seed: s.seed, Workload: s.workload, planned: len(cells), repeatFlags: s.repeatFlags()}
	for _, c := range results {
		if c.Outcome == "" {
			continue // interrupted before it ended
		}
		r.Cells = append(r.Cells, c)
		if c.Breaks {
			r.Broken++
		}
	}
	return r
}

// repeatFlags returns the flags, except --fault, with which a user can repeat a cell.
func (s *sweeper) repeatFlags() string {
	f := s.flags
	flags := []string{fmt.Sprint("--seed ", s.seed)}
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, "--"+name+" "+shellQuote([]string{value}))
		}
	}
	add("upstream", f.upstream)
	add("upstream-config", f.upstreamConfig)
	add("scenario", f.scenario)
	if s.changed("expect") {
		add("expect", f.expect)
	}
	for _, pattern := range f.ignore {
		add("ignore", pattern)
	}
	for _, part := range f.identity {
		add("identity", part)
	}
	for _, topic := range slices.Sorted(maps.Keys(s.workload.Records)) {
		if !strings.Contains(topic, s.run) { // else the topic has another name in each run
			add("records", fmt.Sprintf("%s=%d", topic, s.workload.Records[topic]))
		}
	}
	if f.ordered {
		flags = append(flags, "--ordered")
	}
	if s.changed("brokers") {
		add("brokers", fmt.Sprint(f.brokers))
	}
	if s.changed("unknown-producer") {
		add("unknown-producer", f.unknownProducer)
	}
	for _, t := range f.topics {
		add("topic", t)
	}
	return strings.Join(flags, " ")
}

// maxTries is how often a cell is run if its fault does not fire, because a program may group its
// records into different batches in each run.
const maxTries = 3

// runCell runs the program with the cell's fault until the fault fires.
func (s *sweeper) runCell(c fencepost.Cell) (r cellResult) {
	for range maxTries {
		r = s.tryCell(c)
		if r.Outcome != notReached || s.ctx.Err() != nil {
			break
		}
	}
	r.Breaks = !r.kept && breaks(r, s.allowed)
	return r
}

// tryCell runs the program once, against a new broker with the cell's fault.
func (s *sweeper) tryCell(c fencepost.Cell) cellResult {
	r := cellResult{Cell: c, Outcome: couldNotRun}
	b, err := fencepost.Run(s.options(fencepost.Fault(c.Rule))...)
	if err != nil {
		r.Report = err.Error()
		return r
	}
	defer b.Close()
	start, run := time.Now(), newRunName()
	result, err := s.runProgram(b, c.Name(), run)
	r.Seconds = time.Since(start).Seconds()
	if err != nil {
		r.Report = err.Error()
		return r
	}
	r.ExitCode, r.Output = result.code, result.output
	b.ExpectWorkload(s.workloadOf(run))
	b.Close()
	v, err := s.flags.verdict(s.ctx, b)
	if err != nil {
		r.Report = err.Error()
		return r
	}
	fired, _ := b.Fired(c.Rule)
	r.Outcome = outcomeOfRun(result, v, fired)
	r.kept = v.State == fencepost.AtLeastOnce && r.Outcome != hung && result.code == exitOK
	r.Report = strings.TrimSuffix(v.String(), "\n")
	switch r.Outcome {
	case hung:
		r.Report += fmt.Sprintf("\nthe program did not end within --timeout %s. Maybe its client still waits for a response:"+
			"\nshorten the client's request timeout (librdkafka: socket.timeout.ms, 60 s by default) or raise --timeout", s.flags.timeout)
	case outcomeOfKind(verdict.WrongCount):
		r.Report += "\nif the program writes for a fixed time, the number differs in each run: use --allow '*=wrong count'"
	case notReached:
		for _, f := range b.Unfired() {
			r.Report += "\n" + f.Report()
		}
	}
	return r
}

// workloadOf returns the workload without faults, but with the names that the topics have in another run.
func (s *sweeper) workloadOf(run string) fencepost.Workload {
	w := s.workload
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, n := range s.workload.Records {
		name := strings.ReplaceAll(topic, s.run, run)
		w.Records[name], w.Contents[name] = n, s.workload.Contents[topic]
	}
	return w
}

// A runResult is the result of one run of the program.
type runResult struct {
	code   int
	hung   bool   // killed after the timeout
	output string // the end of its output
}

// runProgram runs the program with a broker until it ends or times out. The program finds the
// names of the cell and of the run in its environment.
func (s *sweeper) runProgram(b *fencepost.Broker, cell, run string) (runResult, error) {
	ctx, cancel := context.WithTimeout(s.ctx, s.flags.timeout)
	defer cancel()
	var out tailWriter
	p := process{args: s.args, stdout: &out, stderr: &out, isolated: true, env: append(programEnv(b, run), "FENCEPOST_CELL="+cell)}
	code, err := p.run(ctx)
	if err != nil {
		return runResult{}, err
	}
	timedOut := ctx.Err() != nil && s.ctx.Err() == nil
	b.Finish(s.ctx)
	return runResult{code: code, hung: timedOut, output: out.String()}, nil
}

// progress is a line on a terminal that is overwritten.
type progress struct {
	w       io.Writer
	visible bool
}

func (p progress) show(text string) {
	if p.visible {
		fmt.Fprintf(p.w, "\r\x1b[K%s", text)
	}
}

func (p progress) clear() { p.show("") }

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
