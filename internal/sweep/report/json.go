package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file writes JSON. Programs read it, so its field "result" keeps its own sentences, whatever the other formats say.

// writeJSON writes only ASCII, because a later sweep must find the same names in the report, however a shell has saved it.
func writeJSON(w io.Writer, r *result.Result) error {
	encoded, err := json.MarshalIndent(newJSONReport(r), "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(text.ASCIIJSON(encoded), '\n'))
	return err
}

// A jsonReport is a result that begins with its conclusion. Its fields hide those of the same name in the result.
type jsonReport struct {
	Conclusion string          `json:"result"`
	Passed     bool            `json:"passed"`
	State      result.State    `json:"state"`
	Compared   []compare.Sink  `json:"compared,omitempty"`
	Tried      []string        `json:"tried"`
	NotTried   []trial.Untried `json:"not_tried"`
	Notes      []note.Note     `json:"notes"`
	Overview   string          `json:"overview"` // the conclusion and the rows of the text report
	*result.Result
}

func newJSONReport(r *result.Result) jsonReport {
	whole := *r
	whole.Cells, whole.Findings = orEmpty(r.Cells), orEmpty(r.Findings)
	for i := range whole.Findings {
		whole.Findings[i].Advice = advice(&r.Findings[i])
	}
	var overview textWriter
	overview.line(conclusion(r))
	overview.table(allRows(r))
	return jsonReport{conclusion(r), r.Passed(), r.State(), r.Compared, orEmpty(r.Tried), orEmpty(r.NotTried), orEmpty(r.Notes), overview.String(), &whole}
}

// orEmpty keeps a list from being null in JSON.
func orEmpty[T any](list []T) []T { return append([]T{}, list...) }

func conclusion(r *result.Result) string {
	if r.Seconds == 0 {
		return outcomeOfSweep(r)
	}
	return outcomeOfSweep(r) + " (" + duration(r) + ")"
}

func outcomeOfSweep(r *result.Result) string {
	name, cells, broken := program(r), text.Plural(len(r.Cells), "cell"), r.Broken-r.CouldNotRun
	switch {
	case r.Interrupted:
		return "the sweep of " + name + " was interrupted" + progress(r)
	case r.Error != "":
		return "the sweep of " + name + " failed" + progress(r)
	case r.State() == result.Undecided:
		return "the sweep of " + name + " is undecided: " + whyUndecided(r, "it")
	case r.Listed != nil && forbidden(r) == "":
		return listedCells(r, name)
	case broken > 0 && r.Changes != nil:
		return name + " has " + text.Plural(r.Changes.Count(result.BugNew), "new bug") + otherChanges(r) + also(couldNotRun(r), undecided(r))
	case broken > 0:
		return fmt.Sprintf("%s broke its promise, %s, in %d of %s", name, promise(r), broken, cells) + also(counted(len(bugs(r)), "bug", "bugs"), couldNotRun(r), undecided(r))
	case r.CouldNotRun > 0:
		return fmt.Sprintf("the sweep of %s failed: %d of %s could not run", name, r.CouldNotRun, cells)
	case forbidden(r) != "":
		return name + " did not pass: " + forbidden(r) + also(counted(r.Undecided, "cell is undecided", "cells are undecided"))
	case len(r.NotRun) > 0:
		return "the sweep of " + name + " ended" + progress(r)
	case len(r.Cells) == 0:
		return "the sweep of " + name + " has no cell to run"
	case r.Changes != nil && len(r.Changes.Findings) > r.Changes.Count(result.NewAllowed):
		return name + " has no new bug" + otherChanges(r) + also(undecided(r), quick(r), untested(r))
	}
	return outcomeOfPass(r) + also(quick(r), untested(r))
}

// untested names the parts that a pass says nothing about, or returns "".
func untested(r *result.Result) string {
	if len(r.Untested) == 0 {
		return ""
	}
	return "but " + text.Printable(strings.Join(r.Untested, ", and "))
}

// outcomeOfPass does not count a cell as kept if its fault never fired, or if it passes although something went wrong.
func outcomeOfPass(r *result.Result) string {
	var kept, notReached, allowed int
	var outcomes []string
	for _, c := range r.Cells {
		switch {
		case isRight(r, &c):
			kept++
		case c.Outcome == cell.NotReached:
			notReached++
		case c.Outcome == cell.Undecided:
		default:
			allowed, outcomes = allowed+1, text.AppendNew(outcomes, string(c.Outcome))
		}
	}
	cells, named := text.Plural(len(r.Cells), "cell"), ": "+strings.Join(outcomes, ", ")
	others := also(undecided(r), counted(allowed, "has another outcome, which is allowed"+named, "have other outcomes, which are allowed"+named), counted(notReached, "was not reached", "were not reached"))
	switch {
	case kept == 0:
		return fmt.Sprintf("%s broke 0 of %s%s", program(r), cells, others)
	case kept < len(r.Cells):
		cells = fmt.Sprintf("%d of %s", kept, cells)
	}
	return fmt.Sprintf("%s kept its promise, %s, in %s%s", program(r), promise(r), cells, others)
}

// promise says what the compared outputs are held to.
func promise(r *result.Result) string {
	outputs := len(slices.DeleteFunc(slices.Clone(r.Compared), func(s compare.Sink) bool { return s.Method == compare.NotAtAll }))
	if len(r.Compared) == 0 {
		outputs = len(r.Workload.Records)
	}
	switch repeating := len(r.MayRepeat); {
	case repeating > 0 && repeating < outputs:
		return "at least once in " + text.Printable(text.JoinAnd(r.MayRepeat)) + " and otherwise exactly once"
	case repeating > 0 || r.AtLeastOnce:
		return "at least once"
	}
	return "exactly once"
}

func undecided(r *result.Result) string { return counted(r.Undecided, "is undecided", "are undecided") }
