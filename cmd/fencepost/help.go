package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	defaultHelpWidth = 80 // without a terminal
	minHelpWidth     = 50 // leaves some words beside the name of a flag
	flagColumn       = 27 // where the text of a flag begins; after a longer name it begins in the next line
	commandColumn    = 18 // the same for a command

	groupAnnotation     = "group"
	elsewhereAnnotation = "elsewhere" // the heading under which the help only names a flag

	repeatable = "; repeatable" // ends the usage of a flag; the help has a star in its place
	starLegend = "* may be given more than once"
)

// setGroup puts flags into a section of the help text, in place of any earlier one.
func setGroup(flags *pflag.FlagSet, group flagtable.Group, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, groupAnnotation, []string{string(group)}); err != nil {
			panic(err) // a name in this package is misspelt
		}
	}
}

// describeElsewhere lets the help only name the flags of some groups. The heading names the help that describes them.
func describeElsewhere(flags *pflag.FlagSet, heading string, groups ...flagtable.Group) {
	flags.VisitAll(func(f *pflag.Flag) {
		if slices.ContainsFunc(groups, func(g flagtable.Group) bool { return isInGroup(f, g) }) {
			f.Annotations[elsewhereAnnotation] = []string{heading}
		}
	})
}

func isInGroup(f *pflag.Flag, g flagtable.Group) bool {
	return slices.Contains(f.Annotations[groupAnnotation], string(g))
}

// A flagSection is a heading of the help text, and the flags below it.
type flagSection struct {
	title  string
	manual string // the command that prints more, or ""
	flags  []*pflag.Flag
}

// flagSections returns the groups that have flags, and then a section with the flags that have no group.
func flagSections(flags *pflag.FlagSet) (sections []flagSection) {
	rest := visibleFlags(flags)
	for _, g := range flagtable.Groups {
		isMember := func(f *pflag.Flag) bool { return isInGroup(f, g.Group) }
		members := slices.DeleteFunc(slices.Clone(rest), func(f *pflag.Flag) bool { return !isMember(f) })
		rest = slices.DeleteFunc(rest, isMember)
		if len(members) > 0 {
			sections = append(sections, flagSection{string(g.Group), g.Manual, members})
		}
	}
	title := "Flags"
	if len(sections) > 0 {
		title = "Other flags"
	}
	if len(rest) > 0 {
		sections = append(sections, flagSection{title: title, flags: rest})
	}
	return sections
}

func visibleFlags(flags *pflag.FlagSet) (visible []*pflag.Flag) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			visible = append(visible, f)
		}
	})
	return visible
}

// describeFlag returns the name of a flag with its argument, and its text with its default.
// A usage may begin with the argument, as in "`FILE`: read this file", which the text then does not repeat.
func describeFlag(f *pflag.Flag) (name, usage string) {
	argument, usage := pflag.UnquoteUsage(f)
	usage, isRepeatable := strings.CutSuffix(strings.TrimPrefix(usage, argument+": "), repeatable)
	name = strings.TrimSpace("--" + f.Name + " " + argument)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		usage += " (default: " + strings.Trim(f.DefValue, "[]") + ")"
	}
	if isRepeatable {
		usage += repeatable
	}
	return name, usage
}

// printHelp prints the help of any command, as wide as the terminal.
func printHelp(cmd *cobra.Command, _ []string) {
	out := cmd.OutOrStdout()
	fmt.Fprint(out, helpText(cmd, cmp.Or(columns(out), defaultHelpWidth)))
}

// helpText wraps everything but the examples, which must stay commands.
func helpText(cmd *cobra.Command, width int) string {
	h := helpWriter{width: max(width, minHelpWidth)}
	h.introduce(cmd)
	h.prose(cmp.Or(cmd.Long, cmd.Short))
	h.WriteString("\nUsage:\n")
	if cmd.Runnable() {
		h.wrap("  ", cmd.UseLine())
	}
	if cmd.HasAvailableSubCommands() {
		h.wrap("  ", cmd.CommandPath()+" COMMAND [--help]")
	}
	if cmd.HasExample() {
		h.WriteString("\nExamples:\n" + cmd.Example + "\n")
	}
	for _, section := range commandSections(cmd) {
		h.WriteString("\n" + section.title + ":\n")
		for _, sub := range section.commands {
			h.row(sub.Name(), sub.Short, commandColumn)
		}
	}
	h.flags(flagSections(cmd.Flags()))
	if strings.Count(h.String(), "\n") > screenRows {
		h.WriteString("\n" + cmd.CommandPath() + " -h is shorter.\n")
	}
	return h.String()
}

// A helpWriter breaks lines at a width.
type helpWriter struct {
	strings.Builder
	width   int
	hasStar bool // a flag is marked as repeatable
}

// flags writes the sections that a command describes, and then the names of its other flags.
func (h *helpWriter) flags(sections []flagSection) {
	var heading string
	var names []string
	for _, s := range sections {
		elsewhere := s.flags[0].Annotations[elsewhereAnnotation]
		if elsewhere == nil {
			h.section(s)
			continue
		}
		heading = elsewhere[0]
		for _, f := range s.flags {
			names = append(names, "--"+f.Name)
		}
	}
	if names != nil {
		h.WriteString("\n")
		h.wrap("", heading+":")
		h.wrap("  ", strings.Join(names, ", "))
	}
	if h.hasStar {
		h.WriteString("\n" + starLegend + "\n")
	}
}

func (h *helpWriter) section(s flagSection) {
	heading := s.title
	if s.manual != "" {
		heading += " (see " + s.manual + ")"
	}
	h.WriteString("\n")
	h.wrap("", heading+":")
	for _, f := range s.flags {
		name, usage := describeFlag(f)
		if once, ok := strings.CutSuffix(usage, repeatable); ok {
			usage, h.hasStar = once+" *", true
		}
		h.row(name, usage, flagColumn)
	}
}

// row writes a name, and its text from a column on.
func (h *helpWriter) row(name, text string, column int) {
	head := "  " + name
	if len(head)+2 > column {
		h.WriteString(head + "\n")
		head = ""
	}
	h.wrap(fmt.Sprintf("%-*s", column, head), text)
}

var (
	// softBreak matches a line break within a paragraph.
	softBreak = text.Regexp(`(?m)^\S.*(\n\S.*)+`)
	// listHead matches the indentation of a line, with its label if it has one, such as an exit code.
	listHead = text.Regexp(`^( +(\S+  +)?)?`)
)

// prose fills paragraphs to the width. An indented line is an item of a list, or a command if a tab indents it.
func (h *helpWriter) prose(text string) {
	text = softBreak().ReplaceAllStringFunc(text, func(lines string) string { return strings.ReplaceAll(lines, "\n", " ") })
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		if strings.HasPrefix(line, "\t") {
			h.WriteString(line + "\n")
			continue
		}
		head := listHead().FindString(line)
		h.wrap(head, line[len(head):])
	}
}

// wrap writes head and then line, whose further parts are indented as far as head is long.
func (h *helpWriter) wrap(head, line string) {
	h.WriteString(strings.Join(text.Wrap(head, line, h.width), "\n") + "\n")
}
