package cell

import "testing"

func TestAtAnyCall(t *testing.T) {
	for want, c := range map[string]struct {
		cell     Cell
		afterFix string // its position
	}{
		"DB/after/kill":                        {Cell{API: "DB", Position: "1"}, "2"},
		"worker:DB/after/kill@orders-9":        {Cell{Process: "worker", API: "DB", Position: "3@orders-9", Kind: "orders-9"}, "12@orders-9"},
		"DB/after/kill/POST-orders":            {Cell{API: "DB", Position: "POST-orders.insert-orders", Request: "POST /orders"}, "POST-orders.insert-inbox"},
		"DB/after/kill/POST-orders@2":          {Cell{API: "DB", Position: "POST-orders@2.update-stock", Request: "POST /orders"}, "POST-orders@2.insert-inbox"},
		"produce/after/kill/POST-orders.audit": {Cell{API: "produce", Position: "POST-orders.audit", Request: "POST /orders"}, "POST-orders.audit"},
		"produce/after/kill/last":              {Cell{API: "produce", Position: "last"}, "last"},
	} {
		c.cell.Phase, c.cell.Fault = After, Kill
		got := AtAnyCall(c.cell)
		c.cell.Position = c.afterFix
		if got != want || !c.cell.Matches(got) {
			t.Errorf("got %s, want %s, which must match %s", got, want, c.cell.Name())
		}
	}
}
