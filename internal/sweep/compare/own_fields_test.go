package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

var cents = []int{1250, 437, 9913, 78, 3001, 659}

func sixOrders() *Index {
	var input []string
	for i, n := range cents {
		input = append(input, fmt.Sprintf(`{"id": "o-%d", "customer": "c%d", "cents": %d, "line": %d, "due": "2031-02-1%[1]d"}`, i+1, i%3, n, i+1))
	}
	return index(input...)
}

func TestFields(t *testing.T) {
	roles := map[Role]string{Counted: "counted", Tally: "tally", Bookkeeping: "bookkeeping", Unset: "unset", Echo: "echo", Loose: "loose"}
	constant := func(v any) func(int) any { return func(int) any { return v } }
	total := func(i int) (sum any) {
		n := 0
		for _, c := range cents[:i+1] {
			n += c
		}
		return n
	}
	for _, c := range []struct {
		name, format string // of an output, with the order's number and the value
		usual        func(i int) any
		got          any // for the second order
		want         string
	}{
		{"a copy", `{"o": "o-%d", "v": %v}`, func(i int) any { return cents[i] }, 0, "value.v counted 0 437"},
		{"whatever its name", `{"o": "o-%d", "duration": %v}`, func(i int) any { return cents[i] }, 874, "value.duration counted 874 437"},
		{"a text", `{"o": "o-%d", "v": "%v"}`, func(i int) any { return fmt.Sprint("c", i%3) }, "none", "value.v counted none c1"},
		{"a rounded tax", `{"o": "o-%d", "v": %v}`, func(i int) any { return cents[i] * 119 / 100 }, 437, "value.v counted 437 520"},
		{"a rate for each customer", `{"o": "o-%d", "v": %v}`, func(i int) any { return cents[i] * (5 + i%3) }, 0, "value.v counted 0 2622"},
		{"inside JSON", `{"o": "o-%d", "items": [{"v": %v}]}`, func(i int) any { return cents[i] }, "null", "value.items[0].v counted  437"},
		{"a line", `o-%d|cents=%v`, func(i int) any { return cents[i] }, 0, "word 2 counted cents=0 cents=437"},
		{"the value of another record", `{"o": "o-%d", "v": %v}`, func(i int) any { return cents[i] }, 9913, "value.v loose 9913 437"},
		{"a running total", `{"o": "o-%d", "v": %v}`, total, 437, "value.v loose 437 1687"},
		{"a constant", `{"o": "o-%d", "v": "%v"}`, constant("PAID"), "VOID", "value.v loose VOID PAID"},
		{"a count of attempts", `{"o": "o-%d", "v": %v}`, constant(1), 2, "value.v tally 2 1"},
		{"no count goes down", `{"o": "o-%d", "v": %v}`, constant(1), 0, "value.v loose 0 1"},
		{"a sequence number like a field of the input", `{"o": "o-%d", "v": %v}`, func(i int) any { return i + 1 }, 1, "value.v bookkeeping 1 2"},
		{"that field with its name", `{"o": "o-%d", "line": %v}`, func(i int) any { return i + 1 }, 0, "value.line counted 0 2"},
		{"a duration", `{"o": "o-%d", "elapsed": %v}`, constant(20), 500, "value.elapsed bookkeeping 500 20"},
		{"a new member", `{"o": "o-%d", "v": %v}`, constant("null"), 7, "value.v unset 7 "},
		{"an entry twice", `{"o": "o-%d", "v": [%v]}`, func(i int) any { return cents[i] }, "437, 437", "value.v[1] echo 437 "},
		{"a date of the input", `{"o": "o-%d", "v": "%v"}`, func(i int) any { return fmt.Sprint("2031-02-1", i+1) }, "1970-01-01", "value.v counted TIME 2031-02-12"},
		{"a time", `{"o": "o-%d", "v": %v}`, constant(1700000003), 1700000090, ""},
		{"an ignored field", `{"o": "o-%d", "secret": %v}`, func(i int) any { return cents[i] }, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var usual []Record
			for i := range cents {
				usual = append(usual, records(fmt.Sprintf(c.format, i+1, c.usual(i)))...)
			}
			rules := Rules{Input: sixOrders(), Clock: Clock{Began: 1700000000, IsInput: DatesOf(sixOrders())}, Ignores: func(name string) bool { return name == "out.value.secret" }}
			r, err := NewReference(rules, Run{"out": usual}, Run{"out": usual})
			if err != nil {
				t.Fatal(err)
			}
			if d := r.CompareFields(Run{"out": slices.Concat(usual[3:], usual[:4])}); d != nil {
				t.Errorf("another order and a repeat differ: %+v", d)
			}
			for _, d := range r.CompareFields(Run{"out": append(records(fmt.Sprintf(c.format, 2, c.got)), usual...)}) {
				if d.Role == Counted {
					t.Errorf("a duplicate beside the right output counts: %+v", d)
				}
			}
			var got []string
			for _, d := range r.CompareFields(Run{"out": append(records(fmt.Sprintf(c.format, 2, c.got)), usual[2:]...)}) {
				got = append(got, strings.Join([]string{d.Field, roles[d.Role], d.Got, d.Want}, " "))
				if d.Input != 1 {
					t.Errorf("the difference belongs to record %d", d.Input)
				}
			}
			if strings.Join(got, "; ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// TestSkippedFields has each field either among those that are compared, or among the others with a reason.
func TestSkippedFields(t *testing.T) {
	run := func(name string) Run {
		var all []Record
		for i, n := range cents {
			all = append(all, records(fmt.Sprintf(`{"o": "o-%d", "cents": %d, "id": "%s%[1]d", "at": "12:30", "tries": 1}`, i+1, n, name))...)
		}
		return Run{"out": all, "batches": records("o-1 o-2 o-3", "o-4 o-5 o-6")}
	}
	r, err := NewReference(Rules{Input: sixOrders()}, run("x"), run("y"))
	if err != nil {
		t.Fatal(err)
	}
	batches, out := r.Sinks()[0], r.Sinks()[1]
	const want = "[value.cents value.o] [{value.at time} {value.id varies} {value.tries bookkeeping}] [] [{* no-owner}]"
	if got := fmt.Sprint(out.Fields, out.Skipped, batches.Fields, batches.Skipped); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestFurtherOutputsAndFields gives the second order other outputs than {"o": "o-2", "v": 437, "state": "SENT", "items": {"a": "book"}}.
func TestFurtherOutputsAndFields(t *testing.T) {
	const format = `{"o": "o-%d", "v": %d, "state": %q, "items": {%s}}`
	usual := Run{}
	for i, n := range cents {
		usual["out"] = append(usual["out"], records(fmt.Sprintf(format, i+1, n, "SENT", `"a": "book"`))...)
	}
	r, err := NewReference(Rules{Input: sixOrders()}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	right := string(usual["out"][1].Value)
	for name, c := range map[string]struct {
		outputs []string
		want    []Role
	}{
		"a duplicate with another amount": {[]string{right, fmt.Sprintf(format, 2, 5, "SENT", `"a": "book"`)}, []Role{Loose}},
		"a duplicate that is not sent":    {[]string{right, fmt.Sprintf(format, 2, 437, "NEW", `"a": "book"`)}, nil},
		"an item twice":                   {[]string{fmt.Sprintf(format, 2, 437, "SENT", `"a": "book", "b": "book"`)}, []Role{Echo}},
		"a new field with a new value":    {[]string{fmt.Sprintf(format, 2, 437, "SENT", `"a": "book", "b": "timeout"`)}, []Role{Unset}},
	} {
		var got []Role
		for _, d := range r.CompareFields(Run{"out": slices.Concat(usual["out"][:1], records(c.outputs...), usual["out"][2:])}) {
			got = append(got, d.Role)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got the roles %v, want %v", name, got, c.want)
		}
	}
}

func TestFieldUnderAnotherName(t *testing.T) {
	usual, got := []Fields{{"items.k7": "book", "id": "o-1"}}, []Fields{{"items.x2": "book", "id": "o-1"}}
	if _, matters := roleOfNewField("book", usual, got); matters {
		t.Error("a value under another random key matters")
	}
}
