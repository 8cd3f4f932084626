package baseline

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// summaryOf reads a statement of PostgreSQL, or one of MySQL if it has backticks.
func summaryOf(sql string) *access.Summary {
	if strings.Contains(sql, "`") {
		return mysql.Dialect(true).Read(sql).SQL
	}
	return postgres.Dialect.Read(sql).SQL
}

func TestDeletesByAge(t *testing.T) {
	now, inbox := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), compare.TableSink.Named("inbox")
	row := compare.Record{Headers: []readback.Header{{Key: "id", Value: []byte("7")}, {Key: "seen", Value: []byte(now.Format(time.DateTime))}}}
	r := &recording.Recording{Began: now.Unix(), Outputs: compare.Run{inbox: {row}}}
	for statement, want := range map[string]bool{
		"DELETE FROM inbox WHERE seen < $1":                          true,
		"delete i1_0 from inbox i1_0 where i1_0.`seen`<?":            true,
		"DELETE FROM inbox WHERE now() - generated > interval '1 h'": true,
		"DELETE FROM inbox WHERE id <= $1":                           false,
		"DELETE FROM inbox WHERE id <> $1 AND seen = $2":             false,
		"DELETE FROM inbox WHERE body->>'id' = $1":                   false,
		"DELETE FROM sessions WHERE seen < $1":                       false,
		"SELECT * FROM inbox WHERE seen < $1":                        false,
	} {
		if got := deletesByAge(summaryOf(statement).First(), inbox, r); got != want {
			t.Errorf("%s: got %t", statement, got)
		}
	}
}

func TestDeletesByAgeInZones(t *testing.T) {
	const west, east = "2030-02-28T21:00:00", "2030-03-01T07:30:00"
	runStart, inbox := time.Date(2030, 3, 1, 2, 0, 0, 0, time.UTC), compare.TableSink.Named("inbox")
	for _, seen := range []string{west, east, west + "-05", east + "+05:30"} {
		r := &recording.Recording{Began: runStart.Unix(), Outputs: compare.Run{inbox: {{Headers: []readback.Header{{Key: "seen", Value: []byte(seen)}}}}}}
		if !deletesByAge(summaryOf("DELETE FROM inbox WHERE seen < $1").First(), inbox, r) {
			t.Errorf("%s is no age", seen)
		}
	}
}
