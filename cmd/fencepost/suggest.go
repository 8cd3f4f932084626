package main

import (
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Names that other tools have for flags and commands.
var (
	otherFlags    = map[string]string{"port": "listen", "bind": "listen", "address": "listen", "rule": "fault", "verbose": "log-level"}
	otherCommands = map[string]string{"logs": "events", "report": "verdict", "status": "verdict", "check": "explain", "validate": "explain", "consume": "records", "manual": "docs"}
)

// goneFlags says what takes the place of each flag of an earlier release. A similar name would have another meaning.
var goneFlags = map[string]string{
	"confine-sockets": "remove it, because confinement always covers unix sockets",
	"progress":        "remove it",
	"require-copy":    "remove it, or write --copy if the URL has a placeholder",
	"sasl-lifetime":   "use --broker-config connections.max.reauth.ms=MILLISECONDS",
}

// wantedValues says what a flag takes, by the types of pflag whose errors are those of Go's parsers.
var wantedValues = map[string]string{
	"int": "a whole number", "int32": "a whole number", "int64": "a whole number", "uint64": "a whole number from 0 on",
	"bool": "true or false", "duration": "a number with its unit, such as 90s or 5m",
}

// isOutOfRange reports whether a flag for whole numbers has rejected a value for its size. pflag's error does not say why.
func isOutOfRange(flag *pflag.Flag, value string) bool {
	n, isNumber := new(big.Int).SetString(value, 0)
	switch flag.Value.Type() {
	case "int", "int32", "int64":
		return isNumber
	case "uint64":
		return isNumber && n.Sign() > 0
	}
	return false
}

// suggestFlag adds to the error for an unknown flag what the user probably meant. For an invalid value it says what the flag takes.
func suggestFlag(cmd *cobra.Command, err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		flag := invalid.GetFlag()
		if isOutOfRange(flag, invalid.GetValue()) {
			return fmt.Errorf("invalid --%s %q: the number is out of range", flag.Name, invalid.GetValue())
		}
		if want := wantedValues[flag.Value.Type()]; want != "" {
			return fmt.Errorf("invalid --%s %q: want %s", flag.Name, invalid.GetValue(), want)
		}
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	if instead, isGone := goneFlags[unknown.GetSpecifiedName()]; isGone {
		return fmt.Errorf("--%s is gone: %s", unknown.GetSpecifiedName(), instead)
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if name := suggest(unknown.GetSpecifiedName(), names, otherFlags); name != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, name)
	}
	return err
}

// suggestCommand returns the name of the subcommand that the user probably meant, or "".
func suggestCommand(cmd *cobra.Command, word string) string {
	var names []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return suggest(word, names, otherCommands)
}

// suggest returns the name that is most like word, or "". others maps the names of other tools to
// names.
func suggest(word string, names []string, others map[string]string) string {
	candidates := slices.Concat(names, slices.Sorted(maps.Keys(others)))
	found := text.Suggest(word, candidates)
	if name, ok := others[found]; ok {
		found = name
	}
	if !slices.Contains(names, found) {
		return ""
	}
	return found
}

// noArgs rejects arguments of a command that has subcommands.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := fmt.Errorf("unknown command %q for %q", args[0], cmd.CommandPath())
	if name := suggestCommand(cmd, args[0]); name != "" {
		return fmt.Errorf("%w; did you mean %q?", err, name)
	}
	return err
}
