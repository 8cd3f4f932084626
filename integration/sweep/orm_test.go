//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestORM sweeps consumers whose tables are tied together only by generated ids.
func TestORM(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testORM(t, postgres.Get(t), "DATABASE_URL/before/cut/3", "DATABASE_URL/after/cut/5")
}

func TestORMMySQL(t *testing.T) {
	tier.Need(t, tier.Weekly)
	testORM(t, servertest.StartMySQL(t), "DATABASE_URL/before/cut/2", "DATABASE_URL/after/cut/4")
}

// testORM gets the cells at the search for the customer, and at the call after the INSERT of the order.
func testORM(t *testing.T, server sqlServer, atCustomer, afterOrder string) {
	if err := fixture.DependOn("../orm"); err != nil {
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
		wantFinding(t, sweep(t, "guest", "--only", atCustomer), problem{outcome: cell.WrongValue, data: data{"orders.customer_id", "SO-1002", "ann@example.com"}})
	})
	t.Run("an order without its lines", func(t *testing.T) {
		t.Parallel()
		wantFinding(t, sweep(t, "apart", "--only", afterOrder), problem{outcome: cell.Lost, data: data{"SO-1002", "order_lines"}})
	})
}

// TestORMApplication has an API in front of the same consumers.
func TestORMApplication(t *testing.T) {
	tier.Need(t, tier.Weekly)
	t.Parallel()
	server := postgres.Get(t)
	if err := fixture.DependOn("../orm"); err != nil {
		t.Fatal(err)
	}
	const python, ofAnn, ofBo = "../../.cache/orm/bin/python ", "worker:DATABASE_URL/after/kill/POST-orders@3", "worker:DATABASE_URL/after/kill/POST-orders@2"
	sweep := func(t *testing.T, variant, only string) result.Result {
		t.Parallel()
		flags := []string{"--only", only, "--requests", "../orm/orders.http", "--topic", "orders", "--dependency", "DATABASE_URL=" + server.NewDatabase(t, "SELECT 1")}
		return sweepCommand(t, nil, flags, []string{"--process", "api=" + python + "../orm/api.py {port:web}", "--process", "worker=" + python + "../orm/shop.py " + variant})
	}
	t.Run("right", func(t *testing.T) { wantPass(t, sweep(t, "history", ofAnn), nil) })
	t.Run("an order twice in a list", func(t *testing.T) {
		wantFinding(t, sweep(t, "again", ofAnn), problem{outcome: cell.WrongValue, sink: "customers", data: data{"history", "SO-1005"}})
	})
	t.Run("an order with another customer", func(t *testing.T) {
		wantFinding(t, sweep(t, "first", ofBo), problem{outcome: cell.WrongValue, sink: "orders", data: data{"customer_id", "ann@example.com", "bo@example.com"}})
	})
}
