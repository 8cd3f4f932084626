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

func TestLabelledBy(t *testing.T) {
	table := func(values ...string) Run { return Run{TableSink.Named("t"): records(values...)} }
	nested := index(`{"uid": "ord1x", "items": [{"line_id": 501}]}`, `{"uid": "ord2x", "items": [{"line_id": 502}]}`)
	flat := index(`{"id": "o-1", "name": "ann"}`, `{"id": "o-2", "name": "bob"}`)
	for want, x := range map[string]*Index{
		"ord2x": nested.LabelledBy(table("ord1x", "ord1x 501", "ord2x", "ord2x 502")),
		"502":   nested.LabelledBy(table("501", "502")),
		"o-2":   flat.LabelledBy(table("ann", "o-1 ann", "bob", "o-2 bob")),
	} {
		if got := x.Label(1).Value; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
