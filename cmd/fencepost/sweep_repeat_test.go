package main

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/google/go-cmp/cmp"
)

// resultWith returns a sweep whose only cell breaks.
func resultWith(p result.Problem) *result.Result {
	p.Breaks = true
	cells := []result.CellResult{{Cell: cell.Cell{API: "produce"}, Problems: []result.Problem{p}}}
	return &result.Result{Cells: cells, Findings: result.FindingsOf(cells)}
}

// TestRepeatApplication checks that a sweep repeats the cell of an application, also if only the verdict breaks it.
func TestRepeatApplication(t *testing.T) {
	for name, args := range map[string][]string{
		"requests":  {"--requests", "orders.http", "--retry", "--", "./api"},
		"processes": {"--process", "api=PORT={port:web} ./api a,b", "--process", "worker=./worker"},
	} {
		t.Run(name, func(t *testing.T) {
			f, flags := parseSweepFlags(t, args...)
			r := resultWith(result.Problem{Problem: judge.Problem{Verdict: "missing"}})
			got := f.repeatCommand(flags, f.program.Command, r, &r.Findings[0])
			if diff := cmp.Diff(slices.Concat([]string{"fencepost", "sweep", "--only", r.Cells[0].Name()}, args), got); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

// A producer with heartbeats has another number of records in each run.
func TestRepeatUndecidedCount(t *testing.T) {
	f, flags := parseSweepFlags(t, "--", "./producer")
	r := resultWith(result.Problem{Problem: judge.Problem{Verdict: "wrong_count"}, IsOpen: true})
	got := f.repeatCommand(flags, f.program.Command, r, &r.Findings[0])
	if diff := cmp.Diff([]string{"fencepost", "sweep", "--only", r.Cells[0].Name(), "--", "./producer"}, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestRepeatFlags(t *testing.T) {
	got := repeatFlags(result.Repeat{Only: []string{"DB/before/cut/1", "input/before/garbage/first"}, Forbid: []string{"blocked"}})
	if diff := cmp.Diff([]string{"--only", "DB/before/cut/1", "--only", "input/before/garbage/first", "--forbid", "blocked"}, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
