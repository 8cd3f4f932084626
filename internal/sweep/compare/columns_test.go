package compare

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
)

func referenceOfTable(t *testing.T, x *Index, columns []Column, early, a, b string) *Reference {
	t.Helper()
	rules := Rules{Input: x, Early: tableOf(columns, early), Tables: map[string][]Column{TableSink.Named("t"): columns}}
	r, err := NewReference(rules, tableOf(columns, a), tableOf(columns, b))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestComparedColumns(t *testing.T) {
	for _, c := range []struct {
		name, columns, early, a, b string
		want                       string
	}{
		{"a status", "id key, status", "o-1 open; o-2 open", "o-1 paid; o-2 paid", "o-1 paid; o-2 paid", "status"},
		{"a text that differs between the runs", "id key, status", "o-1 open; o-2 open", "o-1 paid; o-2 paid", "o-1 paid; o-2 sent", ""},
		{"a count of deliveries in the row of a rare record", "id key, n:int", "", "o-1 1", "o-1 1", ""},
		{"a count in the only row, which exists before the input", "id key, n:int", "o-1 0", "o-1 1", "o-1 1", "n"},
		{"a count without a key", "n:int", "", "1", "1", "n"},
	} {
		r := referenceOfTable(t, sixOrders(), columnsOf(c.columns), c.early, c.a, c.b)
		if got := strings.Join(r.Sinks()[0].Values, " "); got != c.want {
			t.Errorf("%s: %q is compared, want %q", c.name, got, c.want)
		}
	}
}

func TestSumOfRowsWithoutKey(t *testing.T) {
	columns := columnsOf("total:int")
	r := referenceOfTable(t, sixOrders(), columns, "0; 0", "15000; 338", "15000; 338")
	if got, want := describeRows(sixOrders(), r.Compare(tableOf(columns, "15000; 339"))), "total 15339 15338"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLargeIntegersAreExact(t *testing.T) {
	large, next := new(big.Rat).SetInt64(1e18), new(big.Rat).SetInt64(1e18+1)
	if !differ(large, next, Column{Integer: true}) || differ(large, next, Column{}) {
		t.Error("want integers to differ by 1, and fractions not by a rounding error")
	}
}

// The program adds only the orders above 1000 cents, so no factor explains its total.
func TestAmountOfFilteredRecords(t *testing.T) {
	columns := columnsOf("total:int")
	r := referenceOfTable(t, sixOrders(), columns, "0", "14164", "14164")
	if got := describeRows(sixOrders(), r.Compare(tableOf(columns, "11163"))); !strings.HasSuffix(got, "lost o-5") {
		t.Errorf("got %q, want the loss of o-5", got)
	}
}

// An error log has the id of the order that the total lacks.
func TestHolderOfMissingAmount(t *testing.T) {
	columns := columnsOf("total:int")
	r := referenceOfTable(t, sixOrders(), columns, "0", "15338", "15338")
	for total, want := range map[string]Hold{"14901": HasID, "14088": HasNothing} {
		run := tableOf(columns, total)
		run["log"] = records("o-2")
		if got := r.Compare(run); len(got) != 1 || got[0].Subjects[0].Holder.Has != want {
			t.Errorf("with the total %s: got %+v, want the hold %d", total, got, want)
		}
	}
}

func TestMismatch(t *testing.T) {
	item := func(order int, sku, color string) string {
		return fmt.Sprintf(`{"order": "o-%d", "sku": %q, "color": %q, "attempts": 1}`, order, sku, color)
	}
	usual := []string{item(1, "pen", "red"), item(1, "ink", "blue"), item(2, "cup", "green")}
	x := index(`{"id": "o-1"}`, `{"id": "o-2"}`)
	r, err := NewReference(Rules{Input: x}, Run{"out": records(usual...)}, Run{"out": records(usual...)})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		outputs []string
		want    string // how many are missing and extra, and the field
	}{
		"another order":     {[]string{usual[2], usual[1], usual[0]}, ""},
		"another attempt":   {[]string{usual[0], usual[1], strings.Replace(usual[2], ": 1}", ": 2}", 1)}, ""},
		"one other field":   {[]string{usual[0], item(1, "mug", "blue"), usual[2]}, "1 1 value.sku"},
		"a further item":    {append(slices.Clone(usual), item(2, "mug", "blue")), "0 1 "},
		"the closest item":  {[]string{usual[0], item(1, "zip", "blue"), item(1, "art", "amber"), usual[2]}, "1 2 value.sku"},
		"of another record": {[]string{usual[0], usual[2], item(2, "ink", "blue")}, "1 1 "},
	} {
		got := ""
		for _, m := range r.Mismatches(Run{"out": records(c.outputs...)}, nil, func(string) bool { return false }) {
			got += fmt.Sprint(m.Missing, " ", m.Extra, " ", m.Field)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRowThatIsBack(t *testing.T) {
	s := steppedBaskets.snapshots(t) // the last record deletes the row of bo
	for earlier, want := range map[string]int{"ana:700": 1, "ana:700 bo:300": 0, "": 1} {
		if got := s.Back(steppedBaskets.run(earlier), steppedBaskets.run("ana:700 bo:300")); len(got) != want {
			t.Errorf("after %q: got %+v, want %d rows", earlier, got, want)
		}
	}
}

func TestOutputsOfRecordWithConstantWord(t *testing.T) {
	x := index("o-1 warehouse", "o-2 shop") // the program writes the word warehouse into each output
	if got := x.Trace(Run{"out": records("o-1 warehouse", "o-2 warehouse")}); got.One != 2 {
		t.Errorf("got %+v, want one output for each record", got)
	}
}
