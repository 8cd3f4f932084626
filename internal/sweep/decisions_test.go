package sweep_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// A change alters the saved run of a cell, or the flags of its sweep.
type change func(*spec.Spec, *recording.Recording)

// A decisionCase is a saved run with some changes, and what docs/cells.md#what-is-compared says about such a run.
type decisionCase struct {
	changes []change
	outcome cell.Outcome
	breaks  bool
	says    cellCheck // it may be nil
}

// A cellCheck fails the test unless the words of a cell have a fact.
type cellCheck func(*testing.T, *result.CellResult)

// mentions wants data that any wording keeps, such as an id or a flag, in the cell's note or in the lines of a problem.
func mentions(data string) cellCheck {
	return func(t *testing.T, c *result.CellResult) {
		t.Helper()
		if said := inNote(c) + "\n" + inLines(c); !strings.Contains(said, data) {
			t.Errorf("want %s in:\n%s", data, said)
		}
	}
}

func quotes(name string) cellCheck     { return mentions(phrase.Quote(name)) }
func namesTopic(name string) cellCheck { return mentions(phrase.PlaceName(name)) }
func namesTable(name string) cellCheck {
	return mentions(phrase.PlaceName(compare.TableSink.Named(name)))
}

// means compares a part of a cell with its saved text. gist is what that text must mean, in any words.
// It is in the heading of the saved text, for the person who judges a difference.
func means(part func(*result.CellResult) string, gist string) cellCheck {
	return func(t *testing.T, c *result.CellResult) {
		t.Helper()
		savedtext.Check(t, "means: "+gist, part(c))
	}
}

func inNote(c *result.CellResult) string { return c.Note }

var (
	inLines    = ofProblems(func(p *result.Problem) string { return p.Lines("") })
	inText     = ofProblems(func(p *result.Problem) string { return p.Text })
	inEvidence = ofProblems(func(p *result.Problem) string { return p.Evidence })
	inAdvice   = ofProblems(func(p *result.Problem) string { return p.Advice })
	inDoubt    = ofProblems(func(p *result.Problem) string { return p.Doubt })
)

func ofProblems(field func(*result.Problem) string) func(*result.CellResult) string {
	return func(c *result.CellResult) string {
		var lines []string
		for i := range c.Problems {
			lines = append(lines, field(&c.Problems[i]))
		}
		return strings.Join(slices.Compact(lines), "\n")
	}
}

// checkDecisions judges the last run of a saved sweep, once for each case.
func checkDecisions(t *testing.T, saved recordedSweep, cases map[string]decisionCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			program, runs := saved.load(t)
			for _, change := range c.changes {
				change(program, runs[len(runs)-1])
			}
			cells := judge(t, program, runs).Cells
			got := &cells[len(cells)-1]
			if got.Outcome != c.outcome || got.Breaks != c.breaks {
				t.Errorf("got %s with breaks=%v, want %s with breaks=%v: %s\n%s", got.Outcome, got.Breaks, c.outcome, c.breaks, got.Note, inLines(got))
			}
			if c.says != nil {
				c.says(t, got)
			}
		})
	}
}

func ends(e recording.Ending) change {
	return func(_ *spec.Spec, r *recording.Recording) { r.Ending = e }
}

// commitsUpTo sets the committed offset of the only input partition, at which each process then begins.
func commitsUpTo(offset int64) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		for p, in := range r.Trace.Inputs {
			in.Committed = offset
			r.Trace.Inputs[p] = in
			for _, life := range r.Trace.Lives {
				life.Positions[p] = trace.Position{First: min(offset, life.Positions[p].First), Fetched: life.Positions[p].Fetched}
			}
		}
	}
}

func writes(sink string, values ...string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		for _, value := range values {
			r.Outputs[sink] = append(r.Outputs[sink], compare.Record{Value: []byte(value)})
		}
	}
}

// drops removes the records of a sink that have a word.
func drops(sink, word string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		r.Outputs[sink] = slices.DeleteFunc(r.Outputs[sink], func(record compare.Record) bool { return hasWord(record, word) })
	}
}

