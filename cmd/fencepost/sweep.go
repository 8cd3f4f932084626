package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"

	"github.com/fencepostmq/fencepost"
	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/project"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

type sweepFlags struct {
	commonFlags
	program   flagtable.Values
	shard     string
	output    string
	reports   []string
	exitOnEOF bool

	hasSection bool // the scenario file has the section sweep, which a single run does not read
}

func newSweep() *cobra.Command {
	var f sweepFlags
	cmd := &cobra.Command{
		Use:   "sweep [flags] -- PROGRAM ARG...",
		Short: "Run a program once for each kind of fault",
		Long: `Run a program without faults, and then once for each cell: one fault at one
moment. The report names what the program loses or repeats.

Each run has its own broker, at KAFKA_BOOTSTRAP_SERVERS. Without a program, the
sweep reads fencepost.yaml. Start with fencepost docs quickstart.

Exit codes:
  0  PASSED
  1  FAILED: a cell breaks, --forbid matches, or Ctrl-C
  2  invalid flags, or the program or a cell cannot be run; the error says why
  3  UNDECIDED: the report says what would decide it`,
		Example: `  fencepost sweep --input orders=orders.jsonl \
    --dependency DATABASE_URL=postgres://localhost/billing -- ./billing
  fencepost sweep --requests orders.http \
    --process api='PORT={port:web} ./api' --process worker=./worker
  fencepost sweep --report sweep.xml -- ./my-producer`,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.ArgsLenAtDash() > 0 {
				return fmt.Errorf("unexpected argument %q before --; a scenario file needs --scenario", args[0])
			}
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return errMissingProgram
			}
			if len(args)+len(f.program.Processes) > 0 || f.scenario != "" {
				return nil
			}
			if _, err := os.Stat(project.FileName); err != nil {
				return fmt.Errorf("%w; or write %s with: fencepost init -- ./my-consumer", errMissingProgram, project.FileName)
			}
			if !cmd.Flags().Changed("env-file") && lacksVariables() {
				return fmt.Errorf("%s needs %s, which Git ignores: to write it, run the same fencepost init again", project.FileName, project.OwnEnvFile)
			}
			f.scenario = project.FileName
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			collectGarbageEarlier()
			return f.sweep(cmd, args)
		},
	}
	f.register(cmd)
	return cmd
}

// collectGarbageEarlier leaves more memory to the programs: the heap grows by half between two collections, and does not double.
// GOGC overrides that.
func collectGarbageEarlier() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50)
	}
}

var errMissingProgram = errors.New("missing program after --, as in: fencepost sweep -- ./my-producer")

const defaultSweepSeed = sweep.DefaultSeed

func (f *sweepFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	for _, flag := range f.program.Flags() {
		if flag.Name == "expect" {
			flags.Var(&f.expect, flag.Name, flag.Usage)
			setGroup(flags, flag.Group, flag.Name)
		} else if flag.Usage != "" {
			declare(flags, flag)
		}
	}
	flags.StringVar(&f.shard, "shard", "", "`I/N`: run only one part of the cells, such as 2/8")
	flags.DurationVar(&f.program.Delay, "delay", fencepost.DefaultSweepDelay, "how long the fault delay lasts")
	flags.StringVar(&f.output, "output", outputText, "`FORMAT`: text, json, junit or html")
	flags.StringArrayVar(&f.reports, "report", nil, "`FILE`: also write it as .json, .xml, .html or text; repeatable")
	flags.BoolVar(&f.exitOnEOF, "exit-on-eof", false, "end when standard input ends")
	f.commonFlags.register(flags, defaultSweepSeed, "`N`: the seed of random choices")
	flags.Lookup("strict").Usage = "fail for doubts, probable duplicates and stalls"
	setGroup(flags, flagtable.Cells, "delay", "seed")
	setGroup(flags, flagtable.Reports, "output", "report")
	setGroup(flags, flagtable.Speed, "shard")
	setGroup(flags, flagtable.Program, "exit-on-eof")
	setGroup(flags, flagtable.Common, "input", "requests", "process", "dependency", "env", "list")
	describeElsewhere(flags, "The broker (see fencepost --help)", flagtable.Broker)
}

