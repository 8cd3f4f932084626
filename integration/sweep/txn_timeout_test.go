//go:build unix

package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

func TestTransactionTimeout(t *testing.T) {
	t.Parallel()
	const fault = "transaction-timeout"
	t.Run("a loss only warns", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "txn-renews", "reads-on", "--only", fault, "--quick", "--strict")
		wantCells(t, r, 2, cell.Lost, "o-01", "committed by a later transaction without being read again", "seek back to the committed offsets, or exit")
		if !r.Passed() || !slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == fault }) {
			t.Errorf("%d cells break, with the notes %v; want a pass with the note %s", r.Broken, r.Notes, fault)
		}
	})
	for name, design := range map[string]string{"it seeks back": "txn-renews", "it leaves that to its client, or exits": "txn"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepService(t, nil, design, "", "--only", fault, "--forbid", fault, "--ignore", "invoices.value.number")
			if wantCells(t, r, 2, cell.ExactlyOnce); len(r.Notes) > 0 {
				t.Errorf("the sweep has the notes %v", r.Notes)
			}
		})
	}
}
