package main

import (
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/pflag"
)

// pageFlags returns the flags for "Copy command" on the page. Others can read the page, so it gets no shell commands, which
// often have the password of a database. --ready, --exit-on-eof and --server-property are invalid with a program.
func pageFlags(flags *pflag.FlagSet, secrets *text.Redactor) []string {
	commands := []string{"setup", "effects", "teardown", "signal"}
	words := secrets.RedactCommand(givenFlags(flags, append([]string{"seed", "fault", "ready", "exit-on-eof", "server-property"}, commands...)...))
	for _, name := range commands {
		if flags.Changed(name) {
			words = append(words, "--"+name, "YOUR-COMMAND")
		}
	}
	return words
}