func hasWord(r compare.Record, word string) bool {
	inColumn := func(h readback.Header) bool { return string(h.Value) == word }
	return strings.Contains(string(r.Value), word) || slices.ContainsFunc(r.Headers, inColumn)
}

// updates sets a column in the row of a table that has a word.
func updates(table, word, column, value string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		rows := r.Outputs[compare.TableSink.Named(table)]
		row := rows[slices.IndexFunc(rows, func(row compare.Record) bool { return hasWord(row, word) })]
		row.Headers[slices.IndexFunc(row.Headers, func(h readback.Header) bool { return h.Key == column })].Value = []byte(value)
	}
}

func givenUp(name string) change {
	return func(s *spec.Spec, _ *recording.Recording) { s.GivenUp = []string{name} }
}

func keepsLease(_ *spec.Spec, r *recording.Recording) {
	r.Expiries = []recording.Expiry{{Column: "outbox.locked_until", Error: "permission denied"}}
}

func keepsFailing(_ *spec.Spec, r *recording.Recording) {
	r.Failing = &trace.Streak{Error: "NOT_ENOUGH_REPLICAS", Count: 40}
}

func stalls(_ *spec.Spec, r *recording.Recording) { r.Stalled = 10 * time.Second }

// The saved service has committed all six orders, and has lost the invoice of o-01.
func TestDecisionsOfService(t *testing.T) {
	const order = `{"id": "o-01", "customer": "bob", "cents": 1}`
	catchesUp := writes("invoices", `{"number": 1, "order": "o-01", "at": "2026-12-26T10:34:29Z"}`)
	hidesOutputs := func(_ *spec.Spec, r *recording.Recording) { r.Hidden = true }
	missesFault := func(_ *spec.Spec, r *recording.Recording) { r.Reached = false }
	missesInput := func(_ *spec.Spec, r *recording.Recording) { r.MissedInput = true }
	fails := func(_ *spec.Spec, r *recording.Recording) { r.Error = "--effects has failed" }
	checkDecisions(t, recordedSweep{design: "relay", bug: "logs-errors"}, map[string]decisionCase{
		"a committed record without an output":        {nil, cell.Lost, true, means(inText, `orders "o-01" (line 1)`)},
		"all outputs":                                 {[]change{catchesUp}, cell.ExactlyOnce, false, nil},
		"all outputs, and no fault":                   {[]change{catchesUp, missesFault}, cell.NotReached, false, nil},
		"a run that was abandoned":                    {[]change{ends(recording.Abandoned)}, cell.NotReached, false, nil},
		"a fault that has hit only a timer's record":  {[]change{catchesUp, missesInput}, cell.NotReached, false, means(inNote, "turn its timer off")},
		"such a fault, and a loss":                    {[]change{missesInput}, cell.Lost, true, quotes("o-01")},
		"an error of the sweep":                       {[]change{fails}, cell.CouldNotRun, true, mentions("--effects has failed")},
		"an output twice":                             {[]change{catchesUp, catchesUp}, cell.Duplicated, true, quotes("o-01")},
		"an output twice, in a run that hangs":        {[]change{catchesUp, catchesUp, ends(recording.TimedOut)}, cell.Duplicated, true, means(inText, "did not finish")},
		"a loss, in a run that hangs":                 {[]change{ends(recording.TimedOut)}, cell.Lost, true, means(inText, "did not finish")},
		"an uncommitted record, in a run that hangs":  {[]change{commitsUpTo(0), ends(recording.TimedOut)}, cell.Hung, true, mentions("--timeout")},
		"a run that hangs at an error":                {[]change{catchesUp, keepsFailing, ends(recording.TimedOut)}, cell.Hung, true, mentions("NOT_ENOUGH_REPLICAS")},
		"an open transaction hides outputs":           {[]change{hidesOutputs, ends(recording.TimedOut)}, cell.Hung, true, means(inText, "an open transaction hides")},
		"a program that keeps exiting":                {[]change{catchesUp, ends(recording.Crashing)}, cell.ProgramFailed, true, means(inText, "without any work")},
		"a program that stops before the end":         {[]change{catchesUp, ends(recording.Stuck)}, cell.Stalled, true, means(inText, "stopped before the end")},
		"all outputs, but only after a restart":       {[]change{catchesUp, stalls}, cell.Stalled, false, means(inAdvice, "let the program exit after a fatal error")},
		"a stall at an error":                         {[]change{catchesUp, stalls, keepsFailing}, cell.Stalled, false, mentions("NOT_ENOUGH_REPLICAS")},
		"a silence after a loss is no stall":          {[]change{stalls}, cell.Lost, true, means(inEvidence, "a silence of 10s, a restart")},
		"the last record waits for a full batch":      {[]change{catchesUp, drops("invoices", "o-06"), commitsUpTo(5)}, cell.Undecided, false, means(inAdvice, "only full batches")},
		"a lease that could not be ended":             {[]change{commitsUpTo(0), keepsLease}, cell.Undecided, false, mentions("outbox.locked_until")},
		"a loss, and a lease that could not be ended": {[]change{keepsLease}, cell.Lost, true, means(inEvidence, "if the program writes it later than that")},
		"a dead letter with the value":                {[]change{writes("failures", order)}, cell.Moved, false, quotes("failures")},
		"a dead letter with the id":                   {[]change{writes("orders.dlq", "o-01")}, cell.Moved, false, quotes("orders.dlq")},
		"a log with the id":                           {[]change{writes("audit", "o-01")}, cell.Undecided, false, mentions("--given-up audit")},
		"a topic that --given-up names":               {[]change{writes("audit", "o-01"), givenUp("audit")}, cell.GivenUp, false, means(inText, "records that it is given up")},
	})
}

