package compare

import (
	"encoding/binary"
	"slices"
	"testing"
)

func TestOverwriter(t *testing.T) {
	three := []string{"ana 500", "ana 200", "ana 900"}
	for name, c := range map[string]struct {
		stepped
		want int // of the first record
	}{
		"a new price":             {steppedPrices, 2},
		"a delete":                {stepped{input: fourRecords, tables: []string{"ana:500", "ana:500 bo:300", "bo:300", "bo:900"}}, 2},
		"the earlier of two rows": {stepped{input: three, tables: []string{"ana:500 all:500", "ana:200 all:500", "ana:200 all:900"}}, 1},
		"an addition to a sum":    {steppedBalances, NoInput},
	} {
		if got := c.snapshots(t).EffectsOf(0); len(got) != 1 || got[0].Overwriter != c.want {
			t.Errorf("%s: got %+v, want the overwriter %d", name, got, c.want)
		}
	}
	// The second record sets only b, and the third only a, which leaves b as it is.
	s := stepped{input: append(three, "ana 100"), tables: []string{"ana:500:500", "ana:500:200", "ana:900:200", "ana:900:100"}}.snapshots(t)
	if got := s.EffectsOf(1); len(got) != 1 || got[0].Overwriter != 3 {
		t.Errorf("got %+v, want the overwriter 3", got)
	}
}

func TestStaleRowIsNamedAndMoved(t *testing.T) {
	s := steppedPrices.snapshots(t)
	run := steppedPrices.run("ana:500 bo:900")
	stale, _ := s.Compare(run, Prefix{Records: 4, Aimed: 2})
	name := s.ref.rules.Input.Name(2)
	if got, want := summary(s.Findings(stale, run, 4, false)), "lost (table) t "+name; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for deadLetter, want := range map[string]Kind{"ana 200": Moved, "bo 300": Lost} {
		run["orders.DLT"] = records(deadLetter)
		if got := s.Findings(stale, run, 4, false); len(got) != 1 || got[0].Kind != want {
			t.Errorf("with the dead letter %q: got %q, want %s", deadLetter, summary(got), want)
		}
	}
}

func TestDoubtAboutSnapshots(t *testing.T) {
	for last, want := range map[string]Doubt{"ana:200 bo:900": NoDoubt, "ana:500 bo:900": EndsOtherwise} {
		usual := steppedPrices.snapshots(t)
		s := usual.ref.NewSnapshots(map[string]Doubt{steppedSink: NoDoubt}, make([]int, 4), usual.final, usual.final)
		for i, table := range steppedPrices.tables[:3] {
			s.Add(i+1, steppedPrices.run(table))
		}
		s.Finish(steppedPrices.run(last))
		if got, ok := s.Overwritten()[steppedSink]; !ok || got != want {
			t.Errorf("after %s: got %v, want %v", last, s.Overwritten(), want)
		}
	}
}

func TestLastValues(t *testing.T) {
	count := func(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }
	for name, c := range map[string]struct {
		values    []string // of one key; "" is a tombstone
		onlyGrows bool
		rows      []string
	}{
		"a sum":          {[]string{"500", "700"}, true, []string{"700"}},
		"a price":        {[]string{"500", "200"}, false, []string{"200"}},
		"a status":       {[]string{"open", "paid"}, false, []string{"paid"}},
		"a binary count": {[]string{count(1), count(2)}, true, []string{"2"}},
		"a tombstone":    {[]string{"500", ""}, true, nil},
	} {
		usual := Run{"out": {{Key: []byte("ana")}, {Key: []byte("ana")}}}
		for i, value := range c.values {
			if value != "" {
				usual["out"][i].Value = []byte(value)
			}
		}
		last := func(string) Part { return func(r *Record) ([]byte, bool) { return r.Value, true } }
		r, err := NewReference(Rules{Input: index("ana 500", "ana 200"), Last: last}, usual, usual)
		if err != nil {
			t.Fatal(err)
		}
		var rows []string
		for _, row := range r.newRowReader("out", usual, usual).records(usual) {
			rows = append(rows, string(row.Value))
		}
		if r.OnlyGrows("out") != c.onlyGrows || !slices.Equal(rows, c.rows) {
			t.Errorf("%s: only grows is %v, and the rows are %q", name, r.OnlyGrows("out"), rows)
		}
		if r.OnlyGrows("other") || r.HasSharedKeys("out") {
			t.Errorf("%s: an unknown sink grows, or a topic has the keys of a table", name)
		}
	}
}

