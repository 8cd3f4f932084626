package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// holds puts the account 7002 on hold at the bad record, and so does not book b-04, b-07 and b-10.
var holds = recordedSweep{
	design: "holds", input: "entries.jsonl", schema: "on_purpose.sql", only: list{"unstorable"}, outcome: cell.Lost,
	mentions: list{"UNDECIDED", "--allow unstorable=unproven"},
}

func TestSavedUnproven(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{holds})
}

func TestDecisionsAfterCopy(t *testing.T) {
	entries := compare.TableSink.Named("entries")
	checkDecisions(t, holds, map[string]decisionCase{
		"only the account of the copy": {nil, cell.Lost, false, means(inDoubt, "shares an id with the bad record (account)")},
		"another account, too":         {[]change{drops(entries, "b-05")}, cell.Lost, true, quotes("b-05")},
	})
}
