// Command picture runs the demo, and draws the report of its sweep as the picture of README.md. Run it in the root of the
// repository:
//
//	go run ./docs/picture >docs/demo.svg
package main

import (
	"fmt"
	"html"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Sizes in pixels. A character of the usual monospace fonts is 0.6 of the font size wide.
const (
	fontSize   = 13
	charWidth  = 8
	lineHeight = 17
	margin     = 16
)

// colors has the color of the lines that match, because the demo prints colors only to a terminal.
var colors = []struct {
	line *regexp.Regexp
	fill string
}{
	{regexp.MustCompile(`^--- Bug|^FAILED|^  lost `), "#ff7b72"},
	{regexp.MustCompile(`^  to do:`), "#7ee787"},
	{regexp.MustCompile(`\| killed|response is lost|<- missing`), "#e3b341"},
	{regexp.MustCompile(`^  - still missing`), "#9198a1"},
}

func main() {
	demo := exec.Command("go", "run", "./cmd/fencepost", "demo")
	demo.Stderr = os.Stderr
	out, err := demo.Output()
	if err != nil {
		log.Fatalf("the demo failed: %v", err)
	}
	start := strings.Index(string(out), "A billing service")
	if start < 0 {
		log.Fatalf("the demo has no sweep:\n%s", out)
	}
	fmt.Print(draw(strings.Split(strings.TrimSpace(string(out[start:])), "\n")))
}

func draw(lines []string) string {
	var texts strings.Builder
	columns, y := 0, margin
	for _, line := range lines {
		if line == "" {
			y += lineHeight / 2
			continue
		}
		columns, y = max(columns, utf8.RuneCountInString(line)), y+lineHeight
		fmt.Fprintf(&texts, `<text x="%d" y="%d" fill="%s" xml:space="preserve">%s</text>`+"\n", margin, y-4, color(line), html.EscapeString(line))
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" font-size="%d" font-family="%s">
<rect width="100%%" height="100%%" rx="8" fill="#0d1117"/>
%s</svg>
`, columns*charWidth+2*margin, y+margin, fontSize, "Menlo, Consolas, 'DejaVu Sans Mono', monospace", &texts)
}

func color(line string) string {
	for _, c := range colors {
		if c.line.MatchString(line) {
			return c.fill
		}
	}
	return "#e6edf3"
}