// check returns an error for an invalid flag, before anything runs.
func (f *sweepFlags) check(changed func(string) bool) error {
	if f.program.Delay <= 0 || changed("parallel") && f.program.Parallel < 1 {
		return errors.New("invalid --delay or --parallel: want more than 0")
	}
	if changed("timeout") && f.program.Timeout <= 0 {
		return errors.New("invalid --timeout: want more than 0")
	}
	if changed("outage") && f.program.Outage <= 0 {
		return errors.New("invalid --outage: want more than 0")
	}
	if changed("repeat") && f.program.Repeat < 1 {
		return fmt.Errorf("invalid --repeat %d: want 1 to %d", f.program.Repeat, sweep.MaxRepeat)
	}
	if changed("baseline") && f.program.Earlier == "" {
		return errors.New("invalid --baseline: want the file of a JSON report")
	}
	if changed("instances") && f.program.Instances == 0 {
		return errors.New("invalid --instances 0: want 1 or 2")
	}
	for _, p := range f.program.Only {
		if err := sweep.CheckPattern(&f.program.Program, p); err != nil {
			return fmt.Errorf("--only %w", err)
		}
	}
	return errors.Join(
		checkChoice("--output", f.output, string(report.Text), string(report.JSON), string(report.JUnit), string(report.HTML)),
		checkChoice("--expect", f.expect.String(), expectExactlyOnce, expectAtLeastOnce))
}

func (f *sweepFlags) sweepOptions(changed func(string) bool) (o sweep.Options, err error) {
	if o, err = f.program.Parsed(); err != nil {
		return o, err
	}
	if changed("shard") {
		if o.Shard, err = sweep.ParseShard(f.shard); err != nil {
			return o, err
		}
	}
	o.Start = func(l stage.Launch) (play.Broker, error) {
		return f.launch(l, changed, kafkatest.Seed(defaultSweepSeed))
	}
	return f.addTo(o), nil
}

// launch starts the broker of one run. Flags override the defaults.
func (f *commonFlags) launch(l stage.Launch, changed func(string) bool, defaults ...kafkatest.Option) (play.Broker, error) {
	options := slices.Concat(l.Options(fencepost.HTTP), defaults, f.schemas.options("", l.Run), f.options(changed, l.Run))
	for _, address := range l.Listen {
		options = append(options, kafkatest.Listen(address))
	}
	b, err := kafkatest.Run(options...)
	if err != nil {
		return nil, err
	}
	return sweptBroker{b, f}, nil
}

// allBrokerConfigs returns those of the scenario and of the command line.
func (f *commonFlags) allBrokerConfigs() []string {
	if s, err := scenario.Read(f.scenario); err == nil {
		return slices.Concat(s.BrokerConfig, f.brokerConfigs)
	}
	return f.brokerConfigs
}

// A sweptBroker is a broker whose verdict follows the flags.
type sweptBroker struct {
	*kafkatest.Broker
	flags *commonFlags
}

func (b sweptBroker) Verdict(ctx context.Context, _ ...kafkatest.Query) (kafkatest.Verdict, error) {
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
	if err := f.applyScenario(cmd.Flags()); err != nil {
		return err // an old report stays, because it may be a file that the scenario names
	}
	if err := f.clearReports(); err != nil {
		return err
	}
	if err := f.check(cmd.Flags().Changed); err != nil {
		return err
	}
	if err := applyMachine(&f.program.Confine, cmd.Flags()); err != nil {
		return err
	}
	o, err := f.sweepOptions(cmd.Flags().Changed)
	if err != nil {
		return err
	}
	p := progress{w: cmd.ErrOrStderr()}
	settings := f.allBrokerConfigs()
	o.Secrets = append(o.Secrets, configs.Secrets(settings)...)
	for _, warning := range configs.Warnings(settings, false) { // the brokers of a sweep have no log
		p.show(sweep.Progress{Note: warning})
	}
	o.Progress, o.IsCrowded = p.show, new(process.Load).IsCrowded
	ctx, stop := untilHangup(cmd.Context())
	defer stop()
	if f.exitOnEOF {
		go onEOF(cmd.InOrStdin(), stop)
	}
	result, err := sweep.Run(ctx, o)
	p.clear()
	for i := range result.Findings {
		words := f.repeatCommand(cmd.Flags(), args, result, &result.Findings[i])
		result.Findings[i].Repeat = text.ShellLine(result.RedactCommand(words)...)
	}
	if only, outage := result.LongerOutage(); only != nil {
		result.TestWith = text.ShellLine(result.RedactCommand(outageCommand(cmd.Flags(), args, only, outage))...)
	}
	if q := result.Question; q != nil {
		q.Allow = text.ShellLine(result.RedactCommand(answerCommand(cmd.Flags(), args, q.IfRight()))...)
		if ifBug := q.IfBug(); len(ifBug) > 0 {
			q.Forbid = text.ShellLine(result.RedactCommand(answerCommand(cmd.Flags(), args, ifBug))...)
		}
	}
	return f.conclude(cmd, result, err)
}
