package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/project"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func newInit() *cobra.Command {
	var o project.Options
	cmd := &cobra.Command{
		Use:   "init [flags] -- PROGRAM ARG...",
		Short: "Write fencepost.yaml for a first sweep of a consumer",
		Long: `Write fencepost.yaml for a first sweep of a consumer.

It reads the project's settings. Then it starts the program on copies of its
databases, to learn its topics and addresses. See fencepost docs databases#your-real-data.

Exit codes:
  0  the file is written
  2  it exists already, or cannot be made; the error says why`,
		Example: `  fencepost init -- ./billing
  fencepost init --env-file .env.test -- python billing.py`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || cmd.ArgsLenAtDash() != 0 {
				return errors.New("missing program after --, as in: fencepost init -- ./billing")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := untilHangup(cmd.Context())
			defer stop()
			o.Command = args
			if err := applyMachine(&o.Confines, cmd.Flags()); err != nil {
				return err
			}
			cmd.Flags().Visit(func(flag *pflag.Flag) {
				values := []string{flag.Value.String()}
				if list, ok := flag.Value.(pflag.SliceValue); ok {
					values = list.GetSlice()
				}
				for _, value := range values {
					o.Flags = append(o.Flags, "--"+flag.Name+"="+value)
				}
			})
			return writeScenario(ctx, &initOutput{Writer: cmd.OutOrStdout()}, o)
		},
	}
	cmd.Flags().StringVar(&o.EnvFile, "env-file", "", "`FILE`: variables that win over those of .env")
	cmd.Flags().StringArrayVar(&o.ComposeFiles, "compose-file", nil, "`FILE`: read this compose file, not the default one; repeatable")
	cmd.Flags().StringVar(&o.ComposeService, "compose-service", "", "`NAME`: use the variables of this compose service")
	cmd.Flags().BoolVar(&o.Confines, "confine", true, flagtable.ConfineUsage)
	cmd.Flags().StringArrayVar(&o.MayConnect, "may-connect", nil, flagtable.MayConnectUsage)
	cmd.Flags().StringArrayVar(&o.MayWrite, "may-write", nil, flagtable.MayWriteUsage)
	return cmd
}

var errScenarioExists = errors.New(project.FileName + " exists already: edit it, or remove it to begin again")

type initOutput struct {
	io.Writer
	warnings []string // about the originals that have changed
}

// warn prints a warning at once, and keeps it for the end.
func (out *initOutput) warn(warning string) {
	if !slices.Contains(out.warnings, warning) {
		out.warnings = append(out.warnings, warning)
		out.say("WARNING: %s", warning)
	}
}

func (out *initOutput) say(format string, args ...any) {
	fmt.Fprintln(out, text.PrintableLines(fmt.Sprintf(format, args...)))
}

func (out *initOutput) list(heading string, sentences []string) {
	if sentences != nil {
		out.say("\n%s", heading)
	}
	for _, sentence := range sentences {
		out.say("  - %s", strings.ReplaceAll(sentence, "\n", "\n    "))
	}
}

func writeScenario(ctx context.Context, out *initOutput, o project.Options) error {
	_, err := os.Lstat(project.FileName)
	exists := err == nil
	if exists && !lacksVariables() {
		return errScenarioExists
	}
	o.NeedsVariables = exists
	p, err := describeProject(ctx, out, o)
	if err != nil {
		return err
	}
	if exists {
		err = p.WriteVariables(".")
	} else {
		err = p.Write()
	}
	switch {
	case err != nil:
		return err
	case lacksVariables():
		return fmt.Errorf("found no variables for %s: give init the same flags and program as for %s", project.OwnEnvFile, project.FileName)
	case exists:
		out.say("\nWrote %s, and kept %s.", project.OwnEnvFile, project.FileName)
		out.list("The program has not come to its input, so that file may lack something:", p.Obstacles)
		return nil // the user may have added commands to the scenario, which init must not run
	}
	out.say("\nWrote %s. Check its choices:\n%s", project.FileName, phrase.Indent(strings.TrimSpace(p.Scenario())))
	return checkScenario(ctx, out, p)
}

// lacksVariables reports whether the scenario needs the file that Git ignores, as in a new clone.
func lacksVariables() bool {
	s, err := scenario.Read(project.FileName)
	if err != nil || !slices.Contains(s.Sweep.Texts("env-file"), project.OwnEnvFile) {
		return false
	}
	_, err = os.Stat(project.OwnEnvFile)
	return err != nil
}

func describeProject(ctx context.Context, out *initOutput, o project.Options) (*project.Project, error) {
	if err := cmp.Or(confine.CheckAddresses(o.MayConnect), workdir.CheckMayWrite(o.MayWrite)); err != nil {
		return nil, err
	}
	if o.Confines {
		if err := confine.Check(o.Command); err != nil {
			return nil, err
		}
	}
	p, err := project.Read(ctx, o)
	if err != nil {
		return nil, err
	}
	out.say("Read %s.", text.JoinAnd(append([]string{"the environment"}, p.Files...)))
	step := "Trying the program without input."
	return project.Describe(ctx, p, func(program spec.Program, topics []string) (*sweep.Start, error) {
		out.say("%s", step)
		step = "Trying it again, with what that has shown."
		return startOnce(ctx, out, topics, func(f *sweepFlags) { f.program.Program = program })
	})
}

// checkScenario starts the program as a sweep would, unless it has failed with the same choices. It prints what is left to do.
func checkScenario(ctx context.Context, out *initOutput, p *project.Project) error {
	heading, failures, result := "The program has not come to its input", p.Obstacles, "NOT READY: the program has not reached its topics."
	if !p.WasStarted {
		heading, result = "The program was not started", "NOT READY: the program was not started."
	}
	if failures == nil {
		failures, result = p.Check(startOnce(ctx, out, p.UndeclaredInputs(), func(f *sweepFlags) {
			f.scenario, f.program.Confine = project.FileName, p.Program.Confine
		}))
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	out.list("The program is confined, and cannot reach these servers or change these files (each flag is also a key of the file):", p.Refused)
	out.list(heading+", so the file may lack something:", failures)
	out.list("Not read:", p.Unread)
	out.list("Before you run fencepost sweep:", slices.Concat(p.Missing, p.InputAdvice()))
	out.list("WARNING: a start may have changed your real data:", out.warnings)
	out.say("\n%s", result)
	return nil
}

// startOnce starts the program that describe sets, with some empty topics in place of its input.
func startOnce(ctx context.Context, out *initOutput, topics []string, describe func(*sweepFlags)) (*sweep.Start, error) {
	f, cmd := &sweepFlags{}, &cobra.Command{}
	f.register(cmd)
	describe(f)
	err := f.applyScenario(cmd.Flags())
	for _, topic := range topics {
		err = cmp.Or(err, cmd.Flags().Set("topic", topic))
	}
	if err != nil {
		return nil, err
	}
	f.program.Inputs = nil
	o, err := f.sweepOptions(cmd.Flags().Changed)
	if err != nil {
		return nil, err
	}
	return sweep.StartOnce(ctx, o, out.warn)
}
