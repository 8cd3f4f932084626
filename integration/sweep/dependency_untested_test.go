//go:build unix

package sweep_test

import (
	"path"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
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
	if want := `the URL's user may not read table "closed.audit" and table "bookings"`; !r.Passed() || !slices.Contains(r.Untested, want) {
		t.Errorf("%d cells break, and untested is %q; want a pass with %q", r.Broken, r.Untested, want)
	}
	if !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.What == "the recovery of a two-phase commit at DATABASE_URL" }) {
		t.Errorf("not tried: %+v, want the two-phase commit", r.NotTried)
	}
}

// TestDependencyOfJob has a program that ends by itself, so no fault hits its calls.
func TestDependencyOfJob(t *testing.T) {
	t.Parallel()
	r := sweepService(t, []string{"ORDERS=12"}, "job", "", "--only", "*/after/disconnect/first", "--dependency", "PAYMENTS_URL=stub")
	if want := "no fault hit PAYMENTS_URL (the program ends by itself; use --service)"; !r.Passed() || !slices.Contains(r.Untested, want) {
		t.Errorf("%d cells break, and untested is %q; want a pass with %q", r.Broken, r.Untested, want)
	}
}
