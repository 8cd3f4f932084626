package compare

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

func TestRowsWithShiftedOffsets(t *testing.T) {
	sink := TableSink.Named("changes")
	rows := func(offsets, cents []int) Run {
		run := Run{}
		for i := range offsets {
			cells := []readback.Header{{Key: "offset", Value: fmt.Append(nil, offsets[i])}, {Key: "cents", Value: fmt.Append(nil, cents[i])}}
			run[sink] = append(run[sink], Record{Headers: cells})
		}
		return run
	}
	usual := rows([]int{0, 1, 2}, []int{137, 248, 433})
	columns := []Column{{Name: "offset", Numeric: true, Integer: true, Key: true}, {Name: "cents", Numeric: true, Integer: true}}
	reference, err := NewReference(Rules{Input: NewIndex(nil), Tables: map[string][]Column{sink: columns}}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		run  Run
		want bool
	}{
		"the bad record is skipped": {rows([]int{0, 2, 3}, []int{137, 248, 433}), true},
		"the bad record is stored":  {rows([]int{0, 1, 2, 3}, []int{137, 0, 248, 433}), true},
		"a good record is missing":  {rows([]int{0, 1, 3}, []int{137, 0, 433}), false},
	} {
		if got := reference.HasOnlyShifted(sink, c.run); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
