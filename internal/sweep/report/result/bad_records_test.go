package result

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

func atBadRecord(fault string, p Problem) CellResult {
	return CellResult{Cell: cell.New("input", cell.Before, fault, cell.First, ""), Outcome: p.Outcome, Problems: []Problem{p}}
}

func TestForbidAtBadRecords(t *testing.T) {
	for _, c := range []struct {
		fault        string
		outcome      cell.Outcome
		note, forbid string
		passes       bool
	}{
		{cell.Garbage, cell.Blocked, note.Blocked, note.Blocked, false},
		{cell.Garbage, cell.Blocked, note.Blocked, note.AnyBlock, false},
		{cell.EmptyObject, cell.Blocked, note.AnyBlock, note.AnyBlock, false},
		{cell.EmptyObject, cell.Blocked, note.AnyBlock, note.Blocked, true},
		{cell.Unstorable, cell.Undecided, note.Differs, note.Undecided, true},
		{cell.Unstorable, cell.Moved, note.NewTopic, note.Moved, true},
		{cell.Unstorable, cell.Moved, note.NewTopic, note.NewTopic, true},
	} {
		t.Run(c.fault+" with "+c.forbid, func(t *testing.T) {
			in := atBadRecord(c.fault, Problem{Problem: judge.Problem{Outcome: c.outcome}})
			in.notes = []note.Note{{Name: c.note}}
			r := concluded(t, in, []string{c.forbid})
			showsBlock := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Outcome == cell.Blocked })
			if r.Passed() != c.passes || showsBlock == c.passes {
				t.Errorf("passed: %t, want %t; the block is a finding: %t", r.Passed(), c.passes, showsBlock)
			}
		})
	}
}

func TestBaselineOfGarbage(t *testing.T) {
	loss := Breaking(judge.Problem{Outcome: cell.Lost, Sink: "orders"})
	earlier := atBadRecord(cell.Garbage, loss)
	for _, fault := range []string{cell.EmptyObject, cell.Unstorable} {
		c := atBadRecord(fault, loss)
		c.Regate(Excuses{KnownBugs: earlier.bugs()})
		if c.Breaks {
			t.Errorf("the loss in %s is not known", fault)
		}
	}
}
