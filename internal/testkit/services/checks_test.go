package services

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// This file has the checks that tables of tests make on a sweep. None of them has the words of a report.

// A check fails the test unless a sweep shows a fact.
type check func(*testing.T, *swept)

// want makes each check that is not nil.
func (s *swept) want(t *testing.T, all ...check) {
	t.Helper()
	for _, c := range all {
		if c != nil {
			c(t, s)
		}
	}
}

func both(a, b check) check {
	return func(t *testing.T, s *swept) {
		t.Helper()
		s.want(t, a, b)
	}
}

// holds checks a condition. what describes it.
func holds(what string, condition func(*swept) bool) check {
	return func(t *testing.T, s *swept) {
		t.Helper()
		if !condition(s) {
			t.Errorf("want %s:\n%s", what, s)
		}
	}
}

func (s *swept) hasFinding(matches func(result.Finding) bool) bool {
	return slices.ContainsFunc(s.Findings, matches)
}

func (s *swept) hasMistake(m cause.Mistake) bool {
	return s.hasFinding(func(f result.Finding) bool { return f.Mistake == m })
}

// isForbiddenBy reports whether a finding fails the sweep because of a value of --forbid.
func (s *swept) isForbiddenBy(value string) bool {
	return s.hasFinding(func(f result.Finding) bool { return f.ForbiddenBy == value })
}

func finds(m cause.Mistake) check {
	return holds("the mistake "+string(m), func(s *swept) bool { return s.hasMistake(m) })
}

func findsOnly(all ...cause.Mistake) check {
	return func(t *testing.T, s *swept) {
		t.Helper()
		wantMistakes(t, s, all...)
	}
}

func hasOnlyCell(outcome cell.Outcome) check {
	return holds("one cell that is "+string(outcome), func(s *swept) bool { return len(s.Cells) == 1 && s.Cells[0].Outcome == outcome })
}

func noted(name string) check {
	return holds("the note "+name, func(s *swept) bool { return hasNote(s, name) })
}

func notNoted(name string) check {
	return holds("no note "+name, func(s *swept) bool { return !hasNote(s, name) })
}

func forbidsNote(name string) check {
	return holds("the forbidden note "+name, func(s *swept) bool {
		return slices.ContainsFunc(s.Notes, func(n note.Note) bool { return n.Name == name && n.Forbidden })
	})
}

// countsOneEach checks that a sink is compared by the records that its outputs name, and that so many records have one output each.
func countsOneEach(sink string, records int) check {
	return holds(fmt.Sprint("one output in ", sink, " for each of ", records, " records"), func(s *swept) bool {
		return slices.ContainsFunc(s.Compared, func(c compare.Sink) bool {
			return c.Name == sink && c.Method == compare.ByWords && slices.Equal(c.PerRecord, []int{1, 1}) && c.Traced == records
		})
	})
}

// mentions checks that the report has data that any wording keeps, such as an id, a name or a flag.
func mentions(data string) check {
	return holds(data+" in the report", func(s *swept) bool { return strings.Contains(s.String(), data) })
}

func omits(data string) check {
	return holds("no "+data+" in the report", func(s *swept) bool { return !strings.Contains(s.String(), data) })
}

// says compares a part of a result with its saved text. gist is what that text must mean, in any words.
// It is in the heading of the saved text, for the person who judges a difference.
func says(p part, gist string) check {
	return func(t *testing.T, s *swept) {
		t.Helper()
		savedtext.Check(t, "means: "+gist, strings.Join(p(s), "\n"))
	}
}

// A part selects some sentences of a result.
type part func(*swept) []string

var (
	inText     = ofFindings(func(f result.Finding) string { return f.Text })
	inReasons  = ofFindings(func(f result.Finding) string { return f.Because })
	inEvidence = ofFindings(func(f result.Finding) string { return f.Evidence })
	inAdvice   = ofFindings(func(f result.Finding) string { return f.Advice })
	inDoubt    = ofFindings(func(f result.Finding) string { return f.Doubt })
	inMoment   = ofFindings(func(f result.Finding) string { return f.Moments[0] })
)

func ofFindings(field func(result.Finding) string) part {
	return func(s *swept) (all []string) {
		for _, f := range s.Findings {
			all = append(all, field(f))
		}
		return all
	}
}

func inNote(name string) part {
	return func(s *swept) (all []string) {
		for _, n := range s.Notes {
			if n.Name == name {
				all = append(all, n.Text)
			}
		}
		return all
	}
}

func inUntested(s *swept) []string      { return s.Untested }
func inTried(s *swept) []string         { return s.Tried }
func inWithoutFaults(s *swept) []string { return s.WithoutFaults }

// inNotTried leaves out what most sweeps have, and what --only has deselected.
func inNotTried(s *swept) (all []string) {
	for _, u := range s.NotTried {
		if !u.IsUsual && u.LeftOutBy == "" {
			all = append(all, strings.TrimSpace(u.What+" | "+u.Why+" | "+u.Flag))
		}
	}
	return all
}

// inStory has each step without faults beside that with the fault.
func inStory(s *swept) (all []string) {
	for _, f := range s.Findings {
		if f.Story == nil {
			continue
		}
		for _, row := range f.Story.Rows {
			all = append(all, strings.TrimSpace(stepOf(row.Usual.Text, row.Usual.Mark)+" | "+stepOf(row.Faulty.Text, row.Faulty.Mark)))
		}
	}
	return all
}

func stepOf(text, mark string) string {
	if mark == "" {
		return text
	}
	return strings.TrimSpace(text + " <- " + mark)
}

// inSummary is the text report without coverage, durations and the details of findings.
func inSummary(s *swept) []string {
	r := *s.Result
	r.Verbose, r.Seconds = false, 0
	r.Compared, r.Kinds, r.Tried, r.NotTried, r.WithoutFaults = nil, nil, nil, nil, nil
	r.Cells, r.Findings = slices.Clone(r.Cells), slices.Clone(r.Findings)
	for i := range r.Cells {
		r.Cells[i].Events = nil
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		f.Story, f.Log, f.Reasons, f.Moments = nil, nil, nil, f.Moments[:1]
		f.Text, f.Because, f.Evidence, f.Advice = "...", "", "", "..."
	}
	if r.Changes != nil {
		r.Changes = new(*r.Changes)
		r.Changes.File = "known.json"
	}
	return linesOf(&r)
}

// inCompared is the text report of a sweep without cells, which says only how it compares.
func inCompared(s *swept) []string {
	return linesOf(&result.Result{Command: s.Command, Service: true, Input: s.Input, InputTopics: s.InputTopics, Compared: s.Compared, InOrder: s.InOrder, Verbose: true})
}

func linesOf(r *result.Result) []string {
	var text strings.Builder
	report.Write(&text, r, report.Text, report.Style{})
	return strings.Split(text.String(), "\n")
}
