//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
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
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationBugsOfTwoRequests(t, postgres.Get(t))
}

func testApplicationBugsOfTwoRequests(t *testing.T, server sqlServer) {
	for _, c := range []struct {
		design, bug, cell string
		want              problem // its data has the line and the status of the other request
	}{
		{"api-relays", "reads-by-id", "slow-commit", problem{outcome: cell.Lost, mistake: cause.RelayPasses, sink: "orders", name: "POST /orders (line 9)", data: data{"201", "15"}}},
		{"api-confirms", "sends-first", "slow-commit", problem{outcome: cell.WrongValue, mistake: cause.WritesApart, sink: "orders", data: data{"status"}}},
		{"api-locks", "overwrites", "request/before/lost-update/POST-orders.update-stock",
			problem{outcome: cell.Unexpected, mistake: cause.LosesUpdate, sink: "orders", name: "POST /orders (line 4)", records: 1, data: data{"201", "16"}}},
		{"api-locks", "checks-then-takes", "request/before/lost-update/POST-orders.update-stock-2",
			problem{outcome: cell.WrongValue, mistake: cause.LosesUpdate, sink: "stock", data: data{"units", "-1", "22", "201", "409"}}},
		{"api-seats", "checks-then-books", "lost-update", problem{outcome: cell.Duplicated, mistake: cause.LosesUpdate, sink: "seats", records: 1, data: data{"201", "409"}}},
		{"api-salts", "overwrites", "request/before/lost-update/POST-orders.update-stock", problem{outcome: cell.WrongValue, mistake: cause.LosesUpdate, sink: "stock", data: data{"units"}}},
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
			wantFinding(t, r, c.want)
		})
	}
}

// TestRightApplicationsWithTwoRequests has one short sweep. The full tier has one of each design, and the weekly tier five.
func TestRightApplicationsWithTwoRequests(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testRightApplicationsWithTwoRequests(t, postgres.Get(t))
}

func testRightApplicationsWithTwoRequests(t *testing.T, server sqlServer) {
	for design, cells := range map[string]int{"api-relays": 1, "api-confirms": 1, "api-locks": 3, "api-atomic": 3, "api-versions": 3, "api-salts": 3} {
		t.Run(design, func(t *testing.T) {
			if design != "api-locks" {
				tier.Need(t, tier.Full)
			}
			sweeps := 1
			if tier.Runs(tier.Weekly) {
				sweeps = repeats(server, 5)
			}
			t.Parallel()
			only := []string{"--only", "slow-commit"}
			if cells > 1 {
				only = append(only, "--only", "lost-update")
			}
			for range sweeps {
				r := sweepOverlaps(t, server, design, "", only...)
				wantExactlyOnce(t, r)
				_, lostUpdate := faults.TextsOf(cell.Cell{Fault: trial.LostUpdate})
				if len(r.Cells) != cells || hasUntried(r, lostUpdate) != (cells == 1) {
					t.Errorf("%d cells, want %d; not tried: %v", len(r.Cells), cells, r.NotTried)
				}
			}
		})
	}
}
