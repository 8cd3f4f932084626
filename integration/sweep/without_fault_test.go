//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDiffersWithoutFault has a correct service whose outputs change with the restart that a cell needs, and not with its fault.
func TestDiffersWithoutFault(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepService(t, nil, "announces", "", "--topic=orders:1", "--only=loading")
	// Only the wording tells this reason from a fault that has not fired.
	if c := wantCell(t, r, "offset_fetch/before/loading/first", cell.NotReached); !strings.Contains(c.Note, "without the fault") {
		t.Errorf("the note is %q", c.Note)
	}
}
