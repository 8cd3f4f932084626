package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func priceRecords(numbers ...int) (all []Record) {
	for _, n := range numbers {
		all = append(all, Record{Key: fmt.Append(nil, "item-", n%2), Value: fmt.Appendf(nil, `{"id": "p-%d"}`, n)})
	}
	return all
}

func indexOfPrices() *Index {
	var input []Input
	for i, r := range priceRecords(1, 2, 3, 4) {
		input = append(input, Input{Topic: "prices", Record: r, Line: i + 1})
	}
	return NewIndex(input)
}

func TestDependsOnPace(t *testing.T) {
	usual := Run{"latest": priceRecords(3, 4)}
	r, err := NewReference(Rules{Input: indexOfPrices()}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Superseded("latest", usual["latest"]); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("the superseded records are %v", got)
	}
	for _, c := range []struct {
		paced []int
		want  bool
	}{{[]int{1, 3, 4}, true}, {[]int{4, 3}, false}, {[]int{3, 1, 4}, false}, {[]int{1, 3}, false}} {
		if got := r.DependsOnPace("latest", usual["latest"], Run{"latest": priceRecords(c.paced...)}); got != c.want {
			t.Errorf("with the outputs %v: got %t", c.paced, got)
		}
	}
}

func TestShortIDsBesideBinary(t *testing.T) {
	for _, body := range []string{`{"id": "p-1"}BAD{"id": "p-2"}`, "p-1,7\nBAD\np-2,8", "PUT /prices/p-1/p-2 BAD"} {
		output := Record{Value: []byte(strings.Replace(body, "BAD", "\xff\x00\x01", 1))}
		if got := indexOfPrices().Trace(Run{"lake": {output}}).None; !slices.Equal(got, []int{2, 3}) {
			t.Errorf("%q lacks the records %v", body, got)
		}
	}
}
