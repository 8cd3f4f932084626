package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/spf13/cobra"
)

func newWait() *cobra.Command {
	var c client
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait for a group or a topic",
		Long: `Wait until a group has its partitions or has consumed a topic, or until a topic has records.

The exit code is 1 after the timeout. The message then says what is missing.`,
		Example: "  fencepost wait consumed billing orders --timeout 10s",
		Args:    noArgs,
		RunE: func(*cobra.Command, []string) error {
			return errors.New("missing condition: want assigned, consumed or records")
		},
	}
	c.register(cmd)
	cmd.PersistentFlags().DurationVar(&timeout, "timeout", web.DefaultWaitTimeout, "give up after this time")
	// condition returns a subcommand whose arguments are the parameters of the request.
	condition := func(use, short string, args cobra.PositionalArgs, params ...string) *cobra.Command {
		return &cobra.Command{
			Use: use, Short: short, Args: args,
			RunE: func(cmd *cobra.Command, args []string) error {
				query := url.Values{"timeout": {timeout.String()}}
				for i, arg := range args {
					query.Set(params[i], arg)
				}
				_, err := c.read(cmd.Context(), http.MethodGet, "/wait/"+cmd.Name()+"?"+query.Encode(), nil)
				return failOnTimeout(cmd, err)
			},
		}
	}
	cmd.AddCommand(
		condition("assigned GROUP [MEMBERS]", "Wait until a stable group has its partitions, and at least MEMBERS", cobra.RangeArgs(1, 2), "group", "members"),
		condition("consumed GROUP TOPIC", "Wait until a group has committed the end of a topic", cobra.ExactArgs(2), "group", "topic"),
		condition("records TOPIC N", "Wait for at least N committed records", cobra.ExactArgs(2), "topic", "count"),
	)
	return cmd
}

// failOnTimeout prints the error of a request that has waited in vain, and replaces it by exitFailed.
func failOnTimeout(cmd *cobra.Command, err error) error {
	if e := (*web.Error)(nil); errors.As(err, &e) && e.Status == http.StatusGatewayTimeout {
		fmt.Fprintf(cmd.ErrOrStderr(), "fencepost: %v\n", err)
		return exitCode(exitFailed)
	}
	return err
}
