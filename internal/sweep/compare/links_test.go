package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A schema has tables such as "lines: id key, orders_id:int". A column TABLE_id has a foreign key.
type schema []string

func (s schema) table(i int) (sink string, columns []Column) {
	name, list, _ := strings.Cut(s[i], ": ")
	columns = columnsOf(list)
	for i, c := range columns {
		if target, ok := strings.CutSuffix(c.Name, "_id"); ok {
			columns[i].References = Target{Sink: TableSink.Named(target), Column: "id"}
		}
	}
	return TableSink.Named(name), columns
}

func (s schema) tables() map[string][]Column {
	all := map[string][]Column{}
	for i := range s {
		sink, columns := s.table(i)
		all[sink] = columns
	}
	return all
}

// run reads the rows of the tables, with " | " between them. An id such as #1 differs from run to run.
func (s schema) run(tables, idPrefix string) Run {
	run := Run{}
	for i, rows := range strings.Split(strings.ReplaceAll(tables, "#", idPrefix), " | ") {
		sink, columns := s.table(i)
		run[sink] = tableOf(columns, rows)[TableSink.Named("t")]
	}
	return run
}

func (s schema) reference(t *testing.T, a, b string) *Reference {
	t.Helper()
	rules := Rules{Tables: s.tables(), Input: index(
		`{"number": "o-1", "customer": "ann", "skus": ["mug", "pen"], "version": 1}`,
		`{"number": "o-2", "customer": "bob", "skus": ["mug"], "version": 1}`,
		`{"number": "o-3", "customer": "ann", "skus": ["pen"], "version": 1}`,
	)}
	r, err := NewReference(rules, s.run(a, "70"), s.run(b, "80"))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// allDifferences describes what each comparison finds. A * marks a wrong value that a report may show.
func allDifferences(r *Reference, run Run) string {
	var found []Difference
	for _, f := range r.Compare(run) {
		found = append(found, f.Differences()...)
	}
	found = append(found, r.CompareFields(run)...)
	var all []string
	for _, d := range found {
		_, table := SplitSink(d.Sink)
		switch {
		case d.Role == Unordered:
			all = append(all, "note on "+d.Field)
		case d.IsOfInput:
			all = append(all, fmt.Sprintf("%s of %s is %q, not %q*", d.Field, d.Name, d.Got, d.Want))
		case d.Kind == WrongValue:
			all = append(all, fmt.Sprintf("%s of %s is %q, not %q%s", d.Field, d.Name, d.Got, d.Want, d.Means))
		default:
			all = append(all, fmt.Sprintf("%s %s in %s", d.Kind, d.Name, table))
		}
	}
	for _, m := range r.Mismatches(run, found, func(string) bool { return false }) {
		all = append(all, "mismatch in "+m.Sink)
	}
	return strings.Join(all, "; ")
}

func TestLinks(t *testing.T) {
	const orders, threeOrders = "orders: id:serial, number key", "#1 o-1; #2 o-2; #3 o-3 | "
	customers := schema{"customers: id:serial, name key", "orders: number key, customers_id:int"}
	const ofCustomers = "#1 ann; #2 bob | o-1 #1; o-2 #2; o-3 #1"
	for _, c := range []struct {
		name     string
		schema   schema
		usual    string
		from, to string // what a fault changes
		want     string
	}{
		{"no customer", customers, ofCustomers, "o-2 #2", "o-2 NULL", `customers_id of o-2 is "", not "bob"*`},
		{"another customer", customers, ofCustomers, "o-3 #1", "o-3 #2", `customers_id of o-3 is "bob", not "ann"*`},
		{"a customer that only the database has", customers, "#9 zoe; " + ofCustomers, "o-3 #1", "o-3 #9", `customers_id of o-3 is "zoe", not "ann"`},
		{"an id that is used up", customers, ofCustomers, "#2", "#5", ""},
		{"lost lines", schema{orders, "lines: orders_id:int, sku"}, threeOrders + "#1 mug; #1 pen; #2 mug; #3 pen", "#1 mug; #1 pen; ", "", "lost o-1 in lines"},
		{"a wrong product", schema{orders, "products: id:serial, sku key", "lines: products_id:int, orders_id:int"},
			threeOrders + "51 mug; 52 pen | 51 #1; 52 #1; 51 #2; 52 #3", "51 #2", "52 #2", `products_id of o-2 is "pen", not "mug"*`},
		{"ids of the program, and no unique key", schema{"orders: id key, attempts:int, number", "lines: orders_id"},
			"u#1 1 o-1; u#2 1 o-2; u#3 1 o-3 | u#1; u#2; u#3", "u#2;", "u#2; u#2;", "duplicated o-2 in lines"},
		{"grandchildren", schema{orders, "lines: id:serial key, orders_id:int, sku", "boxes: lines_id:int"},
			threeOrders + "#4 #1 mug; #5 #1 pen; #6 #2 mug; #7 #3 pen | #4; #5; #6; #7", "#5; ", "", "lost o-1 in boxes"},
		{"a cycle", schema{"orders: id:serial, number key, lines_id:int", "lines: id:serial key, orders_id:int, sku"},
			"#1 o-1 #4; #2 o-2 #6; #3 o-3 #7 | #4 #1 mug; #5 #1 pen; #6 #2 mug; #7 #3 pen", "o-1 #4", "o-1 #5", ""}, // the record names both lines
		{"a cycle with one line each", schema{"orders: id:serial, number key, lines_id:int", "lines: id:serial key, orders_id:int, sku"},
			"#1 o-1 #4; #2 o-2 #6; #3 o-3 #7 | #4 #1 mug; #6 #2 mug; #7 #3 pen", "o-1 #4", "o-1 #6", `lines_id of o-1 is "o-2", not "o-1"*`},
		{"a cycle without a key", schema{"a: id:serial key, b_id:int", "b: id:serial key, a_id:int"}, "#1 #2 | #2 #1", "#2", "#3", ""},
		{"the order before", schema{"orders: id:serial, number key, orders_id:int"}, "#1 o-1 NULL; #2 o-2 #1; #3 o-3 #2", "o-3 #2", "o-3 #1", ""},
		{"a worker", schema{"workers: id:serial, name key", "orders: number key, workers_id:int"}, "#1 east; #2 west | o-1 #1; o-2 #1; o-3 #1", "o-3 #1", "o-3 #2", ""},
		{"a batch", schema{"batches: id:serial key, size:int", "orders: number key, batches_id:int"}, "#1 1; #2 1; #3 1 | o-1 #1; o-2 #2; o-3 #3", "o-3 #3", "o-3 NULL", ""},
		{"the last order of a customer", schema{orders, "customers: name key, orders_id:int"}, threeOrders + "ann #3; bob #2", "ann #3", "ann #1", ""},
		{"a cursor", schema{orders, "cursors: name key, orders_id:int"}, threeOrders + "east #3; west #2", "east #3", "east #1", ""},
		{"an unread table", customers[1:], "o-1 51; o-2 52; o-3 51", "o-2 52", "o-2 104", `customers_id of o-2 is "104", not "52"`},
		{"no foreign key", schema{customers[0], "orders: number key, customer:int"}, ofCustomers, "o-3 #1", "o-3 #2", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, faulty := c.schema.reference(t, c.usual, c.usual), strings.ReplaceAll(c.usual, c.from, c.to)
			if got := allDifferences(r, c.schema.run(c.usual, "90")); got != "" || faulty == c.usual {
				t.Fatalf("the fault changes nothing, or other ids give %q", got)
			}
			if got := allDifferences(r, c.schema.run(faulty, "90")); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

// TestLinksByMember has records in which words alone do not show the target.
func TestLinksByMember(t *testing.T) {
	input := index(
		`{"id": 1, "payer": "ann", "payee": "bob", "depots": ["east", "west"], "items": [{"n": 2}, {"n": 3}]}`,
		`{"id": 2, "payer": "bob", "payee": "ann", "depots": ["east", "west"], "items": [{"n": 3}, {"n": 2}]}`,
		`{"id": 3, "payer": "ann", "payee": "bob", "depots": ["east", "west"], "items": [{"n": 2}, {"n": 3}]}`,
	)
	s := schema{"targets: id:serial, name key", "orders: number key, targets_id:int"}
	for rows, isFollowed := range map[string]bool{
		"#1 ann; #2 bob | 1 #1; 2 #2; 3 #1":   true,
		"#1 ann; #2 bob | 1 #2; 2 #1; 3 #2":   true,
		"#1 ann; #2 bob | 1 #1; 2 #1; 3 #2":   false, // either party
		"#1 east; #2 west | 1 #1; 2 #2; 3 #1": false,
		"#1 east; #2 west | 1 #1; 2 #1; 3 #1": false,
		"#1 2; #2 3 | 1 #1; 2 #2; 3 #1":       false, // the number of a worker
	} {
		if links := FindLinks(input.input, s.tables(), nil, s.run(rows, "70"), s.run(rows, "80")); (len(links.links) == 1) != isFollowed {
			t.Errorf("%s: got %v", rows, links.links)
		}
	}
}

func TestPartOfAForeignKey(t *testing.T) {
	s := schema{"orders: id:serial, number key", "lines: orders_id:int, position:int", "taxes: orders_id:int, position:int"}
	const rows = "#1 o-1; #2 o-2 | #1 5; #1 6; #2 5 | #1 5; #1 6; #2 5"
	tables, taxes := s.tables(), TableSink.Named("taxes")
	for i, c := range tables[taxes] {
		tables[taxes][i].References = Target{Sink: TableSink.Named("lines"), Column: c.Name}
	}
	links := FindLinks(index("o-1", "o-2").input, tables, nil, s.run(rows, "70"), s.run(rows, "80"))
	if got := joinCells(&links.Follow(s.run(rows, "90"))[taxes][2], tables[taxes]); got != "o-2, 5" {
		t.Errorf("got %s", got)
	}
}

func TestOnlyPoints(t *testing.T) {
	const rows = "#1 10:00; #2 10:00; #3 10:01 | #1 5; #2 7; #3 9 | #1 o-1; #2 o-2; #3 o-3 | 51 mug; 52 pen | #1 51; #2 51; #3 52"
	r := schema{
		"deliveries: orders_id:int, at", "lines: orders_id:int, cents:int", "orders: id:serial, number key",
		"products: id:serial, sku key", "picks: orders_id:int, products_id:int",
	}.reference(t, rows, rows)
	for i, s := range r.Sinks() {
		if s.OnlyPoints != (i == 0) {
			t.Errorf("%s: got %v", s.Name, s.OnlyPoints)
		}
	}
}

func TestArrays(t *testing.T) {
	const usual, reversed = `["o-1","o-3"]`, `["o-3","o-1"]`
	for _, c := range []struct{ name, column, a, b, got, want string }{
		{"another order", "", usual, usual, reversed, ""},
		{"twice", "", usual, reversed, `["o-1","o-3","o-1"]`, "duplicated o-1 in t"},
		{"gone", "", usual, reversed, `["o-1"]`, "lost o-3 in t"},
		{"one of two entries is gone", "", `["o-1","o-3","o-3"]`, `["o-3","o-3","o-1"]`, usual, "lost o-3 in t"},
		{"an array of SQL", "", `{o-1,"o-3"}`, `{"o-3",o-1}`, `{o-1,"o-3","o-3"}`, "duplicated o-3 in t"},
		{"objects with times in a document", "", `{"all":[{"id":"o-1","at":"10:00"},"o-3"]}`, `{"all":["o-3",{"id":"o-1","at":"10:01"}]}`,
			`{"all":[{"id":"o-1","at":"10:02"},{"id":"o-1","at":"10:03"},"o-3"]}`, "duplicated o-1 in t"},
		{"twice, and another element is gone", "", `["x","o-1","o-3"]`, `["x","o-3","o-1"]`, `["o-1","o-3","o-3"]`, "note on list"},
		{"in another row", "", usual + `; bob ["o-2"]`, reversed + `; bob ["o-2"]`, `["o-1"]; bob ["o-2","o-3"]`, "note on list; note on list"},
		{"twice in another row", "", usual + `; bob ["o-2"]`, reversed + `; bob ["o-2"]`, `["o-1"]; bob ["o-2","o-3","o-3"]`, "note on list; note on list"},
		{"a new element", "", usual, reversed, `["o-1","restart","o-3"]`, "note on list"},
		{"errors", "errors", usual, reversed, `["o-1","o-3","o-1"]`, "note on errors"},
		{"attempts", "", `["o-1","o-3",{"attempt":1}]`, `["o-3","o-1",{"attempt":1}]`, `["o-1","o-1","o-3",{"attempt":1}]`, "note on list"},
		{"the runs disagree", "", `["o-1","o-3","x"]`, `["o-1","o-3","y"]`, `["o-1","o-3","o-3","x"]`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := schema{"t: name key, " + cmp.Or(c.column, "list")}
			r := s.reference(t, "ann "+c.a, "ann "+c.b)
			if got := allDifferences(r, s.run("ann "+c.got, "")); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if c.name == "twice" && (len(r.Sinks()[0].Skipped) > 0 || !slices.Contains(r.Sinks()[0].Fields, "list")) {
				t.Errorf("the list is not reported as compared: %+v", r.Sinks()[0])
			}
		})
	}
}

func TestArraysOfATopic(t *testing.T) {
	batches := func(all string) Run { return Run{"out": records(strings.Fields(all)...)} }
	const ends = `{"all":["o-1","o-2"],"ends":["o-1","o-2"]}`
	const usual, other = `["o-1","o-2"] ["o-3"]`, `["o-3","o-1","o-2"]`
	for name, c := range map[string]struct{ a, b, got, want string }{
		"other batches":            {usual, other, `["o-1"] ["o-3","o-2"]`, ""},
		"another form":             {usual, other, `o-1 ["o-3","o-2"]`, ""},
		"twice in one batch":       {usual, other, `["o-1","o-2","o-1"] ["o-3"]`, "duplicated o-1 in out"},
		"in two batches":           {usual, other, `["o-1","o-2"] ["o-1","o-3"]`, "duplicated o-1 in out"},
		"the first and the last":   {ends, ends, `{"all":["o-1"],"ends":["o-1","o-1"]} {"all":["o-2"],"ends":["o-2","o-2"]}`, ""},
		"the customers of a batch": {`["o-1","o-2","c-7"]`, `["o-1","o-2","c-7"]`, `["o-1","c-7"] ["o-2","c-7"]`, ""},
		"gone":                     {usual, other, `["o-1"] ["o-3"]`, "lost o-2 in out"},
		"the runs disagree":        {usual, `["o-1","o-1","o-2","o-3"]`, `["o-1","o-2","o-2","o-3"]`, ""},
		"attempts":                 {`{"attempts":["o-1","o-2"]}`, `{"attempts":["o-2","o-1"]}`, `{"attempts":["o-1","o-1","o-2"]}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := NewReference(Rules{Input: index("o-1 c-7", "o-2 c-7", "o-3 c-8")}, batches(c.a), batches(c.b))
			if err != nil {
				t.Fatal(err)
			}
			if got := allDifferences(r, batches(c.got)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
