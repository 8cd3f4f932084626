package faults

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestDeadlockCell(t *testing.T) {
	// A verb in upper case is inside a transaction.
	for verbs, want := range map[string]string{
		"select insert update":              "DB/before/deadlock/2",
		"BEGIN INSERT UPDATE SELECT commit": "DB/before/deadlock/3",
		"insert BEGIN INSERT UPDATE commit": "DB/before/deadlock/4",
		"call":                              "not tried",
		"select":                            "",
	} {
		calls := trial.Calls{Dependency: "DB"}
		for word := range strings.FieldsSeq(verbs) {
			verb := strings.ToLower(word)
			calls.Points = append(calls.Points, dependency.Point{
				SQL: &access.Summary{Statements: []access.Statement{{Verb: verb}}}, InTxn: verb != word, Writes: verb != "select" && verb != "begin",
			})
		}
		trials, untried := deadlockCells(&trial.Profile{Calls: []trial.Calls{calls}})
		got := ""
		for _, trial := range trials {
			got += trial.Name()
		}
		for range untried {
			got += "not tried"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", verbs, got, want)
		}
	}
}
