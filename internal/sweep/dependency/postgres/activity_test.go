//go:build unix

package postgres

import (
	"fmt"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func TestActivityLeavesOutOnlySweeps(t *testing.T) {
	pg, id := servertest.StartPostgres(t), database.NewID()
	for _, c := range []struct {
		database, application string
		isListed              bool
	}{
		{id + "_12", "billing", false},
		{"shop", id, false},
		{id + "_backup", "billing", true},
		{"fencepost_db", id + "-worker", true},
	} {
		servertest.MustQuery(t, pg.URL(servertest.Admin, "postgres"), "CREATE DATABASE "+c.database)
		t.Setenv("PGAPPNAME", c.application)
		conn, err := pgconn.Connect(t.Context(), pg.URL(servertest.Admin, c.database))
		if err != nil {
			t.Fatal(err)
		}
		defer disconnect(conn)
		rows, err := textRows(conn.ExecParams(t.Context(), activityQuery, [][]byte{[]byte("postgres"), []byte("100")}, nil, nil, nil))
		isOwn := func(row []string) bool { return row[2] == fmt.Sprint(conn.PID()) }
		if err != nil || slices.ContainsFunc(rows, isOwn) != c.isListed {
			t.Errorf("%+v: session %d, rows %q, error %v", c, conn.PID(), rows, err)
		}
	}
}
