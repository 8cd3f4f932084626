package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/spf13/cobra"
)

type sweepFlags struct {
	commonFlags
	program   programFlags
	parallel  int
	delay     time.Duration
	only      []string
	allow     []string
	shard     string
	output    string
	reports   []string
	exitOnEOF bool
}

func newSweep() *cobra.Command {
	var f sweepFlags
	cmd := &cobra.Command{
		Use:   "sweep [flags] -- PROGRAM ARG...",
		Short: "Run a program or a service once for each kind of fault, and name the records that it loses or repeats",
		Long: `Run a program or a service once for each kind of fault, and name the records that
it loses or repeats.

Sweep first runs the program without faults. Then it runs it again for each cell,
which is one fault at one moment. Each run has its own broker.

A service (--input, --service) is fed its input, is killed before and after each
kind of write, and is started again. Its topics and its --effects are compared with
those without faults. See docs/services.md.

A program that ends meets a disconnect, a dropped request, a retriable and a fatal
error and a delay, before and after its requests. The verdict judges each run. The
program may fail after a fatal error. See docs/sweep.md.

The program finds the broker in KAFKA_BOOTSTRAP_SERVERS, the HTTP API in
FENCEPOST_HTTP, the name of the cell in FENCEPOST_CELL, and a name that no other
run has in FENCEPOST_RUN. With --input, --service, --effects, --setup or --last,
{brokers}, {run}, a free {port} and a new directory {dir} are replaced in all commands.

Exit codes:
  0  no cell breaks
  1  a cell breaks, or the sweep was interrupted
  2  invalid flags, or the program fails without faults`,
		Example: `  fencepost sweep --input orders=orders.jsonl -- python3 billing.py
  fencepost sweep --input orders=orders.jsonl --effects 'sqlite3 {dir}/db "select * from ledger"' -- ./billing {dir}/db
  fencepost sweep --input lines=lines.txt --last counts -- java -jar wordcount.jar
  fencepost sweep --only 'produce/after/*/*' --report sweep.xml -- ./my-producer`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 || len(args) == 0 && f.scenario == "" {
				return errMissingProgram
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return f.sweep(cmd, args) },
	}
	f.register(cmd)
	return cmd
}

var errMissingProgram = errors.New("missing program after --, as in: fencepost sweep -- ./my-producer")

// defaultSweepSeed is fixed, so that two sweeps give the same result.
const defaultSweepSeed = 42

func (f *sweepFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	f.program.register(flags)
	flags.StringVar(&f.program.Disturb, "disturb", "", "`COMMAND` that breaks a dependency of a service for a moment, in a cell of its own")
	flags.StringVar(&f.expect, "expect", expectExactlyOnce, "expect `exactly-once|at-least-once`; at least once, duplicates do not break a cell")
	flags.StringArrayVar(&f.only, "only", nil, "run only the cells that match `PATTERN`, such as 'produce/after/*/*' or kill; repeatable")
	flags.StringArrayVar(&f.allow, "allow", nil, "allow cells to break, as `PATTERN[=OUTCOME]`, such as 'produce/*/fatal/*=missing'; repeatable")
	flags.IntVar(&f.parallel, "parallel", 0, "number of runs at a time (default: from the CPU time and the memory of the run without faults)")
	flags.StringVar(&f.shard, "shard", "", "run only part `I/N` of the cells, such as 2/8 on the second of eight machines")
	flags.DurationVar(&f.delay, "delay", fencepost.DefaultSweepDelay, "length of the fault delay; it must be longer than the request timeout of the program")
	flags.StringVar(&f.output, "output", outputText, "print `text|json|junit|html`")
	flags.StringArrayVar(&f.reports, "report", nil, "also write the report to `FILE`: JSON for .json, JUnit for .xml, a page for .html, else text; repeatable")
	flags.BoolVar(&f.exitOnEOF, "exit-on-eof", false, "end as after Ctrl-C when standard input ends, so that the sweep ends with the process that started it")
	f.commonFlags.register(flags, defaultSweepSeed, "seed of all random choices")
}

// check returns an error for an invalid flag, before anything runs.
func (f *sweepFlags) check(changed func(string) bool) error {
	if f.delay <= 0 || changed("parallel") && f.parallel < 1 {
		return errors.New("invalid --delay or --parallel: want more than 0")
	}
	if changed("timeout") && f.program.timeout <= 0 {
		return errors.New("invalid --timeout: want more than 0")
	}
	for _, p := range f.only {
		if err := sweep.CheckPattern(p); err != nil {
			return fmt.Errorf("--only %w", err)
		}
	}
	err := errors.Join(
		checkChoice("--output", f.output, string(report.Text), string(report.JSON), string(report.JUnit), string(report.HTML)),
		checkChoice("--expect", f.expect, expectExactlyOnce, expectAtLeastOnce))
	for _, name := range f.reports {
		err = errors.Join(err, checkReportFile(name))
	}
	return err
}

