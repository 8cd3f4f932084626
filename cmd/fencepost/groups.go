package main

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// newListing returns a command that prints the list at a path of the HTTP API.
func newListing[T any](c *client, name, short string, format func(T) string) *cobra.Command {
	cmd := &cobra.Command{
		Use: name, Short: short, Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := printResponse(cmd, c, http.MethodGet, "/"+name, nil, func(all []T) string {
				var b strings.Builder
				for _, element := range all {
					b.WriteString(format(element))
				}
				return b.String()
			})
			return err
		},
	}
	c.register(cmd)
	return cmd
}

func newGroups() *cobra.Command {
	var c client
	cmd := newListing(&c, "groups", "List consumer groups with their members and lag", formatGroup)
	cmd.AddCommand(&cobra.Command{
		Use: "delete GROUP...", Short: "Delete groups without members, and their committed offsets", Args: cobra.MinimumNArgs(1),
		RunE: forEachArg(func(ctx context.Context, name string) ([]byte, error) {
			return c.read(ctx, http.MethodDelete, "/groups/"+url.PathEscape(name), nil)
		}),
	})
	cmd.AddCommand(&cobra.Command{
		Use:   "remove-members GROUP [MEMBER...]",
		Short: "Remove members by id or instance id (default: all but static ones)",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "/groups/" + url.PathEscape(args[0]) + "/members?" + url.Values{"member": args[1:]}.Encode()
			_, err := c.read(cmd.Context(), http.MethodDelete, path, nil)
			return err
		},
	})
	return cmd
}

func formatGroup(g kafkatest.Group) string {
	var b strings.Builder
	if fmt.Fprintf(&b, "%s %s", text.Printable(g.Name), g.State); g.Type != "" {
		fmt.Fprintf(&b, ", a %s group", g.Type)
	}
	b.WriteString("\n")
	for _, m := range g.Members {
		fmt.Fprintf(&b, "  member %s, client %q", text.Printable(m.ID), m.ClientID)
		if m.InstanceID != "" {
			fmt.Fprintf(&b, ", instance %q", m.InstanceID)
		}
		fmt.Fprintf(&b, ": %s\n", formatPartitions(m.Partitions))
	}
	for _, p := range g.Partitions {
		fmt.Fprintf(&b, "  %s-%d  lag %d, ", text.Printable(p.Topic), p.Partition, p.Lag)
		if p.Committed < 0 {
			b.WriteString("no commit")
		} else {
			fmt.Fprint(&b, "committed ", p.Committed)
		}
		if p.Position >= 0 {
			fmt.Fprint(&b, ", position ", p.Position)
		}
		b.WriteString("\n")
	}
	return b.String()
}

func formatPartitions(byTopic map[string][]int32) string {
	var names []string
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		for _, n := range byTopic[topic] {
			names = append(names, fmt.Sprintf("%s-%d", text.Printable(topic), n))
		}
	}
	if len(names) == 0 {
		return "no partitions"
	}
	return strings.Join(names, " ")
}

func newPositions() *cobra.Command {
	return newListing(new(client), "positions", "List the offsets that each client last asked for", func(p kafkatest.Position) string {
		return fmt.Sprintf("client %q  %s-%d  offset %d\n", p.ClientID, text.Printable(p.Topic), p.Partition, p.Offset)
	})
}

func newTransactions() *cobra.Command {
	var c client
	cmd := newListing(&c, "transactions", "List and abort open transactions", func(t kafkatest.Transaction) string {
		return fmt.Sprintf("%s  producer %d, epoch %d, times out in %s: %s\n",
			text.Printable(t.ID), t.ProducerID, t.Epoch, max(0, time.Until(t.Deadline)).Round(time.Second), formatPartitions(t.Partitions))
	})
	cmd.AddCommand(&cobra.Command{
		Use: "abort TRANSACTIONAL_ID", Short: "Abort a transaction, as its timeout would", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := c.read(cmd.Context(), http.MethodPost, "/transactions/"+url.PathEscape(args[0])+"/abort", nil)
			return err
		},
	})
	return cmd
}
