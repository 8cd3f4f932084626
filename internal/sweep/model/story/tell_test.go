package story

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// TestFaultAtAnotherCall checks that a call is said to be of another record only by evidence. A call to a schema registry has none.
func TestFaultAtAnotherCall(t *testing.T) {
	for isOfAnother, inputs := range map[bool][]int{true: {1}, false: nil} {
		call := trace.Act{Event: trace.Event{Kind: trace.Called, Fault: "cut"}, Carries: trace.Carries{Inputs: inputs}}
		path := NewRun([]trace.Act{call}, &trace.State{}).Follow(Record{Input: 0}, func(*trace.Act) bool { return false })
		lines := path.lines(false)
		if len(lines) != 1 || (strings.TrimSpace(strings.TrimPrefix(lines[0].Text, path.name(&path.Steps[0]))) != "") != isOfAnother {
			t.Errorf("a call with the records %v has the lines %+v, want words after its name: %t", inputs, lines, isOfAnother)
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

// TestMarkRepeats has a letter for each row: w is a write in both runs, f one only with the fault, and c the commit.
func TestMarkRepeats(t *testing.T) {
	for steps, want := range map[string]string{
		"wfc":   ".!.",
		"fwc":   ".!.",
		"wfcw":  ".!..",
		"wcf":   "..!",
		"cwf":   "..!",
		"fcw":   "..!",
		"wffwc": "..!!.",
		"wf":    ".!",
	} {
		write := Line{step: &Step{Act: &trace.Act{}, Role: Request, ToSink: true, Took: true}}
		commit := Line{step: &Step{Role: Commit}}
		var rows []Row
		for _, letter := range steps {
			rows = append(rows, map[rune]Row{'w': {write, write}, 'f': {Faulty: write}, 'c': {commit, commit}}[letter])
		}
		markRepeats(rows, strings.Count(steps, "w"))
		got := ""
		for _, r := range rows {
			got += map[string]string{"": ".", markAgain: "!"}[r.Faulty.Mark]
		}
		if got != want {
			t.Errorf("%s has the marks %s, want %s", steps, got, want)
		}
	}
}

func TestMarkRepeatAmongDifferentWrites(t *testing.T) {
	write := func(shape string) Line {
		return Line{step: &Step{Act: &trace.Act{Shape: shape}, Role: Request, ToSink: true, Took: true}}
	}
	push, trim := write("LPUSH"), write("LTRIM")
	rows := []Row{{push, push}, {Faulty: push}, {trim, trim}}
	if markRepeats(rows, 2); rows[1].Faulty.Mark != markAgain || rows[2].Faulty.Mark != "" {
		t.Errorf("the second LPUSH has the mark %q, and LTRIM %q", rows[1].Faulty.Mark, rows[2].Faulty.Mark)
	}
}
