//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// sweepRelay sweeps an API with an outbox, and a relay of service/api_relays.go.
func sweepRelay(t *testing.T, url, design, bug string, flags ...string) result.Result {
	t.Helper()
	line := func(design, bug string) string { return strings.Join(service(t, design, bug)[1:], " ") }
	return sweepCommand(t, nil, flags, []string{
		"--requests", "../testdata/orders.http", "--env", "PORT={port:web}", "--topic", "orders", "--dependency", "DATABASE_URL=" + url,
		"--process", "api=" + line("api-alone", ""), "--process", "relay=" + line(design, bug),
	})
}

// TestApplicationWithLog has a relay that reads PostgreSQL's log, on a server with one free slot.
func TestApplicationWithLog(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pg := servertest.StartPostgres(t)
	t.Cleanup(func() { wantNoCopies(t, pg) })
	for _, sql := range []string{"ALTER ROLE " + servertest.User + " REPLICATION", "SELECT pg_create_physical_replication_slot('other' || n) FROM generate_series(1, 9) n"} {
		if _, err := servertest.Query(pg.URL(servertest.Admin, "postgres"), sql); err != nil {
			t.Fatal(err)
		}
	}
	url := pg.NewDatabase(t, readFile(t, "../service/api.sql")+"CREATE PUBLICATION events FOR TABLE outbox")
	t.Run("right", func(t *testing.T) {
		r := sweepRelay(t, url, "api-log", "", "--only", "relay:produce/before/kill", "--only", "relay:cut", "--parallel", "4")
		wantCells(t, r, 2, cell.ExactlyOnce)
		if r.Parallel != 1 {
			t.Errorf("%d runs at a time, want 1", r.Parallel)
		}
	})
	t.Run("skips an error", func(t *testing.T) {
		wantFinding(t, sweepRelay(t, url, "api-log", "ignores-error", "--only", "relay:fatal"), problem{outcome: cell.Lost, mistake: cause.RelayDrops, data: data{"slot"}})
	})
	t.Run("temporary slot", func(t *testing.T) {
		wantFinding(t, sweepRelay(t, url, "api-log", "temporary-slot", "--only", "relay:cut"), problem{outcome: cell.Lost, mistake: cause.RelayDrops, data: data{"slot"}})
	})
}

func TestApplicationWithLeases(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithLeases(t, postgres.Get(t))
}

func testApplicationWithLeases(t *testing.T, server sqlServer) {
	sweep := func(t *testing.T, bug, schema string) result.Result {
		t.Parallel()
		url := newDatabase(t, server, "api.sql", "api_leases.sql")
		if schema != "" {
			url = server.NewDatabase(t, readFile(t, "../service/api.sql")+readFile(t, "../service/api_leases.sql")+schema)
		}
		return sweepRelay(t, url, "api-leases", bug, "--only", "relay:produce/before/kill")
	}
	t.Run("right", func(t *testing.T) { wantCells(t, sweep(t, "", ""), 1, cell.ExactlyOnce) })
	t.Run("gives up an old row", func(t *testing.T) {
		tier.Need(t, tier.Full)
		wantCells(t, sweep(t, "gives-up-late", ""), 1, cell.ExactlyOnce)
	})
	t.Run("keeps its claims", func(t *testing.T) {
		tier.Need(t, tier.Full)
		wantCellsWith(t, sweep(t, "keeps-claims", ""), 1, problem{outcome: cell.Lost, mistake: cause.RelayDrops, data: data{"outbox.locked"}})
	})
	t.Run("claims without a time", func(t *testing.T) {
		tier.Need(t, tier.Full)
		wantFinding(t, sweep(t, "claims-without-time", ""), problem{outcome: cell.Lost, mistake: cause.RelayDrops, data: data{"outbox", "FOR UPDATE SKIP LOCKED"}})
	})
	t.Run("a trigger sets the time", func(t *testing.T) {
		tier.Need(t, tier.Full)
		if isMySQL(server) {
			t.Skip("the trigger is in PL/pgSQL")
		}
		const trigger = `CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.locked = greatest(NEW.locked, OLD.locked); RETURN NEW; END';
			CREATE TRIGGER stamp BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION stamp()`
		wantCellsWith(t, sweep(t, "", trigger), 1, problem{outcome: cell.Undecided, data: data{"outbox.locked", database.ErrOverwritten.Error()}})
	})
}

// TestDependencyOwnState has services that keep a position or a table for themselves.
func TestDependencyOwnState(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	server := postgres.Get(t)
	for _, c := range []struct {
		design, bug, cell string
		want              problem
	}{
		{"loader", "", "tombstone", problem{outcome: cell.Blocked}},
		{"loader", "skips-after-restart", "tombstone", problem{outcome: cell.Lost, name: "o-01"}},
		{"loader", "lists-its-loads", "fetch/after/sigterm", problem{outcome: cell.Undecided, sink: "loads", data: data{"--ignore loads"}}},
		{"sql-expiry", "", "offset_commit/after/kill", problem{outcome: cell.Undecided, sink: "inbox", data: data{"--ignore inbox"}}},
		{"sql-expiry", "deletes-the-ledger", "offset_commit/after/kill", problem{outcome: cell.Lost}},
	} {
		t.Run(c.design+"/"+c.bug+"/"+c.cell, func(t *testing.T) {
			t.Parallel()
			flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + newDatabase(t, server, "schema.sql", "loader.sql"), "--only", c.cell}
			wantCellsWith(t, sweepCommand(t, nil, flags, service(t, c.design, c.bug)), 1, c.want)
		})
	}
}