// Snapshots compare only the columns that the input decides.
func TestColumnsOfSnapshots(t *testing.T) {
	columns := columnsOf("id key, cents:int, last_error, updated, born, note")
	usual := tableOf(columns, "ana 200 none 2027-01-15T08:00:00Z 1990-05-01T00:00:00Z a; bo 900 none 2027-01-15T08:00:00Z 1985-02-03T00:00:00Z b")
	rules := Rules{Input: index(fourRecords...), Tables: map[string][]Column{steppedSink: columns}, Clock: clockOfTest, Ignores: func(name string) bool { return name == "t.note" }}
	r, err := NewReference(rules, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	reader := r.newRowReader(steppedSink, usual, usual)
	got, _ := reader.agreedPaths(usual[steppedSink], usual[steppedSink])
	if !slices.Contains(got, "cents") || slices.ContainsFunc(got, func(path string) bool { return path == "updated" || path == "last_error" || path == "note" }) {
		t.Errorf("got %q, want cents, and no time, error or ignored column", got)
	}
	if fields := reader.allFields(&usual[steppedSink][0], Fields{}); fields["born"] != "1990-05-01T00:00:00Z" || fields["updated"] != AnyTime {
		t.Errorf("got %v, want only the time that is too old for the program's clock", fields)
	}
}

func TestOnlyMoves(t *testing.T) {
	columns := columnsOf("name key, visits:int, price:int")
	end := tableOf(columns, "ana 3 7")
	r, err := NewReference(Rules{Input: index("ana 5", "ana 9", "ana 7"), Tables: map[string][]Column{steppedSink: columns}}, end, end)
	if err != nil {
		t.Fatal(err)
	}
	s := r.NewSnapshots(map[string]Doubt{steppedSink: NoDoubt}, make([]int, 3), end, end)
	s.Add(1, tableOf(columns, "ana 1 5"))
	s.Add(2, tableOf(columns, "ana 2 9"))
	s.Finish(end)
	if !s.OnlyMoves(steppedSink, "visits", 1) || s.OnlyMoves(steppedSink, "visits", -1) || s.OnlyMoves(steppedSink, "price", 1) {
		t.Error("want only the visits to move, and only up")
	}
}

func TestTouches(t *testing.T) {
	columns := columnsOf("name key, spent:float, at")
	a, b := tableOf(columns, "ana 0.3 10:02"), tableOf(columns, "ana 0.30000000000000004 10:07")
	r, err := NewReference(Rules{Input: index("ana 0.1", "ana 0.2", "ana 0", "bob"), Tables: map[string][]Column{steppedSink: columns}}, a, b)
	if err != nil {
		t.Fatal(err)
	}
	s := r.NewSnapshots(map[string]Doubt{steppedSink: NoDoubt}, make([]int, 4), a, b)
	for i, rows := range []string{"ana 0.1 10:00", "ana 0.3 10:01", "ana 0.3 10:02"} {
		s.Add(i+1, tableOf(columns, rows))
	}
	s.Finish(a)
	for record, want := range map[int][2]bool{1: {true, true}, 2: {true, false}, 3: {false, false}} {
		if anything, amount := s.Touches(record, steppedSink); [2]bool{anything, amount} != want || s.EffectsOf(record) != nil {
			t.Errorf("record %d: got %v and %v, want %v and no effect", record, anything, amount, want)
		}
	}
}
