package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

var table = compare.TableSink.Named("orders")

// rows returns a run with a table. Each row is like "a=1 b=2".
func rows(all ...string) compare.Run {
	records := []compare.Record{}
	for _, row := range all {
		var r compare.Record
		for cell := range strings.FieldsSeq(row) {
			name, value, _ := strings.Cut(cell, "=")
			r.Headers = append(r.Headers, readback.Header{Key: name, Value: []byte(value)})
		}
		records = append(records, r)
	}
	return compare.Run{table: records}
}

func topic(values ...string) compare.Run {
	var records []compare.Record
	for _, v := range values {
		records = append(records, compare.Record{Value: []byte(v)})
	}
	return compare.Run{"events": records}
}

func stepsOf(runs ...compare.Run) (steps []Change) {
	var before compare.Run
	for _, run := range runs {
		steps, before = append(steps, Diff(before, run)), run
	}
	return steps
}

func comparerOf(t *testing.T, a, b compare.Run) *Comparer {
	t.Helper()
	l, err := NewComparer(Runs{Steps: stepsOf(a), Other: b, Clock: compare.Clock{Began: 1798288200}})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestCompare(t *testing.T) {
	orders, otherOrders := rows("id=1 ref=a cents=5", "id=2 ref=b cents=7"), rows("id=1001 ref=a cents=5", "id=1002 ref=b cents=7")
	events, otherEvents := topic(`{"id": "x1", "ref": "a"}`, `{"id": "x2", "ref": "b"}`), topic(`{"id": "y1", "ref": "a"}`, `{"id": "y2", "ref": "b"}`)
	for name, c := range map[string]struct {
		a, b, got compare.Run
		want      string
	}{
		"other ids and another order": {orders, otherOrders, rows("id=9 ref=b cents=7", "id=8 ref=a cents=5"), ""},
		"a missing row":               {orders, otherOrders, rows("id=1 ref=a cents=5"), "lost 1"},
		"a row twice":                 {orders, otherOrders, rows("id=1 ref=a cents=5", "id=2 ref=b cents=7", "id=3 ref=b cents=7"), "duplicated 1"},
		"a duplicate hides no loss":   {orders, otherOrders, rows("id=1 ref=a cents=5", "id=2 ref=a cents=5"), "lost 1, duplicated 1"},
		"a strange row":               {orders, otherOrders, rows("id=1 ref=a cents=5", "id=2 ref=b cents=7", "id=3 ref=c cents=1"), "not expected 1"},
		"the most similar row":        {orders, otherOrders, rows("id=2 ref=b cents=14"), "lost 1, wrong value 1: cents is 14, not 7 (1)"},
		"values that are swapped":     {orders, otherOrders, rows("id=1 ref=a cents=7", "id=2 ref=b cents=5"), "wrong value 2: ref is b, not a (0)"},
		"a random id that is null":    {rows("ref=a payment=x"), rows("ref=a payment=y"), rows("ref=a"), "wrong value 1: payment is , not set (0)"},
		"pairs that differ by chance": {rows("a=1 b=1", "a=2 b=2"), rows("a=1 b=2", "a=2 b=1"), rows("a=1 b=2", "a=2 b=1"), ""},
		"attempts":                    {rows("ref=a retryCount=0 attempts=1"), rows("ref=a retryCount=0 attempts=1"), rows("ref=a retryCount=1 attempts=2"), ""},
		"an amount with such a name":  {rows("duration=1250", "duration=430"), rows("duration=1250", "duration=430"), rows("duration=1250", "duration=860"), "wrong value 1: duration is 860, not 430 (1)"},
		"offsets":                     {rows("ref=a offset=0", "ref=b offset=1"), rows("ref=a offset=0", "ref=b offset=1"), rows("ref=a offset=0", "ref=b offset=2"), ""},
		"entries are no tries":        {rows("entries=1"), rows("entries=1"), rows("entries=2"), "wrong value 1: entries is 2, not 1 (1)"},
		"JSON in a column":            {rows(`p={"id":1,"n":[3]}`), rows(`p={"id":2,"n":[3]}`), rows(`p={"id":3,"n":[2]}`), "wrong value 1: p.n[0] is 2, not 3 (-1)"},
		"JSON in bytes":               {rows(`p=\x7b2261223a317d`), rows(`p=\x7b2261223a317d`), rows(`p=\x7b2261223a327d`), "wrong value 1: p.a is 2, not 1 (1)"},

		"the same record again":         {events, otherEvents, topic(`{"id": "z1", "ref": "a"}`, `{"id": "z1", "ref": "a"}`, `{"id": "z2", "ref": "b"}`), "repeated 1"},
		"a record again with a new id":  {events, otherEvents, topic(`{"id": "z1", "ref": "a"}`, `{"id": "z3", "ref": "a"}`, `{"id": "z2", "ref": "b"}`), "duplicated 1"},
		"a repeat hides no loss":        {topic("x1", "x2"), topic("y1", "y2"), topic("z1", "z1"), "lost 1"},
		"equal records without faults":  {topic("ping", "ping"), topic("ping", "ping"), topic("ping"), "lost 1"},
		"the words of a line":           {topic("order 1 paid"), topic("order 1001 paid"), topic("order 7 open"), "wrong value 1: word 3 is open, not paid (0)"},
		"JSON after a method":           {topic(`POST /c {"n": 1, "r": "x"}`), topic(`POST /c {"n": 1, "r": "y"}`), topic(`POST /c {"r": "z", "n": 1}`), ""},
		"bytes that are the key's mark": {topic("\xffa"), topic("\xffa"), topic("\xffb\xff"), `wrong value 1: value is \xffb\xff, not \xffa (0)`},
	} {
		t.Run(name, func(t *testing.T) {
			l := comparerOf(t, c.a, c.b)
			var got []string
			for _, d := range Merge(l.Compare(l.View(c.a), l.View(c.got))) {
				line := fmt.Sprint(d.Kind, " ", d.Rows)
				if d.Field != "" {
					line += fmt.Sprintf(": %s is %s, not %s (%d)", d.Field, d.Got, d.Want, d.Excess)
				}
				got = append(got, line)
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// TestTimes has times on which two runs at the same moment agree, and a later run does not. What only resembles a time still counts.
func TestTimes(t *testing.T) {
	differences := func(usual, got string) (kinds []compare.Kind) {
		a := topic(`{"at": ` + usual + `}`)
		l := comparerOf(t, a, a)
		for _, d := range l.Compare(l.View(a), l.View(topic(`{"at": `+got+`}`))) {
			kinds = append(kinds, d.Kind)
		}
		return kinds
	}
	wantWrong := func(usual, got string) {
		if kinds := differences(usual, got); !slices.Equal(kinds, []compare.Kind{compare.WrongValue}) {
			t.Errorf("%s in place of %s: got %q, want a wrong value", got, usual, kinds)
		}
	}
	for now, later := range map[string]string{
		`"2026-12-26"`: `"2026-12-27"`, `"2026-12-26T12:30:01Z"`: `"2026-12-26T12:31:09.123+01:00"`, `"2026-12-26 12:30:01+00"`: `"2026-12-26 12:31:01.5+00"`,
		"1798288201": "1798288260", "1798288201000": "1798288260000", "1798288201.25": "1798288260.5", "[2026,12,26,12,30]": "[2026,12,26,12,31,5,1000]",
		"1798288201000000": "1798288260000000", "1798288201000000000": "1798288260000000000", "1.798288201E9": "1.79828826E9",
		"2113900000": "2113900060", `"ORD-20261226-1230"`: `"ORD-20261226-1231"`, `"created at 12:30"`: `"created at 12:31"`,
	} {
		if kinds := differences(now, later); kinds != nil {
			t.Errorf("%s and %s differ: %q", now, later, kinds)
		}
		wantWrong(now, "null")
		if now != "2113900000" { // of an expiry, only the presence counts
			wantWrong(now, "0")
		}
	}
	for usual, got := range map[string]string{
		"1500000000": "1500001250", "1000000000000": "1000000001250", "20000101": "20000102", "2026": "2027", "179828820": "179828826", "17982882010": "17982882600", "5798288201": "5798288260", "1.25e9": "1.26e9",
		"[1250,12,26]": "[1250,12,27]", "[2026,430,26]": "[2026,430,27]", "[2026,12]": "[2026,11]", `"ORD-1230"`: `"ORD-1231"`,
		`"ORD-20261226-1230"`: `"INV-20261226-1230"`, `"5 cents at 12:30"`: `"10 cents at 12:30"`,
	} {
		wantWrong(usual, got)
	}
}

func TestComparer(t *testing.T) {
	t.Run("runs with other numbers of rows", func(t *testing.T) {
		_, err := NewComparer(Runs{Steps: stepsOf(rows("a=1")), Other: rows("a=1", "a=2")})
		if d, ok := errors.AsType[*compare.Disagreement](err); !ok || d.Sink != table {
			t.Errorf("got %v", err)
		}
	})
	t.Run("a third run shows chance", func(t *testing.T) {
		l, _ := NewComparer(Runs{Steps: stepsOf(rows("ref=a dice=1")), Other: rows("ref=a dice=1"), Witness: rows("ref=a dice=2")})
		if got := l.Sinks()[0].Values; !slices.Equal(got, []string{"ref"}) {
			t.Errorf("it compares %q", got)
		}
	})
	t.Run("a table that no request changes", func(t *testing.T) {
		starts := rows("event=started")
		l, _ := NewComparer(Runs{Early: starts, Steps: stepsOf(starts), Other: starts})
		want, got := l.View(starts), l.View(rows("event=started", "event=started"))
		if l.Sinks() != nil || l.Compare(want, got) != nil || !slices.Equal(l.SideSinks(want, got), []string{table}) {
			t.Errorf("it compares %v, and the strays are %q", l.Sinks(), l.SideSinks(want, got))
		}
	})
	t.Run("a large table that a run has not read", func(t *testing.T) {
		after := rows("a=1", "a=2")
		l, _ := NewComparer(Runs{Early: rows("a=1"), Steps: stepsOf(after), Other: after})
		if d := l.Compare(l.View(rows("a=1")), l.View(compare.Run{})); d != nil {
			t.Errorf("got %+v", d)
		}
	})
	t.Run("an aggregate", func(t *testing.T) {
		last := func(string) compare.Part { return func(r *compare.Record) ([]byte, bool) { return r.Value, true } }
		l, _ := NewComparer(Runs{Steps: stepsOf(topic("1", "3")), Other: topic("3"), Last: last})
		if want := l.View(topic("1", "3")); l.Compare(want, l.View(topic("2", "3"))) != nil || l.Compare(want, l.View(topic("3", "4"))) == nil {
			t.Error("it does not compare only the last value")
		}
	})
}

func TestMarks(t *testing.T) {
	first, both := rows("ref=a sent=t at=12:30"), rows("ref=a sent=t at=12:30", "ref=b sent=t at=12:31")
	l := comparerOf(t, both, both)
	marks := FindMarks(table, []View{l.View(rows()), l.View(first), l.View(both)})
	for row, want := range map[string]bool{"ref=c sent=t at=12:32": false, "ref=b sent=f at=12:32": true, "ref=b sent=t": true} {
		if got := marks.AreMissing(l.View(rows("ref=a sent=t at=12:30", row))); got != want {
			t.Errorf("%s: got %t, want %t", row, got, want)
		}
	}
}

// TestAsides has the differences that do not count, and are printed.
func TestAsides(t *testing.T) {
	usual := rows("ref=a tries=1", "ref=b tries=1")
	l := comparerOf(t, usual, usual)
	want, got := l.View(usual), l.View(rows("ref=a tries=1 why=timeout", "ref=b tries=2"))
	var all []string
	for _, d := range l.CompareExtraFields(want, got) {
		all = append(all, fmt.Sprint(d.Field, "=", d.Got, " ", d.Role == compare.Unset))
	}
	if l.Compare(want, got) != nil || l.CompareExtraFields(want, want) != nil || !slices.Equal(all, []string{"why=timeout true", "tries=2 false"}) {
		t.Errorf("got %q", all)
	}
	charges := rows(`p={"c":[730]}`)
	l = comparerOf(t, charges, charges)
	if d := l.CompareExtraFields(l.View(charges), l.View(rows(`p={"c":[730,730]}`))); len(d) != 1 || d[0].Role != compare.Echo {
		t.Errorf("an entry twice: got %+v", d)
	}
}

// TestOwners has two orders, and a third step that pays the first.
func TestOwners(t *testing.T) {
	runs := []compare.Run{rows("ref=a s=new"), rows("ref=a s=new", "ref=b s=new"), rows("ref=a s=paid", "ref=b s=new")}
	l, err := NewComparer(Runs{Steps: stepsOf(runs...), Other: runs[2]})
	if err != nil {
		t.Fatal(err)
	}
	steps := l.Views(stepsOf(runs...))
	for _, c := range []struct {
		got  compare.Run
		want []int
	}{
		{rows("ref=a s=void", "ref=b s=new"), []int{0, 2}},
		{rows("ref=a s=paid", "ref=b s=new", "ref=b s=void"), []int{1}},
		{rows("ref=a s=paid", "ref=b s=new", "ref=c s=void"), nil},
	} {
		d := l.Compare(steps[2], l.View(c.got))[0]
		if got := l.Owners(steps, &d); !slices.Equal(got, c.want) {
			t.Errorf("%+v belongs to %v, want %v", d, got, c.want)
		}
	}
}

// FuzzCompare compares states of one row for each line of a text. The second run without faults has the rows of the first in the other order.
func FuzzCompare(f *testing.F) {
	f.Add(`{"a": [1, {"b": "{\"c\": null}"}]}`+"\nx \xff y", `p=\x7b7d`)
	f.Add("ref=a n=1\nref=b n=2\nref=b n=2", "ref=a n=2\nref=b n=2\nref=c\nref=c")
	f.Add("n=1\nn=2", "n=1\nn=1")
	f.Fuzz(func(t *testing.T, usual, other string) {
		lines, others := strings.Split(usual, "\n"), strings.Split(other, "\n")
		reversed := slices.Clone(lines)
		slices.Reverse(reversed)
		for again, of := range map[compare.Kind]func(...string) compare.Run{compare.Duplicated: rows, Repeated: topic} {
			l := comparerOf(t, of(lines...), of(reversed...))
			count := func(got []string) map[compare.Kind]int {
				n := map[compare.Kind]int{}
				for _, d := range Merge(l.Compare(l.View(of(lines...)), l.View(of(got...)))) {
					n[d.Kind] += d.Rows
				}
				return n
			}
			for name, c := range map[string]struct{ got, want map[compare.Kind]int }{
				"another order": {count(reversed), nil},
				"a row less":    {count(lines[1:]), map[compare.Kind]int{compare.Lost: 1}},
				"no rows":       {count(nil), map[compare.Kind]int{compare.Lost: len(lines)}},
				"a row again":   {count(append(lines[:1:1], lines...)), map[compare.Kind]int{again: 1}},
			} {
				if !maps.Equal(c.got, c.want) {
					t.Errorf("%s: got %v, want %v", name, c.got, c.want)
				}
			}
			n, more := count(others), len(others)-len(lines)
			if more != 0 && len(n) == 0 {
				t.Errorf("%d more rows do not show", more)
			}
			if again == compare.Duplicated && n[compare.Duplicated]+n[compare.Unexpected]-n[compare.Lost] != more {
				t.Errorf("the differences %v do not add up to %d more rows of a table", n, more)
			}
		}
	})
}

func TestLinks(t *testing.T) {
	customers := compare.TableSink.Named("customers")
	shop := func(ann, bo, ofFirst, ofSecond string) compare.Run {
		run := rows("ref=o-1 customer="+ofFirst, "ref=o-2 customer="+ofSecond)
		run[customers] = rows("name=ann id="+ann, "name=bo id="+bo)[table]
		return run
	}
	tables := map[string][]compare.Column{
		table:     {{Name: "ref"}, {Name: "customer", References: compare.Target{Sink: customers, Column: "id"}}},
		customers: {{Name: "name"}, {Name: "id"}},
	}
	for requests, want := range map[string]string{"o-1 ann,o-2 bo": "customer is ann, not bo", "ann,bo,o-1,o-2": ""} {
		usual := shop("1", "2", "1", "2")
		r := Runs{Steps: stepsOf(usual), Other: shop("8", "9", "8", "9"), Tables: tables}
		for request := range strings.SplitSeq(requests, ",") {
			r.Requests = append(r.Requests, compare.Input{Record: compare.Record{Value: []byte(request)}})
		}
		l, err := NewComparer(r)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, d := range l.Compare(l.View(usual), l.View(shop("4", "3", "4", "4"))) {
			got += fmt.Sprintf("%s is %s, not %s", d.Field, d.Got, d.Want)
		}
		if got != want {
			t.Errorf("with the requests %s: got %q, want %q", requests, got, want)
		}
	}
}
