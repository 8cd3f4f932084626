package main

import (
	"io"
	"strings"

	"github.com/fencepostmq/fencepost/internal/manual"
	"github.com/spf13/cobra"
)

func newDocs() *cobra.Command {
	return &cobra.Command{
		Use:   "docs [PAGE[#SECTION]]",
		Short: "Print a page of the manual, or list the pages",
		Example: `  fencepost docs
  fencepost docs quickstart | less
  fencepost docs troubleshooting#no-effect`,
		Args: cobra.MaximumNArgs(2), // a space may stand for the #
		RunE: func(cmd *cobra.Command, args []string) error {
			page, err := manual.Embedded().Read(strings.Join(args, "#"))
			if err != nil {
				return err
			}
			_, err = io.WriteString(cmd.OutOrStdout(), page)
			return err
		},
	}
}
