package report

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// story writes a story in two columns. On a narrow terminal, each wraps by itself.
func (w *textWriter) story(s *story.Story) {
	const indent, border = "    ", " | "
	rows := append([]story.Row{{Usual: story.Line{Text: "without faults"}, Faulty: story.Line{Text: "with the fault"}}}, s.Rows...)
	left, right := 0, 0
	for _, row := range rows {
		left, right = max(left, text.Width(stepText(row.Usual))), max(right, text.Width(stepText(row.Faulty)))
	}
	if room := w.Width - len(indent+border); room > 0 && left+right > room {
		left = min(left, max(room/2, room-right))
		right = room - left
	}
	w.prose(indent, "the steps of "+text.Printable(s.Record))
	for _, row := range rows {
		usual, faulty := w.step(row.Usual, left), w.step(row.Faulty, right)
		height := max(len(usual), len(faulty))
		usual, faulty = append(usual, make([]string, height)...), append(faulty, make([]string, height)...)
		for i := range height {
			w.line(indent + usual[i] + strings.Repeat(" ", max(0, left-text.Width(usual[i]))) + border + faulty[i])
		}
	}
}

func stepText(l story.Line) string {
	if l.Mark == "" {
		return text.Printable(l.Text)
	}
	return strings.TrimSpace(text.Printable(l.Text) + "  <- " + l.Mark)
}

// step returns the lines of a step in its column.
func (p Style) step(l story.Line, width int) []string {
	color := ""
	if l.Mark != "" {
		color = bold + ";" + red
	} else if l.Fault {
		color = bold
	}
	lines := text.Wrap("", stepText(l), width)
	for i := range lines {
		lines[i] = p.paint(color, lines[i])
	}
	return lines
}
