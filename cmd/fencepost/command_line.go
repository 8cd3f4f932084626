package main

import "github.com/spf13/pflag"

// pageFlags returns the flags for "Copy command" on the page. Others can read the page, so it gets no shell commands, which
// often have the password of a database. --ready and --exit-on-eof are invalid with a program.
func pageFlags(flags *pflag.FlagSet) []string {
	words := givenFlags(flags, "seed", "fault", "ready", "exit-on-eof", "setup", "effects")
	for _, name := range []string{"setup", "effects"} {
		if flags.Changed(name) {
			words = append(words, "--"+name, "YOUR-COMMAND")
		}
	}
	return words
}
