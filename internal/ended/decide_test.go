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
