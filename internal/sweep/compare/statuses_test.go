package compare

import (
	"slices"
	"strings"
	"testing"
)

// statusRules returns the rules for one table, with the files in order and one partition.
func statusRules(x *Index, columns []Column) Rules {
	return Rules{
		Input: x, Tables: map[string][]Column{TableSink.Named("t"): columns}, GivenUp: []string{"VOID"},
		FileOf: func(input int) int { return strings.Index("abcdefghijklmnopqrstuvwxyz", x.Input(input).Topic[:1]) }, Partition: func(int) int32 { return 0 },
	}
}

// wrongValues returns the proven differences of a run, and then the wrong fields.
func wrongValues(r *Reference, run Run) string {
	all := []string{describeRows(r.rules.Input, r.Compare(run))}
	for _, d := range r.CompareFields(run) {
		all = append(all, "field "+d.Field+" is "+d.Got)
	}
	return strings.TrimPrefix(strings.Join(all, "; "), "; ")
}

func TestStatusOfNewRow(t *testing.T) {
	const (
		view, paid, unpaid = "id key, status", "ORDER PAID", "ORDER NEW"
		stillNew           = `status "o-07" "NEW" "PAID"`
	)
	type changes = map[int]string
	for _, c := range []struct {
		name, columns, paid, unpaid string
		shop                        shop
		second, run                 changes // in the second run without faults, and in the run with a fault
		want                        string
	}{
		{"a lost update", view, paid, unpaid, mostPaid, nil, changes{7: unpaid}, stillNew},
		{"few rows are updated", view, paid, unpaid, fewPaid, nil, changes{7: unpaid}, stillNew},
		{"no row keeps the first status", view, paid, unpaid, allPaid, nil, changes{7: unpaid}, "field status is NEW"},
		{"an unknown status", view, paid, unpaid, mostPaid, nil, changes{7: "ORDER PARKED"}, "field status is PARKED"},
		{"a serial key", "n:serial key, id, status", "1 " + paid, "1 " + unpaid, mostPaid, nil, changes{7: "1 " + unpaid}, stillNew},
		{"the row has its payment", view + ", payment", paid + " PAYMENT", unpaid + " NULL", mostPaid, nil, changes{7: "ORDER NEW PAYMENT"}, stillNew},
		{"a failure", view, paid, unpaid, allPaid, nil, changes{7: "ORDER FAILED"}, "field status is FAILED"},
		{"a status of --given-up", view, paid, unpaid, allPaid, nil, changes{7: "ORDER VOID"}, "field status is VOID"},
		{"a row of one record", view + ", payment", paid + " PAYMENT", unpaid + " NULL", mostPaid, nil, changes{4: "ORDER SEEN NULL"}, "field status is SEEN"},
		{"the runs disagree about another row", view, paid, unpaid, allPaid, changes{2: unpaid}, changes{7: unpaid}, ""},
		{"a day", "id key, day", "ORDER jan31", "", allPaid, nil, changes{7: "ORDER feb01"}, "field day is feb01"},
		{"an error", "id key, last_error", "ORDER none", "", allPaid, nil, changes{7: "ORDER busy"}, "field last_error is busy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			columns := columnsOf(c.columns)
			table := func(with changes) Run { return tableOf(columns, c.shop.rows(c.paid, c.unpaid, with)) }
			r, err := NewReference(statusRules(c.shop.index(), columns), table(nil), table(c.second))
			if err != nil {
				t.Fatal(err)
			}
			if got := wrongValues(r, table(c.run)); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			s := r.Sinks()[0]
			isListedTwice := slices.Contains(s.Fields, "status") || slices.ContainsFunc(s.Skipped, func(f Skipped) bool { return f.Field == "status" })
			if c.want == stillNew && (isListedTwice || !slices.Contains(s.Values, "status")) {
				t.Errorf("values %q, fields %q, skipped %q: want status only among the values", s.Values, s.Fields, s.Skipped)
			}
		})
	}
}

func TestStatusNeedsFixedOrder(t *testing.T) {
	for _, c := range []struct {
		name, topics string // each topic has one record about o-1, and then one about o-2
		partitions   []int32
		inOrder      bool
		isCompared   bool
	}{
		{"files in order", "a b", []int32{0, 0, 1, 1}, true, true},
		{"topics race", "a b", []int32{0, 0, 0, 0}, false, false},
		{"a topic comes again", "a b a", []int32{0, 0, 0, 0, 1, 1}, true, true},
		{"one partition in a file", "a b b", []int32{0, 0, 0, 1, 0, 1}, true, true},
		{"partitions race in a file", "a b b", []int32{0, 0, 0, 0, 1, 1}, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var input []Input
			for i, topic := range strings.Fields(c.topics) {
				for _, r := range records("o-1 "+strings.Repeat("x", 3+i), "o-2 "+strings.Repeat("y", 3+i)) {
					input = append(input, Input{Topic: topic, Record: r})
				}
			}
			columns := columnsOf("id key, last_event")
			rules := statusRules(NewIndex(input), columns)
			rules.Partition = func(input int) int32 { return c.partitions[input] }
			if !c.inOrder {
				rules.FileOf = nil
			}
			usual := tableOf(columns, "o-1 shipped; o-2 paid")
			r, err := NewReference(rules, usual, usual)
			if err != nil {
				t.Fatal(err)
			}
			if got := Has(r.Compare(tableOf(columns, "o-1 paid; o-2 paid")), WrongValue); got != c.isCompared {
				t.Errorf("wrong value: got %t, want %t", got, c.isCompared)
			}
		})
	}
}

func TestStatusOfSeededRow(t *testing.T) {
	columns := columnsOf("id key, status")
	rules := statusRules(mostPaid.index(), columns)
	rules.Early = tableOf(columns, mostPaid.rows("ORDER DRAFT", "ORDER DRAFT", nil))
	usual := tableOf(columns, mostPaid.rows("ORDER PAID", "ORDER NEW", nil))
	r, err := NewReference(rules, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	const want = `status "o-07" "NEW" "PAID"`
	if got := wrongValues(r, tableOf(columns, mostPaid.rows("ORDER PAID", "ORDER NEW", map[int]string{7: "ORDER NEW"}))); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
