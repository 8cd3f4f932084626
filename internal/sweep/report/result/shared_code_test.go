package result

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/google/go-cmp/cmp"
)

// losing returns a cell at a kind of record, which loses an output in each sink. Without a sink it passes.
func losing(name string, kind int, m cause.Mistake, sinks ...string) CellResult {
	parts := strings.Split(name, "/")
	c := CellResult{Cell: cell.New(parts[0], parts[1], parts[2], parts[3], ""), Outcome: cell.ExactlyOnce}
	c.Kind = cell.KindIn(name)
	for _, sink := range sinks {
		handler := judge.Handler{Kind: lists.At(kind), Like: lists.At(kind)}
		c.Problems = append(c.Problems, Breaking(judge.Problem{Outcome: cell.Lost, Sink: sink, Mistake: m, Handler: handler}))
	}
	c.setOutcome()
	return c
}

// sinksOf returns the outputs of each finding, sorted.
func sinksOf(findings []Finding) (all []string) {
	for _, f := range findings {
		all = append(all, strings.Join(slices.Sorted(slices.Values(f.Sinks)), " "))
	}
	slices.Sort(all)
	return all
}

func TestOneMistakeInSeveralPlaces(t *testing.T) {
	const skips = cause.CommitsPastFailure
	for name, c := range map[string]struct {
		cells []CellResult
		want  []string
	}{
		"two writes that ignore their errors": {
			[]CellResult{losing("produce/before/fatal/first", 0, skips, "status"), losing("DB/before/cut/1", 0, skips, "reports")},
			[]string{"reports", "status"},
		},
		"a kill that loses one of those outputs": {
			[]CellResult{losing("produce/before/fatal/first", 0, skips, "status"), losing("DB/before/cut/1", 0, skips, "reports"), losing("DB/after/kill/1", 0, skips, "reports")},
			[]string{"reports", "status"},
		},
		"one catch around two writes": {
			[]CellResult{losing("produce/before/fatal/first", 0, skips, "status"), losing("DB/before/cut/1", 0, skips, "reports", "status")},
			[]string{"reports status"},
		},
		"a cell that connects two others": {
			[]CellResult{losing("DB/before/cut/1", 0, skips, "a"), losing("DB/before/cut/2", 0, skips, "b"), losing("DB/before/cut/3", 0, skips, "a", "b")},
			[]string{"a b"},
		},
		"an early commit, which is no mistake of a write": {
			[]CellResult{losing("produce/before/fatal/first", 0, cause.CommitsEarly, "status"), losing("DB/before/cut/1", 0, cause.CommitsEarly, "reports")},
			[]string{"reports status"},
		},
		"one catch around all handlers": {
			[]CellResult{losing("DB/before/cut/1", 0, skips, "orders"), losing("DB/before/cut/1@events-9", 1, skips, "refunds")},
			[]string{"orders refunds"},
		},
		"two of three handlers": {
			[]CellResult{losing("DB/before/cut/1", 0, skips, "orders"), losing("DB/before/cut/1@events-9", 1, skips, "refunds"), losing("DB/before/cut/1@events-12", 2, skips)},
			[]string{"orders", "refunds"},
		},
		"two of three handlers, with one output": {
			[]CellResult{losing("DB/before/cut/1", 0, skips, "ledger"), losing("DB/before/cut/1@events-9", 1, skips, "ledger"), losing("DB/before/cut/1@events-12", 2, skips)},
			[]string{"ledger"},
		},
		"two handlers at two servers": {
			[]CellResult{losing("DB/before/cut/1", 0, skips, "orders"), losing("API/before/cut/1@events-9", 1, skips, "refunds")},
			[]string{"orders", "refunds"},
		},
		"two routes with one output": {
			[]CellResult{losing("produce/before/kill/POST-orders", 0, cause.WritesApart, "events"), losing("produce/before/kill/POST-refunds", 1, cause.WritesApart, "events")},
			[]string{"events", "events"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for range c.cells { // the cells end in any order
				if diff := cmp.Diff(c.want, sinksOf(FindingsOf(c.cells))); diff != "" {
					t.Errorf("beginning with %s (-want +got):\n%s", c.cells[0].Name(), diff)
				}
				c.cells = append(c.cells[1:], c.cells[0])
			}
		})
	}
}

func TestLossThatLeavesAnAmountTooHigh(t *testing.T) {
	for record, want := range map[int][]string{8: {"moves stock"}, 9: {"moves", "stock"}} {
		c := losing("DB/before/cut/1", 0, cause.CommitsPastFailure, "moves", "stock")
		c.Problems[0].Record, c.Problems[1].Record = lists.At(8), lists.At(record)
		c.Problems[1].Outcome, c.Problems[1].Direction = cell.WrongValue, phrase.Direction(true)
		if diff := cmp.Diff(want, sinksOf(FindingsOf([]CellResult{c}))); diff != "" {
			t.Errorf("with record %d (-want +got):\n%s", record, diff)
		}
	}
}

func TestWarningsWithOneCause(t *testing.T) {
	undecided := func(position, sink, advice string) CellResult {
		p := judge.Problem{Outcome: cell.Undecided, Sink: sink, Cause: "not in " + sink + ", but rows still wait", Advice: advice}
		return CellResult{Cell: cell.New("DB", cell.Before, "cut", position, ""), Problems: []Problem{{Problem: p}}}
	}
	cells := []CellResult{undecided("1", "invoices", "empty the outbox"), undecided("2", "audit", "empty the outbox"), undecided("3", "ledger", "shorten the lease")}
	if diff := cmp.Diff([]string{"audit invoices", "ledger"}, sinksOf(FindingsOf(cells))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestKnownBugInOtherFinding reads a report that commit 683f3c3e has written. It lists a lost status and a lost row as one bug.
func TestKnownBugInOtherFinding(t *testing.T) {
	earlier, now := readTwoLosses(t), readTwoLosses(t)
	if diff := cmp.Diff([]string{"reports status", "status"}, sinksOf(earlier.Findings)); diff != "" {
		t.Fatalf("the earlier findings (-want +got):\n%s", diff)
	}
	var plan []string
	for i := range now.Cells {
		now.Cells[i].Regate(Policy{}.Since(earlier))
		plan = append(plan, now.Cells[i].Name())
	}
	now.Broken = 0
	now.CompareWith(earlier, "known.json", plan, true)
	now.Summarize()
	if diff := cmp.Diff([]string{"reports", "status", "status"}, sinksOf(now.Findings)); diff != "" {
		t.Errorf("the findings (-want +got):\n%s", diff)
	}
	for _, f := range now.Changes.Findings {
		if f.Status != StillThere || f.Spread != nil || f.Fixed != nil {
			t.Errorf("%+v, want it to be still there", f)
		}
	}
	if !now.Passed() || len(now.Changes.Findings) != len(now.Findings) {
		t.Errorf("%d cells break, with the changes %+v", now.Broken, now.Changes.Findings)
	}
}

func readTwoLosses(t *testing.T) *Result {
	t.Helper()
	r, err := parseEarlier(readStored(t, "testdata/report-two-losses.json.gz"))
	if err != nil {
		t.Fatal(err)
	}
	return r
}
