//go:build unix

package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestDependencyBadRecords(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name       string
		tier       tier.Tier
		bug, flags string
		code       int
		says       []string
	}{
		{"right", tier.EndToEnd, "", "--only unstorable --only empty-object --forbid blocked", 0, []string{"lost or duplicated under 2 faults"}},
		{"a poll is dropped without a commit", tier.EndToEnd, "drops-poll", "--only unstorable", 1, []string{"drops good records together with a bad one"}},
		{"a forbidden block", tier.EndToEnd, "exits-if-rejected", "--only unstorable --forbid blocked", 1, []string{
			"--- Bug 1: a partition was blocked", "this fails because of --forbid blocked", `id="zq\u0000zq"`, "at DATABASE_URL got ", "its log: ", "repeat with: fencepost sweep --only input/before/unstorable/first --forbid blocked",
		}},
		{"a block passes", tier.Full, "exits-if-incomplete", "--only empty-object", 0, []string{"a partition blocked by one record", "--forbid blocked"}},
		{"garbage is allowed", tier.Full, "drops-poll", "--only unstorable --allow garbage", 0, []string{"1 fault lost records"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			flags := append(strings.Fields(c.flags), "--input=orders="+ordersFile(t), withTables(t, "schema.sql"))
			code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, flags, service(t, "sql-validates", c.bug))...)
			out := p.Stdout.String()
			if code != c.code || slices.ContainsFunc(c.says, func(words string) bool { return !strings.Contains(out, words) }) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, c.code, c.says, out)
			}
		})
	}
}

func TestDependencyEncodedBadRecord(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	schema := commandtest.WriteFile(t, "order.schema.json", `{"$schema": "http://json-schema.org/draft-07/schema#", "type": "object"}`)
	flags := []string{"--only=unstorable", "--schema=orders=" + schema, "--input=orders=" + ordersFile(t), withTables(t, "schema.sql")}
	wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-validates", "drops-poll")), cell.Lost, "a record that cannot be stored")
}

// TestDependencyBadRecordWithoutOutput has programs that write nothing for some good records, and nothing for the bad one.
func TestDependencyBadRecordWithoutOutput(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, design, bug string
		broken            int
	}{
		{"a window counts it", "memory-window", "", 0},
		{"a filter drops its poll", "sql-validates", "drops-poll", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			tier.Need(t, tier.EndToEnd)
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
	t.Parallel()
	for design, input := range map[string]func(*testing.T) string{"sequence": bookings, "prices": prices} {
		t.Run(design, func(t *testing.T) {
			tier.Need(t, tier.EndToEnd)
			t.Parallel()
			sweepWhole(t, design, input(t), withTables(t, "thresholds.sql"), "--only=unstorable")
		})
	}
}

// TestDependencyCopyIsNotRejected has passes that must say what they have not tested.
func TestDependencyCopyIsNotRejected(t *testing.T) {
	t.Parallel()
	for design, why := range map[string]string{"notes": "has accepted the added record", "prices": "no call has failed"} {
		t.Run(design, func(t *testing.T) {
			tier.Need(t, tier.EndToEnd)
			t.Parallel()
			input := twelveRecords(t, `{"note": "n-%[1]d", "item": 70%02[1]d, "cents": 4%02[1]d5}`)
			r := sweepCommand(t, nil, []string{input, withTables(t, "thresholds.sql"), "--only=unstorable"}, service(t, design, ""))
			if wantWholePass(t, r); !strings.Contains(fmt.Sprint(r.NotTried), why) {
				t.Errorf("not tried lacks %q: %v", why, r.NotTried)
			}
		})
	}
}

func TestDependencyHugeNumbers(t *testing.T) {
	t.Parallel()
	const offer = "(use --only '*' --only huge-numbers)"
	for _, c := range []struct {
		name, design, flags string
		tier                tier.Tier
		input               func(*testing.T) string
		code                int
		says, lacks         string
	}{
		{"damage is unproven", "freezes", "--only huge-numbers --strict --forbid differs", tier.EndToEnd, bookings, 3, "sweep --forbid huge-numbers=unproven", offer},
		{"it is forbidden", "freezes", "--only input/before --forbid huge-numbers", tier.Full, bookings, 1, "/first --forbid huge-numbers", offer},
		{"a text can change", "freezes", "--only unstorable", tier.Full, bookings, 0, "PASSED", "huge-numbers"},
		{"no text can change", "meter", "--only unstorable", tier.EndToEnd, func(t *testing.T) string {
			return twelveRecords(t, `{"meter": "hall", "seq": 10%02[1]d, "watts": 7%02[1]d5}`)
		}, 0, offer, "to fail for this"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			flags := append(strings.Fields(c.flags), c.input(t), withTables(t, "thresholds.sql"))
			code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, flags, service(t, c.design, ""))...)
			if out := p.Stdout.String(); code != c.code || !strings.Contains(out, c.says) || strings.Contains(out, c.lacks) {
				t.Errorf("exit code %d, want %d with %q and without %q:\n%s%s", code, c.code, c.says, c.lacks, out, p.Stderr.String())
			}
		})
	}
}

// TestMySQLUnstorable needs a long text, because these servers store a zero byte.
func TestMySQLUnstorable(t *testing.T) {
	t.Parallel()
	database := servertest.StartMySQL(t).NewDatabase(t, "CREATE TABLE inbox (order_id varchar(255) PRIMARY KEY)")
	flags := []string{"--only=unstorable", "--input=orders=" + ordersFile(t), "--dependency=DATABASE_URL=" + database}
	wantFinding(t, sweepCommand(t, nil, flags, service(t, "sql-validates", "drops-poll")), cell.Lost, "id=(a text of 4000 characters)")
}
