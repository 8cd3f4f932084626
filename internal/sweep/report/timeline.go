package report

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A window is the number of events that are shown before the first fault, and from it on.
type window struct{ before, after int }

// afterResume is the number of events of an instance that are shown once it continues, because it may be a zombie.
const afterResume = 3

// A step is an event that is shown.
type step struct {
	trace.Event
	Skipped int // events between the previous step and this one

	paused []int // the instances that are paused after it
}

// steps returns the events in a window, those with a mark, and those that follow a pause.
func (w window) steps(all []trace.Event) (steps []step) {
	events := merged(all)
	at := max(0, slices.IndexFunc(events, func(e trace.Event) bool { return e.Fault != "" }))
	var skipped int
	var paused []int
	owed := make(map[int]int) // events that are still to be shown, by instance
	for i, e := range events {
		switch e.Kind {
		case trace.Paused:
			paused = append(slices.Clone(paused), e.Instance)
		case trace.Resumed:
			owed[e.Instance] = 1 + afterResume
			fallthrough
		case trace.Killed:
			paused = slices.DeleteFunc(slices.Clone(paused), func(n int) bool { return n == e.Instance })
		}
		if inWindow := at-w.before <= i && i < at+w.after; inWindow || e.Mark != "" || owed[e.Instance] > 0 {
			steps, skipped = append(steps, step{e, skipped, paused}), 0
		} else if len(steps) > 0 {
			skipped++
		}
		owed[e.Instance]--
	}
	return steps
}

// merged turns equal events in a row into one.
func merged(all []trace.Event) (events []trace.Event) {
	for i := 0; i < len(all); {
		e, n := all[i], 1
		for ; i+n < len(all); n++ {
			next := all[i+n]
			if next.Seconds = e.Seconds; next != e {
				break
			}
		}
		if n > 1 {
			e.Text += fmt.Sprintf(", %d times", n)
		}
		events, i = append(events, e), i+n
	}
	return events
}

func eventText(e trace.Event) string {
	s := shorten(e.Text)
	if e.Dependency != "" {
		s = e.Dependency + ": " + s
	}
	s, isNamed := trace.NameProcess(s, e.Process)
	if !isNamed && e.Process != "" {
		s = e.Process + ": " + s
	}
	if f := e.Fate(); f != "" {
		s += ": " + f
	} else if e.Fault != "" && e.Request != "" {
		s += ": " + e.Fault
	}
	if e.Mark != "" {
		s += "  <-- " + e.Mark
	}
	return text.Printable(s)
}

// maxLane is the width of the lane of the first instance, at most. A longer text runs on into the other lane.
const maxLane = 48

// timeline returns the lines for the events in a window. Two instances have a lane each.
func (p Style) timeline(events []trace.Event, w window) (lines []string) {
	const noTime = "          "
	steps, lane, withSecond := w.steps(events), 0, trace.InstanceWithSecond(events)
	if withSecond > 0 {
		lane = len("instance 1")
		for _, s := range steps {
			if s.Instance == withSecond {
				lane = max(lane, min(maxLane, utf8.RuneCountInString(eventText(s.Event))))
			}
		}
		lines = append(lines, fmt.Sprintf("%s%-*s | instance 2", noTime, lane, "instance 1"))
	}
	for _, s := range steps {
		if s.Skipped > 0 {
			lines = append(lines, p.paint(faint, noTime+"... "+text.Plural(s.Skipped, "more event")))
		}
		code := faint
		if s.Mark != "" {
			code = bold + ";" + red
		} else if s.Fault != "" {
			code = bold
		}
		lines = append(lines, p.paint(code, fmt.Sprintf("%6.2f s  %s", s.Seconds, inLane(s.Event, withSecond, lane))))
	}
	return lines
}

// inLane returns the text of an event in the lane of its instance. The width is 0 if there are no lanes.
func inLane(e trace.Event, withSecond, width int) string {
	switch s := eventText(e); {
	case width == 0:
		return s
	case e.Instance != withSecond && e.Instance != trace.SecondInstance:
		return "(" + s + ")"
	case e.Instance == trace.SecondInstance:
		return strings.Repeat(" ", width) + " | " + s
	case utf8.RuneCountInString(s) > width:
		return s
	default:
		return fmt.Sprintf("%-*s |", width, s)
	}
}
