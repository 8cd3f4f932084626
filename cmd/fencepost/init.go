package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/fencepostmq/fencepost/internal/project"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/cobra"
)

func newInit() *cobra.Command {
	var envFile string
	var confines bool
	var mayConnect []string
	cmd := &cobra.Command{
		Use:   "init [flags] -- PROGRAM ARG...",
		Short: "Write fencepost.yaml for a first sweep of a consumer",
		Long: `Write fencepost.yaml for a first sweep of a consumer.

It finds brokers, databases and ports in the command, the environment, .env, and
Spring's application.properties or application.yml. Then it starts the program once,
without input and on copies of its databases, to learn which topics it reads. If it
looks for Kafka at a fixed address of this machine, it is started once more.

On Linux it confines the program, which then reaches only those copies, the run's
broker, and other servers on loopback that a setting names. Where that is not
possible, it does not start the program if a database would have no copy, or if a
setting names another host, which may be production. It never overwrites a file.

Exit codes:
  0  the file is written
  2  it exists already, or a file with settings cannot be read`,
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
			return writeScenario(ctx, cmd.OutOrStdout(), args, envFile, confines, mayConnect)
		},
	}
	cmd.Flags().StringVar(&envFile, "env-file", "", "give the program the variables of `FILE`, which win over those of .env")
	cmd.Flags().BoolVar(&confines, "confine", true, "let the program reach only the servers of its run, where that is possible")
	cmd.Flags().StringArrayVar(&mayConnect, "may-connect", nil, "let the confined program also reach `ADDRESS`: HOST:PORT, or the path of a unix socket; repeatable")
	return cmd
}

var errScenarioExists = errors.New(project.FileName + " exists already: edit it, or remove it to begin again")

func writeScenario(ctx context.Context, out io.Writer, command []string, envFile string, confines bool, mayConnect []string) error {
	say := func(format string, args ...any) { fmt.Fprintln(out, text.PrintableLines(fmt.Sprintf(format, args...))) }
	if _, err := os.Lstat(project.FileName); err == nil {
		return errScenarioExists
	}
	if err := confine.CheckAddresses(mayConnect); err != nil {
		return err
	}
	var errConfine error
	if confines {
		errConfine = confine.Check(command)
	}
	p, err := project.Read(command, envFile, confines && errConfine == nil)
	if err != nil {
		return err
	}
	for _, address := range mayConnect {
		p.Allow(address, "from --may-connect")
	}
	say("Read %s.", text.JoinAnd(append([]string{"the environment"}, p.Files...)))
	if errConfine != nil {
		say("Confinement is not possible, because %v. So the program can reach any server whose address is in its code.", errConfine)
		p.GuardUsualBroker("127.0.0.1:9092")
	}
	var start *sweep.Start
	heading := "The program was not started, so the file may lack something:"
	if p.Obstacles == nil {
		say("Trying the program without input.")
		start, heading = startOnce(ctx, p), "The program has not come to its input, so the file may lack something:"
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	p.Learn(start)
	if err := createFile(project.FileName, p.Scenario()); err != nil {
		return err
	}
	say("\nWrote %s. Check its choices:\n%s", project.FileName, phrase.Indent(strings.TrimSpace(p.Scenario())))
	list := func(heading string, sentences []string) {
		if sentences != nil {
			say("\n%s", heading)
		}
		for _, sentence := range sentences {
			say("%s", phrase.Indent("- "+sentence))
		}
	}
	list("The program is confined, and cannot reach these servers (each flag is also a key of the file):", p.Refused)
	list(heading, p.Obstacles)
	say("\nBefore you run fencepost sweep:")
	for _, sentence := range p.Missing {
		say("  - %s", sentence)
	}
	if p.Inputs == nil {
		say("  - name each topic that the program reads under input, and save its records, as with\n    %s", p.Export("orders"))
	}
	for _, topic := range p.Inputs {
		say("  - save about 50 records of %s as %s.jsonl, one in each line, or export them:\n    %s", topic, topic, p.Export(topic))
	}
	return nil
}

// startOnce returns nil if the program was not started, or was stopped. It adds what has gone wrong to the obstacles.
func startOnce(ctx context.Context, p *project.Project) *sweep.Start {
	var f sweepFlags
	f.register(&cobra.Command{})
	f.program.Program = p.Program
	o, err := f.sweepOptions(func(string) bool { return false })
	var start *sweep.Start
	if err == nil {
		start, err = sweep.StartOnce(ctx, o)
	}
	if r, ok := errors.AsType[*confine.Refusal](err); ok && r.IsFree && p.ListenInstead(r.To.String()) {
		return startOnce(ctx, p)
	}
	switch {
	case err != nil:
		p.Obstacles = append(p.Obstacles, err.Error())
		return nil
	case start.RealData != nil:
		p.Obstacles = append(p.Obstacles, start.RealData...)
		return nil
	}
	if !start.HasConnected && p.ListenInstead(p.TriedBroker(start)) {
		return startOnce(ctx, p)
	}
	switch {
	case start.HasExited:
		p.Obstacles = append(p.Obstacles, phrase.WithOutput(fmt.Sprintf("it has exited with code %d instead of waiting for records", start.ExitCode), start.Output).Error())
	case !start.HasConnected && start.UsualBroker != "":
		p.Obstacles = append(p.Obstacles, "it has not connected to the broker, and its output names "+start.UsualBroker+": see env and listen in the file")
	case !start.HasConnected:
		p.Obstacles = append(p.Obstacles, phrase.WithOutput("it has not connected to the broker: see env and listen in the file", start.Output).Error())
	}
	return start
}

func createFile(path, content string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, os.ErrExist) {
		return errScenarioExists
	} else if err != nil {
		return err
	}
	_, err = file.WriteString(content)
	return errors.Join(err, file.Close())
}
