package compare

import (
	"fmt"
	"testing"
)

func TestCarried(t *testing.T) {
	named := index(`{"id": "o-1", "cents": 437}`, `{"id": "o-2", "cents": 830}`, `{"id": "o_3", "cents": 95}`)
	numbered := index(`{"id": 7}`, `{"id": 8}`, `{"id": 9}`)
	withQuantities := index(`{"id": 1, "quantity": 2}`, `{"id": 2, "quantity": 2}`, `{"id": 3, "quantity": 1}`, `{"id": 4, "quantity": 1}`)
	for _, c := range []struct {
		name   string
		input  *Index
		output string
		want   string // the certain records, and those that may be chance
	}{
		{"an id", named, "o-2", "[1] []"},
		{"an id in upper case", named, "O-2", "[1] []"},
		{"several ids, each once and in the order of the input", named, "o_3 o-1 o-2 o-1", "[0 1 2] []"},
		{"only an amount", named, `{"sum": 830}`, "[] [1]"},
		{"an id and the amount of another record", named, "o-1|830", "[0] [1]"},
		{"a letter before the id", named, "xo-2", "[] []"},
		{"a short id", numbered, `{"order": 8}`, "[1] []"},
		{"two short ids", numbered, "7|8", "[] [0 1]"},
		{"a short id in a price", numbered, `{"price": 7.50}`, "[] []"},
		{"a short id in a time", numbered, "7:15", "[] []"},
		{"an id that is also a quantity", withQuantities, `{"order": 2}`, "[1] []"},
	} {
		if got := fmt.Sprint(c.input.Carried(&records(c.output)[0])); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestStored(t *testing.T) {
	columns := columnsOf("id key")
	usual := tableOf(columns, "o-1; o-2")
	usual["invoices"] = records("o-1", "o-2")
	table := TableSink.Named("t")
	r, err := NewReference(Rules{Input: index("o-1", "o-2"), Tables: map[string][]Column{table: columns}}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Stored(tableOf(columns, "o-2"), "invoices"); len(got) != 1 || got[1] != table {
		t.Errorf("got %v, want the second record in the table", got)
	}
	if got := r.Stored(usual, table); len(got) > 0 {
		t.Errorf("got %v, although a topic stores no work", got)
	}
}
