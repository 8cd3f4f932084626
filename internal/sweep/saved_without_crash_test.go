package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// TestSavedWithoutCrash has services whose damage no kill explains.
func TestSavedWithoutCrash(t *testing.T) {
	t.Parallel()
	const tables = "bystanders.sql"
	checkSweeps(t, []recordedSweep{
		{
			design: "retries-poll", schema: tables, only: list{"mid-poll", "offset_commit/before/kill/first"}, outcome: cell.Duplicated,
			says: list{"has 2 bugs", "repeats finished work after a failure", "repeats work that is not idempotent"},
		},
		{
			design: "sends-all-again", broker: slices.Concat(topic("receipts", 1), topic("shipments", 1)), only: list{"produce/before/fatal/first-in-shipments"},
			outcome: cell.Duplicated, says: list{"has 1 bug", "repeat only what has failed"},
		},
		{design: "pays-first", schema: tables, only: list{"produce/before/fatal/first"}, outcome: cell.Lost, says: list{`once "INSERT INTO sales" was stored`}},
		{design: "own-position", only: list{"fatal", "produce/before/kill"}, outcome: cell.Lost, says: list{"has 1 bug", "begins to read after records"}},
		{design: "impatient", effects: true, only: list{"loading"}, outcome: cell.Lost, says: list{"takes a failed OffsetFetch for a group without offsets"}},
	})
}
