package baseline

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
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

// TestUnsentWithoutEffect has an order, its cancellation, the same cancellation again, and a GET.
func TestUnsentWithoutEffect(t *testing.T) {
	good, failed, unsent := recording.Exchange{Sends: 1, Status: 200}, recording.Exchange{Sends: 1}, recording.Exchange{}
	refused := recording.Exchange{Sends: 1, Status: 409}
	a := &Application{Effects: [][]string{{"orders"}, {"orders"}, nil, nil}, Whole: &Expected{Statuses: []int{200, 200, 409, 200}}}
	for want, exchanges := range map[string][]recording.Exchange{
		"[[0 1 2 3] [1 2 3]] true": {failed, unsent, unsent, unsent},
		"[[]] true":                {good, good, refused, unsent},
	} {
		if got := fmt.Sprint(a.Combinations(exchanges)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestPlansOfPair(t *testing.T) {
	adjacent, apart := trial.Pair{First: 1, Second: 2}, trial.Pair{First: 1, Second: 3}
	swapped := func(p trial.Pair) trial.Pair { p.Order = trial.Swapped; return p }
	for name, c := range map[string]struct {
		leftOut []int
		pair    trial.Pair
		want    []trial.Pair
	}{
		"no pair":                {nil, trial.Pair{}, []trial.Pair{{}}},
		"adjacent requests":      {nil, adjacent, []trial.Pair{{}, swapped(adjacent)}},
		"others between the two": {nil, apart, []trial.Pair{apart, swapped(apart)}},
		"without the first":      {[]int{1}, apart, []trial.Pair{apart}},
		"without the second":     {[]int{3}, apart, []trial.Pair{{}}},
	} {
		var got []trial.Pair
		for _, plan := range Plans([][]int{c.leftOut}, c.pair) {
			got = append(got, plan.Pair)
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
