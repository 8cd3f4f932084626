package schedule

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

func TestIsDueToSplit(t *testing.T) {
	topic, table := compare.TopicSink.Named("booked"), compare.TableSink.Named("orders")
	loss := compare.Finding{Kind: compare.Lost, Sink: topic}
	for name, c := range map[string]struct {
		fault   string
		outcome cell.Outcome
		breaks  bool
		harm    compare.Finding
		want    bool
	}{
		"a loss":                         {cell.Kill, cell.Lost, true, loss, true},
		"a hang":                         {cell.Kill, cell.Hung, true, loss, true},
		"an allowed loss":                {cell.Kill, cell.Lost, false, loss, false},
		"a duplicate":                    {cell.Kill, cell.Duplicated, true, loss, false},
		"a forbidden lag":                {cell.Lag, cell.Lost, true, loss, false},
		"a loss beside a field's change": {cell.Kill, cell.Lost, true, compare.Finding{Kind: compare.WrongValue, Sink: topic}, false},
		"a field's change":               {cell.Kill, cell.WrongValue, true, compare.Finding{Kind: compare.WrongValue, Sink: topic}, true},
		"a lost update of a row":         {cell.Kill, cell.Lost, true, compare.Finding{Kind: compare.WrongValue, Sink: table}, true},
	} {
		r := result.CellResult{Cell: cell.Cell{Fault: c.fault}, Problems: []result.Problem{{Problem: judge.Problem{Outcome: c.outcome}, Breaks: c.breaks}}}
		if got := isDueToSplit(&r, func() []compare.Finding { return []compare.Finding{c.harm} }); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
