package report

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

func TestLogLines(t *testing.T) {
	quote, tail := &logs.Quote{Lines: []string{"ERROR \x1b[2Jlost"}}, []string{"2", "3", "4", "5"}
	for name, c := range map[string]struct {
		problem judge.Problem
		want    []string
	}{
		"nothing new":            {judge.Problem{Outcome: cell.Lost}, nil},
		"a hung program":         {judge.Problem{Outcome: cell.Hung}, tail},
		"a failed program":       {judge.Problem{Outcome: cell.ProgramFailed}, tail},
		"a failure with a cause": {judge.Problem{Outcome: cell.ProgramFailed, Log: quote}, []string{`ERROR \x1b[2Jlost`}},
	} {
		t.Run(name, func(t *testing.T) {
			got := logLines(&result.Finding{Problem: result.Problem{Problem: c.problem}}, &result.CellResult{Output: "1\n2\n3\n4\n5\n"})
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
