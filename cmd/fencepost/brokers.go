package main

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

func newBrokers() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "brokers",
		Short: "List, stop, crash and start brokers",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := printResponse(cmd, &c, http.MethodGet, "/brokers", nil, formatCluster)
			return err
		},
	}
	c.register(cmd)
	control := func(verb, short string) *cobra.Command {
		return &cobra.Command{
			Use: verb + " ID", Short: short, Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return c.changeCluster(cmd, "/brokers/"+url.PathEscape(args[0])+"/"+verb)
			},
		}
	}
	cmd.AddCommand(
		control("stop", "Shut a broker down; others take over first"),
		control("start", "Start a broker again, with its address and data"),
		newCrash(&c),
	)
	return cmd
}

func newCrash(c *client) *cobra.Command {
	var detect, down time.Duration
	cmd := &cobra.Command{
		Use: "crash ID", Short: "Reset a broker's connections and close its port", Args: cobra.ExactArgs(1),
		Example: "  fencepost brokers crash 2 --detect 2s --down 10s",
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.changeCluster(cmd, fmt.Sprintf("/brokers/%s/crash?detect=%s&down=%s", url.PathEscape(args[0]), detect, down))
		},
	}
	cmd.Flags().DurationVar(&detect, "detect", 0, "how long the other brokers need to notice the crash")
	cmd.Flags().DurationVar(&down, "down", 0, "when it starts again (default: never)")
	return cmd
}

// changeCluster sends a POST request and prints the new state.
func (c *client) changeCluster(cmd *cobra.Command, path string) error {
	_, err := printResponse(cmd, c, http.MethodPost, path, []byte{}, formatCluster)
	return err
}

// formatCluster returns a line for each broker and for each partition, without internal topics.
func formatCluster(s kafkatest.ClusterStatus) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, n := range s.Brokers {
		state := "down"
		if n.Running {
			state = "running"
		}
		fmt.Fprintf(w, "broker %d\t%s\t%s\n", n.ID, state, strings.Join(n.Addresses, " "))
	}
	for _, p := range s.Partitions {
		if strings.HasPrefix(p.Topic, "__") {
			continue
		}
		leader := "offline"
		if p.Leader >= 0 {
			leader = fmt.Sprint("leader ", p.Leader)
		}
		fmt.Fprintf(w, "%s-%d\t%s\treplicas %v, in sync %v\n", p.Topic, p.Partition, leader, p.Replicas, p.ISR)
	}
	w.Flush() // a strings.Builder does not fail
	return b.String()
}
