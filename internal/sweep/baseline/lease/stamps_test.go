package lease

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

var (
	runStart              = time.Date(2030, 3, 1, 2, 0, 0, 0, time.UTC)
	west, east, oneHourUp = time.FixedZone("west", -5*3600), time.FixedZone("east", 5*3600+1800), time.FixedZone("Berlin", 3600)
)

// wallClock returns a time after the start of the run, without its zone.
func wallClock(zone *time.Location, after time.Duration) string {
	return runStart.Add(after).In(zone).Format("2006-01-02T15:04:05")
}

// leasedColumns returns the leases in a row of the table t, ten seconds into a run. A ? marks one that cannot be moved. poll may be "".
func leasedColumns(machine *time.Location, poll, write, row string) string {
	sink := compare.TableSink.Named("t")
	b := &baseline.Baseline{Survey: recording.Survey{Tables: map[string][]compare.Column{sink: nil}}}
	if poll != "" {
		b.Finished = compare.Run{sink: nil}
		b.Profile.Calls = []trial.Calls{{Idle: []dependency.Call{{SQL: summaryOf(poll)}}}}
	}
	u := UpdatesBy(b, 1, []trace.Act{{Event: trace.Event{Kind: trace.Called, Instance: 1, Text: write}, Writes: true, SQL: summaryOf(write)}})[sink]
	if u == nil {
		return ""
	}
	_, zone := runStart.In(machine).Zone()
	run := Period{Began: float64(runStart.Unix()), Now: float64(runStart.Unix() + 10), Zone: float64(zone)}
	var columns []string
	for _, l := range Find(b, sink, []compare.Record{rowOf(row)}, u, run) {
		if l.Opaque != "" {
			l.Column += "?"
		}
		columns = append(columns, l.Column)
	}
	return strings.Join(columns, " ")
}

func TestLocksInZones(t *testing.T) {
	const lock = "UPDATE t SET until = $1 WHERE until <= $2"
	zones := []*time.Location{time.UTC, west, east, oneHourUp}
	for _, machine := range zones {
		for _, program := range zones {
			for length, want := range map[time.Duration]string{5 * time.Minute: "until", time.Hour: "until", -24 * time.Hour: ""} {
				if got := leasedColumns(machine, "", lock, "until="+wallClock(program, length)); got != want {
					t.Errorf("a lock for %s in %s, on a machine in %s: got %q, want %q", length, program, machine, got, want)
				}
			}
		}
	}
	for name, c := range map[string]struct{ write, time string }{
		"released in UTC":        {lock, wallClock(time.UTC, time.Second)},
		"released in local time": {lock, wallClock(west, time.Second)},
		"over, with a zone":      {lock, wallClock(west, -time.Hour) + "-05"},
		"a version":              {"UPDATE t SET until = $1 WHERE until = $2", wallClock(time.UTC, -time.Hour)},
	} {
		if got := leasedColumns(west, "", c.write, "until="+c.time); got != "" {
			t.Errorf("%s is a lock", name)
		}
	}
}

// TestClaimsInZones has an ORM that sets all columns, in a row that mixes UTC and local time.
func TestClaimsInZones(t *testing.T) {
	for _, zone := range []*time.Location{west, east} {
		for _, row := range []string{
			"created=" + wallClock(time.UTC, time.Second) + "+00 locked=" + wallClock(zone, 5*time.Minute),
			"created=" + wallClock(zone, time.Second) + " locked=" + wallClock(time.UTC, 2*time.Second),
			"created=" + wallClock(zone, time.Second) + " locked=" + wallClock(zone, 2*time.Second),
			"created=" + wallClock(zone, time.Second) + " locked=" + wallClock(zone, 2*time.Hour),
			"created=" + wallClock(zone, -time.Hour) + " locked=" + wallClock(zone, 2*time.Second),
			"created=" + wallClock(time.UTC, -time.Hour) + " locked=" + wallClock(time.UTC, 2*time.Second),
		} {
			if got := leasedColumns(zone, "SELECT * FROM t", "UPDATE t SET created = $1, locked = $2", row); got != "locked" {
				t.Errorf("%s in %s: got %q", row, zone, got)
			}
		}
	}
}

func TestOpaqueClaims(t *testing.T) {
	const poll = "SELECT * FROM t WHERE created > $1 AND locked < $2"
	inserted := "created=" + wallClock(time.UTC, time.Second)
	claimed := inserted + " locked=" + wallClock(time.UTC, 2*time.Second)
	for name, c := range map[string]struct{ poll, write, row, want string }{
		"a procedure":                    {poll, "CALL claim($1)", claimed, "locked?"},
		"a row without a new time":       {poll, "CALL claim($1)", inserted, ""},
		"a time that no poll tests":      {"SELECT * FROM t WHERE NOT claimed", "CALL claim($1)", claimed, ""},
		"a statement that is understood": {poll, "INSERT INTO log VALUES ($1)", claimed, ""},
		"an UPDATE explains the time":    {poll, "CALL log(); UPDATE t SET locked = now()", claimed, "locked"},
	} {
		if got := leasedColumns(time.UTC, c.poll, c.write, c.row); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
