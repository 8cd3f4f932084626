package story

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// TestFaultAtAnotherCall checks that a call is said to be of another record only by evidence. A call to a schema registry has none.
func TestFaultAtAnotherCall(t *testing.T) {
	for want, inputs := range map[string][]int{"of another record": {1}, "": nil} {
		call := trace.Act{Event: trace.Event{Kind: trace.Called, Fault: "cut"}, Carries: trace.Carries{Inputs: inputs}}
		path := NewRun([]trace.Act{call}, &trace.State{}).Follow(Record{Input: 0}, func(*trace.Act) bool { return false })
		lines := path.lines(false)
		if len(lines) != 1 || strings.TrimSpace(strings.TrimPrefix(lines[0].Text, path.name(&path.Steps[0]))) != want {
			t.Errorf("a call with the records %v has the lines %+v, want %q after its name", inputs, lines, want)
		}
	}
}

func TestBrief(t *testing.T) {
	for call, want := range map[string]string{
		"insert into inbox(order_id) values ($1)":                      "insert into inbox",
		"INSERT IGNORE INTO inbox (order_id) VALUES (?),(?)":           "INSERT IGNORE INTO inbox",
		"REPLACE INTO latest VALUES (?, ?)":                            "REPLACE INTO latest",
		"UPDATE accounts SET balance = balance + ? WHERE customer = ?": "UPDATE accounts SET balance = balance + ? WHERE...",
		"COMMIT": "COMMIT",
	} {
		if got := brief(&trace.Act{Event: trace.Event{Text: call}, SQL: mysql.Dialect(true).Read(call).SQL}); got != want {
			t.Errorf("brief(%q) = %q, want %q", call, got, want)
		}
	}
}
