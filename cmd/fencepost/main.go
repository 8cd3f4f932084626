// Command fencepost runs a Kafka broker for tests. The broker drops responses, closes
// connections and returns errors on request, and reports whether every record was written
// exactly once.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// Exit codes.
const (
	exitOK        = 0
	exitFailed    = 1 // a record was not written exactly once, or a fault rule never fired
	exitError     = 2 // the command could not do its work: invalid flags, an address that cannot be used, no broker
	exitUndecided = 3 // something may have gone wrong, and the run has no proof

	exitInterrupted = 130 // as after any program that Ctrl-C has ended
)

func main() {
	// The garbage collector does not know of ulimit -v. The last quarter is for the gaps in the heap.
	lowerMemoryLimit(process.AddressSpace() / 4 * 3)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes the command line and returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	root := newRoot()
	if wantsShortHelp(args) {
		root.SetHelpFunc(printShortHelp)
	}
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	cmd, err := root.ExecuteContextC(ctx)
	var code exitCode
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &code):
		return int(code)
	case errors.Is(err, context.Canceled) && ctx.Err() != nil:
		return exitInterrupted
	case cmd.Flags().Changed("ready"): // the program that started the broker reads only standard output
		json.NewEncoder(stdout).Encode(map[string]string{"error": err.Error()}) // there is no other way
		return exitError
	}
	fmt.Fprintln(stderr, describe(err, cmd))
	return exitError
}

// describe returns two lines: what is wrong, and what to try.
func describe(err error, cmd *cobra.Command) string {
	return text.PrintableLines(fmt.Sprintf("fencepost: %v\ntry: %s", err, suggestion(err, cmd)))
}

// An exitCode is an error that ends the command without a message.
type exitCode int

func (c exitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }

// asError returns nil for exitOK.
func (c exitCode) asError() error {
	if c == exitOK {
		return nil
	}
	return c
}

func exitCodeOf(r verdict.Result) exitCode {
	switch r {
	case verdict.ResultPassed:
		return exitOK
	case verdict.ResultUndecided:
		return exitUndecided
	}
	return exitFailed
}

// suggestion returns what to try after an error.
func suggestion(err error, cmd *cobra.Command) string {
	var listenErr *kafkatest.ListenError
	var syntaxErr *fault.SyntaxError
	var unreachable *unreachableError
	var apiErr *web.Error
	var upstreamErr *upstream.Error
	var rejection *protect.Rejection
	var dataErr *server.DataError
	switch {
	case cmd.Name() == "docs":
		return "fencepost docs, to list the pages"
	case errors.As(err, &dataErr):
		return "fencepost docs running-broker#errors-of-a-folder"
	case errors.As(err, &rejection):
		return "fencepost docs gateway#your-topics-and-groups-stay-as-they-are"
	case errors.As(err, &upstreamErr):
		return upstreamErr.Try
	case errors.As(err, &unreachable):
		return "start fencepost in another terminal, or use --http with the address that it prints"
	case errors.As(err, &apiErr) && slices.Contains([]string{"stop", "start", "crash", "leader"}, cmd.Name()):
		return "fencepost brokers, to see the brokers and who leads what"
	case errors.As(err, &apiErr) && cmd.Name() == "create" && apiErr.Status != http.StatusConflict:
		return cmd.CommandPath() + " --help"
	case errors.As(err, &apiErr) && cmd.HasParent() && cmd.Parent().Name() == "topics":
		return "fencepost topics, to see the topics that the broker has"
	case errors.As(err, &apiErr) && cmd.HasParent() && cmd.Parent().Name() == "groups":
		return "fencepost groups, to see the groups and their members"
	case errors.As(err, &apiErr):
		return "fencepost faults, fencepost verdict or fencepost events, to see what the broker has"
	case errors.As(err, &listenErr) && listenErr.HTTP:
		return "--http 127.0.0.1:0 for a free port, or --http off"
	case errors.As(err, &listenErr) && listenErr.Registry:
		return "--registry without --registry-listen for a free port"
	case errors.As(err, &listenErr) && cmd.Name() == "records":
		return "stop the server at that address, or give the producer another one with --env 'NAME={brokers}'"
	case errors.As(err, &listenErr):
		return "--listen 127.0.0.1:0 for a free port"
	case errors.As(err, &syntaxErr):
		return "--fault 'disconnect after produce attempt=1 times=all', which loses the first acknowledgement of every batch"
	}
	return cmd.CommandPath() + " --help"
}
