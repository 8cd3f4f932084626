package compare

import (
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// columnsOf reads columns such as "id:serial key, name key, cents:int, rate:float".
func columnsOf(text string) (columns []Column) {
	for c := range strings.SplitSeq(text, ", ") {
		c, isKey := strings.CutSuffix(c, " key")
		name, kind, _ := strings.Cut(c, ":")
		columns = append(columns, Column{Name: name, Numeric: kind != "", Integer: kind == "int" || kind == "serial", Generated: kind == "serial", Key: isKey})
	}
	return columns
}

// tableOf reads rows such as "ana 5; bob NULL".
func tableOf(columns []Column, text string) Run {
	var rows []Record
	for row := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		var r Record
		for i, value := range strings.Split(strings.TrimPrefix(row, " "), " ") {
			h := readback.Header{Key: columns[i].Name}
			if value != "NULL" {
				h.Value = []byte(value)
			}
			r.Headers = append(r.Headers, h)
		}
		rows = append(rows, r)
	}
	return Run{TableSink.Named("t"): rows}
}

func TestTables(t *testing.T) {
	input := index(
		`{"id": "o-1", "customer": "ana", "account": 71, "cents": 500, "status": "open"}`,
		`{"id": "o-2", "customer": "bob", "account": 72, "cents": 12.50, "status": "open"}`,
		`{"id": "o-3", "customer": "ana", "account": 71, "cents": 300, "status": "paid"}`,
		`{"id": "o-4", "customer": "bob", "account": 72, "cents": 400, "status": "sent"}`,
	)
	for _, c := range []struct {
		name, columns string
		early, a, b   string // b is a if it is ""
		method        Method
		values        string
		effective     int               // the first record
		runs          map[string]string // the findings, by the rows
	}{
		{"a ledger with ids and times", "id:serial key, order, cents:int, at", "", "1 o-2 12 t1; 2 o-3 300 t2; 3 o-4 400 t3", "1001 o-2 12 t4; 1002 o-3 300 t5; 1003 o-4 400 t6",
			ByWords, "cents", 1, map[string]string{
				"1 o-2 12 t7; 5 o-4 400 t7; 9 o-3 300 t7":               "",
				"1 o-2 12 t7; 2 o-4 400 t7":                             "lost o-3",
				"1 o-2 12 t7; 2 o-3 300 t7; 3 o-3 300 t7; 4 o-4 400 t7": "duplicated o-3",
				"1 o-2 12 t7; 2 o-3 600 t7; 3 o-4 400 t7":               `cents "o-3" 600 300: duplicated o-3`,
			}},
		{"balances", "customer key, balance:float", "ana 1000; bob 1000; shop 0; old 5", "ana 200; bob 587.50; shop 1212.50; old 5", "", ByWords, "balance", 0, map[string]string{
			"old 5; shop 1212.5000000000001; bob 587.5; ana 200": "",
			"ana 200; bob 575; shop 1212.50; old 5":              `balance "bob" 575 587.5: duplicated o-2`,
			"ana 200; bob 587.50; shop 912.50; old 5":            `balance "shop" 912.5 1212.5: lost o-3`,
			"ana 200; bob 587.50; shop 1212.50; old 6":           `balance "old" 6 5`,
		}},
		{"old rows with a serial key, whose sum stays the same", "id:serial key, balance:int", "70 0; 71 1000", "70 800; 71 200", "", ByValues, "balance", 0, map[string]string{
			"70 1100; 71 -100": `balance 70 1100 800: duplicated o-3`,
		}},
		{"the last order of each customer", "customer key, order, status", "", "ana o-3 paid; bob o-4 sent", "", ByWords, "order status", 0, map[string]string{
			"ana o-3 open; bob o-4 sent": `status "ana" "open" "paid"`,
			"ana o-1 open; bob o-4 sent": `lost o-3; not expected o-1; order "ana" "o-1" "o-3"`,
		}},
		{"a status of old rows", "order key, state, day", "o-1 NULL NULL; o-2 NULL NULL", "o-1 billed 01-31; o-2 billed 01-31", "", ByWords, "state", 0, map[string]string{
			"o-1 billed 02-01; o-2 billed 02-01": "",
			"o-1 billed 01-31; o-2 NULL NULL":    `state "o-2" NULL "billed": lost o-2`,
		}},
		{"a counter of deliveries, a time, a foreign key and a worker", "order key, tries:int, at:int, parent:int, worker", "",
			"o-1 1 1700000000 1 first; o-2 1 1700000001 2 first; o-3 1 1700000001 3 first", "o-1 1 1700000000 1001 first; o-2 1 1700000001 1002 first; o-3 1 1700000001 1003 first",
			ByWords, "", 0, map[string]string{"o-1 2 1700000007 4 second; o-2 1 1700000008 5 first; o-3 1 1700000009 6 first": ""}},
		{"a stock that ends the same in all rows", "item key, qty:int", "nut 1000; bolt 1000; cog 1000", "nut 986; bolt 986; cog 986", "", ByValues, "qty", 0, map[string]string{
			"nut 983; bolt 986; cog 986": `qty "nut" 983 986`,
		}},
		{"a balance of ten digits", "customer key, bytes:int", "ana 1500000000; bob 2000000000", "ana 1500000800; bob 2000000400", "", ByWords, "bytes", 0, map[string]string{
			"ana 1500001100; bob 2000000400": `bytes "ana" 1500001100 1500000800: duplicated o-3`,
		}},
		{"an expiry after ten years", "order key, until:int", "", "o-1 2015000000; o-2 2015000001", "", ByWords, "", 0, map[string]string{"o-1 2015000040; o-2 2015000041": ""}},
		{"three times each amount", "customer key, points:int", "ana 7", "ana 2407", "", ByWords, "points", 0, map[string]string{
			"ana 907":  `points "ana" 907 2407: lost o-1`,
			"ana 3307": `points "ana" 3307 2407: duplicated o-3`,
			"ana 2408": `points "ana" 2408 2407`,
		}},
		{"a total", "total:int", "0", "1212", "", ByValues, "total", 0, map[string]string{"1612": "total 1612 1212: duplicated o-4"}},
		{"binary payloads", "payload, at", "", "\x00\x03o-1 t1; \x00\x03o-2 t1", "\x00\x03o-1 t2; \x00\x03o-2 t2", ByWords, "", 0, map[string]string{"\x00\x03o-1 t3": "lost o-2"}},
		{"a row for each start", "id:serial key, at", "1 t1", "1 t1", "1001 t2", NotAtAll, "", 0, map[string]string{"1 t3; 2 t4": ""}},
		{"a lock with a time", "name key, until", "lock t1", "lock t2", "lock t3", NotAtAll, "", 0, map[string]string{"lock t4": ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			columns := columnsOf(c.columns)
			if c.b == "" {
				c.b = c.a
			}
			rules := Rules{Input: input, Clock: Clock{Began: 1700000000}, Early: tableOf(columns, c.early), Tables: map[string][]Column{TableSink.Named("t"): columns}}
			r, err := NewReference(rules, tableOf(columns, c.a), tableOf(columns, c.b))
			if err != nil {
				t.Fatal(err)
			}
			if s := r.Sinks()[0]; s.Method != c.method || strings.Join(s.Values, " ") != c.values || r.Effective()[0] != c.effective {
				t.Errorf("compared by %s and %q from record %d, want %s and %q from %d", s.Method, s.Values, r.Effective()[0], c.method, c.values, c.effective)
			}
			for rows, want := range c.runs {
				if got := describeRows(input, r.Compare(tableOf(columns, rows))); got != want {
					t.Errorf("%q:\ngot  %s\nwant %s", rows, got, want)
				}
			}
		})
	}
}

// value matches the data in the text of a subject.
var value = regexp.MustCompile(`"[^"]*"|NULL|-?\d+(\.\d+)?`)

// describeRows returns the first subject of each finding. A wrong value has its field, its row, the value and that without faults.
func describeRows(x *Index, findings []Finding) string {
	var all []string
	for _, f := range findings {
		s := f.Subjects[0]
		values := s.Field + " " + strings.Join(value.FindAllString(s.Detail, -1), " ")
		switch {
		case f.Kind != WrongValue:
			all = append(all, string(f.Kind)+" "+s.Name)
		case s.Means == "":
			all = append(all, values)
		default:
			all = append(all, values+": "+string(s.Means)+" "+x.Name(s.Input))
		}
	}
	return strings.Join(all, "; ")
}
