// Package savedtext is for the few tests that depend on wording. They compare a text with a saved copy, so that a new wording needs
// only .ci/update, which runs the tests of each package that imports this one with -update.
package savedtext

import (
	"errors"
	"flag"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Update reports whether tests save their texts instead of comparing them.
var Update = flag.Bool("update", false, "save each text that a test compares, instead of comparing it")

// dir has one file for each top-level test. Each text in it follows a line with its heading, and is indented by a tab.
const dir = "testdata/text"

// files guards the files, which parallel subtests share.
var files sync.Mutex

// Check compares a text with its saved copy. label tells the texts of one subtest apart, and may be empty.
// The text must be the same in every run, and the test must run with FENCEPOST_TESTS=e2e.
func Check(t testing.TB, label, text string) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	file, heading := filepath.Join(dir, test+".txt"), strings.Join(strings.Fields(t.Name()+" "+label), " ")
	text = strings.TrimRight(text, "\n")
	files.Lock()
	defer files.Unlock()
	texts, err := read(file)
	if err != nil {
		t.Fatal(err)
	}
	saved, isSaved := texts[heading]
	switch {
	case *Update:
		texts[heading] = text
		if err := write(file, texts); err != nil {
			t.Fatal(err)
		}
	case !isSaved:
		t.Errorf("%s lacks %q; .ci/update saves it:\n%s", file, heading, text)
	case saved != text:
		t.Errorf("%q differs from %s (-saved +got); .ci/update saves it:\n%s", heading, file, cmp.Diff(saved, text))
	}
}

// read returns the texts of a file by their headings.
func read(file string) (map[string]string, error) {
	data, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	texts, heading := map[string]string{}, ""
	for line := range strings.Lines(string(data)) {
		if line[0] == '\t' || line == "\n" {
			texts[heading] += strings.TrimPrefix(line, "\t")
			continue
		}
		heading = strings.TrimSuffix(line, "\n")
		texts[heading] = ""
	}
	for heading, text := range texts {
		texts[heading] = strings.TrimRight(text, "\n")
	}
	return texts, nil
}

func write(file string, texts map[string]string) error {
	var out strings.Builder
	for _, heading := range slices.Sorted(maps.Keys(texts)) {
		out.WriteString(heading + "\n")
		for line := range strings.SplitSeq(texts[heading], "\n") {
			if line != "" {
				out.WriteString("\t" + line)
			}
			out.WriteString("\n")
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(out.String()), 0o644)
}
