// Command picture runs the demo, and draws the report of its sweep as the picture of README.md. Run it in the root of the
// repository:
//
//	go run ./integration/docs/picture >docs/demo.svg
package main

import (
	"fmt"
	"html"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Sizes in pixels. A character of the usual monospace fonts is 0.6 of the font size wide.
const (
	fontSize   = 13
	charWidth  = 8
	lineHeight = 17
	margin     = 16
)

// columns is the width of the picture in characters. GitHub shrinks a much wider one.
const columns = 100

// label matches the beginning of a line, below which a terminal leaves space when the line wraps.
var label = regexp.MustCompile(`^ *(- |to do: )?`)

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
	report := regexp.MustCompile(`(?s)A billing service.*cells break \(seed \d+\)`).Find(out)
	if report == nil {
		log.Fatalf("the demo has no sweep:\n%s", out)
	}
	fmt.Print(draw(strings.Split(string(report), "\n")))
}

// draw returns an SVG with a text element for each line, and in it a tspan for each row of the wrapped line.
func draw(lines []string) string {
	var texts strings.Builder
	y := margin
	for _, line := range lines {
		if line == "" {
			y += lineHeight / 2
			continue
		}
		fmt.Fprintf(&texts, `<text fill="%s" xml:space="preserve">`, color(line))
		head := label.FindString(line)
		for _, row := range text.Wrap(head, line[len(head):], columns) {
			y += lineHeight
			fmt.Fprintf(&texts, `<tspan x="%d" y="%d">%s</tspan>`, margin, y-4, html.EscapeString(row))
		}
		texts.WriteString("</text>\n")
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
