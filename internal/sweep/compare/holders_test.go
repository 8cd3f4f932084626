package compare

import (
	"encoding/base64"
	"encoding/hex"
	"strconv"
	"testing"
)

func TestHolders(t *testing.T) {
	x := sixOrders()
	value := x.Input(1).Value
	for _, c := range []struct {
		name, sink, output string
		want               Hold
	}{
		{"a copy", "zz", string(value), HasValue},
		{"a copy in a string", "zz", `{"why": "timeout", "record": ` + strconv.Quote(string(value)) + `}`, HasValue},
		{"in base64", "zz", `{"data": "` + base64.StdEncoding.EncodeToString(value) + `"}`, HasValue},
		{"in hex", "zz", `\x` + hex.EncodeToString(value), HasValue},
		{"other names and one field less", "zz", "ref=o-2, who=c1, sum=437, line=2", HasValue},
		{"a log", "zz", "level=ERROR, ref=o-2", HasID},
		{"a metric with the name of an error", "app.errors", `{"n": 1, "ref": "o-2"}`, HasID},
		{"only the id in a dead letter topic", "orders.DLT", "o-2", HasValue},
		{"the user's status", "zz", "o-2 VOID", HasMark},
		{"the user's topic", "results", "o-2", HasMark},
		{"another record of the customer", "orders.DLT", string(x.Input(4).Value), HasNothing},
		{"the user's status for another record", "zz", "o-3 VOID", HasNothing},
		{"a count", "zz", `{"errors": 1}`, HasNothing},
	} {
		if got := NewSideOutputs(x, Run{c.sink: records(c.output)}, []string{"VOID", "results"}).Holder(1); got.Has != c.want {
			t.Errorf("%s: got %+v, want %d", c.name, got, c.want)
		}
	}
	t.Run("a binary value", func(t *testing.T) {
		x := index(avro("order-1", 25), avro("order-2", 26))
		for output, want := range map[string]Hold{base64.StdEncoding.EncodeToString(x.Input(1).Value): HasValue, "order-2": HasID} {
			if got := NewSideOutputs(x, Run{"zz": records(output)}, nil).Holder(1); got.Has != want {
				t.Errorf("%q: got %+v, want %d", output, got, want)
			}
		}
	})
}

// TestAmountOfMovedRecord has a balance that lacks a record which is a dead letter. That excuses no other amount.
func TestAmountOfMovedRecord(t *testing.T) {
	x, columns := sixOrders(), columnsOf("customer key, sum:int")
	usual := tableOf(columns, "c0 1328; c1 3438; c2 10572")
	r, err := NewReference(Rules{Input: x, Early: tableOf(columns, "c0 0; c1 0; c2 0"), Tables: map[string][]Column{TableSink.Named("t"): columns}}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	for rows, want := range map[string]string{
		"c0 1328; c1 3001; c2 10572": "moved (table) t c1",
		"c0 1250; c1 3001; c2 10572": "wrong value (table) t c0; moved (table) t c1",
		"c0 1328; c1 437; c2 10572":  "wrong value (table) t c1",
		"c0 1328; c1 6002; c2 10572": "wrong value (table) t c1",
	} {
		run := tableOf(columns, rows)
		run["zz"] = []Record{x.Input(1).Record}
		if got := summary(r.Compare(run)); got != want {
			t.Errorf("%s: got %q, want %q", rows, got, want)
		}
	}
}

func TestWeakestHolder(t *testing.T) {
	holders := []Holder{{"orders.DLT", HasValue}, {}, {"log", HasID}, {"results", HasMark}, {}}
	if got := weakestHolder([]int{0, 1, 2, 3, 4}, func(input int) Holder { return holders[input] }); got != holders[2] {
		t.Errorf("got %+v, want the log", got)
	}
}

// The first two requests are about one order, and each has an id of its own, too.
func TestHolderOfSharedID(t *testing.T) {
	x := index("o-1 placed event-1 500", "o-1 paid event-2 700", "o-2 placed event-3 300", "o-2 paid event-4 100")
	for _, c := range []struct {
		output    string
		sharesIDs bool
		want      Hold
	}{{"o-1", true, HasID}, {"o-1", false, HasNothing}, {"o-1 event-1", true, HasNothing}, {"event-2", false, HasID}} {
		side := NewSideOutputs(x, Run{"log": records(c.output)}, nil)
		side.SharesIDs = c.sharesIDs
		if got := side.Holder(1); got.Has != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

// No output has a word of the input, so one dead letter can explain only one of the missing records.
func TestDeadLetterOfCountedOutputs(t *testing.T) {
	x, usual := sixOrders(), Run{"out": records("a", "a", "a", "a", "a", "a")}
	r, err := NewReference(Rules{Input: x}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	got := summary(r.Compare(Run{"out": usual["out"][:3], "orders.DLT": {x.Input(1).Record}}))
	if want := "lost out 2; moved out 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
