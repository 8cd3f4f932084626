package docs_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// This file lets -update write the output of commands into the pages.

// pageFiles guards the pages, because several tests may update one.
var pageFiles sync.Mutex

// checkOutput compares the output of a command with what a file shows after a prefix. With -update, it writes the output there instead.
func checkOutput(t *testing.T, file, prefix, pattern, got string) {
	t.Helper()
	switch diff := mismatch(pattern, got); {
	case diff == "":
	case *savedtext.Update:
		replaceIn(t, file, prefix+pattern, prefix+updated(pattern, got))
	default:
		t.Errorf("%s%s shows other output (-want +got); .ci/update saves it:\n%s\nall of it:\n%s", prefix, file, diff, got)
	}
}

// checkExcerpt is checkOutput for a part of the output.
func checkExcerpt(t *testing.T, file, excerpt, got string) {
	t.Helper()
	const dots = "...\n"
	switch diff := mismatch(dots+excerpt+dots, got); {
	case diff == "":
	case *savedtext.Update:
		replaceIn(t, file, excerpt, strings.TrimSuffix(strings.TrimPrefix(updated(dots+excerpt+dots, got), dots), dots))
	default:
		t.Errorf("the output lacks an excerpt of %s (-want +got); .ci/update saves it:\n%s", file, diff)
	}
}

// replaceIn replaces the first occurrence of a text in a file.
func replaceIn(t *testing.T, file, old, now string) {
	t.Helper()
	pageFiles.Lock()
	defer pageFiles.Unlock()
	text := readText(t, file)
	if !strings.Contains(text, old) {
		t.Fatalf("%s lacks:\n%s", file, old)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(text, old, now, 1)), 0o644); err != nil {
		t.Fatal(err)
	}
}

// varying matches the numbers that usually differ between runs: a random seed, a free port, and a measured time.
var varying = regexp.MustCompile(`(seed )\d{5,}|(127\.0\.0\.1:)\d{5}|\d+\.\d+( ?m?s\b)`)

// updated returns a pattern that matches the output, and keeps each line of the old pattern that still matches.
// Output stays hidden behind a line of dots, unless a line next to the dots is gone: then its successor must be somewhere in that output.
func updated(pattern, got string) string {
	old, lines := slices.Collect(strings.Lines(clean(pattern))), slices.Collect(strings.Lines(clean(got)))
	var out strings.Builder
	fillGap := func(old, lines []string) {
		if len(old) > 0 && !slices.ContainsFunc(old, func(line string) bool { return !isDots(line) }) {
			out.WriteString(strings.Join(old, ""))
			return
		}
		out.WriteString(varying.ReplaceAllString(strings.Join(lines, ""), "$1$2...$3"))
	}
	i, j := 0, 0
	for _, pair := range matchingLines(old, lines) {
		fillGap(old[i:pair.old], lines[j:pair.got])
		out.WriteString(old[pair.old])
		i, j = pair.old+1, pair.got+1
	}
	fillGap(old[i:], lines[j:])
	return out.String()
}

// A linePair has the index of a line of a pattern, and the index of a line of output that it matches.
type linePair struct{ old, got int }

// matchingLines returns the longest common subsequence of a pattern and some output.
func matchingLines(old, got []string) []linePair {
	longest := make([][]linePair, len(got)+1) // for the lines of the pattern so far, and each beginning of the output
	for i, line := range old {
		if isDots(line) {
			continue
		}
		re, before := regexp.MustCompile("^"+linePattern(line)+"$"), slices.Clone(longest)
		for j := range got {
			if len(longest[j]) > len(longest[j+1]) {
				longest[j+1] = longest[j]
			}
			if len(before[j]) >= len(longest[j+1]) && re.MatchString(got[j]) {
				longest[j+1] = append(slices.Clip(before[j]), linePair{i, j})
			}
		}
	}
	return longest[len(got)]
}

func TestUpdated(t *testing.T) {
	for name, c := range map[string]struct{ pattern, got, want string }{
		"a changed line":          {"a\nb\nc\n", "a\nB\nc\n", "a\nB\nc\n"},
		"a new and a gone line":   {"a\nb\n", "new\na\n", "new\na\n"},
		"dots in a line stay":     {"took ... s\nb\n", "took 3 s\nB\n", "took ... s\nB\n"},
		"hidden output stays so":  {"a\n...\nc\nd\n", "a\n1\n2\nc\nD\n", "a\n...\nc\nD\n"},
		"a gone line beside dots": {"...\nlost\n...\n", "a\nmissing\nb\n", "a\nmissing\nb\n"},
		"numbers that vary":       {"a\n", "in 1.5 s (seed 1234567) at 127.0.0.1:40000, 2 cells\n", "in ... s (seed ...) at 127.0.0.1:..., 2 cells\n"},
		"no output before":        {"", "a\n", "a\n"},
		"no output now":           {"a\n", "", ""},
	} {
		if got := updated(c.pattern, c.got); got != c.want || mismatch(got, c.got) != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
