package report

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// story returns the lines of a story, in two columns. moment is the fault in words.
func (p palette) story(s *story.Story, moment string) []string {
	rows := append([]story.Row{{Usual: story.Line{Text: "without faults"}, Faulty: story.Line{Text: shorten(moment)}}}, s.Rows...)
	width := 0
	for _, row := range rows {
		width = max(width, utf8.RuneCountInString(stepText(row.Usual)))
	}
	lines := []string{"the story of " + text.Printable(s.Record) + ":"}
	for i, row := range rows {
		padding := strings.Repeat(" ", width-utf8.RuneCountInString(stepText(row.Usual)))
		line := fmt.Sprintf("  %s%s | %s", p.step(row.Usual), padding, p.step(row.Faulty))
		if lines = append(lines, strings.TrimRight(line, " ")); i == 0 {
			lines = append(lines, "  "+strings.Repeat("-", width+1)+"+"+strings.Repeat("-", width+1))
		}
	}
	return lines
}

func stepText(l story.Line) string {
	if l.Mark == "" {
		return text.Printable(l.Text)
	}
	return strings.TrimSpace(text.Printable(l.Text) + "  <- " + l.Mark)
}

func (p palette) step(l story.Line) string {
	switch {
	case l.Mark != "":
		return p.paint(bold+";"+red, stepText(l))
	case l.Fault:
		return p.paint(bold, stepText(l))
	}
	return stepText(l)
}
