package docs_test

import (
	"encoding/xml"
	"regexp"
	"strings"
	"testing"
)

// TestDemo compares the demo's sweep with the picture of README.md, and the output before and after it with files in testdata.
func TestDemo(t *testing.T) {
	t.Parallel()
	got, code := newTranscript(t).bash(t, "fencepost demo")
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, got)
	}
	// On a busy machine, franz-go may split one of the 100 batches.
	counts := regexp.MustCompile(`1000 records\D+(10\d)\D+(\d+)\D+(\d+)`).FindStringSubmatch(got)
	if counts == nil || counts[2] != counts[1] || counts[3] != counts[1] {
		t.Errorf("want a lost response and a retry for each batch:\n%s", got)
	}
	picture := pictureLines(t)
	first, last := linePattern(picture[0]), linePattern(picture[len(picture)-1])
	parts := regexp.MustCompile(`\A((?:.*\n)*?)` + first + `(?:.*\n)*` + last + `((?s).*)`).FindStringSubmatch(got)
	if diff := mismatch("...\n"+strings.Join(picture, "...\n")+"...\n", got); diff != "" || parts == nil {
		t.Fatalf("demo.svg shows another sweep (-want +got); .ci/update draws it:\n%s", diff)
	}
	for file, part := range map[string]string{"testdata/demo.txt": parts[1], "testdata/demo_end.txt": parts[2]} {
		checkOutput(t, file, "", readText(t, file), part)
	}
}

// pictureLines returns the lines of demo.svg as patterns.
func pictureLines(t *testing.T) (lines []string) {
	var picture struct {
		Lines []struct {
			Rows []string `xml:"tspan"`
		} `xml:"text"`
	}
	if err := xml.Unmarshal([]byte(readText(t, manualDir+"demo.svg")), &picture); err != nil || len(picture.Lines) == 0 {
		t.Fatalf("demo.svg has no text: %v", err)
	}
	wrap, measured := regexp.MustCompile(`\n *`), regexp.MustCompile(`\d+(\.\d+)?( ?s\b)`)
	for _, line := range picture.Lines {
		unwrapped := wrap.ReplaceAllString(strings.Join(line.Rows, "\n"), " ")
		lines = append(lines, measured.ReplaceAllString(unwrapped, "...$2")+"\n")
	}
	return lines
}