// The saved application has confirmed three orders, and has sent the event of o-02 twice.
func TestDecisionsOfApplication(t *testing.T) {
	orders := compare.TableSink.Named("orders")
	losesEvent := drops("orders", "o-02")
	healsAtRestart := func(s *spec.Spec, r *recording.Recording) {
		r.Requests.Restarted = compare.Run{}
		for sink, records := range r.Outputs {
			r.Requests.Restarted[sink] = slices.Clone(records)
		}
	}
	overtaken := func(_ *spec.Spec, r *recording.Recording) { r.Requests.Overtaken = true }
	forbidsRepeats := func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{"orders": false} }
	checkDecisions(t, recordedSweep{design: "api-worker", bug: "books-again", requests: "orders.http"}, map[string]decisionCase{
		"a row twice": {nil, cell.Duplicated, true, means(inAdvice, "idempotent")},
		"a row twice, as --expect allows": {
			[]change{func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{"ledger": true} }}, cell.Duplicated, false, namesTable("ledger"),
		},
	})
	checkDecisions(t, recordedSweep{design: "api", requests: "orders.http"}, map[string]decisionCase{
		"an event twice":                     {nil, cell.ExactlyOnce, false, nil},
		"an event twice, which is forbidden": {[]change{forbidsRepeats}, cell.Duplicated, true, namesTopic("orders")},
		"a missing event":                    {[]change{losesEvent}, cell.Lost, true, namesTopic("orders")},
		"a missing row":                      {[]change{drops(orders, "o-03")}, cell.Lost, true, namesTable("orders")},
		"an event of no request":             {[]change{writes("orders", `{"ref": "x-99"}`)}, cell.Unexpected, true, namesTopic("orders")},
		"a wrong amount":                     {[]change{updates("orders", "o-02", "cents", "1660")}, cell.WrongValue, true, mentions("1660")},
		"a wrong amount after late work":     {[]change{updates("orders", "o-03", "cents", "7"), overtaken}, cell.Undecided, false, means(inText, "after those of later requests")},
		"an event that a restart brings":     {[]change{healsAtRestart, losesEvent}, cell.Stalled, false, means(inText, "only after a restart")},
		"a missing event under a lease":      {[]change{losesEvent, keepsLease}, cell.Undecided, false, mentions("outbox.locked_until")},
		"a status that says failed":          {[]change{losesEvent, updates("orders", "o-02", "status", "FAILED")}, cell.GivenUp, false, quotes("FAILED")},
		"a status that no write has set":     {[]change{losesEvent, updates("orders", "o-02", "status", "VOID")}, cell.Lost, true, namesTopic("orders")},
		"a status that --given-up names":     {[]change{losesEvent, updates("orders", "o-02", "status", "VOID"), givenUp("VOID")}, cell.GivenUp, false, quotes("VOID")},
		"a dead letter":                      {[]change{losesEvent, writes("orders.dlq", `{"ref": "o-02", "cents": 830}`)}, cell.Moved, false, quotes("orders.dlq")},
		"a run that hangs":                   {[]change{ends(recording.TimedOut)}, cell.Hung, true, means(inText, "did not finish")},
		"a run that was abandoned":           {[]change{ends(recording.Abandoned)}, cell.NotReached, false, nil},
	})
}

