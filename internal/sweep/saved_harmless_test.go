package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// This file has saved sweeps of programs that lose and repeat no work, although a fault leaves them in an unusual state.

var (
	// commitsLast has written all rows when it commits the offset of its retry, and then needs a restart only to commit the rest.
	commitsLast = recordedSweep{
		design: "commits-last", schema: "harmless.sql", only: list{"DATABASE_URL/before/cut/1"}, outcome: cell.ExactlyOnce,
		mentions: list{"PASSED", "--forbid " + note.LowCommit},
	}
	// keepsHistory gets o-01 again, so its history has a second entry like the first.
	keepsHistory = recordedSweep{
		design: "keeps-history", schema: "harmless.sql", only: list{"offset_commit/before/kill/first"}, outcome: cell.Undecided,
		mentions: list{"UNDECIDED"},
	}
	// countsVersions has payments for 5 of its 8 orders. After the lag, those rows are PAID with version 1 instead of 2.
	countsVersions = recordedSweep{
		design: "versions", input: "versions-orders.jsonl", schema: "harmless.sql", only: list{"lag"}, outcome: cell.ExactlyOnce,
		with: func(p *spec.Program) {
			p.Inputs, p.InOrder = append(p.Inputs, "payments=testdata/versions-payments.jsonl"), true
		},
	}
	// opensBreaker fails five requests, of which the first two are stored. No run without faults leaves out just the other three.
	opensBreaker = recordedSweep{
		design: "api-breaker", requests: "six-orders.http", schema: "harmless.sql", broker: []kafkatest.Option{kafkatest.Ignore("audit")},
		only: list{"DATABASE_URL/before/cut/POST-orders.insert-audit"}, outcome: cell.Undecided, mentions: list{"UNDECIDED"},
	}
)

func TestSavedHarmless(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{commitsLast, keepsHistory, countsVersions, opensBreaker})
}

// TestVersionAfterLag checks that the saved lag has changed a version. Otherwise its cell would pass for another reason.
func TestVersionAfterLag(t *testing.T) {
	program, all := countsVersions.load(t)
	findings := calibrate(t, program, all).Reference.Compare(cellsOf(all)[0].Outputs)
	hasLowerVersion := func(f compare.Finding) bool {
		return slices.ContainsFunc(f.Subjects, func(s compare.Subject) bool { return s.IsVersion && s.Excess < 0 })
	}
	if !slices.ContainsFunc(findings, hasLowerVersion) {
		t.Errorf("no row has a lower version than without faults: %+v", findings)
	}
}