func (f *sweepFlags) sweepOptions(changed func(string) bool) (o sweep.Options, err error) {
	o = sweep.Options{Program: f.program.Program, Parallel: f.parallel, Timeout: f.program.timeout, Delay: f.delay}
	o.Only = f.only
	for _, text := range f.allow {
		a, err := sweep.ParseAllowance(text)
		if err != nil {
			return o, fmt.Errorf("--allow %w", err)
		}
		o.Allow = append(o.Allow, a)
	}
	if changed("shard") {
		if o.Shard, err = sweep.ParseShard(f.shard); err != nil {
			return o, err
		}
	}
	o.Start = func(l sweep.Launch) (sweep.Broker, error) {
		return f.launch(l, changed, fencepost.Seed(defaultSweepSeed))
	}
	o.Memory, err = parseMemory("")
	return o, err
}

// launch starts the broker of one run on free ports. Flags override the defaults.
func (f *commonFlags) launch(l sweep.Launch, changed func(string) bool, defaults ...fencepost.Option) (sweep.Broker, error) {
	o := append(defaults, fencepost.CountWorkload(), fencepost.OnKill(l.Kill), fencepost.Listen(anyPort), fencepost.HTTP(anyPort))
	if l.Rule != "" { // before those of a scenario
		o = append(o, fencepost.Fault(l.Rule))
	}
	b, err := fencepost.Run(append(o, f.options(changed, l.Run)...)...)
	if err != nil {
		return nil, err
	}
	return sweptBroker{b, f}, nil
}

// A sweptBroker is a broker whose verdict follows the flags.
type sweptBroker struct {
	*fencepost.Broker
	flags *commonFlags
}

func (b sweptBroker) Verdict(ctx context.Context, _ ...fencepost.Query) (fencepost.Verdict, error) {
	return b.flags.verdict(ctx, b.Broker)
}

// untilHangup returns a context that also ends when the terminal closes. A closed pipe, as after "| head", is only an
// error of the write meanwhile. Otherwise this process would die at once, and leave its programs running.
func untilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if signal.Ignored(syscall.SIGHUP) { // as under nohup
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

// sweep runs the program without faults, then once for each cell, and prints the result.
func (f *sweepFlags) sweep(cmd *cobra.Command, args []string) error {
	f.program.Command = args
	if err := f.applyScenario(cmd.Flags().Changed); err != nil {
		return err
	}
	if err := f.check(cmd.Flags().Changed); err != nil {
		return err
	}
	o, err := f.sweepOptions(cmd.Flags().Changed)
	if err != nil {
		return err
	}
	p := progress{w: cmd.ErrOrStderr()}
	o.Progress = p.show
	ctx, stop := untilHangup(cmd.Context())
	defer stop()
	if f.exitOnEOF {
		go onEOF(cmd.InOrStdin(), stop)
	}
	result, err := sweep.Run(ctx, o)
	p.clear()
	switch {
	case result == nil && ctx.Err() != nil:
		fmt.Fprintln(cmd.ErrOrStderr(), "fencepost: interrupted before the first cell")
		return exitCode(exitFailed)
	case err != nil:
		return err
	}
	for i := range result.Findings {
		result.Findings[i].Repeat = f.repeatCommand(cmd.Flags(), args, result, result.Cell(&result.Findings[i]))
	}
	err = report.Write(cmd.OutOrStdout(), result, report.Format(f.output), hasColor(cmd.OutOrStdout()))
	for _, name := range f.reports {
		err = errors.Join(err, writeReport(name, result))
	}
	if ctx.Err() != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "fencepost: interrupted after %d of %d cells\n", len(result.Cells), result.Planned)
	}
	if err == nil && (result.Broken > 0 || ctx.Err() != nil) {
		return exitCode(exitFailed)
	}
	return err
}

// checkReportFile fails before the run if the file of --report cannot be written.
func checkReportFile(name string) error {
	_, missing := os.Stat(name)
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	f.Close()
	if missing != nil {
		return os.Remove(name)
	}
	return nil
}

func writeReport(name string, r *sweep.Result) error {
	f, err := os.Create(name)
	if err == nil {
		err = errors.Join(report.Write(f, r, report.FormatOf(name), false), f.Close())
	}
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}
