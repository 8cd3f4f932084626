package baseline

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
)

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
