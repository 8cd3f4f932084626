//go:build unix

package sweep_test

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyOutsideClone has a right service whose migration or trigger reaches beyond the clone.
func TestDependencyOutsideClone(t *testing.T) {
	t.Parallel()
	pg := servertest.StartPostgres(t)
	warehouse, billing := pg.NewDatabase(t, "CREATE TABLE stock (n int)"), path.Base(newBilling(t, pg))
	database := pg.URL(servertest.Admin, billing)
	servertest.MustQuery(t, database, pg.ForeignServer(warehouse)+"; CREATE FOREIGN TABLE stock (n int) SERVER warehouse")
	// sweep lets the service begin with a migration.
	sweep := func(t *testing.T, migration string, flags ...string) *commandtest.Process {
		command := slices.Insert(service(t, "sql-inbox", ""), 1, "sh", "-c", `psql -q "$DATABASE_URL" -c "$0" && exec "$@"`, migration)
		p := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat([]string{"sweep", "--output", "json", "--list"}, oneCell(t, database, flags...), command)...)
		<-p.Ended
		return p
	}
	realState := func(t *testing.T) string {
		return servertest.MustQuery(t, warehouse, `SELECT format('%s rows, %s settings', count(*),
			(SELECT count(*) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE datname !~ '^fencepost_')) FROM stock`)[0]
	}
	before := realState(t)

	t.Run("a write fails, and the error says why", func(t *testing.T) {
		p := sweep(t, "INSERT INTO stock VALUES (1)")
		failure := p.Stderr.String()
		reasons := regexp.MustCompile(`DATABASE_URL: a write to public.stock was rejected.* --allow-foreign-writes`).FindAllString(failure, -1)
		if code := p.Wait(t); code != 2 || len(reasons) != 1 || !strings.Contains(failure, "even without faults") {
			t.Errorf("exit code %d with the error %q", code, failure)
		}
		if after := realState(t); after != before {
			t.Errorf("the server has %s, and had %s", after, before)
		}
	})
	t.Run("the flag, a setting and a role", func(t *testing.T) {
		p := sweep(t, "INSERT INTO stock VALUES (1); ALTER DATABASE "+billing+" SET timezone = 'Asia/Tokyo';"+
			"DO $$ BEGIN CREATE ROLE reporting; EXCEPTION WHEN duplicate_object OR unique_violation THEN END $$", "--allow-foreign-writes", "--forbid", "outside-clone")
		var r result.Result
		if err := json.Unmarshal([]byte(p.Stdout.String()), &r); err != nil {
			t.Fatal(err)
		}
		namesRole := func(n note.Note) bool {
			return n.Name == "outside-clone" && n.Forbidden && data{"reporting"}.in(n.Text)
		}
		if code := p.Wait(t); code != 1 || !slices.ContainsFunc(r.Notes, namesRole) {
			t.Errorf("exit code %d with the notes %v", code, r.Notes)
		}
		if after := realState(t); strings.HasPrefix(after, "0 rows") || !strings.HasSuffix(after, ", 0 settings") {
			t.Errorf("the server has %s, want some rows and no setting", after)
		}
	})
	wantNoCopies(t, pg)
}

func TestDependencyTooManyRuns(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pg := servertest.StartPostgres(t)
	flags := oneCell(t, newBilling(t, pg), "--parallel", "2", "--repeat", "2")
	servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "ALTER ROLE "+servertest.User+" CONNECTION LIMIT 12")
	_, p := sweepProcess(t, nil, flags, service(t, "sql-inbox", ""))
	if want := (data{"DATABASE_URL", "--parallel", "max_connections"}); !want.in(p.Stderr.String()) {
		t.Errorf("the sweep does not warn with %q", want)
	}
}