// The saved application has confirmed three orders. A request that it gives up or moves excuses only its own missing work.
func TestDecisionsBesideUndoneRequest(t *testing.T) {
	fails := func(order, status string) change {
		return together(drops("orders", order), updates("orders", order, "status", status))
	}
	moves := func(topic, order, cents string) change {
		return together(drops("orders", order), writes(topic, `{"ref": "`+order+`", "cents": `+cents+`}`))
	}
	givesUp := fails("o-02", "FAILED")
	checkDecisions(t, apiWithOutbox, map[string]decisionCase{
		"another event is missing, too":      {[]change{givesUp, drops("orders", "o-03")}, cell.Lost, true, means(inText, "the request of line 15 is lost")},
		"an earlier event is missing, too":   {[]change{givesUp, drops("orders", "o-01")}, cell.Lost, true, means(inText, "the request of line 3 is lost")},
		"two requests are given up":          {[]change{givesUp, fails("o-03", "REJECTED")}, cell.GivenUp, false, means(inText, "the request of line 15 is given up, too")},
		"another request has a wrong amount": {[]change{givesUp, updates("orders", "o-03", "cents", "7")}, cell.WrongValue, true, mentions("cents")},
		"its own amount is cleared":          {[]change{givesUp, updates("orders", "o-02", "cents", "7")}, cell.GivenUp, false, quotes("FAILED")},
		"its own amount is doubled":          {[]change{givesUp, updates("orders", "o-02", "cents", "1660")}, cell.WrongValue, true, mentions("1660")},
		"its row is there twice":             {[]change{repeatsRow("orders", "o-02"), moves("orders.dlq", "o-02", "830")}, cell.Duplicated, true, namesTable("orders")},
		"a dead letter, and another loss":    {[]change{moves("orders.dlq", "o-02", "830"), drops("orders", "o-03")}, cell.Lost, true, means(inText, "the request of line 15 is lost")},
		"a copy in a topic of any name":      {[]change{moves("sink-2", "o-02", "830")}, cell.Moved, false, quotes("sink-2")},
		"a copy in a table that is unused":   {[]change{moves(compare.TableSink.Named("jobs"), "o-02", "830")}, cell.Moved, false, namesTable("jobs")},
		"a row without its id in that table": {[]change{drops("orders", "o-02"), writes(compare.TableSink.Named("jobs"), "timeout")}, cell.Lost, true, namesTopic("orders")},
		"a record without its id":            {[]change{drops("orders", "o-02"), writes("sink-2", "timeout")}, cell.Undecided, false, quotes("sink-2")},
		"a word of failure in an amount":     {[]change{drops("orders", "o-02"), updates("orders", "o-02", "ref", "see the error log of o-02")}, cell.Lost, true, namesTopic("orders")},
	})
}

