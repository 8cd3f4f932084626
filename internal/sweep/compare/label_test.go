package compare

import (
	"strings"
	"testing"
)

func TestLabel(t *testing.T) {
	for _, c := range []struct {
		name  string
		input []string // KEY|VALUE
		want  Label    // of the second record
	}{
		{"a key", []string{`k-1|{"id": "o-1"}`, `k-2|{"id": "o-2"}`}, Label{Value: "k-2"}},
		{"a key that others have", []string{`ana|{"id": "o-1"}`, `ana|{"id": "o-2"}`}, Label{Value: "o-2"}},
		{"an id after another word", []string{`|{"name": "Ana", "orderId": 17}`, `|{"name": "Bob", "orderId": 18}`}, Label{Value: "18"}},
		{"a measured value", []string{`|{"room": "hall", "celsius": 11.5}`, `|{"room": "hall", "celsius": 12.5}`}, Label{Field: "celsius", Value: "12.5"}},
		{"a field that only ends like an id", []string{`|{"paid": 11}`, `|{"paid": 12}`}, Label{Field: "paid", Value: "12"}},
		{"plain text", []string{"|order o-1", "|order o-2"}, Label{Value: "o-2"}},
		{"equal records", []string{"|tick", "|tick"}, Label{}},
	} {
		var input []Input
		for i, line := range c.input {
			key, value, _ := strings.Cut(line, "|")
			input = append(input, Input{Record: Record{Key: []byte(key), Value: []byte(value)}, Line: 10 + i})
		}
		if c.want.Line = 11; NewIndex(input).Label(1) != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, NewIndex(input).Label(1), c.want)
		}
	}
}
