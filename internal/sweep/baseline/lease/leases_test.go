package lease

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
)

// summaryOf reads a statement of PostgreSQL, or one of MySQL if it has backticks.
func summaryOf(sql string) *access.Summary {
	if strings.Contains(sql, "`") {
		return mysql.Dialect(true).Read(sql).SQL
	}
	return postgres.Dialect.Read(sql).SQL
}

func TestAssignedColumns(t *testing.T) {
	for statement, want := range map[string]string{
		`UPDATE "app"."outbox" o SET "Locked_At" = $1 WHERE created < $2`:                                                 "locked_at",
		"WITH c AS (SELECT id FROM outbox ORDER BY created FOR UPDATE) UPDATE outbox SET until = ? FROM c RETURNING sent": "until",
		"UPDATE `outbox` SET owner = ?, until = ? ORDER BY created LIMIT ?":                                               "owner until",
		"INSERT INTO outbox VALUES (?) ON CONFLICT (id) DO UPDATE SET until = ? WHERE id = ?":                             "until",
		"UPDATE orders SET seen = now() WHERE id IN (SELECT id FROM outbox)":                                              "",
		"SET LOCAL lock_timeout = ?; SELECT locked FROM outbox FOR UPDATE":                                                "",
	} {
		assigned := updateOf("outbox", summaryOf(statement).Statements, nil).assigned
		if got := strings.Join(assigned, " "); got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}

// rowOf returns a row from cells such as status=SENT. A cell without a value is NULL.
func rowOf(cells string) (r compare.Record) {
	for cell := range strings.FieldsSeq(cells) {
		h := readback.Header{Key: cell}
		if name, value, isSet := strings.Cut(cell, "="); isSet {
			h = readback.Header{Key: name, Value: []byte(value)}
		}
		r.Headers = append(r.Headers, h)
	}
	return r
}

func TestFind(t *testing.T) {
	const early, late = "2026-03-01T10:00:00.25+01", "2026-03-01T10:00:01+01"
	now := float64(time.Date(2026, 3, 1, 9, 0, 2, 0, time.UTC).Unix())
	sent := rowOf("status=SENT created=" + early + " locked=" + late)
	for _, c := range []struct {
		name, row, update string
		finished          []compare.Record
		want              []string
	}{
		{"a waiting row", "status=SENDING created=" + early + " locked=" + late, "SET status = ?, locked = ?", []compare.Record{sent, sent}, []string{"locked=2026-02-28T10:00:01+01"}},
		{"a finished row", "status=SENT created=" + early + " locked=" + late, "SET status = ?, locked = ? WHERE locked < ?", []compare.Record{sent, sent}, nil},
		{"a lock in a row that looks finished", "status=SENT locked=2026-03-01T10:05:00+01", "SET locked = ? WHERE locked < ?", []compare.Record{sent, sent}, []string{"locked=2026-02-28T10:05:00+01"}},
		{"a time that the database sets", "created=" + early + " changed=" + late, "SET status = ? WHERE created < ? AND changed < ?", nil, []string{"changed=2026-02-28T10:00:01+01"}},
		{"an update of all columns", "created=" + early + " locked=" + late, "SET created = ?, locked = ?", nil, []string{"locked=2026-02-28T10:00:01+01"}},
		{"a claim without a time", "status=SENDING created=" + early + " locked", "SET status = ? WHERE created < ?", nil, nil},
		{"milliseconds", "id=7 until=1772323200123", "SET id = ?, until = ?", nil, []string{"until=1772236800123"}},
		{"a row that lacks a mark", "sent until=1772323200.5", "SET sent = ?, until = ?", []compare.Record{rowOf("sent=" + late + " until=1772323100.5")}, []string{"until=1772236800.5"}},
	} {
		b := &baseline.Baseline{Finished: compare.Run{"outbox": c.finished}}
		statements := summaryOf("UPDATE outbox " + c.update).Statements
		var got []string
		for _, l := range Find(b, "outbox", []compare.Record{rowOf(c.row)}, updateOf("outbox", statements, statements), Period{Began: now - 10, Now: now}) {
			got = append(got, l.Column+"="+l.Past)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
