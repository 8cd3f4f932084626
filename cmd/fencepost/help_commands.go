package main

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/spf13/cobra"
)

// A commandSection is a heading of the help text, and the commands below it.
type commandSection struct {
	title    string
	commands []*cobra.Command
}

// commandGroups has the commands of the root, in the order of the help text.
var commandGroups = []struct{ title, names string }{
	{"Test a program", "demo init sweep"},
	{"Look at a running broker", "verdict events records groups positions transactions wait"},
	{"Change a running broker", "topics faults reset brokers leader rebalance compact expire users"},
	{"Other commands", "docs explain version completion"},
}

// commandSections returns the groups of the root, and then a section with the commands that have no group.
func commandSections(cmd *cobra.Command) (sections []commandSection) {
	rest := lists.Filter(cmd.Commands(), (*cobra.Command).IsAvailableCommand)
	if !cmd.HasParent() {
		for _, group := range commandGroups {
			section := commandSection{title: group.title}
			for name := range strings.FieldsSeq(group.names) {
				if i := slices.IndexFunc(rest, func(sub *cobra.Command) bool { return sub.Name() == name }); i >= 0 {
					section.commands = append(section.commands, rest[i])
					rest = slices.Delete(rest, i, i+1)
				}
			}
			sections = append(sections, section)
		}
	}
	sections = append(sections, commandSection{"Commands", rest})
	return lists.Filter(sections, func(s commandSection) bool { return len(s.commands) > 0 })
}
