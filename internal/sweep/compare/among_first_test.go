package compare

import (
	"slices"
	"testing"
)

// The records 0 to 2 are orders. The payments 3 and 4 repeat their amounts, which name the payments.
func TestAmongFirst(t *testing.T) {
	var input []Input
	for _, r := range [][2]string{
		{"orders", `{"id": "p-1", "cents": 137}`}, {"orders", `{"id": "p-2", "cents": 274}`}, {"orders", `{"id": "p-3", "cents": 274}`},
		{"payments", `{"id": "p-1", "cents": 137}`}, {"payments", `{"id": "p-2", "cents": 274}`},
	} {
		input = append(input, Input{Topic: r[0], Record: Record{Value: []byte(r[1])}})
	}
	x := NewIndex(input)
	for name, c := range map[string]struct {
		values            string
		n                 int
		certain, byChance []int
	}{
		"one order has the amount": {"p-1, 137", 3, []int{0}, nil},
		"two orders have it":       {"p-2, 274", 3, nil, []int{4}},
		"the payments are fed":     {"p-1, 137", 5, []int{3}, nil},
		"an order is handled late": {"p-3", 5, []int{2}, nil},
	} {
		inputs, numbers := x.Carried(&Record{Value: []byte(c.values)})
		certain, byChance := x.AmongFirst(c.n, inputs, numbers)
		if !slices.Equal(certain, c.certain) || !slices.Equal(byChance, c.byChance) {
			t.Errorf("%s: got %v, and %v by chance; want %v and %v", name, certain, byChance, c.certain, c.byChance)
		}
	}
}
