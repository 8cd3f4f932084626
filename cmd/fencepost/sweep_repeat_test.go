package main

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/google/go-cmp/cmp"
)

// TestRepeatApplication checks that a sweep repeats the cell of an application, also if only the verdict breaks it.
func TestRepeatApplication(t *testing.T) {
	for name, args := range map[string][]string{
		"requests":  {"--requests", "orders.http", "--retry", "--", "./api"},
		"processes": {"--process", "api=PORT={port:web} ./api a,b", "--process", "worker=./worker"},
	} {
		t.Run(name, func(t *testing.T) {
			f, flags := parseSweepFlags(t, args...)
			cell := &result.CellResult{Cell: cell.Cell{API: "produce"}, Problems: []result.Problem{{Problem: judge.Problem{Verdict: "missing"}}}}
			got := f.repeatCommand(flags, f.program.Command, &result.Result{Cells: []result.CellResult{*cell}}, &result.Finding{Cells: []string{cell.Name()}})
			if diff := cmp.Diff(slices.Concat([]string{"fencepost", "sweep", "--only", cell.Name()}, args), got); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

// A producer with heartbeats has another number of records in each run.
func TestRepeatUndecidedCount(t *testing.T) {
	f, flags := parseSweepFlags(t, "--", "./producer")
	problem := result.Problem{Problem: judge.Problem{Verdict: "wrong_count"}, IsOpen: true}
	c := &result.CellResult{Cell: cell.Cell{API: "produce"}, Problems: []result.Problem{problem}}
	got := f.repeatCommand(flags, f.program.Command, &result.Result{Cells: []result.CellResult{*c}}, &result.Finding{Problem: problem, Cells: []string{c.Name()}})
	if diff := cmp.Diff([]string{"fencepost", "sweep", "--only", c.Name(), "--", "./producer"}, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestRepeatFlags(t *testing.T) {
	got := repeatFlags(result.Repeat{Only: []string{"DB/before/cut/1", "input/before/garbage/first"}, Forbid: []string{"blocked"}})
	if diff := cmp.Diff([]string{"--only", "DB/before/cut/1", "--only", "input/before/garbage/first", "--forbid", "blocked"}, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
