package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/spf13/cobra"
)

func newFaults() *cobra.Command {
	var c client
	list := func(cmd *cobra.Command, _ []string) error {
		_, err := printResponse(cmd, &c, http.MethodGet, "/faults", nil, formatRules)
		return err
	}
	cmd := &cobra.Command{
		Use:   "faults",
		Short: "List, add and remove fault rules",
		Args:  noArgs,
		RunE:  list,
	}
	c.register(cmd)
	cmd.AddCommand(
		&cobra.Command{Use: "list", Short: "List the rules and how often each fired", Args: cobra.NoArgs, RunE: list},
		&cobra.Command{
			Use: "add RULE", Short: "Add a rule", Args: cobra.MinimumNArgs(1),
			Example: "  fencepost faults add 'disconnect after produce attempt=1 times=all'",
			RunE: func(cmd *cobra.Command, args []string) error {
				body, err := json.Marshal(map[string]string{"rule": strings.Join(args, " ")})
				if err != nil {
					return err
				}
				_, err = printResponse(cmd, &c, http.MethodPost, "/faults", body, formatNewRule)
				return err
			},
		},
		newFaultsWait(&c),
		&cobra.Command{
			Use: "release NAME|RULE", Short: "Release the requests that a rule holds", Args: cobra.MinimumNArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := c.read(cmd.Context(), http.MethodPost, faultPath(args)+"/release", nil)
				return err
			},
		},
		&cobra.Command{
			Use: "remove NAME|RULE", Short: "Remove a rule", Args: cobra.MinimumNArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := c.read(cmd.Context(), http.MethodDelete, faultPath(args), nil)
				return err
			},
		},
		&cobra.Command{
			Use: "clear", Short: "Remove all rules", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				_, err := c.read(cmd.Context(), http.MethodDelete, "/faults", nil)
				return err
			},
		},
	)
	return cmd
}

// faultPath returns the path of a rule in the HTTP API.
func faultPath(args []string) string { return "/faults/" + url.PathEscape(strings.Join(args, " ")) }

func newFaultsWait(c *client) *cobra.Command {
	var times int
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "wait NAME|RULE", Short: "Wait until a rule has fired", Args: cobra.MinimumNArgs(1),
		Long: `Wait until a rule has fired.

The exit code is 1 if it has not fired before the timeout. The message then says what
the rule saw instead.`,
		Example: "  fencepost faults wait lost --times 2 --timeout 10s",
		RunE: func(cmd *cobra.Command, args []string) error {
			if times < 1 || timeout < 0 {
				return errors.New("invalid --times or --timeout: want 1 or more, and 0s or more")
			}
			path := fmt.Sprintf("%s?fired=%d&wait=%s", faultPath(args), times, timeout)
			_, err := printResponse(cmd, c, http.MethodGet, path, nil, func(r web.Rule) string { return formatRules([]web.Rule{r}) })
			return failOnTimeout(cmd, err)
		},
	}
	cmd.Flags().IntVar(&times, "times", 1, "wait for `N` firings since the rule was added or reset")
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "give up after this time")
	return cmd
}

func formatNewRule(r web.Rule) string { return fmt.Sprintf("%s\n  %s\n", r.Text, r.Description) }

func formatRules(rules []web.Rule) string {
	var b strings.Builder
	for _, r := range rules {
		fmt.Fprintf(&b, "%s  matched %d, fired %d", formatNewRule(r), r.Matched, r.Fired)
		if r.Held > 0 {
			fmt.Fprintf(&b, ", holds %d now", r.Held)
		}
		b.WriteString("\n")
		if r.NearMiss != "" {
			fmt.Fprintf(&b, "  %s\n", r.NearMiss)
		}
	}
	return b.String()
}
