//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/testkit/kafkatest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestORM sweeps consumers whose tables are tied together only by generated ids.
func TestORM(t *testing.T) {
	t.Parallel()
	testORM(t, postgres.Get(t), "DATABASE_URL/before/cut/3", "DATABASE_URL/after/cut/5")
}

func TestORMMySQL(t *testing.T) {
	tier.Need(t, tier.Full)
	testORM(t, servertest.StartMySQL(t), "DATABASE_URL/before/cut/2", "DATABASE_URL/after/cut/4")
}

// testORM gets the cells at the search for the customer, and at the call after the INSERT of the order.
func testORM(t *testing.T, server sqlServer, atCustomer, afterOrder string) {
	if err := kafkatest.DependOn("../orm"); err != nil {
		t.Fatal(err)
	}
	sweep := func(t *testing.T, variant string, flags ...string) result.Result {
		// With one kind, each cell hits the second order.
		flags = append(flags, "--max-kinds", "1", "--input", "orders=../orm/orders.jsonl", "--dependency", "DATABASE_URL="+server.NewDatabase(t, "SELECT 1"))
		return sweepCommand(t, nil, flags, []string{"--", "../../.cache/orm/bin/python", "../orm/shop.py", variant})
	}
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		wantPass(t, sweep(t, "right", "--only", atCustomer, "--only", afterOrder), nil)
	})
	t.Run("an order without its customer", func(t *testing.T) {
		t.Parallel()
		wantFinding(t, sweep(t, "guest", "--only", atCustomer), cell.WrongValue, "orders.customer_id", "SO-1002", `is empty, and "ann@example.com" without faults`)
	})
	t.Run("an order without its lines", func(t *testing.T) {
		t.Parallel()
		wantFinding(t, sweep(t, "apart", "--only", afterOrder), cell.Lost, "SO-1002", "order_lines")
	})
}
