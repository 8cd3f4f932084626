package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

func TestEachFaultHasANoun(t *testing.T) {
	for _, f := range slices.Concat(table, endedFaults) {
		if f == replayFault {
			continue // it is no cell of a report
		}
		if noun := NounOf(cell.Cell{Fault: f.Name}, ""); noun.One == "" || noun.Many == "" {
			t.Errorf("%s has no noun in counted.go", f.Name)
		}
	}
}
