package dependency

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// consumerCalls returns a transaction that writes a table and then the outbox. So its commit has the same shape for each table.
func consumerCalls(conn int, table string) []Call {
	return []Call{
		{Conn: conn, Shape: "insert " + table, Writes: true, Txn: database.Inside},
		{Conn: conn, Shape: "insert outbox", Writes: true, Txn: database.Inside},
		{Conn: conn, Shape: "commit after insert outbox", Writes: true, Txn: database.Commits},
	}
}

func interleaved(a, b []Call) (all []Call) {
	for i := range a {
		all = append(all, a[i], b[i])
	}
	return all
}

func TestTrapAtTwinTransaction(t *testing.T) {
	invoices, stock := consumerCalls(1, "invoices"), consumerCalls(2, "stock")
	points := MergeRuns(Points(nil, interleaved(invoices, stock)), Points(nil, interleaved(stock, invoices)))
	commit := points[len(points)-1]
	if len(points) != 6 || commit.Txn.Writes[0].Shape != "insert stock" || commit.IsOccasional {
		t.Fatalf("got %+v", points)
	}
	for _, calls := range [][]Call{interleaved(invoices, stock), interleaved(stock, invoices)} {
		var log callLog
		log.Arm(commit, Before, Cut)
		for _, c := range calls {
			if isHit, want := log.matchLocked(&c) != nil, c.Conn == 2 && c.Txn == database.Commits; isHit != want {
				t.Errorf("%q on connection %d: hit is %v", c.Shape, c.Conn, isHit)
			}
		}
	}
}

func TestWriteOfOneRun(t *testing.T) {
	order, cleanup := Call{Shape: "insert orders", Writes: true}, Call{Shape: "delete sessions", Writes: true}
	points := MergeRuns(Points(nil, []Call{order}), Points(nil, []Call{cleanup, order}))
	if len(points) != 2 || points[0].IsOccasional || !points[1].IsOccasional {
		t.Errorf("got %+v, want both writes, and only the second as occasional", points)
	}
}
