package result_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

func TestAllow(t *testing.T) {
	for _, c := range []struct {
		name, allow string
		outcomes    []cell.Outcome
		want        cell.Outcome // that breaks the cell
	}{
		{"a pattern allows any outcome", "produce/after/drop/*", []cell.Outcome{cell.Hung}, ""},
		{"a word allows all cells with it", "drop", []cell.Outcome{cell.Hung}, ""},
		{"an allowed outcome", "drop=duplicated", []cell.Outcome{cell.Duplicated}, ""},
		{"another outcome", "drop=duplicated", []cell.Outcome{"missing"}, "missing"},
		{"an outcome of two words", "drop=program-failed", []cell.Outcome{cell.ProgramFailed}, ""},
		{"another pattern", "delay", []cell.Outcome{cell.Hung}, cell.Hung},
		{"an allowed loss does not hide a duplicate", "drop=lost", []cell.Outcome{cell.Lost, cell.Duplicated}, cell.Duplicated},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, err := sweep.ParseSelector(new(spec.Program), c.allow)
			if err != nil {
				t.Fatal(err)
			}
			r := result.CellResult{Cell: cell.New("produce", cell.After, cell.Drop, cell.First, "")}
			for _, o := range c.outcomes {
				r.Problems = append(r.Problems, result.Breaking(judge.Problem{Outcome: o}))
			}
			if r.Regate(result.Policy{Allow: []ended.Selector{a}}); r.Breaks != (c.want != "") || r.Breaks && r.Outcome != c.want {
				t.Errorf("the outcome is %q, and breaks is %v; want %q", r.Outcome, r.Breaks, c.want)
			}
		})
	}
	_, err := sweep.ParseSelector(new(spec.Program), "drop=gone")
	if want := `"drop=gone": unknown outcome "gone": want exactly once, falsely acknowledged, missing`; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got error %v, want %s...", err, want)
	}
}
