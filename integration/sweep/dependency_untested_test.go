//go:build unix

package sweep_test

import (
	"path"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// TestDependencyUntested has a right service with tables that the sweep may not read, and with a two-phase commit at its start.
func TestDependencyUntested(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t)
	database := newBilling(t, pg)
	servertest.MustQuery(t, pg.URL(servertest.Admin, path.Base(database)), `CREATE TABLE bookings (n int); CREATE TABLE ignored (n int);
		CREATE SCHEMA closed; CREATE TABLE closed.audit (n int); GRANT ALL ON closed.audit TO PUBLIC`)
	const twoPhases = `psql -q "$DATABASE_URL" -c BEGIN -c "PREPARE TRANSACTION 'a'" -c "COMMIT PREPARED 'a'" && exec "$0" "$@"`
	r := sweepCommand(t, nil, oneCell(t, database, "--ignore", "ignored"), slices.Insert(service(t, "sql-inbox", ""), 1, "sh", "-c", twoPhases))
	wantState(t, r, result.Passed)
	if wantUntested(t, r, "closed.audit", "bookings"); (data{"ignored"}).inAny(r.Untested) {
		t.Errorf("untested are %q, want none about the ignored table", r.Untested)
	}
	if !hasUntried(r, "DATABASE_URL", "PREPARE") {
		t.Errorf("not tried: %+v, want the two-phase commit", r.NotTried)
	}
}

// TestDependencyOfJob has a program that ends by itself, so no fault hits its calls.
func TestDependencyOfJob(t *testing.T) {
	t.Parallel()
	r := sweepService(t, []string{"ORDERS=12"}, "job", "", "--only", "*/after/disconnect/first", "--dependency", "PAYMENTS_URL=stub")
	wantState(t, r, result.Passed)
	wantUntested(t, r, "PAYMENTS_URL", "--service")
}
