package main

import (
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"
)

func newCompact() *cobra.Command {
	var c client
	cmd := c.topicCommand("compact", "Keep only the last record of each key", func() string { return "compact" })
	c.register(cmd)
	return cmd
}

func newExpire() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use: "expire", Short: "Delete old records or forget producers now", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.register(cmd)
	var after time.Duration
	records := c.topicCommand("records", "Delete records older than retention.ms, by default seven days",
		func() string { return "expire-records?after=" + url.QueryEscape(after.String()) })
	records.Example = "  fencepost expire records orders --after 168h"
	records.Flags().DurationVar(&after, "after", 0, "act as if this much more time had passed")
	cmd.AddCommand(records, c.topicCommand("producers", "Let a topic forget its producers", func() string { return "expire-producers" }))
	return cmd
}

// topicCommand returns a command that sends a POST request to a path below that of a topic.
func (c *client) topicCommand(name, short string, path func() string) *cobra.Command {
	return &cobra.Command{
		Use: name + " TOPIC", Short: short, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := c.read(cmd.Context(), http.MethodPost, "/topics/"+url.PathEscape(args[0])+"/"+path(), nil)
			return err
		},
	}
}
