package cause

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestWipedTable(t *testing.T) {
	const script = "DROP TABLE IF EXISTS orders cascade; CREATE TABLE orders (id text); CREATE TABLE IF NOT EXISTS items (id text)"
	for name, c := range map[string]struct {
		statement, table string
		life             int
		wasStored, wipes bool
	}{
		"at a restart":            {script, "orders", 1, true, true},
		"a schema":                {"drop schema public cascade", "orders", 1, true, true},
		"another table":           {script, "items", 1, true, false},
		"at the first start":      {script, "orders", 0, true, false},
		"the row was never there": {script, "orders", 1, false, false},
	} {
		r := &recording.Recording{
			Trace: trace.State{Lives: []trace.Life{{Instance: 1}, {Instance: 1}}},
			Acts:  []trace.Act{{Event: trace.Event{Kind: trace.Called, Text: c.statement}, SQL: postgres.Dialect.Read(c.statement).SQL, Life: c.life, Writes: true, Applied: true}},
		}
		if got := Seen(r, compare.TableSink.Named(c.table), c.wasStored); (got != nil) != c.wipes {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
