package result

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

func sweepOf(cells ...CellResult) *Result {
	r := &Result{Cells: cells}
	r.Summarize()
	return r
}

func namesOf(cells []CellResult) (names []string) {
	for _, c := range cells {
		names = append(names, c.Name())
	}
	return names
}

// sweepAfter returns a sweep with --baseline, whose program has only these cells.
func sweepAfter(earlier *Result, cells ...CellResult) *Result {
	r := &Result{Cells: cells}
	for i := range cells {
		cells[i].Regate(Policy{}.Since(earlier))
	}
	r.CompareWith(earlier, "known.json", namesOf(cells), true)
	r.Summarize()
	return r
}

func twice(c CellResult) CellResult {
	c.AddSecondRun(c)
	return c
}

func TestUnconfirmedBugOfEarlierRelease(t *testing.T) {
	saved, err := json.Marshal(sweepOf(killed(cell.Lost)))
	if err != nil {
		t.Fatal(err)
	}
	var earlier Result
	if err := json.Unmarshal(bytes.ReplaceAll(saved, []byte(`"breaks":true`), []byte(`"breaks":false,"unconfirmed":true`)), &earlier); err != nil {
		t.Fatal(err)
	}
	earlier.migrate()
	if r := sweepAfter(&earlier, killed(cell.Lost)); !r.Passed() || r.Changes.Count(StillThere) != 1 {
		t.Errorf("got %+v, want a bug that is still there", r.Changes)
	}
}

func TestToRunAgain(t *testing.T) {
	earlier := sweepOf(killed(cell.Lost), runOf(cell.Fatal, cell.First))
	if got := CellsWithBugs(earlier); !slices.Equal(got, namesOf(earlier.Cells[:1])) {
		t.Errorf("the cells with bugs are %q", got)
	}
	for name, c := range map[string]struct {
		cells []CellResult
		want  []int
	}{
		"the same bug":                         {[]CellResult{killed(cell.Lost), runOf(cell.Fatal, cell.First)}, nil},
		"the bug seems gone":                   {[]CellResult{runOf(cell.Kill, "last"), killed(), runOf(cell.Fatal, cell.First)}, []int{1}},
		"its cell is gone, so others stand in": {[]CellResult{runOf(cell.Fatal, cell.First), runOf(cell.Kill, "last")}, []int{1}},
		"a new bug":                            {[]CellResult{killed(cell.Lost), runOf(cell.Fatal, cell.First, cell.Lost)}, nil},
	} {
		if got := ToRunAgain(earlier, c.cells, namesOf(c.cells)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestChangedFindings(t *testing.T) {
	last := func(outcomes ...cell.Outcome) CellResult { return runOf(cell.Kill, "last", outcomes...) }
	crashed := func(outcomes ...cell.Outcome) CellResult { return runOf("sigterm", cell.First, outcomes...) }
	for name, c := range map[string]struct {
		before, now []CellResult
		want        string // the status, the fixed cells and the further ones of each finding
	}{
		"gone":          {[]CellResult{killed(cell.Lost)}, []CellResult{killed()}, "gone [] [];"},
		"not reached":   {[]CellResult{killed(cell.Lost)}, []CellResult{notReachedRun()}, "not tried [] [];"},
		"new":           {[]CellResult{killed()}, []CellResult{twice(killed(cell.Lost))}, "new [] [];"},
		"new, but once": {[]CellResult{killed()}, []CellResult{killed(cell.Lost)}, "new [] [];"},
		"fixed in one of its cells": {
			[]CellResult{killed(cell.Lost), last(cell.Lost), crashed()}, []CellResult{killed(cell.Lost), last(), crashed()}, "still there [produce/before/kill/last] [];",
		},
		"in another cell of the same fault": {
			[]CellResult{killed(cell.Lost), last()}, []CellResult{killed(cell.Lost), last(cell.Lost)}, "still there [] [];",
		},
		"at a fault that it has survived": {
			[]CellResult{killed(cell.Lost), crashed()}, []CellResult{killed(cell.Lost), crashed(cell.Lost)}, "still there [] [produce/before/sigterm/first];",
		},
	} {
		got := ""
		for _, f := range sweepAfter(sweepOf(c.before...), c.now...).Changes.Findings {
			got += fmt.Sprintf("%s %v %v;", f.Status, f.Fixed, f.Spread)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// A note is gone only if the sweep has tried each fault that may have caused it.
func TestNotesGone(t *testing.T) {
	earlier := sweepOf(killed(), runOf(cell.Fatal, cell.First))
	earlier.Notes = []note.Note{{Name: note.Differs}}
	if got := sweepAfter(earlier, killed(), runOf(cell.Fatal, cell.First)).Changes.NotesGone; !slices.Equal(got, []string{note.Differs}) {
		t.Errorf("after the same cells: got %q", got)
	}
	if got := sweepAfter(earlier, killed()).Changes.NotesGone; got != nil {
		t.Errorf("after fewer cells: got %q", got)
	}
}
