package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fencepostmq/fencepost/internal/lists"
)

func TestHelpGroups(t *testing.T) {
	for _, cmd := range []*cobra.Command{newRoot(), newSweep()} {
		for _, section := range flagSections(cmd.Flags()) {
			if section.title != "Other flags" {
				continue
			}
			for _, f := range section.flags {
				t.Errorf("%s --%s has no group: add Group to its row in flagtable, or name it in a call of setGroup", cmd.Name(), f.Name)
			}
		}
	}
}

func TestHelpBeginsWithSixFlags(t *testing.T) {
	_, rest, _ := strings.Cut(outputOf(t, "sweep", "--help"), "\nMost used:\n")
	section, _, _ := strings.Cut(rest, "\n\n")
	got := regexp.MustCompile(`(?m)^  --[\w-]+`).FindAllString(section, -1)
	want := []string{"  --input", "  --requests", "  --process", "  --env", "  --dependency", "  --list"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestHelpOfEachCommand checks the help without a terminal. It has each flag once, also those of the parent command.
func TestHelpOfEachCommand(t *testing.T) {
	visitVisible(newRoot(), func(cmd *cobra.Command) {
		help := outputOf(t, append(strings.Fields(cmd.CommandPath())[1:], "--help")...)
		for line := range strings.SplitSeq(help, "\n") {
			if len(line) > defaultHelpWidth {
				t.Errorf("%s has a line of %d characters: %s", cmd.CommandPath(), len(line), line)
			}
		}
		rows, names, _ := splitHelp(help)
		for _, f := range append(visibleFlags(cmd.LocalFlags()), visibleFlags(cmd.InheritedFlags())...) {
			if n := countRows(rows, f.Name) + len(lists.Filter(names, func(name string) bool { return name == f.Name })); n != 1 {
				t.Errorf("%s has --%s %d times", cmd.CommandPath(), f.Name, n)
			}
		}
	})
}

// nameList matches the flags that a help only names, and the command whose help describes them.
var nameList = regexp.MustCompile(`\(see fencepost (.*--help)\):\n((?:  .*\n)+)`)

// splitHelp returns a help without the flags that it only names, those flags, and the arguments of the help that describes them.
func splitHelp(help string) (rows string, names, other []string) {
	m := nameList.FindStringSubmatch(help)
	if m == nil {
		return help, nil, nil
	}
	return strings.Replace(help, m[0], "", 1), strings.Fields(strings.NewReplacer("--", "", ",", "").Replace(m[2])), strings.Fields(m[1])
}

func countRows(help, flag string) int {
	return len(regexp.MustCompile(`(?m)^  (-\w, )?--`+flag+`\s`).FindAllString(help, -1))
}

// TestHelpPointsToDescription follows the pointer from each of the two long helps to the other.
func TestHelpPointsToDescription(t *testing.T) {
	for _, args := range [][]string{{"--help"}, {"sweep", "--help"}} {
		_, names, other := splitHelp(outputOf(t, args...))
		if len(names) == 0 {
			t.Fatalf("%q describes all its flags itself", args)
		}
		rows, _, _ := splitHelp(outputOf(t, other...))
		for _, name := range names {
			if countRows(rows, name) != 1 {
				t.Errorf("%q points to %q, which does not describe --%s", args, other, name)
			}
		}
	}
}

func TestHelpMarksRepeatableFlags(t *testing.T) {
	visitVisible(newRoot(), func(cmd *cobra.Command) {
		for _, f := range visibleFlags(cmd.LocalFlags()) {
			if _, isList := f.Value.(pflag.SliceValue); isList && !strings.HasSuffix(f.Usage, repeatable) {
				t.Errorf("the usage of %s --%s must end with %q", cmd.CommandPath(), f.Name, repeatable)
			}
		}
	})
}

func TestHelpWidth(t *testing.T) {
	cmd := &cobra.Command{
		Use:     "try",
		Long:    "The first line of this paragraph\nis short. See fencepost docs faults.\n\nExit codes:\n  1  a text that is too long for a terminal of this width\nAfter the list.",
		Example: "  try --a-flag-with-a-long-name 1 --short FILE --short FILE",
		Run:     func(*cobra.Command, []string) {},
	}
	cmd.Flags().Int("a-flag-with-a-long-name", 3, "count to `N`")
	cmd.Flags().StringP("short", "s", "", "read `FILE`, and wrap this text at the width")
	cmd.Flags().StringArray("tag", []string{"a"}, "`NAME`: tag it; repeatable")
	const narrow = `The first line of this paragraph is short. See
fencepost docs faults.

Exit codes:
  1  a text that is too long for a terminal of
     this width
After the list.

Usage:
  try [flags]

Examples:
  try --a-flag-with-a-long-name 1 --short FILE --short FILE

Flags:
  --a-flag-with-a-long-name N
                           count to N (default: 3)
  -s, --short FILE         read FILE, and wrap
                           this text at the width
  --tag NAME               tag it (default: a) *

* may be given more than once
`
	for _, width := range []int{1, minHelpWidth} {
		if diff := cmp.Diff(narrow, helpText(cmd, width)); diff != "" {
			t.Errorf("at %d columns (-want +got):\n%s", width, diff)
		}
	}
	wide := helpText(cmd, 120)
	for _, line := range []string{"The first line of this paragraph is short. See fencepost docs faults.\n", " read FILE, and wrap this text at the width\n"} {
		if !strings.Contains(wide, line) {
			t.Errorf("at 120 columns the help lacks %q:\n%s", line, wide)
		}
	}
}

func TestShortHelp(t *testing.T) {
	for _, cmd := range append(newRoot().Commands(), newRoot()) {
		var out strings.Builder
		code := run(t.Context(), append(strings.Fields(cmd.CommandPath())[1:], "-h"), &out, &out)
		if rows := strings.Count(out.String(), "\n"); code != exitOK || rows > screenRows || !strings.Contains(out.String(), cmd.CommandPath()) {
			t.Errorf("exit code %d with %d rows:\n%s", code, rows, &out)
		}
	}
}

func TestHelpGroupsCommands(t *testing.T) {
	help := outputOf(t, "--help")
	if !regexp.MustCompile(`\nTest a program:\n  demo .*\n  init .*\n  sweep `).MatchString(help) {
		t.Errorf("want demo, init and sweep in one group:\n%s", help)
	}
	if strings.Contains(help, "\nCommands:\n") {
		t.Errorf("a command is missing in commandGroups:\n%s", help)
	}
	if !strings.HasSuffix(help, "\nfencepost -h is shorter.\n") {
		t.Errorf("want -h in the last line:\n%s", help)
	}
	if short := outputOf(t, "version", "--help"); strings.Contains(short, "shorter") {
		t.Errorf("-h prints the same:\n%s", short)
	}
}
