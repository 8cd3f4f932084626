package report

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says why a sweep is undecided, and what decides it.

func whyUndecided(r *result.Result, name string) string {
	open := lists.Count(r.Cells, func(c result.CellResult) bool { return c.IsOpen && c.Outcome != cell.NotReached })
	unreached := lists.Count(r.Cells, func(c result.CellResult) bool { return c.IsOpen }) - open
	switch {
	case open > 0:
		return "something went wrong under " + text.Plural(open, "fault") + ", but no run proves that " + name + " has a bug"
	case unreached > 0 && unreached == len(r.Cells):
		return "no fault happened, so " + name + " was not tested"
	case unreached > 0:
		return text.Plural(unreached, "basic fault") + " never happened, so " + name + " was only partly tested"
	case slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.IsOpen && n.Name == note.Uncompared }):
		return "the sweep can't check some numbers that " + name + " writes"
	case slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.IsOpen && n.Dependency != "" }):
		return "no fault was tried at a dependency that " + name + " writes"
	}
	return "no fault was tried, because " + name + " has no cell"
}

// The labels of the commands that decide a sweep.
const (
	forbidLabel = "if a bug"
	allowLabel  = "if right"
)

// whenNoBug says when the user may allow a stall, or returns "". The text of any other doubt has its reason.
func whenNoBug(f *result.Finding) string {
	if f.Outcome != cell.Stalled {
		return ""
	}
	return ". That is no bug if something restarts the program in production"
}

// question returns the rows with all that is open, and with the commands that decide it.
func question(r *result.Result) (all rows) {
	if r.State() != result.Undecided {
		return nil // the reader has a bug to fix first
	}
	var items []string
	for i := range r.Findings {
		if f := &r.Findings[i]; f.IsOpen && f.Outcome == cell.NotReached {
			items = append(items, f.Text+"; "+f.Advice)
		} else if f.IsOpen && !f.IsBug() {
			items = append(items, harm(r, &f.Problem)+inSink(f.Sink)+" "+whenAll(r, f)+after("; ", f.Advice)+whenNoBug(f))
		}
	}
	for _, n := range r.Notes {
		if n.IsOpen {
			items = append(items, n.Text)
		}
	}
	all.add("undecided", yellow, items...)
	if q := r.Question; q != nil {
		all.add(forbidLabel, "", q.Forbid)
		all.add(allowLabel, "", q.Allow)
	}
	return all
}
