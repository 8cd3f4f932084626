package baseline

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

func TestCombinations(t *testing.T) {
	good, failed, unsent := recording.Exchange{Sends: 1, Status: 201}, recording.Exchange{Sends: 1, Status: 503}, recording.Exchange{}
	a := &Application{Effects: [][]string{{"orders"}, {"orders"}, {"orders"}, {"orders"}}, Whole: &Expected{Statuses: []int{201, 201, 201, 201}}}
	for want, exchanges := range map[string][]recording.Exchange{
		"[[]] true":               {good, good, good, good},
		"[[1 3] [3]] true":        {good, failed, good, unsent},
		"[[0 1] [1] [] [0]] true": {failed, failed, good, good},
		"[[0 1 2] [1 2] [] [0] [1] [0 1] [2] [0 2]] true":      {failed, failed, failed, good},
		"[[0 1 2 3] [1 2 3] [] [0] [1] [0 1] [2] [0 2]] false": {failed, failed, failed, failed},
	} {
		if got := fmt.Sprint(a.Combinations(exchanges)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestPlansOfPair(t *testing.T) {
	adjacent, apart := cell.Pair{First: 1, Second: 2}, cell.Pair{First: 1, Second: 3}
	swapped := func(p cell.Pair) cell.Pair { p.Order = cell.Swapped; return p }
	for name, c := range map[string]struct {
		leftOut []int
		pair    cell.Pair
		want    []cell.Pair
	}{
		"no pair":                {nil, cell.Pair{}, []cell.Pair{{}}},
		"adjacent requests":      {nil, adjacent, []cell.Pair{{}, swapped(adjacent)}},
		"others between the two": {nil, apart, []cell.Pair{apart, swapped(apart)}},
		"without the first":      {[]int{1}, apart, []cell.Pair{apart}},
		"without the second":     {[]int{3}, apart, []cell.Pair{{}}},
	} {
		var got []cell.Pair
		for _, plan := range Plans([][]int{c.leftOut}, c.pair) {
			got = append(got, plan.Pair)
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
