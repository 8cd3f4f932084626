//go:build unix

package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// eventsFile has nine orders. Two are amended and two refunded.
func eventsFile(t *testing.T) string {
	var lines strings.Builder
	for i := 1; i <= 9; i++ {
		for _, kind := range map[int][]string{3: {"placed", "amended"}, 4: {"placed", "refunded"}, 7: {"placed", "amended", "refunded"}}[i] {
			fmt.Fprintf(&lines, `{"id": "o-%02d", "type": %q, "cents": 500}`+"\n", i, kind)
		}
		if !slices.Contains([]int{3, 4, 7}, i) {
			fmt.Fprintf(&lines, `{"id": "o-%02d", "type": "placed", "cents": 500}`+"\n", i)
		}
	}
	return commandtest.WriteFile(t, "events.jsonl", lines.String())
}

func kindsOf(r result.Result) (lines []string) {
	for _, k := range r.Kinds {
		lines = append(lines, fmt.Sprintf("%s: %d, line %d", k.Label, k.Count, k.Line))
	}
	return lines
}

func TestDependencyHandlers(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyHandlers(t, postgres.Get(t))
}

func testDependencyHandlers(t *testing.T, server sqlServer) {
	sweep := func(t *testing.T, bug string, quickCells ...string) result.Result {
		flags := []string{"--input", "orders=" + eventsFile(t), "--dependency", "DATABASE_URL=" + newBilling(t, server)}
		if !tier.Runs(tier.Weekly) {
			t.Parallel()
			for _, pattern := range quickCells {
				flags = append(flags, "--only", pattern)
			}
		}
		return sweepCommand(t, nil, flags, service(t, "sql-events", bug))
	}
	t.Run("wrong", func(t *testing.T) {
		r := sweep(t, "swallows-errors,no-inbox", "DATABASE_URL/before/cut/2", "DATABASE_URL/after/kill/1")
		got := map[cell.Outcome]string{}
		for _, f := range r.Findings {
			if f.Breaks && f.Story != nil {
				got[f.Outcome] += fmt.Sprint(f.Kinds, " ", f.Story.Record)
			}
		}
		isLost, isDoubled := strings.HasPrefix(got[cell.Lost], "[orders type=amended] "), strings.HasPrefix(got[cell.Duplicated], "[orders type=refunded] ")
		namesLines := data{"4"}.in(got[cell.Lost]) && data{"6"}.in(got[cell.Duplicated])
		if len(r.Findings) != 2 || !isLost || !isDoubled || !namesLines {
			t.Errorf("want a finding with a story for each wrong handler, got %q in %d findings", got, len(r.Findings))
		}
	})
	t.Run("right", func(t *testing.T) {
		r := sweep(t, "", "DATABASE_URL/before/cut/2")
		wantPass(t, r, map[cell.Outcome][]string{cell.Blocked: badRecords})
		got := kindsOf(r)
		if slices.Sort(got); !slices.Equal(got, []string{"orders type=amended: 2, line 4", "orders type=placed: 9, line 2", "orders type=refunded: 2, line 6"}) || r.Untested != nil {
			t.Errorf("the kinds are %q, and %q is untested", got, r.Untested)
		}
	})
}

// TestMySQLWithoutTransactions has all cells in a transaction only if a rollback may leave a write behind.
func TestMySQLWithoutTransactions(t *testing.T) {
	t.Parallel()
	server := servertest.StartMySQL(t)
	for engine, want := range map[string]bool{"InnoDB": false, "MyISAM": true} {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			url := server.NewDatabase(t, mysqlSchema.Replace(readFile(t, "../service/schema.sql"))+"ALTER TABLE inbox ENGINE = "+engine+";")
			r := sweepCommand(t, nil, []string{"--list", "--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + url}, service(t, "sql-inbox", ""))
			if slices.ContainsFunc(r.Listed, func(c result.ListedCell) bool { return c.Name() == "DATABASE_URL/after/kill/2" }) != want {
				t.Errorf("want the kill after the first write: %v, got %+v", want, r.Listed)
			}
		})
	}
}

// TestDependencyLateLoader has writes that no record causes alone, one of which names no record.
func TestDependencyLateLoader(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	server := postgres.Get(t)
	flags := []string{"--service", "--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + newBilling(t, server), "--only", "DATABASE_URL/after/kill"}
	flags = append(flags, "--topic", "orders:1") // the loader stores one offset
	r := sweepCommand(t, nil, flags, service(t, "sql-loader", ""))
	hit := map[string]cell.Outcome{}
	for _, c := range r.Cells {
		hit[strings.Fields(c.Call)[0]] = c.Outcome
	}
	if hit["INSERT"] != cell.Lost || hit["UPDATE"] != cell.ExactlyOnce {
		t.Errorf("the kills have %v", hit)
	}
	// No record updates the accounts alone, so no snapshot can show a loss there that a later record repairs.
	if len(r.Untested) != 1 || !(data{"accounts"}).in(r.Untested[0]) {
		t.Errorf("%q is untested", r.Untested)
	}
}

// TestApplicationWithBranch has a bug that only a value in the body selects.
func TestApplicationWithBranch(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	server := postgres.Get(t)
	var requests strings.Builder
	for i, shipping := range []string{"standard", "standard", "express", "standard"} {
		fmt.Fprintf(&requests, "###\nPOST http://127.0.0.1:{port:web}/rpc\n\n"+`{"method": "order", "params": {"ref": "o-0%d", "cents": 500, "shipping": %q}}`+"\n", i, shipping)
	}
	args := withOperations.args(t, server, "express-always-succeeds")
	args[1] = commandtest.WriteFile(t, "express.http", requests.String())
	r := sweepCommand(t, nil, []string{"--only", "DATABASE_URL/before/cut"}, args)
	wantFinding(t, r, problem{outcome: cell.Lost, name: "POST /rpc (line 10)", data: data{"200"}})
	if !slices.Equal(r.Findings[0].Kinds, []string{"POST /rpc params.shipping=express"}) {
		t.Errorf("the finding is for %q", r.Findings[0].Kinds)
	}
}
