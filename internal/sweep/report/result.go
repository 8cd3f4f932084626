package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the sentences with which a report begins and ends.

// title says what was swept.
func title(r *result.Result) string {
	name := "Sweep of " + typedName(r)
	switch {
	case r.Requests > 0:
		return name + ", with " + text.Plural(r.Requests, "request")
	case r.Input > 0:
		return fmt.Sprintf("%s, with %s of %s", name, text.Plural(r.Input, "record"), text.Printable(text.JoinAnd(r.InputTopics)))
	case r.Service:
		return name + ", without input"
	case r.Workload.Produces > 0:
		return name + ", which sends " + text.Plural(r.Workload.Produces, "Produce request")
	}
	return name
}

// resultLine returns the line with PASSED, UNDECIDED or FAILED. A list of cells has none, unless something is wrong without faults.
func resultLine(r *result.Result) string {
	switch {
	case !r.Passed():
		return r.State().Word() + after(" in ", duration(r)) + ": " + whyNotPassed(r, typedName(r))
	case r.Listed != nil:
		return listedCells(r, typedName(r))
	}
	known := 0
	for i := range r.Findings {
		if r.Findings[i].Known {
			known++
		}
	}
	limits := nonEmpty(counted(len(r.Untested), "untested part"), counted(known, "known bug"))
	if slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Outcome == cell.Blocked }) {
		limits = append(limits, "a partition blocked by one record")
	}
	if len(deselected(r)) > 0 {
		limits = append(limits, "only some of the faults")
	}
	return "PASSED" + after(" in ", duration(r)) + after(", with ", text.JoinAnd(limits)) + ": " + whatWasShown(r) + after("; ", fewRecords(r))
}

// minRecords is the smallest input with a record before a fault, one at it, and one after it: see spec.Input.Thirds.
// With fewer, no later commit can pass a failed record, or no poll has a second record.
const minRecords = 3

func fewRecords(r *result.Result) string {
	if r.Input == 0 || r.Input >= minRecords {
		return ""
	}
	return "but with only " + text.Plural(r.Input, "record") + " the sweep has tested little, so give it about 50"
}

func duration(r *result.Result) string {
	switch {
	case r.Seconds == 0:
		return ""
	case r.Seconds < 10:
		return fmt.Sprintf("%.1f s", r.Seconds)
	}
	return fmt.Sprintf("%.0f s", r.Seconds)
}

func whyNotPassed(r *result.Result, name string) string {
	isBroken := r.Broken > r.CouldNotRun
	switch {
	case r.State() == result.Undecided:
		return whyUndecided(r, name)
	case r.Interrupted:
		return "the sweep was interrupted" + progress(r)
	case r.Error != "":
		return "the sweep stopped with an error" + progress(r)
	case isBroken && r.Changes != nil:
		return name + " has " + text.Plural(r.Changes.Count(result.BugNew), "new bug") + otherChanges(r) + also(couldNotRun(r), forbidden(r))
	case isBroken:
		return name + " has " + text.Plural(max(1, len(bugs(r))), "bug") + also(couldNotRun(r), forbidden(r))
	case r.CouldNotRun > 0:
		return couldNotRun(r) + also(forbidden(r))
	case forbidden(r) != "":
		return forbidden(r)
	}
	return "the sweep ended" + progress(r)
}

// whatWasShown counts only the cells whose fault has happened and has lasted long enough, and whose outputs are right.
func whatWasShown(r *result.Result) string {
	right, faults := countRight(r), text.Plural(len(r.Cells), "fault")
	switch {
	case len(r.Cells) == 0:
		return "there was no fault to try"
	case r.Changes != nil && len(r.Changes.Findings) > r.Changes.Count(result.NewAllowed):
		return "under " + faults + ", the program has no new bug" + otherChanges(r)
	case !r.Service && !slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Outcome != cell.ProgramFailed }):
		return "under " + faults + ", the program gave up and exited with an error, which is allowed"
	case right == 0:
		return "nothing fails the sweep, but no fault has shown that the outputs stay right"
	case right < len(r.Cells):
		faults = fmt.Sprintf("%s; for the other %d, see %s", text.Plural(right, "fault"), len(r.Cells)-right, rowsOfOthers(r))
	}
	if comparesOnlyCounts(r) {
		return "no value was compared, and the number of outputs showed no bug under " + faults
	}
	harms, repeat := []string{"no record was lost"}, "duplicated"
	if r.Requests > 0 {
		harms, repeat = []string{"no request was lost", "half done"}, "done twice"
	}
	if !r.AtLeastOnce && len(r.MayRepeat) == 0 {
		harms = append(harms, repeat)
	}
	return text.JoinOr(harms) + " under " + faults
}

