package sweep

import "testing"

func TestForbidMovedInApplication(t *testing.T) {
	cell := Cell{API: "produce", Phase: before, Fault: faultKill, Position: "POST-orders", Request: "POST /orders (line 1)"}
	for forbidden, passes := range map[string]bool{noteMoved: false, noteBlocked: true} {
		r := &Result{Cells: []CellResult{{Cell: cell, Outcome: Moved, Problems: []Problem{{Outcome: Moved}}}}}
		r.conclude(&Baseline{Spec: &Spec{}}, nil, []string{forbidden})
		if r.Passed() != passes {
			t.Errorf("--forbid %s: passed=%v with the notes %v", forbidden, r.Passed(), r.Notes)
		}
	}
}
