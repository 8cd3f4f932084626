package main

import (
	"net/http"
	"net/url"

	"github.com/spf13/cobra"
)

func newUsers() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "users",
		Short: "Change the credentials of Kafka clients, see --sasl",
		Args:  noArgs,
	}
	c.register(cmd)
	path := func(user string) string { return "/users/" + url.PathEscape(user) }
	cmd.AddCommand(
		&cobra.Command{
			Use: "set USER PASSWORD", Short: "Add a user, or change a password", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := c.read(cmd.Context(), http.MethodPost, path(args[0]), []byte(args[1]))
				return err
			},
		},
		&cobra.Command{
			Use: "remove USER", Short: "Remove a user", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := c.read(cmd.Context(), http.MethodDelete, path(args[0]), nil)
				return err
			},
		},
	)
	return cmd
}
