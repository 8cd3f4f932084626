//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// sweepOverlaps runs some cells of a design of service/api_overlap.go.
func sweepOverlaps(t *testing.T, server sqlServer, design, bug string, flags ...string) result.Result {
	requests := "orders-of-items.http"
	if design == "api-relays" || design == "api-confirms" {
		requests = "orders.http"
	}
	url := newDatabase(t, server, "api.sql", "api_overlap.sql")
	flags = append(flags, "--requests", "../testdata/"+requests, "--env", "PORT={port:web}", "--dependency", "DATABASE_URL="+url, "--topic", "orders")
	return sweepCommand(t, nil, flags, service(t, design, bug))
}

func TestApplicationBugsOfTwoRequests(t *testing.T) {
	t.Parallel()
	testApplicationBugsOfTwoRequests(t, postgres.Get(t))
}

func testApplicationBugsOfTwoRequests(t *testing.T, server sqlServer) {
	for _, c := range []struct {
		design, bug, cell string
		outcome           cell.Outcome
		words             []string
	}{
		{"api-relays", "reads-by-id", "slow-commit", cell.Lost, []string{`(line 9) got 201, but it is not in topic "orders"`, "(line 15), got 201", "not read from its last id"}},
		{"api-confirms", "sends-first", "slow-commit", cell.WrongValue, []string{`status in table "orders"`, "before its row is committed"}},
		{"api-locks", "overwrites", "request/before/lost-update/POST-orders.1", cell.Unexpected, []string{`(line 4) got 201, but table "orders" has 1 row more`, "(line 16), got 201", "FOR UPDATE"}},
		{"api-locks", "checks-then-takes", "request/before/lost-update/POST-orders.2", cell.WrongValue, []string{`units in table "stock" is -1, and 0`, "(line 22), got 201, and 409 without faults", "FOR UPDATE"}},
		{"api-seats", "checks-then-books", "lost-update", cell.Duplicated, []string{`table "seats" has 1 row more`, "got 201, and 409 without faults"}},
		{"api-salts", "overwrites", "request/before/lost-update/POST-orders.1", cell.WrongValue, []string{`units in table "stock"`, "FOR UPDATE"}},
	} {
		t.Run(c.design+"/"+c.bug, func(t *testing.T) {
			if c.bug != "reads-by-id" {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			r := sweepOverlaps(t, server, c.design, c.bug, "--only", c.cell)
			if c.design == "api-confirms" && isMySQL(server) { // InnoDB lets an UPDATE wait for a row that is not yet committed, and PostgreSQL skips the row
				wantExactlyOnce(t, r)
				return
			}
			wantFinding(t, r, c.outcome, c.words...)
		})
	}
}

// TestRightApplicationsWithTwoRequests has one short sweep. In the full tier it has five of each design.
func TestRightApplicationsWithTwoRequests(t *testing.T) {
	t.Parallel()
	testRightApplicationsWithTwoRequests(t, postgres.Get(t))
}

func testRightApplicationsWithTwoRequests(t *testing.T, server sqlServer) {
	for design, cells := range map[string]int{"api-relays": 1, "api-confirms": 1, "api-locks": 3, "api-atomic": 3, "api-versions": 3, "api-salts": 3} {
		t.Run(design, func(t *testing.T) {
			sweeps := 1
			if design != "api-locks" || tier.Runs(tier.Full) {
				tier.Need(t, tier.Full)
				sweeps = repeats(server, 5)
			}
			t.Parallel()
			for range sweeps {
				r := sweepOverlaps(t, server, design, "", "--only", "slow-commit", "--only", "lost-update")
				wantExactlyOnce(t, r)
				saysHow := slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool {
					return strings.Contains(u.Why, "add two requests that change the same row")
				})
				if len(r.Cells) != cells || saysHow != (cells == 1) {
					t.Errorf("%d cells, want %d; not tried: %v", len(r.Cells), cells, r.NotTried)
				}
			}
		})
	}
}
