package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/spf13/cobra"
)

func newExplain() *cobra.Command {
	var output outputFlag
	cmd := &cobra.Command{
		Use:   "explain FILE|RULE",
		Short: "Check and explain a scenario file or a fault rule",
		Long: `Explain a scenario file or a fault rule in plain English, or report the mistake in it.

With --output json, a scenario file is printed as JSON. POST /scenario accepts it.
The JSON is a full copy of the file, so it has any passwords in it, too.`,
		Args: cobra.MinimumNArgs(1),
		Example: `  fencepost explain scenario.yaml
  fencepost explain 'drop after produce topic=orders'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			text := strings.Join(args, " ")
			s, err := scenario.Read(text)
			if isNoFile(err) && strings.ContainsFunc(text, unicode.IsSpace) {
				r, err := fault.Parse(text)
				if err != nil {
					return err
				}
				return output.print(cmd, map[string]string{"rule": r.String(), "description": r.Describe()}, fmt.Sprintf("%s\n  %s\n", r, r.Describe()))
			}
			if err != nil {
				return err
			}
			return output.print(cmd, s, s.Describe())
		},
	}
	output.register(cmd)
	return cmd
}

// isNoFile reports whether a file does not exist, or cannot exist because of its name: a rule may be longer than
// a name, and Windows allows no *, ? or quotes in one.
func isNoFile(err error) bool {
	const windowsInvalidName = syscall.Errno(123) // ERROR_INVALID_NAME
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENAMETOOLONG) || errors.Is(err, windowsInvalidName)
}
