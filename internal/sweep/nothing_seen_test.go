package sweep_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// specOfFiles returns a service with one input file for each TOPIC=LINE, whose only record is that line.
func specOfFiles(t *testing.T, inputs ...string) *spec.Spec {
	t.Helper()
	p := spec.Program{Command: []string{"service"}, Service: true}
	for n, input := range inputs {
		topic, line, _ := strings.Cut(input, "=")
		file := filepath.Join(t.TempDir(), fmt.Sprint(n, ".jsonl"))
		if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		p.Inputs = append(p.Inputs, topic+"="+file)
	}
	s, err := spec.New(p, pace.Timers{}, 0, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// runOf returns a run without faults that has fed each record to a partition of its own, and has an invoice for the order o-17.
func runOf(s *spec.Spec) *recording.Recording {
	r := &recording.Recording{
		Name: "run", Outputs: compare.Run{"invoices": {{Value: []byte("o-17")}}},
		Survey: &recording.Survey{Early: compare.Run{}, Tables: map[string][]compare.Column{}},
		Acts:   []trace.Act{{Event: trace.Event{Kind: trace.Fed}}},
	}
	for i := range s.Input.Len() {
		r.Fed = append(r.Fed, trace.Location{Partition: trace.Partition{Topic: s.Input.Index.Input(i).Topic, Partition: int32(i)}})
	}
	return r
}

// rowOf returns a row from a text such as "id=o-17 status=NEW".
func rowOf(cells string) []compare.Record {
	var row compare.Record
	for cell := range strings.FieldsSeq(cells) {
		column, value, _ := strings.Cut(cell, "=")
		row.Headers = append(row.Headers, readback.Header{Key: column, Value: []byte(value)})
	}
	return []compare.Record{row}
}

// wantUntestedPart is checkUntested for the parts of a pass that name some data, or whose remedy does.
func wantUntestedPart(t *testing.T, s *spec.Spec, x, y *recording.Recording, data, gist string) {
	t.Helper()
	b, err := baseline.Calibrate(s, spec.Service, x, y)
	if err != nil {
		t.Fatal(err)
	}
	r := sweep.ResultOf(b, nil)
	if !r.Passed() {
		t.Errorf("the sweep is %s", r.State())
	}
	r.Untested = lists.Filter(r.Untested, func(part string) bool { return strings.Contains(part+r.Remedies[part], data) })
	for i, part := range r.Untested { // the path of an input file differs in each run
		r.Untested[i] = inTempDir.ReplaceAllString(part, "$1")
		r.Remedies[r.Untested[i]] = r.Remedies[part]
	}
	checkUntested(t, "", r, gist)
}

var inTempDir = regexp.MustCompile(`\S*[/\\](\d\.jsonl)`)

func TestUncomparedTable(t *testing.T) {
	const before = "id=o-17 cents=400 status=NEW seen=1970-01-01T00:00:01Z last_error=none"
	orders := compare.TableSink.Named("orders")
	for name, c := range map[string]struct {
		x, y   []string // old and new text of the row in each run
		ignore []string
		want   string
	}{
		"the runs disagree about the status": {
			x: []string{"NEW", "PAID"}, y: []string{"NEW", "SENT"},
			want: `to table "orders" is compared; it changes only status there. If that depends on the order of the files`,
		},
		"the runs agree":               {x: []string{"NEW", "PAID"}, y: []string{"NEW", "PAID"}},
		"an amount is compared":        {x: []string{"NEW", "PAID", "400", "900"}, y: []string{"NEW", "SENT", "400", "900"}},
		"only a time changes":          {x: []string{":01Z", ":02Z"}, y: []string{":01Z", ":03Z"}},
		"only bookkeeping changes":     {x: []string{"none", "late"}, y: []string{"none", "early"}},
		"the user ignores the status":  {x: []string{"NEW", "PAID"}, y: []string{"NEW", "SENT"}, ignore: []string{"orders.status"}},
		"the program changes no value": {},
	} {
		t.Run(name, func(t *testing.T) {
			s := specOfFiles(t, `paid={"order": "o-17"}`, `sent={"order": "o-17", "by": "air"}`)
			run := func(changes []string) *recording.Recording {
				r := runOf(s)
				r.Survey.Tables[orders] = []compare.Column{{Name: "id", Key: true}, {Name: "cents", Numeric: true, Integer: true}, {Name: "status"}, {Name: "seen"}, {Name: "last_error"}}
				r.Survey.Early[orders], r.Outputs[orders] = rowOf(before), rowOf(strings.NewReplacer(changes...).Replace(before))
				r.Survey.WrittenTables, r.Survey.Criteria.Ignore = []string{orders}, c.ignore
				return r
			}
			wantUntestedPart(t, s, run(c.x), run(c.y), phrase.PlaceName(orders), c.want)
		})
	}
}

// actOf returns the act for a line of TestIdleFile: "fetch FILE", "commit FILE", "produce", or "VERB TABLE ROWS [FILE]" for a statement,
// which has a word of that file's record. The files are numbered from 0.
func actOf(s *spec.Spec, fed []trace.Location, line string) trace.Act {
	recordOf := func(file string) (record int) {
		for fmt.Sprint(s.Input.FileOf(record)) != file {
			record++
		}
		return record
	}
	words := strings.Fields(line)
	switch words[0] {
	case "fetch":
		return trace.Act{Event: trace.Event{Kind: trace.Fetched}, Ranges: map[trace.Partition]trace.Range{fed[recordOf(words[1])].Partition: {End: 1}}}
	case "commit":
		return trace.Act{Event: trace.Event{Kind: trace.Committed}, Offsets: map[trace.Partition]int64{fed[recordOf(words[1])].Partition: 1}}
	case "produce":
		return trace.Act{Event: trace.Event{Kind: trace.Written}, Topic: "invoices", Writes: true, Applied: true}
	}
	statement := access.Statement{Verb: words[0], Inserts: words[1:2]}
	if words[0] == "update" {
		statement.Inserts, statement.Sets = nil, map[string][]string{words[1]: {"status"}}
	}
	call := trace.Act{
		Event: trace.Event{Kind: trace.Called, Dependency: "DB"}, Shape: words[0] + " " + words[1], SQL: &access.Summary{Statements: []access.Statement{statement}},
		Writes: true, Applied: true, Rows: new(int(words[2][0] - '0')),
	}
	for _, file := range words[3:] {
		call.Inputs = append(call.Inputs, recordOf(file))
	}
	return call
}

func TestIdleFile(t *testing.T) {
	const (
		order, payment = `orders={"id": "o-17", "event": "new-1"}`, `payments={"id": "o-17", "event": "paid-1"}`
		ordered        = "fetch 0, insert orders 1, commit 0"
		idle           = "1.jsonl change no row; is the order of the files right?"
	)
	inbox := compare.TableSink.Named("inbox")
	for name, c := range map[string]struct{ second, acts, otherActs, want string }{
		"a payment before its order": {payment, "fetch 1, update orders 0, commit 1, " + ordered, "", idle},
		"both are fetched at once":   {payment, "fetch 0, fetch 1, update orders 0, commit 1, insert orders 1, commit 0", "", idle},
		"words tell without commits": {payment, "fetch 0, fetch 1, update orders 0 1, insert orders 1 0", "", idle},
		"one statement for both":     {payment, "fetch 1, update orders 0, commit 1, fetch 0, update orders 1, commit 0", "", idle},
		"an inbox": {
			payment, "fetch 1, insert inbox 1 1, update orders 0, commit 1, fetch 0, insert inbox 1 0, insert orders 1, commit 0", "",
			`1.jsonl change no row outside table "inbox"; is the order of the files right?`,
		},

		"the right order":           {payment, ordered + ", fetch 1, update orders 1, commit 1", "", ""},
		"the right order once":      {payment, "fetch 1, update orders 0, commit 1, " + ordered, ordered + ", fetch 1, update orders 1, commit 1", ""},
		"an upsert in two steps":    {payment, ordered + ", fetch 1, update payments 0, insert payments 1, commit 1", "", ""},
		"a write after the commit":  {payment, ordered + ", fetch 1, update payments 0, commit 1, insert payments 1", "", ""},
		"a write with older words":  {payment, ordered + ", fetch 1, update payments 0, insert mails 1 0, commit 1", "", ""},
		"a record is produced":      {payment, ordered + ", fetch 1, update orders 0, produce, commit 1", "", ""},
		"a join in memory":          {payment, "fetch 1, commit 1, " + ordered, "", ""},
		"an archive of events":      {payment, "fetch 0, insert inbox 1 0, commit 0, fetch 1, insert inbox 1 1, update old 0, commit 1", "", ""},
		"a file of copies":          {order, "fetch 0, update orders 1, commit 0, fetch 1, update orders 0, commit 1", "", ""},
		"copies with another field": {strings.Replace(order, "}", `, "try": 2}`, 1), ordered + ", fetch 1, insert orders 0, commit 1", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := specOfFiles(t, order, c.second)
			run := func(acts string) *recording.Recording {
				r := runOf(s)
				r.Survey.Tables[inbox], r.Outputs[inbox] = []compare.Column{{Name: "event", Key: true}}, append(rowOf("event=new-1"), rowOf("event=paid-1")...)
				for line := range strings.SplitSeq(acts, ", ") {
					r.Acts = append(r.Acts, actOf(s, r.Fed, line))
				}
				return r
			}
			wantUntestedPart(t, s, run(c.acts), run(cmp.Or(c.otherActs, c.acts)), ".jsonl", c.want)
		})
	}
}

func TestLoggedUnknownTopic(t *testing.T) {
	const kafkaGo, java = "cannot send: [3] Unknown Topic Or Partition", "WARN {invoices=UNKNOWN_TOPIC_OR_PARTITION}"
	for name, c := range map[string]struct {
		x, y       string // the log of each run
		hadUnknown bool
		want       string
	}{
		"no request names the topic":  {x: kafkaGo, y: kafkaGo, want: "add --topic NAME for each topic that it writes. Its log: " + kafkaGo},
		"in a later line of an entry": {x: "ERROR\n  " + kafkaGo, y: kafkaGo, want: "Its log: " + kafkaGo},
		"only in the first run":       {x: kafkaGo},
		"only in the second run":      {y: kafkaGo},
		"a request creates the topic": {x: java, y: java, hadUnknown: true},
		"another error":               {x: "unknown topic of a ticket", y: "unknown topic of a ticket"},
	} {
		t.Run(name, func(t *testing.T) {
			s := specOfFiles(t, `orders={"order": "o-17"}`)
			run := func(entry string) *recording.Recording {
				r := runOf(s)
				r.Log.Entries, r.Trace.HadUnknown = []logs.Entry{{Text: entry}}, c.hadUnknown
				return r
			}
			wantUntestedPart(t, s, run(c.x), run(c.y), "--topic NAME", c.want)
		})
	}
}

// TestIDsOfTwoSorts has ids that look like hex numbers beside others. Only u-16 has no output.
func TestIDsOfTwoSorts(t *testing.T) {
	s := specOfFiles(t, "orders=c-11\nc-12\nc-13\nc-14\nu-16\nu-15\nc-17")
	run := func() *recording.Recording {
		r := runOf(s)
		r.Outputs = compare.Run{}
		for id := range strings.FieldsSeq("c-11 c-12 c-13 c-14 u-15 c-17") {
			r.Outputs["invoices"] = append(r.Outputs["invoices"], compare.Record{Value: []byte(id)})
		}
		for i := range r.Fed {
			r.Fed[i] = trace.Location{Partition: trace.Partition{Topic: "orders"}, Offset: int64(i)}
		}
		return r
	}
	b, err := baseline.Calibrate(s, spec.Service, run(), run())
	if err != nil {
		t.Fatal(err)
	}
	named := lists.Filter(b.Outputs, func(line string) bool { return regexp.MustCompile(`[cu]-1\d`).MatchString(line) })
	savedtext.Check(t, "means: no output names u-16", strings.Join(named, "\n"))
}
