package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/spf13/cobra"
)

func newTopics() *cobra.Command {
	var c client
	cmd := newListing(&c, "topics", "List, create and delete topics", func(t web.Topic) string {
		return fmt.Sprintf("%s  %s, %s\n", text.Printable(t.Name), text.Plural(t.Partitions, "partition"), text.Plural(t.Records, "record"))
	})
	cmd.AddCommand(
		&cobra.Command{Use: "list", Short: "List the topics with their partitions and records", Args: cobra.NoArgs, RunE: cmd.RunE},
		&cobra.Command{
			Use: "create TOPIC...", Short: "Create topics, each as NAME[:PARTITIONS[:key=value,...]]", Args: cobra.MinimumNArgs(1),
			Example: "  fencepost topics create orders:3 prices:1:cleanup.policy=compact",
			RunE: forEachArg(func(ctx context.Context, spec string) ([]byte, error) {
				return c.read(ctx, http.MethodPost, "/topics", []byte(spec))
			}),
		},
		&cobra.Command{
			Use: "delete TOPIC...", Short: "Delete topics with their records and committed offsets", Args: cobra.MinimumNArgs(1),
			RunE: forEachArg(func(ctx context.Context, name string) ([]byte, error) {
				return c.read(ctx, http.MethodDelete, "/topics/"+url.PathEscape(name), nil)
			}),
		},
	)
	return cmd
}

// forEachArg returns a command that sends one request for each argument, also after the broker has rejected one.
func forEachArg(send func(ctx context.Context, arg string) ([]byte, error)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		var rejected []error
		for _, arg := range args {
			_, err := send(cmd.Context(), arg)
			if _, isRejected := errors.AsType[*web.Error](err); err != nil && !isRejected {
				return err
			}
			rejected = append(rejected, err)
		}
		return errors.Join(rejected...)
	}
}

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