// together combines changes.
func together(changes ...change) change {
	return func(s *spec.Spec, r *recording.Recording) {
		for _, change := range changes {
			change(s, r)
		}
	}
}

// repeatsRow adds a copy of the row of a table that has a word.
func repeatsRow(table, word string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		sink := compare.TableSink.Named(table)
		rows := r.Outputs[sink]
		r.Outputs[sink] = append(rows, rows[slices.IndexFunc(rows, func(row compare.Record) bool { return hasWord(row, word) })])
	}
}

// A request that fails long after the fault gets a note, although it may have all its effects.
func TestRequestThatStillFails(t *testing.T) {
	for status, want := range map[int]bool{503: true, 201: false} {
		program, runs := apiWithOutbox.load(t)
		runs[len(runs)-1].Requests.Exchanges[2].Status = status
		if got := summaryOf(judge(t, program, runs)); slices.Contains(got, note.StillFailing) != want {
			t.Errorf("with status %d: got %q", status, got)
		}
	}
}

// The saved service has booked each order once. It sends the orders of ana through its retry topic, and o-02 after a failed call.
func TestDecisionsAboutRetryTopic(t *testing.T) {
	ledger := compare.TableSink.Named("ledger")
	meetsNoError := func(_ *spec.Spec, r *recording.Recording) { r.FailedCalls, r.Events = nil, nil }
	checkDecisions(t, recordedSweep{design: "sql-defers", schema: billing}, map[string]decisionCase{
		"a retry after an error":        {nil, cell.ExactlyOnce, false, nil},
		"a retry without an error":      {[]change{meetsNoError}, cell.Unexpected, true, quotes("later")},
		"a retry that books nothing":    {[]change{drops(ledger, "o-02"), drops(compare.TableSink.Named("inbox"), "o-02")}, cell.Lost, true, means(inLines, `the retry of o-02 is not expected`)},
		"a record twice in that topic":  {[]change{writes("later", `{"id":"o-03","customer":"ana","cents":3}`)}, cell.Duplicated, true, quotes("o-03")},
		"a missing record of the topic": {[]change{drops("later", "o-03")}, cell.Lost, true, quotes("o-03")},
	})
}

// The saved service has charged each order, and has stored the status FAILED for those that met the outage.
func TestDecisionsAboutStatuses(t *testing.T) {
	hasStatus := func(status string) change {
		return func(_ *spec.Spec, r *recording.Recording) {
			for _, row := range r.Outputs[compare.TableSink.Named("orders")] {
				for i, column := range row.Headers {
					if string(column.Value) == "FAILED" {
						row.Headers[i].Value = []byte(status)
					}
				}
			}
		}
	}
	checkDecisions(t, recordedSweep{design: "charges-or-fails", schema: "api.sql", with: paysAtStub}, map[string]decisionCase{
		"a word for a failure":         {nil, cell.GivenUp, false, quotes("FAILED")},
		"another word":                 {[]change{hasStatus("VOID")}, cell.Undecided, false, mentions("--given-up VOID")},
		"a word that --given-up names": {[]change{hasStatus("VOID"), givenUp("VOID")}, cell.GivenUp, false, quotes("VOID")},
		"a text that is no status":     {[]change{hasStatus("failed at attempt 3 of 5, see the log")}, cell.Lost, true, mentions("POST /charges")},
	})
}

// The saved service has stopped at a record without a value, and has billed the orders before it.
func TestDecisionsAtBadRecord(t *testing.T) {
	exits := func(restarts, code int) change {
		return func(_ *spec.Spec, r *recording.Recording) { r.Restarts, r.ExitCode = restarts, code }
	}
	for gist, change := range map[string]change{
		"a block, with the exit code 1": exits(3, 1),
		"a block, without an exit":      exits(1, 0),
	} {
		program, runs := (&recordedSweep{design: "loader", schema: loader}).load(t)
		change(program, runs[len(runs)-1])
		means(inText, gist)(t, &judge(t, program, runs).Cells[0])
	}
}
