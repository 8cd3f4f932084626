package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// newRoot returns the command fencepost. Without a subcommand it serves, or runs a program against the broker.
func newRoot() *cobra.Command {
	var f rootFlags
	cmd := &cobra.Command{
		Use:   "fencepost [flags] [-- PROGRAM ARG...]",
		Short: "A Kafka broker for tests that loses acknowledgements and checks that every record is written exactly once",
		Long: `A program after -- finds the broker in KAFKA_BOOTSTRAP_SERVERS. When the program
ends, or at Ctrl-C, a report says whether every record was written exactly once.

Exit codes:
  0  PASSED
  1  FAILED: the run has proved damage, had no records, or a rule never fired
  2  invalid flags, or an address or a file that cannot be used
  3  UNDECIDED: the report says what would decide it
If the program fails and the report does not, the exit code is the program's.`,
		Example: `  fencepost --topic orders:3
  fencepost --fault 'disconnect after produce attempt=1 times=all' \
    -- ./my-producer`,
		Args:          func(cmd *cobra.Command, args []string) error { return checkProgram(cmd, args, f.faults) },
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.checkReport(args); err != nil {
				return err
			}
			s := session{out: cmd.OutOrStdout(), err: cmd.ErrOrStderr(), flags: &f, watcher: new(watcher)}
			defer s.watcher.stop()
			switch {
			case f.check:
				return checkUpstream(cmd, &f)
			case len(args) > 0 && (f.ready != "" || f.exitOnEOF):
				return errors.New("--ready and --exit-on-eof are for a broker without a program")
			case len(args) == 0 && f.program.Managed():
				return errors.New("--input, --service, --setup, --effects and --last need a program after --")
			case len(args) > 0:
				return s.runProgram(cmd, args)
			}
			return s.serve(cmd)
		},
	}
	f.register(cmd)
	cmd.SetHelpFunc(printHelp)
	cmd.SetFlagErrorFunc(suggestFlag)
	cmd.Version = fencepost.Version()
	cmd.SetVersionTemplate(thisVersion().String())
	cmd.AddCommand(newDemo(), newInit(), newSweep(), newExplain(), newFaults(), newVerdict(), newEvents(), newRecords(), newBrokers(), newLeader(), newRebalance(),
		newGroups(), newPositions(), newTransactions(), newWait(), newTopics(), newReset(), newCompact(), newExpire(), newUsers(), newDocs(), newVersion())
	return cmd
}

// checkProgram checks the arguments that are not flags.
func checkProgram(cmd *cobra.Command, args, faults []string) error {
	dash := cmd.ArgsLenAtDash() // the number of arguments before --, or -1
	switch {
	case dash == 0 && len(args) == 0:
		return errors.New("missing program after --")
	case len(args) > 0 && (args[0] == "before" || args[0] == "after"):
		rest := args
		if dash >= 0 {
			rest = args[:dash]
		}
		return fmt.Errorf("a fault rule needs quotes: --fault '%s %s'", strings.Join(faults, " "), strings.Join(rest, " "))
	case dash != 0 && len(args) > 0 && (args[0] == "serve" || args[0] == "start"):
		return fmt.Errorf("unknown command %q: fencepost serves without a command", args[0])
	case dash != 0 && len(args) > 0 && suggestCommand(cmd, args[0]) != "":
		return fmt.Errorf("unknown command %q; did you mean %q?", args[0], suggestCommand(cmd, args[0]))
	case dash != 0 && len(args) > 0:
		return fmt.Errorf("unknown command %q; to run a program, put -- before it: fencepost -- %s", args[0], strings.Join(args, " "))
	}
	return nil
}

// A session is one run of a broker.
type session struct {
	out, err io.Writer
	flags    *rootFlags
	watcher  *watcher
	program  *result.SingleResult // nil unless a program was supervised
}

// start starts the broker and prints its addresses and fault rules to w. run is the name of the program's run.
func (s session) start(cmd *cobra.Command, w io.Writer, run string, more ...kafkatest.Option) (*kafkatest.Broker, error) {
	options, err := s.flags.options(cmd, run)
	if err != nil {
		return nil, err
	}
	program := s.flags.addTo(s.flags.program.Options)
	options = append(options, fencepost.CommandFlags(pageFlags(cmd.Flags(), program.Redactor())...))
	b, err := kafkatest.Run(append(options, more...)...)
	if err != nil {
		return nil, err
	}
	var clusters []string // the addresses of all brokers, for each --listen
	for addrs := range slices.Chunk(b.Addrs(), strings.Count(b.Bootstrap(), ",")+1) {
		clusters = append(clusters, strings.Join(addrs, ","))
	}
	fmt.Fprintf(w, "fencepost: Kafka at %s, seed %d\n", strings.Join(clusters, " and "), b.Seed())
	if b.CAFile() != "" {
		fmt.Fprintf(w, "fencepost: CA certificate for clients in %s\n", b.CAFile())
	}
	if b.HTTPAddr() != "" {
		fmt.Fprintf(w, "fencepost: page and API at http://%s\n", b.HTTPAddr())
	}
	if b.RegistryURL() != "" {
		fmt.Fprintf(w, "fencepost: schema registry at %s\n", b.RegistryURL())
	}
	for _, f := range b.Faults() {
		fmt.Fprintf(w, "fencepost: fault %q\n           %s\n", f.Rule, f.Rule.Describe())
	}
	if isTerminal(w) {
		s.watcher.start(cmd.Context(), b, w)
	}
	return b, nil
}

// serve runs the broker until it is interrupted, and prints the report. With --ready it prints only the
// addresses, because the program that started it asks for the verdict over HTTP.
func (s session) serve(cmd *cobra.Command) error {
	start, report := s.out, s.out
	switch {
	case s.flags.ready != "":
		start, report = io.Discard, io.Discard
	case s.flags.output == outputJSON:
		start = s.err
	}
	b, err := s.start(cmd, start, spec.NewRunName())
	if err != nil {
		return err
	}
	defer b.Close()
	if s.flags.ready != "" {
		if err := json.NewEncoder(s.out).Encode(newReadyMessage(b)); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()
	if s.flags.exitOnEOF {
		go onEOF(cmd.InOrStdin(), cancel)
	}
	<-ctx.Done()
	var end ending
	if server.Of(b).Faults.IsResponseAwaited() {
		end.cutShort = time.Now()
	}
	b.Close()
	s.printSuiteSummary(b)
	return s.report(report, b, end)
}

// printSuiteSummary prints the last line about the tests that a package has judged one by one. No report has it.
func (s session) printSuiteSummary(b *kafkatest.Broker) {
	if summary := server.Of(b).SuiteSummary; summary != "" {
		fmt.Fprintln(s.err, "fencepost: "+summary)
	}
}

func onEOF(r io.Reader, f func()) {
	io.Copy(io.Discard, r) // it ends in any case
	f()
}

// A readyMessage tells the program that started the broker where it serves.
type readyMessage struct {
	BootstrapServers string `json:"bootstrap_servers"`
	HTTP             string `json:"http,omitempty"`
	Registry         string `json:"registry,omitempty"`
	CAFile           string `json:"ca_file,omitempty"`
	Seed             uint64 `json:"seed"`
	Version          string `json:"version"`
}

func newReadyMessage(b *kafkatest.Broker) readyMessage {
	r := readyMessage{BootstrapServers: b.Bootstrap(), Registry: b.RegistryURL(), CAFile: b.CAFile(), Seed: b.Seed(), Version: fencepost.Version()}
	if b.HTTPAddr() != "" {
		r.HTTP = "http://" + b.HTTPAddr()
	}
	return r
}
