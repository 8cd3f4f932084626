//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestApplicationWithClaims(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithClaims(t, postgres.Get(t))
}

// testApplicationWithClaims kills a right relay while it has a lease of five minutes.
func testApplicationWithClaims(t *testing.T, server sqlServer) {
	const (
		all    = "SELECT id, topic, key, value FROM outbox"
		due    = all + " WHERE locked IS NULL OR locked < now()"
		set    = " SET locked = now() + interval '5' minute"
		row    = "(SELECT id FROM outbox WHERE id = $1 FOR UPDATE) f ON o.id = f.id"
		lock   = "LOCK=UPDATE locks SET lock_until = $1 WHERE lock_until <= $2"
		unlock = "UNLOCK=UPDATE locks SET lock_until = $1"
	)
	schema := readFile(t, "../service/api.sql") + readFile(t, "../service/api_leases.sql") +
		"CREATE TABLE locks (id int PRIMARY KEY, lock_until timestamp NULL); INSERT INTO locks VALUES (1, '2020-01-01');"
	join := "MERGE INTO outbox o USING " + row + " WHEN MATCHED THEN UPDATE" + set
	body := "LANGUAGE sql AS $$ UPDATE outbox" + set + " WHERE id = n $$"
	if isMySQL(server) {
		schema, join, body = mysqlSchema.Replace(schema), "UPDATE outbox o JOIN "+row+set, "UPDATE outbox"+set+" WHERE id = n"
	}
	wide := strings.Replace(due, "id,", "coalesce("+strings.Repeat("id, ", 300)+"id),", 1)
	for name, c := range map[string]struct {
		env     []string
		want    problem
		isQuick bool
	}{
		"a long poll and a join": {env: []string{"POLL=" + wide, "CLAIM=" + join}, want: problem{outcome: cell.ExactlyOnce}, isQuick: true},
		"a procedure":            {env: []string{"POLL=" + due, "CLAIM=CALL claim($1)"}, want: problem{outcome: cell.Undecided, data: data{"CALL claim"}}},
		"a lock west of UTC":     {env: []string{"POLL=" + all, lock, unlock, "TZ=America/New_York"}, want: problem{outcome: cell.ExactlyOnce}},
		"a lock east of UTC":     {env: []string{"POLL=" + all, lock, unlock, "TZ=Asia/Kolkata"}, want: problem{outcome: cell.ExactlyOnce}},
	} {
		t.Run(name, func(t *testing.T) {
			if !c.isQuick {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			flags := []string{"--only", "relay:produce/before/kill"}
			for _, entry := range c.env {
				flags = append(flags, "--env", entry)
			}
			url := server.NewDatabase(t, schema+"CREATE PROCEDURE claim(n bigint) "+body)
			wantCellsWith(t, sweepRelay(t, url, "api-claims", "", flags...), 1, c.want)
		})
	}
}
