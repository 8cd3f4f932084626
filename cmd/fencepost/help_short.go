package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// usualCommands begin the help of the root command.
var usualCommands = []struct{ command, use string }{
	{"fencepost demo", "see it find a bug"},
	{"fencepost init -- ./billing", "describe your program in fencepost.yaml"},
	{"fencepost sweep", "run it once for each fault"},
	{"fencepost --fault RULE -- ./producer", "run it once, with a fault of your choice"},
	{"fencepost", "serve Kafka at 127.0.0.1:9092"},
}

// introduce says what Fencepost does, if a command is the root.
func (h *helpWriter) introduce(cmd *cobra.Command) {
	if cmd.CommandPath() != "fencepost" {
		return
	}
	h.prose("Fencepost tests whether a Kafka program loses or repeats messages when something fails.")
	h.WriteString("\n")
	for _, c := range usualCommands {
		h.row(c.command, c.use, flagColumn)
	}
	h.WriteString("\n")
}

// wantsShortHelp reports whether the arguments have -h. Cobra does not tell it from --help.
func wantsShortHelp(args []string) bool {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	return slices.Contains(args, "-h")
}

// screenRows is the height of a small terminal, without the row of the prompt.
const screenRows = 23

// printShortHelp is printHelp for -h, which fits one screen.
func printShortHelp(cmd *cobra.Command, _ []string) {
	out := cmd.OutOrStdout()
	h := helpWriter{width: max(cmp.Or(columns(out), defaultHelpWidth), minHelpWidth)}
	if whole := helpText(cmd, h.width); strings.Count(whole, "\n") <= screenRows {
		fmt.Fprint(out, whole)
		return
	}
	h.introduce(cmd)
	if cmd.HasParent() {
		h.prose(cmd.Short)
		h.WriteString("\n")
		h.wrap("Usage: ", cmd.UseLine())
	}
	var commands []string
	for _, section := range commandSections(cmd) {
		for _, sub := range section.commands {
			commands = append(commands, sub.Name())
		}
	}
	if commands != nil {
		h.wrap("Commands: ", strings.Join(commands, ", "))
	}
	h.firstFlags(cmd)
	h.WriteString("\nThe whole help: " + cmd.CommandPath() + " --help\nTo begin: fencepost docs quickstart\n")
	fmt.Fprint(out, h.String())
}

// firstFlags writes the first section of flags, or only their names if the screen has no room for more.
func (h *helpWriter) firstFlags(cmd *cobra.Command) {
	const closingRows = 3
	first, whole := flagSections(cmd.Flags())[0], helpWriter{width: h.width}
	whole.flags([]flagSection{first})
	if strings.Count(h.String()+whole.String(), "\n")+closingRows <= screenRows {
		h.WriteString(whole.String())
		return
	}
	var names []string
	for _, f := range first.flags {
		name, _ := describeFlag(f)
		names = append(names, name)
	}
	h.wrap(first.title+": ", strings.Join(names, ", "))
}
