package compare

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// A stepped is a table after each input record. A record is "KEY NUMBER [TYPE]", a table is rows between spaces, and a row is cells between colons.
type stepped struct {
	input, tables []string
	lacksKey      bool
}

var steppedSink = TableSink.Named("t")

func (c stepped) columns() []Column {
	return []Column{{Name: "id", Key: !c.lacksKey}, {Name: "a"}, {Name: "b"}}
}

func (c stepped) run(table string) Run {
	rows := []Record{}
	for row := range strings.FieldsSeq(table) {
		var r Record
		for i, value := range strings.Split(row, ":") {
			r.Headers = append(r.Headers, readback.Header{Key: c.columns()[i].Name, Value: []byte(value)})
		}
		rows = append(rows, r)
	}
	return Run{steppedSink: rows, "other": {{Value: []byte("done")}}}
}

func (c stepped) snapshots(t *testing.T) *Snapshots {
	t.Helper()
	var input []Input
	for _, line := range c.input {
		input = append(input, Input{Record: Record{Value: []byte(line)}})
	}
	final := c.run(c.tables[len(c.tables)-1])
	ref, err := NewReference(Rules{Input: NewIndex(input), Tables: map[string][]Column{steppedSink: c.columns()}}, final, final)
	if err != nil {
		t.Fatal(err)
	}
	s := ref.NewSnapshots(map[string]Doubt{steppedSink: NoDoubt}, make([]int, len(input)), final, final)
	for i, table := range c.tables[:len(c.tables)-1] {
		s.Add(i+1, c.run(table))
	}
	s.Finish(final)
	return s
}

var fourRecords = []string{"ana 500", "bo 300", "ana 200", "bo 900"}

func afterFour(tables ...string) stepped { return stepped{input: fourRecords, tables: tables} }

func (c stepped) keyless() stepped { c.lacksKey = true; return c }

var (
	steppedPrices   = afterFour("ana:500", "ana:500 bo:300", "ana:200 bo:300", "ana:200 bo:900")
	steppedBalances = afterFour("ana:500", "ana:500 bo:300", "ana:700 bo:300", "ana:700 bo:1200")
	steppedBaskets  = afterFour("ana:500", "ana:500 bo:300", "ana:700 bo:300", "ana:700")
)

func TestUsage(t *testing.T) {
	for name, c := range map[string]struct {
		stepped
		want usage
	}{
		"prices":                  {steppedPrices, overwritten},
		"prices without a key":    {steppedPrices.keyless(), overwritten},
		"prices with tax":         {afterFour("ana:550", "ana:550 bo:330", "ana:220 bo:330", "ana:220 bo:990"), overwritten},
		"balances":                {steppedBalances, summed},
		"balances without a key":  {steppedBalances.keyless(), summed},
		"balances with a fee":     {afterFour("ana:499", "ana:499 bo:299", "ana:698 bo:299", "ana:698 bo:1198"), summed},
		"sums that are deleted":   {steppedBaskets, overwritten},
		"lines that are replaced": {afterFour("ana:500 ana:501", "ana:500 ana:501 bo:300", "ana:200 ana:201 bo:300", "ana:200 ana:201 bo:300 bo:900").keyless(), overwritten},
		"the last record":         {afterFour("me:500", "me:300", "me:200", "me:900"), positions},
		"equal rows":              {afterFour("ana", "ana bo", "ana ana bo", "ana ana bo bo").keyless(), appended},
		"a status as a number": {stepped{
			input:  []string{"ana new", "bo new", "cem new", "ana paid", "bo paid"},
			tables: []string{"ana:1", "ana:1 bo:1", "ana:1 bo:1 cem:1", "ana:2 bo:1 cem:1", "ana:2 bo:2 cem:1"},
		}, overwritten},
	} {
		if got := c.snapshots(t).histories[0].usage; got != c.want {
			t.Errorf("%s: usage %d, want %d", name, got, c.want)
		}
	}
}

func TestStale(t *testing.T) {
	partial := stepped{input: []string{"ana 500", "ana 300", "ana 200", "bo 900"}, tables: []string{"ana:500:7", "ana:300:7", "ana:300:200", "ana:300:200 bo:900"}}
	flagged := afterFour("ana:500:same", "ana:500:same bo:300:same", "ana:200:changed bo:300:same", "ana:200:changed bo:900:changed")
	marks := afterFour("500", "500 300", "300 200", "200 900")
	for name, c := range map[string]struct {
		stepped
		table, want string // after three records, of which the last has met the fault
	}{
		"right":                            {steppedPrices, "ana:200 bo:300", ""},
		"an old value":                     {steppedPrices, "ana:500 bo:300", "lost 2 until 4"},
		"the same without a key":           {steppedPrices.keyless(), "ana:500 bo:300", "lost 2 until 4"},
		"a missing row":                    {steppedPrices, "ana:200", "lost 1 until 3"},
		"a value of no snapshot":           {steppedPrices, "ana:FAILED", "unknown"},
		"a row of no snapshot":             {steppedPrices, "ana:500 bo:300 cem:1", "unknown"},
		"a partial update before the last": {partial, "ana:500:200", "lost 1 until 4"},
		"a flag that a repeat resets":      {flagged, "ana:200:same bo:300:same", "unknown"},
		"an old mark that stays":           {marks, "500 300 200", ""},
		"a sum that lacks the step":        {steppedBaskets, "ana:500 bo:300", "lost 2 until 4"},
		"a sum that has it twice":          {steppedBaskets, "ana:900 bo:300", "duplicated 2 until 4"},
	} {
		all, isKnown := c.snapshots(t).Compare(c.run(c.table), Prefix{Records: 3, Aimed: 2})
		got := ""
		for _, d := range all {
			got += fmt.Sprintf("%s %d until %d", d.Kind, d.Input, d.Stale.Until)
		}
		if !isKnown {
			got = "unknown"
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestControlConfirms(t *testing.T) {
	c := steppedPrices
	for control, want := range map[string]bool{"ana:200 bo:300": true, "ana:200": true, "ana:500 bo:300": false, "bo:300": false} {
		if got := c.snapshots(t).Confirms(c.run("ana:500 bo:300"), c.run(control), 3); got != want {
			t.Errorf("%s: got %v", control, got)
		}
	}
}

// TestEffectEndsAtRewrite has a third record that stores the values of the first again.
func TestEffectEndsAtRewrite(t *testing.T) {
	c := stepped{input: []string{"ana 500", "bo 300", "ana 500", "bo 900"}, tables: []string{"ana:500", "ana:500 bo:300", "ana:500 bo:300", "ana:500 bo:900"}}
	s := c.snapshots(t)
	lost, _ := s.Compare(c.run(""), Prefix{Records: 1, Aimed: 0})
	if s.Until(0) != 2 || len(lost) != 1 || lost[0].Stale.Until != 2 {
		t.Errorf("the effect lasts for %d records, and the loss is %+v", s.Until(0), lost)
	}
}
