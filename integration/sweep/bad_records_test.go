//go:build unix

package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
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
		{"right", tier.EndToEnd, "", "--only unstorable --only empty-object --forbid any-block", 0, []string{"lost or duplicated under 2 faults"}},
		{"a poll is dropped without a commit", tier.EndToEnd, "drops-poll", "--only unstorable", 1, []string{"drops good records together with a bad one"}},
		{"a forbidden block", tier.EndToEnd, "exits-if-rejected", "--only unstorable --forbid any-block", 1, []string{
			"--- Forbidden: ", `id="zq\u0000zq"`, "at DATABASE_URL got ", "its log: ", "repeat with: fencepost sweep --only input/before/unstorable/first --forbid any-block",
		}},
		{"blocked keeps its cells", tier.Full, "exits-if-incomplete", "--only empty-object --forbid blocked", 0, []string{"a partition blocked by one record", "--forbid any-block"}},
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
