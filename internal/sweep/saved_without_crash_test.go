package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// TestSavedWithoutCrash has services whose damage no kill explains.
func TestSavedWithoutCrash(t *testing.T) {
	t.Parallel()
	const tables = "bystanders.sql"
	checkSweeps(t, []recordedSweep{
		{
			design: "retries-poll", schema: tables, only: list{"mid-poll", "offset_commit/before/kill/first"}, outcome: cell.Duplicated,
			bugs: mistakes{cause.RepeatsWork, cause.RepeatsFinishedWork},
		},
		{
			design: "sends-all-again", broker: slices.Concat(topic("receipts", 1), topic("shipments", 1)), only: list{"produce/before/fatal/first-in-shipments"},
			outcome: cell.Duplicated, bugs: mistakes{cause.RepeatsFinishedWork},
		},
		{design: "pays-first", schema: tables, only: list{"produce/before/fatal/first"}, outcome: cell.Lost, bugs: mistakes{cause.MarksBeforeWork}, mentions: list{"INSERT INTO sales"}},
		{design: "own-position", only: list{"fatal", "produce/before/kill"}, outcome: cell.Lost, bugs: mistakes{cause.BeginsLate}},
		{design: "impatient", effects: true, only: list{"loading"}, outcome: cell.Lost, bugs: mistakes{cause.ResetsPosition}},
	})
}
