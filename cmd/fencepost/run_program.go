package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// runProgram runs a program against the broker. Standard output is left to the program.
func (s session) runProgram(cmd *cobra.Command, args []string) error {
	p := &s.flags.program
	p.Confine = p.Confine && (p.RepeatsWork() || cmd.Flags().Changed("confine"))
	if err := applyMachine(&p.Confine, cmd.Flags()); err != nil {
		return err
	}
	o := s.flags.addTo(p.Options)
	for _, warning := range o.IdleInSingleRun() {
		(&progress{w: s.err}).show(sweep.Progress{Note: warning})
	}
	p.Command = args
	if needsSupervisor(&p.Options) {
		return s.supervise(cmd)
	}
	run := spec.NewRunName()
	b, err := s.start(cmd, s.err, run)
	if errors.Is(err, fault.ErrNoProgram) {
		return s.supervise(cmd)
	} else if err != nil {
		return err
	}
	defer b.Close()
	for _, warning := range stage.EnvWarnings(nil) {
		(&progress{w: s.err}).show(sweep.Progress{Note: warning})
	}
	code, err := process.Command{Args: stage.WithBrokers(args, b), Stdout: s.out, Stderr: s.err, Env: stage.Env(b, run)}.RunAttached()
	if err != nil {
		server.Of(b).AbandonData()
		return s.startFailed(err)
	}
	used := &usedBroker{Broker: b}
	server.Of(b).Finish(context.WithoutCancel(cmd.Context())) // signals went to the program, which decided when to end
	return s.judge(cmd, used, ending{programCode: code})
}

// needsSupervisor reports whether a program has a flag that a plain run would ignore.
func needsSupervisor(p *sweep.Options) bool {
	if p.Managed() || p.Confine {
		return true
	}
	if p.Timeout > 0 || p.Wait != 0 {
		return true // only the supervisor keeps the time
	}
	// These need --input or --dependency, and the supervisor has the error that says so.
	describesInput := p.InOrder || p.InputKey+p.KeySeparator+p.InputFormat != ""
	describesCalls := p.CallsKey != "" || len(p.Calls) > 0
	return describesInput || describesCalls
}

// A usedBroker is the broker of a program.
type usedBroker struct{ *kafkatest.Broker }

// connected reports whether the program has opened a connection.
func (b *usedBroker) connected() bool { return server.Of(b).HasHadConnection() }

// startFailed ends with the exit code of a shell if the program cannot be started.
func (s session) startFailed(err error) error {
	start, ok := errors.AsType[*process.StartError](err)
	if !ok {
		return err
	}
	fmt.Fprintf(s.err, "fencepost: %v\n", start)
	return exitCode(start.ExitCode())
}

// supervise runs a program that gets input, or that a fault rule may kill.
func (s session) supervise(cmd *cobra.Command) error {
	if cmd.Flags().Changed("data") {
		return errSupervisedData
	}
	f := s.flags
	o := f.addTo(f.program.Options)
	shown := &progress{w: s.err}
	o.Progress = func(p sweep.Progress) {
		if p.Note != "" {
			shown.show(p)
		}
	}
	if cmd.Flags().Changed("listen") && !strings.ContainsAny(f.listen[0], "/=") { // the runs without faults need the address, too
		o.Listen = f.listen[0]
	}
	o.Start = func(l stage.Launch) (play.Broker, error) {
		b, err := f.launch(l, cmd.Flags().Changed, kafkatest.AutoCreate(f.autoCreate), kafkatest.Partitions(f.partitions))
		if err == nil {
			b.(sweptBroker).ClearFaults() // those of the scenario
		}
		return b, err
	}
	b := new(usedBroker)
	ctx, stop := untilHangup(cmd.Context())
	defer stop()
	result, err := sweep.Single(ctx, o, func(l stage.Launch) (_ play.Broker, err error) {
		b.Broker, err = s.start(cmd, s.err, l.Run, stage.Traced, l.Protect, kafkatest.OnKill(l.Kill), kafkatest.OnPause(l.Pause))
		return b, err
	}, s.out, s.err)
	if err != nil {
		return s.startFailed(err)
	}
	s.program = result
	return s.judge(cmd, b, ending{programCode: result.ExitCode, cutShort: result.CutShort})
}

// judge prints the report after the program has ended, and returns the exit code.
func (s session) judge(cmd *cobra.Command, b *usedBroker, end ending) error {
	connected := b.connected()
	b.Close()
	hasEffects := (s.flags.program.Effects != "" || len(s.flags.program.Dependencies) > 0) && connected
	end.whyEmpty = func(v kafkatest.Verdict, hasPassed bool) string {
		hint := nothingStoredHint(v, hasPassed, connected, b.Faults())
		if hint == "" || s.flags.records.none || hasEffects {
			return ""
		}
		if err := server.Of(b).Backend.Unreachable(); err != nil {
			hint = describe(err, cmd)
		}
		if kept := stage.KeptBrokersHint(s.flags.program.Command); kept != "" && !connected && !s.flags.program.Managed() {
			hint += "\n" + kept
		}
		return hint
	}
	return s.report(s.err, b.Broker, end)
}
