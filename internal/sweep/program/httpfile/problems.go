package httpfile

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Limits of the error for a file.
const (
	maxProblems = 1000 // after which the rest of the file is not read
	maxShown    = 20   // different problems, and further lines of each
)

// problems collects the errors of a file, so that the user gets all at once.
type problems []*text.Error

func errorAt(line int, format string, args ...any) error {
	return &text.Error{Line: line, Problem: fmt.Sprintf(format, args...)}
}

// add takes an error of errorAt, or nil.
func (p *problems) add(err error) {
	if e, ok := errors.AsType[*text.Error](err); ok && !p.isFull() {
		*p = append(*p, e)
	}
}

func (p problems) isFull() bool { return len(p) == maxProblems }

// inFile returns an error with a line for each problem, or nil.
func (p problems) inFile(path string, secrets []string) error {
	if len(p) == 0 {
		return nil
	}
	slices.SortStableFunc(p, func(a, b *text.Error) int { return a.Line - b.Line })
	var different []string
	linesOf := map[string][]string{}
	for _, e := range p {
		if linesOf[e.Problem] == nil {
			different = append(different, e.Problem)
		}
		linesOf[e.Problem] = append(linesOf[e.Problem], strconv.Itoa(e.Line))
	}
	var all []string
	redactor := text.NewRedactor(secrets...)
	for _, problem := range different[:min(len(different), maxShown)] {
		lines := slices.Compact(linesOf[problem])
		all = append(all, text.Printable(path+":"+lines[0]+": "+redactor.Redact(problem)+alsoIn(lines[1:])))
	}
	if len(different) > maxShown || p.isFull() {
		all = append(all, text.Printable(path)+": the file has more problems")
	}
	return errors.New(strings.Join(all, "\n"))
}

func alsoIn(lines []string) string {
	switch {
	case len(lines) == 0:
		return ""
	case len(lines) == 1:
		return " (also in line " + lines[0] + ")"
	case len(lines) > maxShown:
		lines = append(lines[:maxShown], "more")
	}
	return " (also in lines " + text.JoinAnd(lines) + ")"
}
