package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file has what is saved of the sweep of one seed, and compares two sweeps.

// facts has the values that each subject may have. A subject is the verdict, a mistake of the whole sweep with its count, or a cell
// that breaks or has a mistake. It has several values only if it varies between runs.
type facts map[string][]string

const (
	verdictKey = "verdict"
	absent     = "-" // the value of a subject that a sweep lacks
)

// The values of the verdict.
const (
	correctPassed, correctOpen, correctFailed = "correct passes", "correct undecided", "correct fails"
	wrongPassed, wrongOpen, wrongFailed       = "wrong passes", "wrong undecided", "wrong fails"

	correctOpenInLag = "correct undecided in lag" // and nowhere else. Only its user knows whether that order of the input can happen
)

// A cell's value is its outcome, then breaksMark if it breaks or openMark if it leaves the sweep undecided, then its mistake after mistakeMark:
// "lost!", "lost?, false-note", or "exactly once, missed-loss".
const breaksMark, openMark, mistakeMark = "!", "?", ", "

func isCell(subject string) bool { return strings.Contains(subject, "/") }

func factsOf(s *swept, sc score) facts {
	all := facts{verdictKey: {verdictOf(s)}}
	for m, what := range sc {
		all[string(m)] = []string{strconv.Itoa(len(what))}
	}
	for i := range s.Cells {
		c := &s.Cells[i]
		value := string(c.Outcome)
		if c.Breaks {
			value += breaksMark
		} else if c.IsOpen {
			value += openMark
		}
		m := s.ledgers[i].mistakeIn(c)
		if m != "" {
			value += mistakeMark + string(m)
		}
		if c.Breaks || m != "" {
			all[c.Name()] = []string{value}
		}
	}
	return all
}

// reachedCells returns the number of cells whose fault has happened.
func (s *swept) reachedCells() (n int) {
	for i := range s.Cells {
		if s.Cells[i].Outcome != cell.NotReached {
			n++
		}
	}
	return n
}

func verdictOf(s *swept) string {
	if s.model.flaws() != nil {
		return map[result.State]string{result.Passed: wrongPassed, result.Undecided: wrongOpen, result.Failed: wrongFailed}[s.State()]
	}
	if s.State() == result.Undecided && s.openBesideLag() == nil {
		return correctOpenInLag
	}
	return map[result.State]string{result.Passed: correctPassed, result.Undecided: correctOpen, result.Failed: correctFailed}[s.State()]
}

// openBesideLag returns the cells and notes that leave a sweep undecided, apart from the lags of the input.
func (s *swept) openBesideLag() (names []string) {
	for i := range s.Cells {
		if c := &s.Cells[i]; c.IsOpen && !breaksOrder(c) {
			names = append(names, c.Name()+"="+string(c.Outcome))
		}
	}
	for _, n := range s.Notes {
		if n.IsOpen {
			names = append(names, n.Name)
		}
	}
	return names
}

func (f facts) of(subject string) []string {
	if values, ok := f[subject]; ok {
		return values
	}
	return []string{absent}
}

// mayHave returns a subject that may have a mistake, or "".
func (f facts) mayHave(m mistake) (subject string) {
	for subject, values := range f {
		hasIt := func(value string) bool { return strings.HasSuffix(value, mistakeMark+string(m)) }
		if subject == string(m) || slices.ContainsFunc(values, hasIt) {
			return subject
		}
	}
	return ""
}

func subjectsOf(all ...facts) (subjects []string) {
	for _, f := range all {
		subjects = slices.AppendSeq(subjects, maps.Keys(f))
	}
	slices.Sort(subjects)
	return slices.Compact(subjects)
}

// merged returns the facts that some runs have together.
func merged(runs ...facts) facts {
	all := facts{}
	for _, subject := range subjectsOf(runs...) {
		for _, run := range runs {
			all[subject] = append(all[subject], run.of(subject)...)
		}
		slices.Sort(all[subject])
		all[subject] = slices.Compact(all[subject])
	}
	return all
}

// A change is a subject that never has a saved value in some runs.
type change struct {
	subject  string
	was, now []string
}

func changesOf(saved, runs facts) (all []change) {
	for _, subject := range subjectsOf(saved, runs) {
		c := change{subject, saved.of(subject), runs.of(subject)}
		if !slices.ContainsFunc(c.now, func(value string) bool { return slices.Contains(c.was, value) }) {
			all = append(all, c)
		}
	}
	return all
}

// updated returns the facts after some runs. A subject that has had a saved value in one of them keeps the other saved values, too.
func updated(saved, runs facts) facts {
	all := merged(saved, runs)
	for _, c := range changesOf(saved, runs) {
		all[c.subject] = c.now
	}
	maps.DeleteFunc(all, func(_ string, values []string) bool { return slices.Equal(values, []string{absent}) })
	return all
}

func (c change) String() string {
	return fmt.Sprintf("%s was %s, and is %s", c.subject, strings.Join(c.was, " | "), strings.Join(c.now, " | "))
}

// direction compares the worst values before and after a change.
func (c change) direction() string {
	switch was, now := merit(c.subject, worstOf(c.subject, c.was)), merit(c.subject, worstOf(c.subject, c.now)); {
	case now > was:
		return "better"
	case now < was:
		return "worse"
	}
	return "other"
}

func worstOf(subject string, values []string) string {
	return slices.MinFunc(values, func(a, b string) int { return cmp.Compare(merit(subject, a), merit(subject, b)) })
}

// merit is higher for a better value.
func merit(subject, value string) int {
	if count, err := strconv.Atoi(value); err == nil {
		return -count
	}
	switch {
	case subject == verdictKey && (value == correctFailed || value == wrongPassed):
		return -2
	case subject == verdictKey && (value == correctOpen || value == wrongOpen):
		return -1
	case strings.Contains(value, mistakeMark):
		return -1
	case strings.HasSuffix(value, breaksMark): // it has found real damage
		return 1
	}
	return 0
}
