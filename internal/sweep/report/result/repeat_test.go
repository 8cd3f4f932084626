package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/google/go-cmp/cmp"
)

var (
	cutInsert    = cell.New("DB", cell.Before, "cut", "1", "")
	rejectedSend = cell.New("produce", cell.Before, cell.Fatal, cell.First, "")
	outageOfDB   = cell.New("DB", cell.Before, cell.Outage, "1", "")
	stopInOutage = cell.New("DB", cell.Before, cell.SigtermInOutage, "1", "")
	outageOfAPI  = cell.New("API", cell.Before, cell.Outage, "1", "")
	badRecord    = cell.New("input", cell.Before, cell.Garbage, cell.First, "")
)

// lossIn returns a cell that has lost a record in some outputs.
func lossIn(c cell.Cell, mistake cause.Mistake, sinks ...string) CellResult {
	r := CellResult{Cell: c}
	for _, sink := range sinks {
		r.Problems = append(r.Problems, Breaking(judge.Problem{Outcome: cell.Lost, Sink: sink, Mistake: mistake, LeadsToRetry: mistake.CallsForRetry()}))
	}
	return r
}

func afterFetch(fault string) cell.Cell { return cell.New("fetch", cell.After, fault, cell.First, "") }

func onlyOnce(c CellResult) CellResult {
	c.AddSecondRun(CellResult{})
	return c
}

func TestRepeatOf(t *testing.T) {
	planned := []cell.Cell{cutInsert, rejectedSend, outageOfDB, outageOfAPI, stopInOutage, badRecord}
	for name, c := range map[string]struct {
		cells   []CellResult
		planned []cell.Cell
		want    Repeat
	}{
		"one cell is enough for one output": {
			[]CellResult{lossIn(cutInsert, cause.CommitsEarly, "ledger"), lossIn(outageOfDB, cause.CommitsEarly, "ledger")}, planned,
			Repeat{Only: []string{"DB/before/cut"}},
		},
		"the cell in which only the second output is lost": {
			[]CellResult{lossIn(cutInsert, cause.CommitsEarly, "ledger", "invoices"), lossIn(rejectedSend, cause.CommitsEarly, "invoices")}, planned,
			Repeat{Only: []string{"DB/before/cut", rejectedSend.Name()}},
		},
		"the cells that test a retry": {
			[]CellResult{lossIn(cutInsert, cause.CommitsPastFailure, "ledger")}, planned,
			Repeat{Only: []string{"DB/before/cut", "DB/before/outage", "DB/before/sigterm-in-outage", badRecord.Name()}, Forbid: []string{"blocked"}},
		},
		"a cell that waits for a call, beside one that depends on timing": {
			[]CellResult{lossIn(afterFetch(cell.Kill), cause.CommitsEarly, "ledger"), lossIn(cutInsert, cause.CommitsEarly, "ledger")}, planned,
			Repeat{Only: []string{"fetch/after/kill/first", "DB/before/cut"}},
		},
		"all cells, if each depends on timing": {
			[]CellResult{lossIn(afterFetch(cell.Kill), cause.CommitsEarly, "ledger"), lossIn(afterFetch(cell.Pause), cause.CommitsEarly, "ledger")}, planned,
			Repeat{Only: []string{"fetch/after/kill/first", "fetch/after/pause/first"}},
		},
		"no cell that a second run has not confirmed": {
			[]CellResult{onlyOnce(lossIn(cutInsert, cause.CommitsEarly, "ledger")), lossIn(outageOfDB, cause.CommitsEarly, "ledger")}, planned,
			Repeat{Only: []string{"DB/before/outage"}},
		},
		"a program without a cell for bad records": {
			[]CellResult{lossIn(rejectedSend, cause.CommitsPastFailure, "invoices")}, planned[:5],
			Repeat{Only: []string{rejectedSend.Name()}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := Result{Cells: c.cells, planned: c.planned}
			r.Summarize()
			if len(r.Findings) != 1 {
				t.Fatalf("%d findings", len(r.Findings))
			}
			if diff := cmp.Diff(c.want, r.RepeatOf(&r.Findings[0])); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}
