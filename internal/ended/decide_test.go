package ended

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestErrorAfterTemporaryFault(t *testing.T) {
	const initID = "init_producer_id"
	for name, c := range map[string]struct {
		api                   string
		end                   End
		ofProcess, ofFunction bool // the cell breaks
	}{
		"it could not start":         {initID, End{Reached: true, BeforeProduce: true, NoProduce: true}, false, false},
		"it has produced afterwards": {initID, End{Reached: true, BeforeProduce: true}, true, false},
		"the fault has not fired":    {initID, End{NoProduce: true}, true, true},
		"a consumer":                 {"offset_commit", End{Reached: true, BeforeProduce: true, NoProduce: true}, true, false},
		"it has retried":             {"produce", End{Reached: true, SentAgain: true}, true, false},
		"it gives up at once":        {"produce", End{Reached: true}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			c.end.Code = 1
			breaks := func(rules Rules) bool {
				return Decide(cell.Cell{API: c.api, Fault: cell.Crash}, c.end, new(verdictWith()), rules).Breaks
			}
			if process, function := breaks(Rules{}), breaks(Rules{MayGiveUp: true}); process != c.ofProcess || function != c.ofFunction {
				t.Errorf("it breaks for a process: %v, and for a function: %v", process, function)
			}
			if !breaks(Rules{Criteria: verdict.Criteria{Strict: true}, MayGiveUp: true}) {
				t.Error("it passes with Strict")
			}
		})
	}
}

func TestResultOfCell(t *testing.T) {
	suspected := verdictWith(verdict.ProbablyDuplicated)
	suspected.State = verdict.Undecided
	doubted := verdict.Report{State: verdict.Undecided}
	isFixed := Rules{MayVary: func(string) bool { return false }}
	for name, c := range map[string]struct {
		fault string
		end   End
		v     verdict.Report
		rules Rules
		want  verdict.Result
	}{
		"exactly once":                   {cell.Drop, End{}, verdictWith(), Rules{}, verdict.ResultPassed},
		"only another number":            {cell.Drop, End{}, verdictWith(verdict.WrongCount), Rules{}, verdict.ResultUndecided},
		"another number than --records":  {cell.Drop, End{}, verdictWith(verdict.WrongCount), isFixed, verdict.ResultFailed},
		"a number beside a finding":      {cell.LongOutage, End{}, verdictWith(verdict.WrongCount, verdict.Missing), Rules{}, verdict.ResultFailed},
		"a probable duplicate":           {cell.Drop, End{}, suspected, Rules{}, verdict.ResultUndecided},
		"one that the number proves":     {cell.Drop, End{}, verdictWith(verdict.ProbablyDuplicated, verdict.WrongCount), Rules{}, verdict.ResultFailed},
		"a doubt":                        {cell.Drop, End{}, doubted, Rules{}, verdict.ResultUndecided},
		"a doubt in a lenient cell":      {cell.Outage, End{}, doubted, Rules{}, verdict.ResultUndecided},
		"a hang":                         {cell.Drop, End{Hung: true}, verdictWith(), Rules{}, verdict.ResultFailed},
		"a hang in a lenient cell":       {cell.Outage, End{Hung: true}, verdictWith(), Rules{}, verdict.ResultUndecided},
		"an error after a fatal failure": {cell.Fatal, End{Code: 1}, verdictWith(verdict.Missing), Rules{}, verdict.ResultPassed},
	} {
		c.end.Reached = true
		if d := Decide(cell.Cell{API: "produce", Fault: c.fault}, c.end, &c.v, c.rules); d.Result() != c.want {
			t.Errorf("%s: got %+v, want %s", name, d, c.want)
		}
	}
}
