package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/text"
)

// passed reports whether a report is green.
func passed(r *sweep.Result) bool { return r.Passed() && len(r.NotRun) == 0 }

// program returns the name of the program in a report.
func program(r *sweep.Result) string {
	if len(r.Processes) == 1 {
		return r.Processes[0]
	} else if len(r.Processes) > 1 {
		return "the application (" + shorten(strings.Join(r.Processes, ", ")) + ")"
	}
	return cmp.Or(shortName(r.Command), "the program")
}

// conclusion returns the first line of a report.
func conclusion(r *sweep.Result) string {
	switch {
	case r.Seconds == 0:
		return outcomeOfSweep(r)
	case r.Seconds < 10:
		return fmt.Sprintf("%s (%.1f s)", outcomeOfSweep(r), r.Seconds)
	}
	return fmt.Sprintf("%s (%.0f s)", outcomeOfSweep(r), r.Seconds)
}

func outcomeOfSweep(r *sweep.Result) string {
	name, cells, broken := program(r), text.Plural(len(r.Cells), "cell"), r.Broken-r.CouldNotRun
	switch {
	case r.Interrupted:
		return "the sweep of " + name + " was interrupted" + progress(r)
	case r.Error != "":
		return "the sweep of " + name + " failed" + progress(r)
	case r.Listed != nil && forbidden(r) == "":
		return fmt.Sprintf("%s runs without faults, and has %s; none was run", name, text.Plural(len(r.Listed), "cell")) + also(estimate(r), quick(r))
	case broken > 0 && r.Changes != nil:
		return name + " has " + text.Plural(r.Changes.Count(sweep.New), "new bug") + otherChanges(r) + also(couldNotRun(r), undecided(r))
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
	case r.Changes != nil && len(r.Changes.Findings) > r.Changes.Count(sweep.NewAllowed):
		return name + " has no new bug" + otherChanges(r) + also(undecided(r), quick(r), untested(r))
	}
	return outcomeOfPass(r) + also(quick(r), untested(r))
}

func estimate(r *sweep.Result) string {
	if r.EstimatedSeconds == 0 {
		return ""
	}
	return "a sweep takes " + text.About(time.Duration(r.EstimatedSeconds)*time.Second)
}

func quick(r *sweep.Result) string {
	if !r.Quick {
		return ""
	}
	return "--quick has left out " + text.Plural(r.LeftOutByQuick, "cell")
}

// untested names the parts that a pass says nothing about, or returns "".
func untested(r *sweep.Result) string {
	if len(r.Untested) == 0 {
		return ""
	}
	return "but " + text.Printable(strings.Join(r.Untested, ", and "))
}

