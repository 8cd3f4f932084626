package main

import (
	"net/http"
	"net/url"

	"github.com/spf13/cobra"
)

func newRebalance() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "rebalance GROUP",
		Short: "Make a consumer group rebalance",
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := c.read(cmd.Context(), http.MethodPost, "/rebalance?group="+url.QueryEscape(args[0]), nil)
			return err
		},
	}
	c.register(cmd)
	return cmd
}
