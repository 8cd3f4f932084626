package docs_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A page is a Markdown file.
type page struct {
	file   string
	blocks []block
}

// A block is a fenced code block.
type block struct {
	file  string
	kind  string // the word after the opening fence
	mark  string // the text of the comment before it
	line  int    // number of the line with the opening fence
	lines []string
}

func (b block) text() string { return strings.Join(b.lines, "\n") + "\n" }

// marker returns the rest of the comment before the block if it begins with word.
func (b block) marker(word string) (string, bool) { return strings.CutPrefix(b.mark, word+" ") }

// name returns the name of a page's file, or of its folder for a README.
func (p page) name() string {
	if dir, file := filepath.Split(strings.TrimPrefix(p.file, "../../")); file == "README.md" && dir != "" {
		return filepath.Base(dir)
	}
	return filepath.Base(p.file)
}

const fence = "```"

var comment = regexp.MustCompile(`^<!-- (.*) -->$`)

func readPage(file, text string) page {
	p := page{file: file}
	mark, open := "", false
	for i, line := range strings.Split(text, "\n") {
		switch {
		case open && line == fence:
			open = false
		case open:
			b := &p.blocks[len(p.blocks)-1]
			b.lines = append(b.lines, line)
		case strings.HasPrefix(line, fence):
			open = true
			p.blocks = append(p.blocks, block{file: file, kind: strings.TrimPrefix(line, fence), mark: mark, line: i + 1})
			mark = ""
		case comment.MatchString(line):
			mark = comment.FindStringSubmatch(line)[1]
		case line != "":
			mark = ""
		}
	}
	return p
}

// A command is a command of a console block.
type command struct {
	text   string
	output string // pattern, see mismatch
	code   int
	source string // its lines in the page, without the output
}

var exitMark = regexp.MustCompile(`\s+# exit (\d+)$`)

// commands parses a console block. A command continues after a backslash at the end of a line.
func commands(lines []string) (all []command) {
	continues := false
	for _, line := range lines {
		start, isCommand := strings.CutPrefix(line, "$ ")
		switch {
		case isCommand:
			all = append(all, command{text: start})
		case continues:
			all[len(all)-1].text += "\n" + line
		case len(all) > 0:
			all[len(all)-1].output += line + "\n"
		}
		continues = (isCommand || continues) && strings.HasSuffix(line, `\`)
	}
	for i := range all {
		c := &all[i]
		c.source = "$ " + c.text + "\n"
		if found := exitMark.FindStringSubmatch(c.text); found != nil {
			c.code, _ = strconv.Atoi(found[1])
			c.text = strings.TrimSuffix(c.text, found[0])
		}
	}
	return all
}

// A faultRule is a rule in a fault block, with its description if there is one.
type faultRule struct {
	text, description string
	source            string // its lines in the page
}

func rules(lines []string) (all []faultRule) {
	for _, line := range lines {
		words := strings.TrimSpace(line)
		switch {
		case words == "":
		case strings.HasPrefix(line, " ") && len(all) > 0:
			last := &all[len(all)-1]
			last.description = strings.TrimSpace(last.description + " " + words)
			last.source += line + "\n"
		default:
			all = append(all, faultRule{text: words, source: line + "\n"})
		}
	}
	return all
}

// containsLines reports whether a text contains the lines in a row. It ignores an indentation that all of
// them have.
func containsLines(text string, lines []string) bool {
	source := strings.Split(text, "\n")
	for at := 0; at+len(lines) <= len(source); at++ {
		indent, ok := strings.CutSuffix(source[at], lines[0])
		if !ok || strings.TrimSpace(indent) != "" {
			continue
		}
		if slices.EqualFunc(source[at:at+len(lines)], lines, func(s, l string) bool { return s == l || s == indent+l }) {
			return true
		}
	}
	return false
}

// mismatch compares output with a pattern. It returns a diff, or "" if they match.
func mismatch(pattern, got string) string {
	got = clean(got)
	var re strings.Builder
	re.WriteString("^")
	for line := range strings.Lines(clean(pattern)) {
		if isDots(line) {
			re.WriteString(`(?:.*\n)*?`)
			continue
		}
		re.WriteString(linePattern(line))
	}
	re.WriteString("$")
	if regexp.MustCompile(re.String()).MatchString(got) {
		return ""
	}
	return cmp.Diff(strings.Split(clean(pattern), "\n"), strings.Split(got, "\n"))
}

func isDots(line string) bool { return strings.TrimSpace(line) == "..." }

// linePattern returns the regular expression for a line of a pattern.
func linePattern(line string) string {
	return strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, `.*`)
}

var ansi = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// clean removes colors, spaces at the end of lines, and empty lines at the end.
func clean(text string) string {
	text = ansi.ReplaceAllString(text, "")
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimRight(line, " \t\r\n") + "\n")
	}
	if text = strings.TrimRight(b.String(), "\n"); text == "" {
		return ""
	}
	return text + "\n"
}

func TestMismatch(t *testing.T) {
	for _, c := range []struct {
		name, pattern, got string
		matches            bool
	}{
		{"the same text", "a\nb\n", "a\nb\n", true},
		{"an additional line", "a\n", "a\nb\n", false},
		{"a missing line", "a\nb\n", "a\n", false},
		{"dots match a part of a line", "a ... c\n", "a bb c\n", true},
		{"dots do not match a line end", "a ... c\n", "a b\nb c\n", false},
		{"dots alone match lines", "a\n...\nc\n", "a\nb\nb\nc\n", true},
		{"dots alone match no line", "a\n...\nc\n", "a\nc\n", true},
		{"regular expressions have no meaning", "a.*\n", "abc\n", false},
		{"no output", "", "a\n", false},
		{"colors", "a\n", "\x1b[31ma\x1b[0m\n", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if diff := mismatch(c.pattern, c.got); (diff == "") != c.matches {
				t.Errorf("got match %v, want %v\n%s", diff == "", c.matches, diff)
			}
		})
	}
}

func TestParseCommands(t *testing.T) {
	got := commands([]string{"$ one", "output", "$ two \\", "  more   # exit 1", "  indented output", "$ three"})
	want := []command{{"one", "output\n", 0, "$ one\n"}, {"two \\\n  more", "  indented output\n", 1, "$ two \\\n  more   # exit 1\n"}, {"three", "", 0, "$ three\n"}}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(command{})); diff != "" {
		t.Errorf("the commands differ (-want +got):\n%s", diff)
	}
}

func TestContainsLines(t *testing.T) {
	const source = "func a() {\n\tb()\n\n\tc()\n}\n"
	for _, c := range []struct {
		lines []string
		want  bool
	}{
		{[]string{"func a() {", "\tb()"}, true},
		{[]string{"b()", "", "c()"}, true},
		{[]string{"b()", "c()"}, false},
		{[]string{"d()"}, false},
	} {
		if got := containsLines(source, c.lines); got != c.want {
			t.Errorf("containsLines(%q) = %v, want %v", c.lines, got, c.want)
		}
	}
}