// outcomeOfPass does not count a cell as kept if its fault never fired, or if it passes although something went wrong.
func outcomeOfPass(r *sweep.Result) string {
	var kept, notReached, allowed int
	var outcomes []string
	for _, c := range r.Cells {
		switch {
		case c.Outcome == cell.ExactlyOnce, c.Outcome == cell.Duplicated && repeatsAsAllowed(r, &c):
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

// repeatsAsAllowed reports whether the problems of a cell are only in outputs that may repeat.
func repeatsAsAllowed(r *sweep.Result, c *sweep.CellResult) bool {
	return r.AtLeastOnce || len(c.Problems) > 0 && !slices.ContainsFunc(c.Problems, func(p judge.Problem) bool { return !slices.Contains(r.MayRepeat, p.Sink) })
}

// promise says what the compared outputs are held to.
func promise(r *sweep.Result) string {
	outputs := len(slices.DeleteFunc(slices.Clone(r.Compared), func(s compare.Sink) bool { return s.Method == compare.NotAtAll }))
	switch repeating := len(r.MayRepeat); {
	case repeating > 0 && repeating < outputs:
		return "at least once in " + text.Printable(text.JoinAnd(r.MayRepeat)) + " and otherwise exactly once"
	case repeating > 0 || r.AtLeastOnce:
		return "at least once"
	}
	return "exactly once"
}

// progress says how far a sweep has come that did not run to its end.
func progress(r *sweep.Result) string {
	if len(r.Cells) == 0 {
		return " before the first cell"
	}
	planned := max(r.Planned, len(r.Cells)+len(r.NotRun))
	return fmt.Sprintf(" after %d of %s", len(r.Cells), text.Plural(planned, "cell")) + also(counted(r.Broken-r.CouldNotRun, "cell breaks", "cells break"))
}

// counted is text.Plural, but "" for 0.
func counted(n int, one, many string) string {
	if n == 0 {
		return ""
	}
	return text.Plural(n, one, many)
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

func couldNotRun(r *sweep.Result) string {
	return counted(r.CouldNotRun, "cell could not run", "cells could not run")
}

func undecided(r *sweep.Result) string { return counted(r.Undecided, "is undecided", "are undecided") }

// forbidden names the forbidden notes, or returns "".
func forbidden(r *sweep.Result) string {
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

// A row is a line of the table below the first line of a report.
type row struct {
	Label string
	Items []string // printable
	Fails bool     // it is a reason why the sweep has not passed
}

// overview says what was compared, tried and not tried, and lists the notes.
func overview(r *sweep.Result) (rows []row) {
	add := func(label string, fails bool, items ...string) {
		if len(items) == 0 {
			return
		}
		rows = append(rows, row{Label: label, Fails: fails})
		for _, item := range items {
			rows[len(rows)-1].Items = append(rows[len(rows)-1].Items, text.Printable(item))
		}
	}
	addNotes := func(ofBypass bool) {
		for _, n := range r.Notes {
			label := "note"
			if n.Forbidden {
				label = "forbidden"
			}
			if n.IsBypass() == ofBypass {
				add(label, n.Forbidden, n.Text+" (--forbid "+n.Name+")")
			}
		}
	}
	if r.Error != "" {
		rows = append(rows, row{"error", []string{text.PrintableLines(r.Error)}, true})
	}
	addNotes(true) // they limit all that follows
	add("compared", false, compared(r)...)
	add("not compared", false, notCompared(r)...)
	add("no faults", false, withoutFaults(r)...)
	add("kinds", false, kinds(r)...)
	add("tried", false, r.Tried...)
	add("not tried", false, notTried(r)...)
	add("for speed", false, shortcuts(r)...)
	if cells := text.Plural(len(r.NotRun), "cell"); len(r.NotRun) > 0 && r.FailedFast {
		add("not run", false, cells+", because of --fail-fast")
	} else if len(r.NotRun) > 0 {
		add("not run", true, cells)
	}
	addNotes(false)
	return rows
}

// shortcuts says what the sweep has done to be faster, and which flag turns it off.
func shortcuts(r *sweep.Result) (items []string) {
	if len(r.Tuned) > 0 {
		items = append(items, strings.Join(r.Tuned, ", and ")+" (--plain-starts)")
	}
	return items
}

// maxWidth is the length from which a list has one item in each line.
const maxWidth = 120

// overviewText returns the first line and the table below it.
func (p palette) overviewText(r *sweep.Result) string {
	return p.paint(bold+";"+colorOfSweep(r), conclusion(r)) + "\n" + p.table(overview(r), len("not tried"))
}

// table returns some rows, whose labels have at least a width.
func (p palette) table(rows []row, width int) string {
	var s strings.Builder
	for _, row := range rows {
		width = max(width, len(row.Label))
	}
	indent := strings.Repeat(" ", width+4)
	for _, row := range rows {
		label, items := fmt.Sprintf("%-*s", width, row.Label), row.line()
		if row.Fails {
			label = p.paint(red, label)
		}
		if len(indent)+utf8.RuneCountInString(items) > maxWidth || row.Label == "kinds" {
			items = strings.Join(row.Items, "\n")
		}
		fmt.Fprintf(&s, "  %s  %s\n", label, strings.ReplaceAll(items, "\n", "\n"+indent))
	}
	return s.String()
}

// line joins the items, with commas if they are plain phrases.
func (r row) line() string {
	if slices.ContainsFunc(r.Items, func(item string) bool { return strings.ContainsAny(item, ",:(") }) {
		return strings.Join(r.Items, "; ")
	}
	return strings.Join(r.Items, ", ")
}

// withoutFaults says what the runs without faults have shown.
func withoutFaults(r *sweep.Result) []string {
	if !r.InOrder {
		return r.WithoutFaults
	}
	return append([]string{"the two runs agree only if each input file is whole before the next, so all cells are fed in that way"}, r.WithoutFaults...)
}

func notTried(r *sweep.Result) (items []string) {
	all := r.NotTried
	if r.Input > 0 && !r.Service && !slices.ContainsFunc(all, func(u cell.Untried) bool { return strings.HasPrefix(u.What, "kills") }) {
		all = slices.Concat([]cell.Untried{{What: "kills", Why: "it ends by itself", Flag: "--service"}}, all)
	}
	for _, u := range all {
		item := u.What
		if u.Why != "" {
			item += ": " + u.Why
		}
		if u.Flag != "" {
			item += " (" + u.Flag + ")"
		}
		items = append(items, item)
	}
	return items
}

// workload says what the program does in each cell.
func workload(r *sweep.Result) string {
	switch {
	case r.Requests > 0:
		return program(r) + " gets " + text.Plural(r.Requests, "request")
	case r.Input > 0:
		return fmt.Sprintf("%s gets %s of %s", program(r), text.Plural(r.Input, "record"), text.Printable(strings.Join(r.InputTopics, ", ")))
	case r.Service:
		return program(r) + " runs without input"
	}
	return fmt.Sprintf("%s sends %d produce requests and %d init_producer_id requests", program(r), r.Workload.Produces, r.Workload.Inits)
}
