//go:build unix

package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestDependencyBadRecords(t *testing.T) {
	t.Parallel()
	sweep := func(t *testing.T, need tier.Tier, bug string, flags ...string) result.Result {
		tier.Need(t, need)
		t.Parallel()
		return sweepCommand(t, nil, append(flags, "--input=orders="+ordersFile(t), withTables(t, "schema.sql")), service(t, "sql-validates", bug))
	}
	t.Run("right", func(t *testing.T) {
		r := sweep(t, tier.EndToEnd, "", "--only", "unstorable", "--only", "empty-object", "--forbid", "blocked")
		wantCells(t, r, 2, cell.ExactlyOnce)
		wantState(t, r, result.Passed)
	})
	t.Run("a poll is dropped without a commit", func(t *testing.T) {
		wantFinding(t, sweep(t, tier.EndToEnd, "drops-poll", "--only", "unstorable"), problem{outcome: cell.Lost, mistake: cause.DropsBatch})
	})
	t.Run("a forbidden block", func(t *testing.T) {
		r := sweep(t, tier.EndToEnd, "exits-if-rejected", "--only", "unstorable", "--forbid", "blocked")
		wantCellsWith(t, r, 1, problem{outcome: cell.Blocked, forbiddenBy: "blocked", data: data{`id="zq\u0000zq"`, "DATABASE_URL"}})
		const repeat = "fencepost sweep --only input/before/unstorable/first --forbid blocked"
		if r.Broken != 1 || r.Findings[0].Log == nil || !strings.HasPrefix(r.Findings[0].Repeat, repeat) {
			t.Errorf("want a bug with a log and the command %q, got %+v", repeat, r.Findings)
		}
	})
	t.Run("a block passes", func(t *testing.T) {
		r := sweep(t, tier.Full, "exits-if-incomplete", "--only", "empty-object")
		wantCells(t, r, 1, cell.Blocked)
		wantNote(t, r, note.Blocked)
		wantState(t, r, result.Passed)
	})
	t.Run("garbage is allowed", func(t *testing.T) {
		r := sweep(t, tier.Full, "drops-poll", "--only", "unstorable", "--allow", "garbage")
		wantCells(t, r, 1, cell.Lost)
		wantState(t, r, result.Passed)
	})
}

func TestDependencyEncodedBadRecord(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	schema := commandtest.WriteFile(t, "order.schema.json", `{"$schema": "http://json-schema.org/draft-07/schema#", "type": "object"}`)
	flags := []string{"--only=unstorable", "--schema=orders=" + schema, "--input=orders=" + ordersFile(t), withTables(t, "schema.sql")}
	wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-validates", "drops-poll")), problem{outcome: cell.Lost, mistake: cause.DropsBatch})
}

// TestDependencyBadRecordWithoutOutput has programs that write nothing for some good records, and nothing for the bad one.
func TestDependencyBadRecordWithoutOutput(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, c := range []struct {
		name, design, bug string
		broken            int
	}{
		{"a window counts it", "memory-window", "", 0},
		{"a filter drops its poll", "sql-validates", "drops-poll", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			orders := `{"customer": "ana", "cents": 5}` + "\n" // the filter skips it
			for i := range 11 {
				orders += fmt.Sprintf(`{"id": "o-%02d", "customer": "bob", "cents": %d}`+"\n", i, 100+i)
			}
			flags := []string{"--only", "unstorable", "--input=orders=" + commandtest.WriteFile(t, "orders.jsonl", orders), withTables(t, "schema.sql")}
			r := sweepCommand(t, nil, flags, service(t, c.design, c.bug))
			if len(r.Cells) != 1 || r.Broken != c.broken {
				t.Errorf("%d of %d cells break, want %d of 1", r.Broken, len(r.Cells), c.broken)
			}
		})
	}
}

// TestDependencyCopiedRecord has right programs for which the numbers of a copy mean something. TestCorrectPrograms has their whole sweeps.
func TestDependencyCopiedRecord(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for design, input := range map[string]func(*testing.T) string{"sequence": bookings, "prices": prices} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			flags := []string{input(t), withTables(t, "thresholds.sql"), "--only=unstorable"}
			if design == "sequence" { // it drops each record below its highest number, so with two partitions chance decides which rows exist
				flags = append(flags, onePartition...)
			}
			sweepWhole(t, design, flags...)
		})
	}
}

// TestDependencyCopyIsNotRejected has passes that must say what they have not tested.
func TestDependencyCopyIsNotRejected(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	// Only the wording tells the two reasons apart.
	for design, why := range map[string]string{"notes": "accepted", "prices": "skipped"} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			input := twelveRecords(t, `{"note": "n-%[1]d", "item": 70%02[1]d, "cents": 4%02[1]d5}`)
			r := sweepCommand(t, nil, []string{input, withTables(t, "thresholds.sql"), "--only=unstorable"}, service(t, design, ""))
			if wantWholePass(t, r); !hasUntried(r, "cells#unusual-input", why) {
				t.Errorf("not tried lacks %q: %v", why, r.NotTried)
			}
		})
	}
}

func TestDependencyHugeNumbers(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	// sweep fails unless the report offers the cell as expected.
	sweep := func(t *testing.T, design, input string, offers bool, flags ...string) result.Result {
		r := sweepCommand(t, nil, append(flags, input, withTables(t, "thresholds.sql")), service(t, design, ""))
		// The short report shows only an offer with a reason.
		isOffer := func(u trial.Untried) bool { return u.Flag == "--only '*' --only huge-numbers" && u.Why != "" }
		if slices.ContainsFunc(r.NotTried, isOffer) != offers {
			t.Errorf("want the offer of huge-numbers: %t; not tried are %v", offers, r.NotTried)
		}
		return r
	}
	t.Run("damage is unproven", func(t *testing.T) {
		t.Parallel()
		r := sweep(t, "freezes", bookings(t), false, "--only", "huge-numbers", "--strict", "--forbid", "differs")
		wantQuestion(t, r, result.Question{Values: []string{"huge-numbers=unproven"}})
	})
	t.Run("it is forbidden", func(t *testing.T) {
		t.Parallel()
		r := sweep(t, "freezes", bookings(t), false, "--only", "input/before", "--forbid", "huge-numbers")
		if r.Broken == 0 || !strings.Contains(r.Findings[0].Repeat, "/first --forbid huge-numbers") {
			t.Errorf("%d cells break, with %+v", r.Broken, r.Findings)
		}
	})
	t.Run("a text can change", func(t *testing.T) {
		t.Parallel()
		wantState(t, sweep(t, "freezes", bookings(t), false, "--only", "unstorable"), result.Passed)
	})
	t.Run("no text can change", func(t *testing.T) {
		t.Parallel()
		r := sweep(t, "meter", twelveRecords(t, `{"meter": "hall", "seq": 10%02[1]d, "watts": 7%02[1]d5}`), true, "--only", "unstorable")
		if !r.Passed() || len(r.Notes) > 0 {
			t.Errorf("%d cells break, and the notes are %v", r.Broken, r.Notes)
		}
	})
}

// TestMySQLUnstorable needs a long text, because these servers store a zero byte.
func TestMySQLUnstorable(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	database := servertest.StartMySQL(t).NewDatabase(t, "CREATE TABLE inbox (order_id varchar(255) PRIMARY KEY)")
	flags := []string{"--only=unstorable", "--input=orders=" + ordersFile(t), "--dependency=DATABASE_URL=" + database}
	wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-validates", "drops-poll")), problem{outcome: cell.Lost, data: data{"id", "4000"}})
}