// rowsOfOthers returns the labels of the rows that have the cells of a pass whose outputs are not shown to be right.
func rowsOfOthers(r *result.Result) string {
	var labels []string
	for i := range r.Cells {
		switch c := &r.Cells[i]; {
		case isRight(r, c) && c.IsUntested():
			labels = text.AppendNew(labels, `"UNTESTED"`)
		case isRight(r, c) && c.IsTooShort():
			labels = text.AppendNew(labels, `"not tried"`)
		case isRight(r, c):
		case c.Outcome == cell.NotReached:
			labels = text.AppendNew(labels, `"note"`)
		case c.Outcome == cell.Undecided:
			labels = text.AppendNew(labels, `"not judged"`)
		default:
			labels = text.AppendNew(labels, `"allowed"`)
		}
	}
	return text.JoinAnd(labels)
}

func countRight(r *result.Result) (n int) {
	for i := range r.Cells {
		if c := &r.Cells[i]; isRight(r, c) && !c.IsTooShort() {
			n++
		}
	}
	return n
}

func isRight(r *result.Result, c *result.CellResult) bool {
	return c.Outcome == cell.ExactlyOnce || c.Outcome == cell.Duplicated && repeatsAsAllowed(r, c)
}

func listedCells(r *result.Result, name string) string {
	return fmt.Sprintf("%s runs without faults, and has %s; none was run", name, text.Plural(len(r.Listed), "cell")) + also(estimate(r), quick(r))
}

// lastLine must keep its words, because scripts match it.
func lastLine(r *result.Result) string {
	return fmt.Sprintf("%d of %d cells break (seed %d)", r.Broken-r.CouldNotRun, len(r.Cells), r.Seed)
}

// after returns a text after a prefix, or "" if the text is empty.
func after(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

func nonEmpty(all ...string) []string {
	return slices.DeleteFunc(all, func(s string) bool { return s == "" })
}

func failed(r *result.Result) bool { return r.State() == result.Failed }

func estimate(r *result.Result) string {
	if r.EstimatedSeconds == 0 {
		return ""
	}
	return "a sweep takes " + text.About(time.Duration(r.EstimatedSeconds)*time.Second)
}

func quick(r *result.Result) string {
	if !r.Quick {
		return ""
	}
	return "--quick has left out " + text.Plural(r.LeftOutByQuick, "cell")
}

// repeatsAsAllowed reports whether the problems of a cell are only in outputs that may repeat.
func repeatsAsAllowed(r *result.Result, c *result.CellResult) bool {
	return r.AtLeastOnce || len(c.Problems) > 0 && !slices.ContainsFunc(c.Problems, func(p result.Problem) bool { return !slices.Contains(r.MayRepeat, p.Sink) })
}

// progress says how far a sweep has come that did not run to its end.
func progress(r *result.Result) string {
	if len(r.Cells) == 0 {
		return " before the first cell"
	}
	planned := max(r.Planned, len(r.Cells)+len(r.NotRun))
	return fmt.Sprintf(" after %d of %s", len(r.Cells), text.Plural(planned, "cell")) + also(counted(r.Broken-r.CouldNotRun, "cell breaks", "cells break"))
}

// counted is text.Plural, but "" for 0.
func counted(n int, one string, many ...string) string {
	if n == 0 {
		return ""
	}
	return text.Plural(n, one, many...)
}

// also returns the clauses that are not empty, each after a semicolon.
func also(clauses ...string) (s string) {
	for _, c := range clauses {
		if c != "" {
			s += "; " + c
		}
	}
	return s
}

func couldNotRun(r *result.Result) string {
	return counted(r.CouldNotRun, "cell could not run", "cells could not run")
}

// forbidden names the forbidden notes, or returns "".
func forbidden(r *result.Result) string {
	var names []string
	for _, n := range r.Notes {
		if name := text.Printable(n.Name); n.Forbidden && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	switch len(names) {
	case 0:
		return ""
	case 1:
		return "the note " + names[0] + " is forbidden"
	}
	return "the notes " + text.JoinAnd(names) + " are forbidden"
}
