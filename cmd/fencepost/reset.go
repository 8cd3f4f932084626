package main

import (
	"net/http"

	"github.com/spf13/cobra"
)

func newReset() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "reset",
		Short: "Delete the events, and begin a new verdict",
		Long: `Delete the events, and begin a new verdict. Fault rules that are used up can fire again.

Topics and records stay, and clients may stay connected. End open transactions first.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := c.read(cmd.Context(), http.MethodPost, "/reset", nil)
			return err
		},
	}
	c.register(cmd)
	return cmd
}
