package judge

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// A baseline of ff3e6cdc knows a wrong reference as an amount that is too high or too low.
func TestAliasesOfReference(t *testing.T) {
	asAmount := []Alias{{Outcome: cell.WrongValue, Direction: "too high"}, {Outcome: cell.WrongValue, Direction: "too low"}}
	for role, want := range map[compare.Role][]Alias{compare.Pointer: asAmount, compare.Counted: nil} {
		e := &cause.Evidence{Finding: &compare.Finding{Kind: compare.WrongValue, Subjects: []compare.Subject{compare.WrongField("product_id", role, "pen", "mug")}}}
		if got := aliasesOf(e); !slices.Equal(got, want) {
			t.Errorf("role %d: got %v, want %v", role, got, want)
		}
	}
}
